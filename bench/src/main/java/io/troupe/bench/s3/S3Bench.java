package io.troupe.bench.s3;

import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.BenchDirectoryOption;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.BenchmarkReport;
import io.troupe.bench.report.InterleavedBenchmarkRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import software.amazon.awssdk.services.s3.S3Client;

/** {@code bench s3}. */
@Command(
    name = "s3",
    description =
        "Compares the S3 gateway with MinIO. Needs /dev/fuse, and minio and aws on the PATH.",
    mixinStandardHelpOptions = true)
public final class S3Bench implements Callable<Integer> {
  private static final int ROUNDS = 3;
  private static final int FEW_KEYS = 10_000;

  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Option(
      names = "--objects",
      paramLabel = "N",
      description = "small objects in each round (default: ${DEFAULT-VALUE})")
  private int objects = 10_000;

  @Option(
      names = "--size",
      paramLabel = "MIB",
      description =
          "size of the large object; the AWS CLI copies twice as much (default: ${DEFAULT-VALUE})")
  private int mebibytes = 1_024;

  @Option(
      names = "--keys",
      paramLabel = "N",
      description = "keys in the large directory (default: ${DEFAULT-VALUE})")
  private int keys = 1_000_000;

  @Option(
      names = "--apart",
      description = "run the gateway in its own process, which reads and writes data through TLS")
  private boolean isApart;

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "also write the results to this file")
  private @Nullable Path json;

  /** Passed by {@code bench floors}. One run yields all figures. */
  @Option(names = "--only", hidden = true)
  List<String> ignored = new ArrayList<>();

  private final Map<String, Double> ratios = new LinkedHashMap<>();

  @Override
  public Integer call() throws Exception {
    if (objects < 1 || mebibytes < 1 || keys < FEW_KEYS) {
      System.err.println(
          "--objects and --size must be at least 1, and --keys at least " + FEW_KEYS);
      return 2;
    }
    if (!TimedProcess.isInstalled("minio") || !TimedProcess.isInstalled("aws")) {
      System.err.println(
          "minio or aws is not on the PATH; install minio-server and awscli from conda-forge");
      return 1;
    }
    // The JDK would keep only five of the callers' connections.
    System.setProperty("http.maxConnections", Integer.toString(TransferWorkload.CALLERS));
    try (BenchTempDirectory scratch = directory.scratch()) {
      measure(scratch.root().toRealPath());
    }
    BenchmarkReport.printRatios("s3", ratios, Optional.ofNullable(json));
    return 0;
  }

  private void measure(Path root) throws Exception {
    Path mount = Files.createDirectory(root.resolve("mnt"));
    Path node = root.resolve("troupe");
    try (S3Server troupe = S3Server.troupe(node, mount);
        S3Server gateway =
            isApart ? troupe.separateGateway(root.resolve("gateway"), node) : troupe;
        S3Client s3 = gateway.connect()) {
      TransferWorkload ours = new TransferWorkload(s3);
      measureWrittenBytes(root, troupe, gateway, ours);
      compareWithMinio(root, ours);
      measureListings(s3, mount);
    }
  }

  /** Runs first, so that no compaction of other data is counted. */
  private void measureWrittenBytes(
      Path root, S3Server troupe, S3Server gateway, TransferWorkload ours)
      throws IOException, InterruptedException {
    Path source = TransferWorkload.writeSource(root.resolve("copied"), 2 * mebibytes);
    List<String> command = new ArrayList<>(gateway.awsCommand());
    command.addAll(
        List.of(
            "s3",
            "cp",
            "--no-progress",
            source.toString(),
            "s3://" + TransferWorkload.BUCKET + "/copied"));
    long before = troupe.writtenBytes();
    TimedProcess.run(root, command);
    ours.verify("copied", 2 * mebibytes);
    ratios.put(
        "bytes written / size", (double) (troupe.writtenBytes() - before) / Files.size(source));
    Files.delete(source);
  }

  private void compareWithMinio(Path root, TransferWorkload ours) throws Exception {
    Path source = TransferWorkload.writeSource(root.resolve("large"), mebibytes);
    try (S3Server minio = S3Server.minio(root.resolve("minio"));
        S3Client s3 = minio.connect()) {
      TransferWorkload peer = new TransferWorkload(s3);
      InterleavedBenchmarkRunner comparison =
          new InterleavedBenchmarkRunner("s3", "MinIO", "Troupe");
      comparison.add("small", () -> peer.small(objects), () -> ours.small(objects));
      comparison.add("large", () -> peer.large(source), () -> ours.large(source));
      ratios.putAll(run(comparison));
    }
  }

  private void measureListings(S3Client s3, Path mount) throws Exception {
    ListingWorkload few = ListingWorkload.create(s3, mount, "few", FEW_KEYS);
    ListingWorkload many = ListingWorkload.create(s3, mount, "many", keys);
    InterleavedBenchmarkRunner comparison =
        new InterleavedBenchmarkRunner("s3 listing", "few keys", "many keys");
    comparison.add("page", few::run, many::run);
    run(comparison).values().forEach(speed -> ratios.put("page time, many / few keys", 1 / speed));
  }

  private static Map<String, Double> run(InterleavedBenchmarkRunner comparison) throws Exception {
    BenchmarkReport report = comparison.run(ROUNDS, true);
    System.out.print(report.table());
    return report.ratios(1);
  }
}

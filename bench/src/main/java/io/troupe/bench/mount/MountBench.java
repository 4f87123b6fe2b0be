package io.troupe.bench.mount;

import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.InterleavedBenchmarkRunner;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench mount}: measures the system call performance that applications see. */
@Command(
    name = "mount",
    description =
        "Compares system calls in two directories, such as a Troupe mount and a local disk."
            + " As root, it drops the kernel's caches before cold measurements.",
    mixinStandardHelpOptions = true)
public final class MountBench implements Callable<Integer> {
  @Mixin private BenchRunOptions options = new BenchRunOptions();

  @Option(
      names = "--ours",
      paramLabel = "DIR",
      required = true,
      description = "the directory to measure")
  private Path ours = Path.of("");

  @Option(
      names = "--peer",
      paramLabel = "DIR",
      required = true,
      description = "the baseline directory")
  private Path peer = Path.of("");

  @Option(
      names = "--size",
      paramLabel = "MIB",
      description = "size of the file that is written and read (default: ${DEFAULT-VALUE})")
  private int mebibytes = 1024;

  @Option(
      names = "--files",
      paramLabel = "N",
      description = "files to create in one directory (default: ${DEFAULT-VALUE})")
  private int files = 1000;

  @Option(
      names = "--tree",
      paramLabel = "N",
      description = "small files to unpack, within the time limit (default: ${DEFAULT-VALUE})")
  private int tree = 5000;

  @Option(names = "--warm", description = "do not drop the kernel's caches, even as root")
  private boolean warm;

  @Override
  public Integer call() throws Exception {
    Duration limit = options.limit(1);
    try (BenchTempDirectory a = BenchTempDirectory.in(peer);
        BenchTempDirectory b = BenchTempDirectory.in(ours)) {
      KernelCacheDropper kernelCacheDropper = KernelCacheDropper.of(warm);
      LargeFileWorkload baselineFile =
          new LargeFileWorkload(a.resolve("big"), mebibytes, kernelCacheDropper);
      LargeFileWorkload measuredFile =
          new LargeFileWorkload(b.resolve("big"), mebibytes, kernelCacheDropper);
      InterleavedBenchmarkRunner comparison =
          new InterleavedBenchmarkRunner("mount", "peer", "ours");
      String cold = kernelCacheDropper.label();
      comparison.add("write, 1 MiB calls, fsync", baselineFile::write, measuredFile::write);
      comparison.add("read, 1 MiB calls, " + cold, baselineFile::read, measuredFile::read);
      comparison.add(
          "4 KiB write + fsync",
          () -> baselineFile.smallWrites(limit),
          () -> measuredFile.smallWrites(limit));
      for (int threads : new int[] {1, 4}) {
        CreateStatUnlinkWorkload baselineCreates =
            new CreateStatUnlinkWorkload(
                a.resolve("many-" + threads), threads, files, limit, kernelCacheDropper);
        CreateStatUnlinkWorkload measuredCreates =
            new CreateStatUnlinkWorkload(
                b.resolve("many-" + threads), threads, files, limit, kernelCacheDropper);
        String suffix = threads == 1 ? ", 1 thread" : ", " + threads + " threads";
        comparison.add("create" + suffix, baselineCreates::create, measuredCreates::create);
        comparison.add("stat, " + cold + suffix, baselineCreates::stat, measuredCreates::stat);
        comparison.add("unlink" + suffix, baselineCreates::unlink, measuredCreates::unlink);
      }
      UntarWorkload baselineUntar = new UntarWorkload(a.resolve("tree"), tree, limit);
      UntarWorkload measuredUntar = new UntarWorkload(b.resolve("tree"), tree, limit);
      comparison.add("tree of small files", baselineUntar::unpack, measuredUntar::unpack);
      options.run(comparison, false);
    }
    return 0;
  }
}

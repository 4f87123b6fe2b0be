package io.troupe.bench.wan;

import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.TargetResults;
import io.troupe.bench.report.TargetRunOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code bench wan}: measures Troupe across a simulated wide-area network. */
@Command(
    name = "wan",
    description =
        "Measures sites and read-only replicas across a simulated WAN, against TCP and MooseFS. Needs root, iproute2, /dev/net/tun, /dev/fuse and MooseFS.",
    mixinStandardHelpOptions = true)
public final class WanBench implements Callable<Integer> {
  private static final int MAX_REPLICAS = 25;

  /** The rows run in this order. Site b has no node, and so no cache, before {@code REPLICA}. */
  enum Row {
    TCP,
    STREAM,
    UNTAR,
    HOLD,
    REPLICA,
    SYNC,
    FILL,
    FAILOVER
  }

  @Mixin private TargetRunOptions options = new TargetRunOptions();

  @Option(
      names = "--rows",
      split = ",",
      description = "rows to measure: ${COMPLETION-CANDIDATES} (default: all but TCP and HOLD)")
  private List<Row> rows = List.copyOf(EnumSet.complementOf(EnumSet.of(Row.TCP, Row.HOLD)));

  @Option(
      names = "--round-trip",
      paramLabel = "MS",
      description = "round-trip time between two sites (default: ${DEFAULT-VALUE})")
  private int roundTripMillis = 50;

  @Option(
      names = "--rate",
      paramLabel = "MBIT",
      description = "Mbit/s from each site to each other (default: ${DEFAULT-VALUE})")
  private int megabits = 200;

  @Option(
      names = "--loss",
      split = ",",
      paramLabel = "PERCENT",
      description =
          "packet loss in each direction; TCP and STREAM measure each value, and the other rows use the first (default: 0,0.1)")
  private List<Double> lossPercents = List.of(0.0, 0.1);

  @Option(
      names = "--size",
      paramLabel = "MIB",
      description = "size of the file in TCP, STREAM, REPLICA and SYNC (default: ${DEFAULT-VALUE})")
  private int mib = 256;

  @Option(
      names = "--fill-size",
      paramLabel = "MIB",
      description = "size of the file in FILL (default: ${DEFAULT-VALUE})")
  private int fillMib = 1024;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description = "sites that get a replica in FILL (default: ${DEFAULT-VALUE})")
  private int replicas = 8;

  @Option(
      names = "--files",
      paramLabel = "N",
      description = "files in UNTAR (default: ${DEFAULT-VALUE})")
  private int files = 3000;

  @Option(
      names = "--time-limit",
      paramLabel = "SECONDS",
      description =
          "stop tar and the TCP stream after this time, and extrapolate (default: ${DEFAULT-VALUE})")
  private int limitSeconds = 60;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws IOException, InterruptedException {
    checkOptions();
    return options.run("wan", this::measure);
  }

  private void checkOptions() throws IOException, InterruptedException {
    require(
        IntStream.of(megabits, mib, fillMib, files, limitSeconds).allMatch(value -> value >= 1),
        "--rate, --size, --fill-size, --files and --time-limit must be at least 1");
    require(roundTripMillis >= 0, "--round-trip must not be negative");
    require(
        replicas >= 1 && replicas <= MAX_REPLICAS, "--replicas must be from 1 to " + MAX_REPLICAS);
    require(
        !lossPercents.isEmpty() && lossPercents.stream().allMatch(loss -> loss >= 0 && loss < 100),
        "--loss must be at least 0 and below 100");
    require(
        !rows.contains(Row.UNTAR) || TimedProcess.isInstalled("mfsmount"),
        "mfsmount is not on the PATH; install MooseFS, or leave out UNTAR with --rows");
  }

  private void require(boolean condition, String message) {
    if (!condition) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }

  private void measure(Path root, TargetResults results) throws IOException, InterruptedException {
    System.out.printf(
        "  %d ms round trip, %d Mbit/s; data and logs are in %s%n",
        roundTripMillis, megabits, root);
    List<Row> shared =
        rows.stream().filter(row -> row != Row.FAILOVER).distinct().sorted().toList();
    if (!shared.isEmpty()) {
      try (WanSites sites =
          connect(root.resolve("shared"), 1 + (rows.contains(Row.FILL) ? replicas : 1))) {
        // The caches must never have to evict.
        MainSiteCluster cluster = new MainSiteCluster(sites, 2L * mib + 2L * fillMib);
        for (Row row : shared) {
          measure(row, cluster, results);
        }
      }
    }
    if (rows.contains(Row.FAILOVER)) {
      System.out.println("  " + Row.FAILOVER);
      try (WanSites sites = connect(root.resolve("failover"), SiteFailoverWorkload.SITES)) {
        sites.line().setLoss(lossPercents.getFirst());
        new SiteFailoverWorkload(sites).run(results);
      }
    }
  }

  private WanSites connect(Path place, int count) throws IOException, InterruptedException {
    return WanSites.connect(
        Files.createDirectory(place),
        count,
        new WanLink.Shape(Duration.ofMillis(roundTripMillis), megabits * 1_000_000L));
  }

  private void measure(Row row, MainSiteCluster cluster, TargetResults results)
      throws IOException, InterruptedException {
    WanSites sites = cluster.sites();
    System.out.println("  " + row);
    Duration limit = Duration.ofSeconds(limitSeconds);
    sites.line().setLoss(lossPercents.getFirst());
    switch (row) {
      case TCP -> {
        for (double loss : lossPercents) {
          sites.line().setLoss(loss);
          TcpBaseline.measure(sites, mib, limit);
        }
      }
      case STREAM -> StreamWorkload.run(cluster, mib, lossPercents, limit, results);
      case UNTAR -> RemoteUntarWorkload.run(cluster, files, limit, results);
      case HOLD -> HeldCluster.run(cluster, lossPercents.getFirst());
      case REPLICA -> ReplicaWorkload.reread(cluster, mib, results);
      case SYNC -> SyncWorkload.run(cluster, mib, results);
      case FILL -> ReplicaWorkload.fill(cluster, fillMib, results);
      case FAILOVER -> throw new IllegalArgumentException(row + " needs a cluster of its own");
    }
  }
}

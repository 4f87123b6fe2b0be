package io.troupe.bench.wan;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.cluster.StampedFiles;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.ResultPrinter;
import io.troupe.bench.report.TargetResults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes with fsync in site a, to a volume with a copy in site b and to one without. The volumes
 * take turns.
 */
final class SyncWorkload {
  private static final String VOLUME = "spread";
  private static final int ROUNDS = 3;
  private static final int WARM_UP_DIVISOR = 4;
  private static final Duration APPEND_TIME = Duration.ofSeconds(2);
  private static final double FLOOR = 0.7;
  private static final double GOAL = 0.95;

  private record Pass(double appendsPerSecond, double mibPerSecond) {}

  private SyncWorkload() {}

  static void run(MainSiteCluster cluster, int mib, TargetResults results)
      throws IOException, InterruptedException {
    WanSites sites = cluster.sites();
    cluster.startNodesIn(List.of("b"));
    sites.createVolume(VOLUME, "a,a,b");
    Path local = Files.createDirectory(cluster.mount("a").resolve("sync"));
    Path spread = sites.mount(VOLUME, "a");
    measure(sites, local, 0, Math.ceilDiv(mib, WARM_UP_DIVISOR));
    measure(sites, spread, 0, Math.ceilDiv(mib, WARM_UP_DIVISOR));
    WanLink.Traffic before = sites.line().sentTo(sites.host("b"));
    List<Pass> without = new ArrayList<>();
    List<Pass> with = new ArrayList<>();
    for (int round = 1; round <= ROUNDS; round++) {
      without.add(measure(sites, local, round, mib));
      with.add(measure(sites, spread, round, mib));
    }
    double appends = ResultPrinter.median(with.stream().map(Pass::appendsPerSecond).toList());
    double baseline = ResultPrinter.median(without.stream().map(Pass::appendsPerSecond).toList());
    results.speed(
        "4 KiB appends with fsync with a,a,b, against a,a,a",
        appends / baseline,
        "%.0f against %.0f per second, medians of %d".formatted(appends, baseline, ROUNDS),
        FLOOR,
        GOAL);
    results.medians(
        "write of %d MiB with fsync with a,a,b, against a,a,a".formatted(mib),
        with.stream().map(Pass::mibPerSecond).toList(),
        without.stream().map(Pass::mibPerSecond).toList(),
        FLOOR,
        GOAL);
    sites.cluster().awaitFullReplication();
    sites.awaitQuiet();
    WanLink.Traffic sent = sites.line().sentTo(sites.host("b")).minus(before);
    DataMismatchException.throwUnless(
        sent.mib() >= ROUNDS * mib, "site b lacks data: it was sent " + sent.describe());
  }

  /** Ends when site b has caught up, so that the next pass does not pay for this one. */
  private static Pass measure(WanSites sites, Path directory, int round, int mib)
      throws IOException, InterruptedException {
    SyncedLog log = new SyncedLog(directory.resolve("log" + round));
    double appends = log.appendUntil(Deadline.after(APPEND_TIME)::hasExpired, () -> {}).perSecond();
    StampedFiles file = new StampedFiles(directory, round, mib, 1);
    double speed = file.write();
    sites.awaitQuiet();
    log.verify();
    sites.readCold(file);
    return new Pass(appends, speed);
  }
}

package io.troupe.bench.wan;

import io.troupe.bench.cluster.BenchNodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;

/** Keeps the cluster of {@link StreamWorkload} running, for measurements with other programs. */
final class HeldCluster {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Intervals with less traffic are not printed. */
  private static final long MIN_REPORTED_BYTES = 128 << 10;

  private HeldCluster() {}

  /** Returns when the user deletes the file that holds the loss. */
  static void run(MainSiteCluster cluster, double lossPercent)
      throws IOException, InterruptedException {
    WanSites sites = cluster.sites();
    Path mount = cluster.mount("b");
    Path lossFile = Files.writeString(sites.root().resolve("loss"), lossPercent + "\n");
    for (String site : sites.names()) {
      System.out.printf(
          "site %s: address %s, network namespace %s%n",
          site, sites.host(site).address(), sites.host(site).namespace());
    }
    for (BenchNodeProcess node : sites.cluster().all()) {
      System.out.printf(
          "node %s: address %s, process %d%n", node.name(), node.address(), node.pid());
    }
    System.out.println("mount in site b: " + mount);
    System.out.println(
        "write a percentage to "
            + lossFile
            + " to change the loss; delete that file, or press Ctrl-C, to end");
    while (applyLoss(lossFile, sites.line())) {
      WanLink.Traffic fromA = sites.line().sentBy(sites.host("a"));
      WanLink.Traffic fromB = sites.line().sentBy(sites.host("b"));
      Thread.sleep(INTERVAL);
      fromA = sites.line().sentBy(sites.host("a")).minus(fromA);
      fromB = sites.line().sentBy(sites.host("b")).minus(fromB);
      if (fromA.plus(fromB).bytes() >= MIN_REPORTED_BYTES) {
        System.out.printf("  from a: %s; from b: %s%n", fromA.describe(), fromB.describe());
      }
    }
  }

  /** Returns false if the file is gone. */
  private static boolean applyLoss(Path file, DelayLine line) throws IOException {
    try {
      line.setLoss(Double.parseDouble(Files.readString(file)));
    } catch (NumberFormatException e) {
      System.out.println(
          file + " holds no number, so the loss is unchanged; write one such as 0.1");
    } catch (NoSuchFileException e) {
      return false;
    }
    return true;
  }
}

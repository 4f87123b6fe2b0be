package io.troupe.bench.wan;

import io.troupe.bench.cluster.StampedFiles;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.TargetResults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Writes and reads one large file from site b, against one TCP stream. */
final class StreamWorkload {
  private static final int WARM_UP_DIVISOR = 4;

  private StreamWorkload() {}

  static void run(
      MainSiteCluster cluster,
      int mib,
      List<Double> lossPercents,
      Duration tcpLimit,
      TargetResults results)
      throws IOException, InterruptedException {
    WanSites sites = cluster.sites();
    Path directory = Files.createDirectory(cluster.mount("b").resolve("stream"));
    StampedFiles warmUp = new StampedFiles(directory, 0, Math.ceilDiv(mib, WARM_UP_DIVISOR), 1);
    System.out.printf(
        "  warm-up: written at %.1f MiB/s, read at %.1f MiB/s%n",
        warmUp.write(), sites.readCold(warmUp));
    for (int pass = 0; pass < lossPercents.size(); pass++) {
      double loss = lossPercents.get(pass);
      sites.line().setLoss(loss);
      double tcp = TcpBaseline.measure(sites, mib, tcpLimit);
      StampedFiles file = new StampedFiles(directory, pass + 1, mib, 1);

      WanLink.Traffic before = sites.line().sentBy(sites.host("b"));
      double write = file.write();
      report(
          "write with fsync",
          file,
          loss,
          write,
          tcp,
          sites.line().sentBy(sites.host("b")).minus(before),
          results);

      before = sites.line().sentTo(sites.host("b"));
      double read = sites.readCold(file);
      report(
          "cold read",
          file,
          loss,
          read,
          tcp,
          sites.line().sentTo(sites.host("b")).minus(before),
          results);
    }
  }

  private static void report(
      String what,
      StampedFiles file,
      double loss,
      double speed,
      double tcp,
      WanLink.Traffic traffic,
      TargetResults results) {
    DataMismatchException.throwUnless(
        traffic.bytes() >= file.bytes(),
        "the " + what + " bypassed the WAN, which carried " + traffic.describe());
    results.speed(
        "%s of %d MiB with %s %% loss, against TCP".formatted(what, file.mib(), loss),
        speed / tcp,
        "%.1f against %.1f MiB/s; %s".formatted(speed, tcp, traffic.describe()),
        loss == 0 ? 0.7 : 0.5,
        loss == 0 ? 0.9 : 1.0);
  }
}

package io.troupe.bench.wan;

import io.troupe.bench.cluster.StampedFiles;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.TargetResults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Measures read-only replicas of a file whose copies are all in site a. */
final class ReplicaWorkload {
  private static final int ROUNDS = 3;
  private static final Duration FILL_LIMIT = Duration.ofMinutes(30);

  private ReplicaWorkload() {}

  /** Reads a file again in site b, whose OSD has cached it, and in site a. */
  static void reread(MainSiteCluster cluster, int mib, TargetResults results)
      throws IOException, InterruptedException {
    WanSites sites = cluster.sites();
    cluster.startNodesIn(List.of("b"));
    StampedFiles local = write(cluster, "replica", mib);
    StampedFiles remote = local.in(cluster.mount("b").resolve("replica"));
    sites.readCold(local);
    System.out.printf("  the first read in site b ran at %.1f MiB/s%n", sites.readCold(remote));
    sites.awaitQuiet();
    List<Double> localSpeeds = new ArrayList<>();
    List<Double> remoteSpeeds = new ArrayList<>();
    long mostBytes = 0;
    for (int round = 0; round < ROUNDS; round++) {
      long before = sites.line().total().bytes();
      remoteSpeeds.add(sites.readCold(remote));
      mostBytes = Math.max(mostBytes, sites.line().total().bytes() - before);
      localSpeeds.add(sites.readCold(local));
    }
    results.medians(
        "second read in a site with a replica, against a local read",
        remoteSpeeds,
        localSpeeds,
        0.6,
        0.9);
    results.cost(
        "bytes that cross the WAN during that read",
        100.0 * mostBytes / local.bytes(),
        "%",
        "%d KiB in both directions for %d MiB, the most of %d reads"
            .formatted(mostBytes >> 10, mib, ROUNDS),
        2,
        0.5);
  }

  /** Fills a replica in each other site at the same time. */
  static void fill(MainSiteCluster cluster, int mib, TargetResults results)
      throws IOException, InterruptedException {
    WanSites sites = cluster.sites();
    List<String> targets = sites.names().subList(1, sites.names().size());
    cluster.startNodesIn(targets);
    StampedFiles file = write(cluster, "fill", mib);
    List<WanLink.Traffic> receivedBefore =
        targets.stream().map(site -> sites.line().sentTo(sites.host(site))).toList();
    WanLink.Traffic before = sites.line().sentBy(sites.host("a"));
    long start = System.nanoTime();
    fillAll(sites, file.paths().getFirst(), targets);
    double seconds = (System.nanoTime() - start) / 1e9;
    WanLink.Traffic sent = sites.line().sentBy(sites.host("a")).minus(before);
    for (int i = 0; i < targets.size(); i++) {
      WanLink.Traffic received =
          sites.line().sentTo(sites.host(targets.get(i))).minus(receivedBefore.get(i));
      DataMismatchException.throwUnless(
          received.bytes() >= file.bytes(),
          "the replica in site "
              + targets.get(i)
              + " is incomplete: it was sent "
              + received.describe());
    }
    results.space(
        "bytes that the origin sends while %d replicas of %d MiB fill, against the file's size"
            .formatted(targets.size(), mib),
        (double) sent.bytes() / file.bytes(),
        "%s; %.0f s".formatted(sent.describe(), seconds),
        1.5,
        1.05);
    verifyReplica(sites, file.in(cluster.mount("b").resolve("fill")));
  }

  private static StampedFiles write(MainSiteCluster cluster, String directory, int mib)
      throws IOException, InterruptedException {
    StampedFiles file =
        new StampedFiles(
            Files.createDirectory(cluster.mount("a").resolve(directory)),
            directory.hashCode(),
            mib,
            1);
    file.write();
    return file;
  }

  private static void fillAll(WanSites sites, Path file, List<String> targets)
      throws IOException, InterruptedException {
    List<String> command =
        sites
            .cluster()
            .commandLine("replicas", "fill", file.toString(), "--site", String.join(",", targets));
    if (!TimedProcess.run(sites.root(), command, FILL_LIMIT).isComplete()) {
      throw new IOException(
          "troupe replicas fill has not ended after " + FILL_LIMIT.toMinutes() + " minutes");
    }
  }

  private static void verifyReplica(WanSites sites, StampedFiles inSiteB)
      throws IOException, InterruptedException {
    WanLink.Traffic before = sites.line().sentTo(sites.host("b"));
    sites.readCold(inSiteB);
    WanLink.Traffic fetched = sites.line().sentTo(sites.host("b")).minus(before);
    DataMismatchException.throwUnless(
        fetched.bytes() < inSiteB.bytes() / 2,
        "site b did not read from its replica: it was sent " + fetched.describe());
  }
}

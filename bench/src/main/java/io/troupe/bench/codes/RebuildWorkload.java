package io.troupe.bench.codes;

import io.troupe.bench.cluster.BenchNodeProcess;
import io.troupe.bench.cluster.StampedFiles;
import io.troupe.bench.cluster.StoredFiles;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.TargetResults;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;

/**
 * Measures coding and rebuilding against SeaweedFS. Each measurement begins with an empty page
 * cache.
 */
final class RebuildWorkload {
  private static final double FLOOR = 0.7;
  private static final double GOAL = 1.5;

  private RebuildWorkload() {}

  static void run(CodedVolume volume, int mib, Path peerDirectory, TargetResults results)
      throws IOException, InterruptedException {
    StampedFiles files = volume.files(0, mib);
    files.write();
    CodingWork coding = code(volume, files);
    CodingWork rebuilding = rebuild(volume);
    volume.readCold(files);
    // Idle nodes would take CPU time from the peer.
    for (BenchNodeProcess node : volume.cluster().all()) {
      node.pause(true);
    }
    try (SeaweedFsPeer peer = new SeaweedFsPeer(volume.cluster(), peerDirectory)) {
      peer.start();
      peer.upload(mib);
      compare(
          "coding with " + volume.code() + ", against ec.encode", coding, peer.encode(), results);
      compare(
          "rebuilding with " + volume.code() + ", against ec.rebuild",
          rebuilding,
          peer.rebuild(),
          results);
    }
  }

  private static CodingWork code(CodedVolume volume, StampedFiles files)
      throws IOException, InterruptedException {
    volume.awaitRest();
    DataMismatchException.throwUnless(
        volume.client().awaitRebuilt().codedBytes() == 0, "data was coded before the measurement");
    volume.disk().evict();
    double seconds = volume.codeAll(files.bytes());
    return new CodingWork(files.bytes(), CodedVolume.shardBytes(volume.cluster().osds()), seconds);
  }

  private static CodingWork rebuild(CodedVolume volume) throws IOException, InterruptedException {
    BenchNodeProcess victim = volume.killFullestOsd();
    List<Path> shards = StoredFiles.shards(List.of(victim));
    long lostBytes = StoredFiles.bytes(shards);
    Collection<StoredFiles.Content> lost = StoredFiles.contents(shards).values();
    BenchTempDirectory.delete(StoredFiles.shardDirectory(victim));
    volume.disk().evict();
    victim.launch();
    victim.awaitRunning();
    long start = System.nanoTime();
    volume.client().awaitRebuilt();
    double seconds = (System.nanoTime() - start) / 1e9;
    DataMismatchException.throwUnless(
        StoredFiles.contents(StoredFiles.shards(volume.cluster().osds()))
            .values()
            .containsAll(lost),
        "the rebuilt shards differ from the lost ones");
    // Each lost shard belongs to a different stripe.
    return new CodingWork(lostBytes * volume.code().dataShards(), lostBytes, seconds);
  }

  private static void compare(
      String what, CodingWork ours, CodingWork theirs, TargetResults results) {
    results.speed(
        what,
        ours.mibPerSecond() / theirs.mibPerSecond(),
        ours.describe() + "; against " + theirs.describe(),
        FLOOR,
        GOAL);
  }
}

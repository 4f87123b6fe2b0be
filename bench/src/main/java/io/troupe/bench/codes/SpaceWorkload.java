package io.troupe.bench.codes;

import io.troupe.bench.cluster.StampedFiles;
import io.troupe.bench.report.TargetResults;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Measures by how much the data directories of all OSDs grow for data at rest. */
final class SpaceWorkload {
  /** Coding after each batch bounds the space that the copies take meanwhile. */
  private static final int BATCH_MIB = 2048;

  private static final Duration QUIET = Duration.ofSeconds(5);

  private SpaceWorkload() {}

  static void run(CodedVolume volume, int mib, double floor, double goal, TargetResults results)
      throws IOException, InterruptedException {
    long before = volume.disk().allocatedBytes();
    List<StampedFiles> batches = new ArrayList<>();
    long written = 0;
    for (int done = 0; done < mib; done += BATCH_MIB) {
      StampedFiles batch = volume.files(batches.size(), Math.min(BATCH_MIB, mib - done));
      batches.add(batch);
      double speed = batch.write();
      written += batch.bytes();
      System.out.printf(
          "  wrote %d MiB at %.0f MiB/s, and coded them in %.1f s%n",
          batch.mib(), speed, volume.codeAll(written));
    }
    long after = volume.disk().awaitRest(QUIET);
    for (StampedFiles batch : batches) {
      volume.readCold(batch);
    }
    results.space(
        "space with " + volume.code(),
        (double) (after - before) / written,
        "%d MiB of files; the OSDs grew from %d to %d MiB, of which %d MiB are shards"
            .formatted(
                mib,
                before / StampedFiles.MIB,
                after / StampedFiles.MIB,
                CodedVolume.shardBytes(volume.cluster().osds()) / StampedFiles.MIB),
        floor,
        goal);
  }
}

package io.troupe.bench.snapshots;

import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.ResultPrinter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Times snapshots of the populated volume, each after a small change. */
final class SnapshotTimeWorkload {
  private static final int ROUNDS = 5;

  private SnapshotTimeWorkload() {}

  static void run(SnapshotBenchContext context, PopulatedVolume volume, boolean hasPeer)
      throws IOException, InterruptedException {
    Path marker = volume.mount().resolve("round");
    List<Double> seconds = new ArrayList<>();
    for (int round = 0; round < ROUNDS; round++) {
      Files.writeString(marker, Integer.toString(round));
      seconds.add(context.client().snapshot(volume.name()));
    }
    String name = context.unique("command");
    double command = context.troupe("snapshot", "create", volume.name(), name).seconds();
    Files.delete(marker);
    DataMismatchException.throwUnless(
        Files.readString(volume.mount().resolve(".snapshots/" + name + "/round"))
            .equals(Integer.toString(ROUNDS - 1)),
        "the snapshot lacks the last change");
    context.client().removeSnapshots(volume.name());
    String what = "snapshot of %,d files".formatted(volume.files());
    double median = ResultPrinter.median(seconds);
    ResultPrinter.seconds(
        what,
        median,
        "median of %d, longest %.3f s; the command with its JVM takes %.2f s"
            .formatted(ROUNDS, Collections.max(seconds), command),
        1,
        0.3);
    if (hasPeer) {
      try (MooseFsPeer peer = new MooseFsPeer(context)) {
        PeerComparison.print(what, median, "mfsmakesnapshot", peer.timeSnapshot(volume), 0, 10);
      }
    }
  }
}

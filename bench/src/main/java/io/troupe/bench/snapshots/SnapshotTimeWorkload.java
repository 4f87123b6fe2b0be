package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.MooseFsPeer;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.cluster.VirtualNetwork;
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
      PeerComparison.print(what, median, "mfsmakesnapshot", timePeer(context, volume), 0, 10);
    }
  }

  /** Builds a tree like the volume's in MooseFS, and times one snapshot of it. */
  private static TimedProcess.Outcome timePeer(SnapshotBenchContext context, PopulatedVolume like)
      throws IOException, InterruptedException {
    context.log("starting and filling MooseFS");
    VirtualNetwork.Host host = context.cluster().metadata().getFirst().host();
    try (MooseFsPeer peer = new MooseFsPeer(context.scratch("moosefs"), host, host)) {
      Path mount = peer.start();
      Path tree = Files.createDirectory(mount.resolve("tree"));
      Path first = GeneratedFiles.directory(tree, 0);
      like.unpack(first);
      // Each copy has inodes of its own and shares the chunks. Writing them would take many
      // minutes.
      for (int i = 1; i < like.directories(); i++) {
        peer.run("mfsmakesnapshot", first.toString(), GeneratedFiles.directory(tree, i).toString());
      }
      TimedProcess.Outcome outcome =
          peer.run("mfsmakesnapshot", tree.toString(), mount.resolve("snapshot").toString());
      DataMismatchException.throwUnless(
          Files.exists(
              GeneratedFiles.file(
                  GeneratedFiles.directory(mount.resolve("snapshot"), like.directories() - 1), 0)),
          "the snapshot of MooseFS is incomplete");
      return outcome;
    }
  }
}

package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.objects.PageCacheEvictor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Times the first backup and the restore of a few large files. */
final class LargeFileBackupWorkload {
  private static final int FILES = 4;
  private static final double FLOOR = 0.8;
  private static final double GOAL = 1.5;

  private LargeFileBackupWorkload() {}

  static void run(SnapshotBenchContext context, int totalMib)
      throws IOException, InterruptedException {
    int mib = Math.ceilDiv(totalMib, FILES);
    context.log("writing " + FILES * mib + " MiB");
    String volume = context.temporaryVolume("large");
    String restored = context.temporaryVolume("large-restored");
    Path destination = context.scratch("large-backup");
    Path repository = context.scratch("large-restic");
    context.makeVolume(volume);
    context.initRestic(repository);
    try (BenchCluster.TemporaryMount mount = context.cluster().mountTemporarily(volume)) {
      for (int i = 0; i < FILES; i++) {
        GeneratedFiles.writeLarge(GeneratedFiles.file(mount.path(), i), i, mib);
        // Both programs must read from the OSDs.
        PageCacheEvictor.drop(GeneratedFiles.file(mount.path(), i));
      }
      double backup = context.backUp(volume, destination);
      PeerComparison.print(
          "first backup of %,d MiB".formatted(FILES * mib),
          backup,
          "restic",
          TimedProcess.run(mount.path(), context.restic(repository, "backup", ".")),
          FLOOR,
          GOAL);
      double restore = context.restore(destination, restored);
      // Troupe's restore ends with the data on disk, so restic's has to.
      List<String> command = new ArrayList<>(List.of("sh", "-c", "\"$@\" && sync restic/*", "sh"));
      command.addAll(context.restic(repository, "restore", "latest", "--target", "restic"));
      PeerComparison.print(
          "restore of %,d MiB".formatted(FILES * mib),
          restore,
          "restic",
          TimedProcess.run(mount.path(), command, context.peerLimit(restore, GOAL)),
          FLOOR,
          GOAL);
    }
    try (BenchCluster.TemporaryMount mount = context.cluster().mountTemporarily(restored)) {
      for (int i = 0; i < FILES; i++) {
        GeneratedFiles.verifyLarge(GeneratedFiles.file(mount.path(), i), i, mib);
      }
    }
  }
}

package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;

/** Times the restore of many files of 1 to 4 KiB: into a new volume, and by restic into a mount. */
final class SmallFileRestoreWorkload {
  private static final int VERIFIED_EVERY = 100;
  private static final double FLOOR = 2;
  private static final double GOAL = 5;

  private SmallFileRestoreWorkload() {}

  static void run(SnapshotBenchContext context, int files)
      throws IOException, InterruptedException {
    int directories = Math.ceilDiv(files, GeneratedFiles.PER_DIRECTORY);
    context.log(
        "writing and backing up " + directories * GeneratedFiles.PER_DIRECTORY + " small files");
    String volume = context.temporaryVolume("small");
    String restored = context.temporaryVolume("small-restored");
    Path destination = context.scratch("small-backup");
    Path repository = context.scratch("small-restic");
    Path local = context.scratch("small");
    write(local, directories);
    context.initRestic(repository);
    TimedProcess.run(local, context.restic(repository, "backup", "."));
    context.makeVolume(volume);
    try (BenchCluster.TemporaryMount mount = context.cluster().mountTemporarily(volume)) {
      write(mount.path(), directories);
      context.backUp(volume, destination);
      double ours = context.restore(destination, restored);
      context.log("the restore took %.2f s; running restic".formatted(ours));
      TimedProcess.Outcome restic =
          TimedProcess.run(
              mount.path(),
              context.restic(repository, "restore", "latest", "--target", "restic"),
              context.peerLimit(ours, FLOOR));
      PeerComparison.print(
          "restore of %,d small files".formatted(directories * GeneratedFiles.PER_DIRECTORY),
          ours,
          "restic",
          restic,
          FLOOR,
          GOAL);
    }
    try (BenchCluster.TemporaryMount mount = context.cluster().mountTemporarily(restored)) {
      verify(mount.path(), directories);
    }
  }

  private static byte[] content(int directory, int file) {
    long number = (long) directory * GeneratedFiles.PER_DIRECTORY + file;
    return GeneratedFiles.content(number, 1024 + (int) (number * 7919 % 3072));
  }

  private static void write(Path root, int directories) throws IOException, InterruptedException {
    ParallelLoop.run(
        directories,
        number -> {
          Path directory = Files.createDirectories(GeneratedFiles.directory(root, number));
          for (int i = 0; i < GeneratedFiles.PER_DIRECTORY; i++) {
            Files.write(GeneratedFiles.file(directory, i), content(number, i));
          }
        });
  }

  /** Counts all files, and reads a sample. */
  private static void verify(Path root, int directories) throws IOException, InterruptedException {
    ParallelLoop.run(
        directories,
        number -> {
          Path directory = GeneratedFiles.directory(root, number);
          try (Stream<Path> names = Files.list(directory)) {
            DataMismatchException.throwUnless(
                names.count() == GeneratedFiles.PER_DIRECTORY, directory + " is incomplete");
          }
          for (int i = number % VERIFIED_EVERY;
              i < GeneratedFiles.PER_DIRECTORY;
              i += VERIFIED_EVERY) {
            Path file = GeneratedFiles.file(directory, i);
            DataMismatchException.throwUnless(
                Arrays.equals(Files.readAllBytes(file), content(number, i)), file + " differs");
          }
        });
  }
}

package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Times a backup after every hundredth file of the populated volume has changed.
 *
 * <p>The peers get their previous backup from an equal tree on the local disk, because reading all
 * files through the mount would take most of the run. Their reports prove that they then copy
 * exactly the changed files.
 */
final class IncrementalBackupWorkload {
  private static final int CHANGED_EVERY = 100;
  private static final int CHANGED_BYTES = 128;
  private static final double FLOOR = 3;
  private static final double GOAL = 10;
  private final SnapshotBenchContext context;
  private final PopulatedVolume volume;
  private final Path mirror;
  private final Path repository;
  private final Path parentId;

  IncrementalBackupWorkload(SnapshotBenchContext context, PopulatedVolume volume) {
    this.context = context;
    this.volume = volume;
    this.mirror = context.kept(volume.name() + "-rsync");
    this.repository = context.kept(volume.name() + "-restic");
    this.parentId = context.kept(volume.name() + "-restic-parent");
  }

  void run() throws IOException, InterruptedException {
    Path mount = volume.mount();
    Path destination = context.kept(volume.name() + "-backup");
    context.once(
        volume.name() + "-peers",
        "making the previous backups of restic and rsync",
        this::preparePeers);
    context.log("making the previous backup of Troupe");
    context.log(
        "that backup took %.1f s; changing files"
            .formatted(context.backUp(volume.name(), destination)));
    change(mount);
    int changed = volume.files() / CHANGED_EVERY;
    String what = "backup after %,d of %,d files changed".formatted(changed, volume.files());
    TimedProcess.Outcome backup = context.backUpWithReport(volume.name(), destination);
    DataMismatchException.throwUnless(
        Long.parseLong(find(backup, "\"readBytes\" *: *([0-9]+)"))
            >= (long) changed * CHANGED_BYTES,
        "the backup did not read all " + changed + " changed files: " + backup.output());
    double ours = backup.seconds();
    context.log("the backup took %.2f s; running the peers".formatted(ours));
    Duration limit = context.peerLimit(ours, FLOOR);
    TimedProcess.Outcome restic =
        TimedProcess.run(
            mount,
            context.restic(
                repository,
                "backup",
                "--ignore-inode",
                "--parent",
                Files.readString(parentId),
                "."),
            limit);
    requireCount(restic, "Files: +0 new, +([0-9]+) changed", changed);
    PeerComparison.print(what, ours, "restic", restic, FLOOR, GOAL);
    TimedProcess.Outcome rsync =
        TimedProcess.run(
            mount,
            List.of(
                "rsync", "-a", "--delete", "--stats", "--no-human-readable", "./", mirror + "/"),
            limit);
    requireCount(rsync, "regular files transferred: ([0-9]+)", changed);
    PeerComparison.print(what, ours, "rsync", rsync, FLOOR, GOAL);
  }

  /** The local tree consists of hard links, which rsync replaces when it copies a file. */
  private void preparePeers() throws IOException, InterruptedException {
    for (Path leftOver : List.of(mirror, repository)) {
      if (Files.exists(leftOver)) {
        BenchTempDirectory.delete(leftOver);
      }
    }
    Path first = GeneratedFiles.directory(mirror, 0);
    volume.unpack(first);
    ParallelLoop.run(
        volume.directories() - 1,
        i ->
            TimedProcess.run(
                mirror,
                List.of(
                    "cp",
                    "-al",
                    first.toString(),
                    GeneratedFiles.directory(mirror, i + 1).toString())));
    context.initRestic(repository);
    Files.writeString(
        parentId,
        find(
            TimedProcess.run(mirror, context.restic(repository, "backup", ".")),
            "snapshot ([0-9a-f]+) saved"));
  }

  /**
   * Each run changes the same files, so a peer that was stopped in an earlier run has no extra
   * work.
   */
  private void change(Path mount) throws IOException, InterruptedException {
    long seed = System.nanoTime();
    ParallelLoop.run(
        volume.directories(),
        number -> {
          for (int i = 0; i < GeneratedFiles.PER_DIRECTORY; i += CHANGED_EVERY) {
            Files.write(
                GeneratedFiles.file(GeneratedFiles.directory(mount, number), i),
                GeneratedFiles.content(
                    seed + (long) number * GeneratedFiles.PER_DIRECTORY + i, CHANGED_BYTES));
          }
        });
  }

  private static void requireCount(TimedProcess.Outcome peer, String pattern, int expected) {
    DataMismatchException.throwUnless(
        !peer.isComplete() || Integer.parseInt(find(peer, pattern)) == expected,
        "a peer did not copy exactly " + expected + " files: " + peer.output());
  }

  private static String find(TimedProcess.Outcome program, String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(program.output());
    DataMismatchException.throwUnless(found.find(), "unexpected report: " + program.output());
    return found.group(1);
  }
}

package io.troupe.node.cli.snapshot;

import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.history.RestoreAction;
import io.troupe.gateway.history.SnapshotRestore;
import io.troupe.gateway.snapshot.SnapshotReader;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code troupe snapshot restore VOLUME NAME PATH}. */
@Command(
    name = "restore",
    description =
        "Make a file or a tree equal to a snapshot, by copying back what differs. Prints each change; with --json, each line is one object.",
    mixinStandardHelpOptions = true)
final class SnapshotRestoreCommand extends AbstractSnapshotCommand {
  @Parameters(index = "1", paramLabel = "NAME", description = "name of the snapshot")
  private String name = "";

  @Parameters(
      index = "2",
      paramLabel = "PATH",
      description = "file or directory from the root of the volume; it may have been deleted")
  private String path = "";

  @Option(
      names = "--delete",
      description = "also delete the files that were created since the snapshot")
  private boolean deletes;

  @Option(
      names = "--compare-content",
      description =
          "also compare files whose size and times are unchanged; use this after a writing client has crashed")
  private boolean comparesContent;

  @Option(
      names = "--in-place",
      description =
          "write only the differing blocks of a changed file, instead of replacing it atomically; this is automatic where there is no room for a second copy")
  private boolean isInPlace;

  @Option(names = "--dry-run", description = "print the changes without making them")
  private boolean isDryRun;

  @Option(
      names = {"-q", "--quiet"},
      description = "print only the summary and skipped paths")
  private boolean isQuiet;

  private long changed;
  private long skipped;

  @Override
  void checkArguments() {
    // An unset shell variable must not select the whole volume.
    if (path.isEmpty()) {
      throw new CommandFailedException("PATH is empty; give / to restore the whole volume");
    }
  }

  @Override
  int run(CliConnection troupe, VolumeFileSystem fs) throws InterruptedException {
    SnapshotReader reader = fs.snapshots().reader(find(list(troupe, fs), name));
    Set<SnapshotRestore.Option> options = EnumSet.noneOf(SnapshotRestore.Option.class);
    if (deletes) {
      options.add(SnapshotRestore.Option.DELETE);
    }
    if (comparesContent) {
      options.add(SnapshotRestore.Option.COMPARE_CONTENT);
    }
    if (isInPlace) {
      options.add(SnapshotRestore.Option.IN_PLACE);
    }
    if (isDryRun) {
      options.add(SnapshotRestore.Option.DRY_RUN);
    }
    SnapshotRestore restore;
    try (TerminalStatusLine status = new TerminalStatusLine(() -> "restoring")) {
      SnapshotRestore running =
          new SnapshotRestore(fs, reader, options, action -> report(action, status), status::warn);
      status.show(
          () ->
              "compared "
                  + Pluralizer.count(running.examinedPaths(), "path")
                  + ", copied "
                  + ByteSize.format(running.copiedBytes()));
      running.restore(path);
      restore = running;
    }
    System.out.println(summary(restore.copiedBytes()));
    if (skipped > 0) {
      throw new CommandFailedException(
          "skipped "
              + Pluralizer.count(skipped, "file")
              + " whose name now belongs to a directory with files; move that directory away, or use --delete");
    }
    return 0;
  }

  private void report(RestoreAction action, TerminalStatusLine status) {
    if (action.kind() == RestoreAction.Kind.SKIP) {
      skipped++;
    } else if (action.kind() != RestoreAction.Kind.FAIL) {
      changed++;
      if (isQuiet) {
        return;
      }
    }
    status.println(json ? toJson(action) : toText(action));
  }

  private static String toText(RestoreAction action) {
    return "%-10s  %s%s"
        .formatted(
            SnapshotFormatter.label(action.kind()),
            action
                .oldPath()
                .map(old -> SnapshotFormatter.path(old, action.type()) + " -> ")
                .orElse(""),
            SnapshotFormatter.path(action.path(), action.type()));
  }

  private static String toJson(RestoreAction action) {
    Map<String, Object> all =
        SnapshotFormatter.toJson("action", action.kind(), action.type(), action.path());
    action.oldPath().ifPresent(old -> JsonOutput.putPath(all, "oldPath", old));
    return JsonOutput.of(all);
  }

  private String summary(long copiedBytes) {
    if (json) {
      return JsonOutput.of(
          Map.of(
              "changed",
              changed,
              "skipped",
              skipped,
              "copiedBytes",
              copiedBytes,
              "dryRun",
              isDryRun));
    }
    String paths = Pluralizer.count(changed, "path");
    return isDryRun
        ? "dry run: would change " + paths
        : "changed " + paths + ", copied " + ByteSize.format(copiedBytes);
  }
}

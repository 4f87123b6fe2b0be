package io.troupe.node.cli.snapshot;

import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.history.PathChange;
import io.troupe.gateway.history.SnapshotDiff;
import io.troupe.gateway.snapshot.SnapshotReader;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code troupe snapshot diff VOLUME A B}. */
@Command(
    name = "diff",
    description =
        "List the paths that were added, removed, modified or renamed from one snapshot to another. With --json, each line is one object.",
    mixinStandardHelpOptions = true)
final class SnapshotDiffCommand extends AbstractSnapshotCommand {
  @Parameters(index = "1", paramLabel = "A", description = "the snapshot to compare from")
  private String from = "";

  @Parameters(index = "2", paramLabel = "B", description = "the snapshot to compare to")
  private String to = "";

  @Override
  int run(CliConnection troupe, VolumeFileSystem fs) throws InterruptedException {
    SnapshotList list = list(troupe, fs);
    SnapshotReader first = fs.snapshots().reader(find(list, from));
    SnapshotReader second = fs.snapshots().reader(find(list, to));
    AtomicLong examined = new AtomicLong();
    try (TerminalStatusLine status =
        new TerminalStatusLine(() -> "compared " + Pluralizer.count(examined.get(), "record"))) {
      SnapshotDiff.between(
          first,
          second,
          examined::set,
          change -> status.println(json ? toJson(change) : toText(change)));
    }
    return 0;
  }

  static String toText(PathChange change) {
    return "%-8s  %s%s"
        .formatted(
            SnapshotFormatter.label(change.kind()),
            change
                .oldPath()
                .map(old -> SnapshotFormatter.path(old, change.type()) + " -> ")
                .orElse(""),
            SnapshotFormatter.path(change.path(), change.type()));
  }

  private static String toJson(PathChange change) {
    Map<String, Object> all =
        SnapshotFormatter.toJson("change", change.kind(), change.type(), change.path());
    change.oldPath().ifPresent(old -> JsonOutput.putPath(all, "oldPath", old));
    return JsonOutput.of(all);
  }
}

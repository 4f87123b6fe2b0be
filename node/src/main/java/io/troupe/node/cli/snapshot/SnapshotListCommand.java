package io.troupe.node.cli.snapshot;

import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.ErrorMessageFormatter;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code troupe snapshot list VOLUME}. */
@Command(
    name = "list",
    description =
        "List the snapshots of a volume, oldest first. EXCLUSIVE is the file data that removing only that snapshot would free, without replicas.",
    mixinStandardHelpOptions = true)
final class SnapshotListCommand extends AbstractSnapshotCommand {
  @Option(names = "--no-sizes", description = "do not ask the OSDs for the sizes")
  private boolean skipsSizes;

  @Override
  int run(CliConnection troupe, VolumeFileSystem fs) throws InterruptedException {
    SnapshotList list = list(troupe, fs);
    Optional<Map<Integer, Long>> sizes =
        skipsSizes || list.snapshots().isEmpty() ? Optional.empty() : sizes(troupe, fs);
    if (json) {
      System.out.println(JsonOutput.of(toJson(list, sizes)));
    } else {
      toText(list, sizes).forEach(System.out::println);
    }
    return 0;
  }

  private static Optional<Map<Integer, Long>> sizes(CliConnection troupe, VolumeFileSystem fs)
      throws InterruptedException {
    try (TerminalStatusLine _ =
        new TerminalStatusLine(() -> "asking the OSDs for the sizes; --no-sizes skips this")) {
      return Optional.of(troupe.await(fs.snapshots().exclusiveBytes()).orThrow());
    } catch (FsException | CommandFailedException e) {
      String cause =
          e instanceof FsException
              ? ErrorMessageFormatter.of(e).orElseThrow()
              : "the OSDs did not answer in time";
      System.err.println("troupe: warning: the sizes are unknown: " + cause);
      return Optional.empty();
    }
  }

  static List<String> toText(SnapshotList list, Optional<Map<Integer, Long>> sizes) {
    int width =
        list.snapshots().stream()
            .mapToInt(s -> FileNameTextEncoding.escape(s.name()).length())
            .reduce("NAME".length(), Math::max);
    String row = "%-" + width + "s  %-20s  %-8s  %9s";
    List<String> lines = new ArrayList<>();
    lines.add(row.formatted("NAME", "CREATED", "ORIGIN", "EXCLUSIVE"));
    for (SnapshotInfo s : list.snapshots()) {
      lines.add(
          row.formatted(
              FileNameTextEncoding.escape(s.name()),
              Instant.ofEpochSecond(s.created().seconds()),
              SnapshotFormatter.label(s.origin()),
              sizeOf(s, sizes).map(ByteSize::format).orElse("-")));
    }
    list.snapshots().stream()
        .filter(s -> !s.leftOut().isEmpty())
        .map(SnapshotFormatter::leftOut)
        .forEach(lines::add);
    if (list.schedule().isPresent()) {
      lines.addAll(SnapshotFormatter.scheduleLines(list.schedule(), list.scheduleFailure()));
    }
    if (list.removing() > 0) {
      lines.add(
          "still freeing the space of " + Pluralizer.count(list.removing(), "removed snapshot"));
    }
    return lines;
  }

  private static Optional<Long> sizeOf(SnapshotInfo snapshot, Optional<Map<Integer, Long>> sizes) {
    return sizes.map(all -> all.getOrDefault(snapshot.number(), 0L));
  }

  private static Map<String, Object> toJson(SnapshotList list, Optional<Map<Integer, Long>> sizes) {
    List<Map<String, Object>> snapshots = new ArrayList<>();
    for (SnapshotInfo snapshot : list.snapshots()) {
      Map<String, Object> row = SnapshotFormatter.toJson(snapshot);
      sizeOf(snapshot, sizes).ifPresent(bytes -> row.put("exclusiveBytes", bytes));
      snapshots.add(row);
    }
    return Map.of(
        "snapshots",
        snapshots,
        "removing",
        list.removing(),
        "schedule",
        SnapshotFormatter.scheduleToJson(list));
  }
}

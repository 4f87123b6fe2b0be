package io.troupe.node.cli.snapshot;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSchedule;
import io.troupe.node.cli.output.JsonOutput;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The text and JSON that several subcommands of {@code troupe snapshot} print. */
final class SnapshotFormatter {
  private SnapshotFormatter() {}

  static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** Escapes a path, and marks a directory with a trailing slash. */
  static String path(String path, FileType type) {
    return FileNameTextEncoding.escape(path)
        + (type == FileType.DIRECTORY && !path.equals("/") ? "/" : "");
  }

  static String leftOut(SnapshotInfo snapshot) {
    return "snapshot "
        + FileNameTextEncoding.escape(snapshot.name())
        + " may lack the latest changes of "
        + FileNameTextEncoding.escape(String.join(", ", snapshot.leftOut()))
        + ", which did not respond in time";
  }

  static Map<String, Object> toJson(SnapshotInfo snapshot) {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("name", snapshot.name());
    all.put("number", snapshot.number());
    all.put("created", snapshot.created().toInstant().toString());
    all.put("origin", label(snapshot.origin()));
    all.put("leftOut", snapshot.leftOut());
    return all;
  }

  static Map<String, Object> toJson(String key, Enum<?> kind, FileType type, String path) {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put(key, label(kind));
    all.put("type", label(type));
    JsonOutput.putPath(all, "path", path);
    return all;
  }

  static List<String> scheduleLines(Optional<SnapshotSchedule> schedule, Optional<String> failure) {
    return Stream.concat(
            Stream.of(
                "schedule: "
                    + schedule
                        .map(
                            s ->
                                "every "
                                    + IntervalConverter.format(s.every())
                                    + ", keep "
                                    + s.keep())
                        .orElse("off")),
            failure
                .map(
                    cause ->
                        "the last scheduled snapshot failed: " + FileNameTextEncoding.escape(cause))
                .stream())
        .toList();
  }

  static Map<String, Object> scheduleToJson(SnapshotList list) {
    Optional<SnapshotSchedule> schedule = list.schedule();
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("enabled", schedule.isPresent());
    schedule.ifPresent(
        s -> {
          all.put("everySeconds", s.every().toSeconds());
          all.put("keep", s.keep().toString());
        });
    list.scheduleFailure().ifPresent(cause -> all.put("lastFailure", cause));
    list.removalDelayedUntil().ifPresent(until -> all.put("removalDelayedUntil", until.toString()));
    return all;
  }
}

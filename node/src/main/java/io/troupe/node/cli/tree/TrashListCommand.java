package io.troupe.node.cli.tree;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.gateway.admin.VolumeAdmin;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.JsonOutput;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;

/** {@code troupe trash list PATH}. */
@Command(
    name = "list",
    description = "List what was removed at and below a path, in each directory newest first.",
    mixinStandardHelpOptions = true)
final class TrashListCommand extends AbstractTrashCommand {
  private static final String FORMAT = "%-19s %10s %7s  %s%n";
  static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss").withZone(ZoneId.systemDefault());

  private long printed;

  @Override
  void run(VolumeAdmin volume, TreeArgument target) {
    walk(volume, target, false)
        .run(
            problems,
            directory ->
                page -> {
                  print(directory, page);
                  return page;
                });
    if (json) {
      System.out.println(printed == 0 ? "[]" : "]");
    } else if (printed == 0) {
      System.err.println(nothingFound(volume, target));
    }
  }

  /** Prints at once, because the trash may not fit into memory. */
  private synchronized void print(TrashWalk.Directory directory, List<TrashEntry> page) {
    StringBuilder out = new StringBuilder();
    for (TrashEntry entry : page) {
      if (entry.attributes().isEmpty()) {
        continue;
      }
      Attributes a = entry.attributes().get();
      Instant removed = Instant.EPOCH.plus(entry.removedMicros(), ChronoUnit.MICROS);
      String path = directory.pathOf(entry);
      if (json) {
        out.append(printed == 0 ? "[" : ",").append(JsonOutput.of(json(path, removed, a)));
      } else {
        out.append(printed == 0 ? FORMAT.formatted("REMOVED", "SIZE", "UID", "PATH") : "")
            .append(
                FORMAT.formatted(
                    TIME.format(removed),
                    a.isDirectory() ? "-" : ByteSize.format(a.sizeBytes()),
                    Integer.toUnsignedString(a.uid()),
                    FileNameTextEncoding.escape(path) + (a.isDirectory() ? "/" : "")));
      }
      printed++;
    }
    System.out.print(out);
  }

  private static Map<String, Object> json(String path, Instant removed, Attributes a) {
    Map<String, Object> all = new LinkedHashMap<>();
    JsonOutput.putPath(all, "path", path);
    all.put("removed", removed.toString());
    all.put("type", a.type().name().toLowerCase(Locale.ROOT));
    all.put("sizeBytes", a.sizeBytes());
    all.put("uid", Integer.toUnsignedLong(a.uid()));
    all.put("inode", a.inode());
    return all;
  }
}

package io.troupe.node.cli.backup;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.backup.catalog.AffectedPath;
import io.troupe.node.cli.output.JsonOutput;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Prints the paths that damage affects as they are found, or collects them as JSON. Thread-safe.
 */
final class AffectedPathReport {
  /** Bounds the memory of {@code --json}. The text output lists all paths. */
  private static final int MAX_JSON_PATHS = 100_000;

  private final PrintStream out;
  private final boolean json;
  private final List<Map<String, Object>> rows = new ArrayList<>();
  private long count;

  AffectedPathReport(PrintStream out, boolean json) {
    this.out = out;
    this.json = json;
  }

  synchronized void add(String backup, AffectedPath affected) {
    count++;
    if (!json) {
      out.printf(
          "backup %s: %s %s%n",
          backup, FileNameTextEncoding.escape(affected.path()), affected.loss().description());
    } else if (rows.size() < MAX_JSON_PATHS) {
      Map<String, Object> row = new HashMap<>();
      row.put("backup", backup);
      JsonOutput.putPath(row, "path", affected.path());
      row.put("lost", affected.loss().name().toLowerCase(Locale.ROOT));
      rows.add(row);
    }
  }

  synchronized long count() {
    return count;
  }

  /** Renders a command's result together with the paths. */
  synchronized String toJson(Map<String, Object> result) {
    Map<String, Object> all = new HashMap<>(result);
    all.put("affectedPaths", rows);
    all.put("affectedPathCount", count);
    return JsonOutput.of(all);
  }
}

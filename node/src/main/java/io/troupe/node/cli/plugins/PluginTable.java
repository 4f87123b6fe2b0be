package io.troupe.node.cli.plugins;

import io.troupe.actors.policy.PolicyStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Formats plug-ins for the output of {@code troupe plugins}. */
final class PluginTable {
  static final List<String> HEADER = List.of("KIND", "NAME", "SOURCE", "HASH");

  private PluginTable() {}

  static List<String> cells(PolicyStatus plugin) {
    return List.of(plugin.kind().label(), plugin.name(), plugin.source(), plugin.hash());
  }

  static Map<String, Object> json(PolicyStatus plugin) {
    Map<String, Object> object =
        new LinkedHashMap<>(
            Map.of(
                "kind",
                plugin.kind().label(),
                "name",
                plugin.name(),
                "source",
                plugin.source(),
                "hash",
                plugin.hash()));
    plugin.fault().ifPresent(fault -> object.put("fault", fault));
    return object;
  }

  /** Aligns rows with equally many cells. An empty cell is shown as a dash. */
  static String format(List<List<String>> rows) {
    String line =
        IntStream.range(0, rows.getFirst().size())
            .mapToObj(
                column ->
                    "%-"
                        + rows.stream()
                            .mapToInt(row -> Math.max(1, row.get(column).length()))
                            .max()
                            .orElseThrow()
                        + "s")
            .collect(Collectors.joining("  "));
    return rows.stream()
        .map(
            row ->
                line.formatted(row.stream().map(cell -> cell.isEmpty() ? "-" : cell).toArray())
                        .stripTrailing()
                    + "\n")
        .collect(Collectors.joining());
  }
}

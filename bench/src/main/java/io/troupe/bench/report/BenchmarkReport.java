package io.troupe.bench.report;

import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The result of a comparison: medians over its rounds, and each system's ratio to the baseline. */
public record BenchmarkReport(String title, int rounds, List<String> systems, List<Row> rows) {
  /**
   * One metric of one workload.
   *
   * @param values indexed by system, then by round
   */
  record Row(String name, MeasurementUnit unit, List<List<Double>> values) {
    static Row of(String name, MeasurementUnit unit, int systems) {
      List<List<Double>> values = new ArrayList<>();
      for (int i = 0; i < systems; i++) {
        values.add(new ArrayList<>());
      }
      return new Row(name, unit, values);
    }

    double median(int system) {
      double[] sorted = values.get(system).stream().mapToDouble(d -> d).sorted().toArray();
      return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }

    double ratio(int system) {
      return unit.ratio(median(system), median(0));
    }
  }

  /** Returns a system's ratio to the baseline for each row. */
  public Map<String, Double> ratios(int system) {
    Map<String, Double> ratios = new LinkedHashMap<>();
    rows.forEach(row -> ratios.put(row.name(), row.ratio(system)));
    return ratios;
  }

  /** Prints the figures that {@code bench floors} checks, and also writes them to a JSON file. */
  public static void printRatios(String benchmark, Map<String, Double> ratios, Optional<Path> json)
      throws IOException {
    ratios.forEach((name, value) -> System.out.printf("  %-42s %8.3f%n", name, value));
    if (json.isPresent()) {
      Files.writeString(
          json.get(),
          ConfigValueFactory.fromAnyRef(Map.of("benchmark", benchmark, "ratios", ratios))
              .render(ConfigRenderOptions.concise().setFormatted(true)));
    }
  }

  /** Formats the results as an aligned table. */
  public String table() {
    List<List<String>> lines = new ArrayList<>();
    List<String> head = new ArrayList<>(List.of("", "unit", systems.getFirst()));
    for (String other : systems.subList(1, systems.size())) {
      head.addAll(List.of(other, "ratio"));
    }
    lines.add(head);
    for (Row row : rows) {
      List<String> line = new ArrayList<>(List.of(row.name(), row.unit().label()));
      line.add(formatNumber(row.median(0)));
      for (int i = 1; i < systems.size(); i++) {
        line.add(formatNumber(row.median(i)));
        line.add(String.format(Locale.ROOT, "%.2f", row.ratio(i)));
      }
      lines.add(line);
    }
    String peer = systems.getFirst();
    return "%s: medians of %d rounds; ratio above 1: faster than %s%n"
            .formatted(title, rounds, peer)
        + aligned(lines);
  }

  /** Aligns a table of two text columns followed by numeric columns. */
  public static String aligned(List<List<String>> lines) {
    StringBuilder text = new StringBuilder();
    for (List<String> line : lines) {
      for (int c = 0; c < line.size(); c++) {
        int column = c;
        int width = lines.stream().mapToInt(l -> l.get(column).length()).max().orElse(0);
        String cell = line.get(c);
        String pad = " ".repeat(width - cell.length());
        // Text is left-aligned, and numbers are right-aligned.
        text.append(c < 2 ? cell + pad : pad + cell).append(c < line.size() - 1 ? "  " : "\n");
      }
    }
    return text.toString();
  }

  /** Formats a value with a sensible number of digits. */
  public static String formatNumber(double value) {
    String format = value >= 1000 ? "%,.0f" : value >= 10 ? "%.1f" : "%.2f";
    return String.format(Locale.ROOT, format, value);
  }

  /** Describes the machine for a report. */
  public static Map<String, Object> machine() {
    return Map.of(
        "processors", Runtime.getRuntime().availableProcessors(),
        "os", System.getProperty("os.name") + " " + System.getProperty("os.version"),
        "java", Runtime.version().toString());
  }

  /** Formats the medians and the values of each round as JSON. */
  public String json() {
    List<Object> all = new ArrayList<>();
    for (Row row : rows) {
      Map<String, Object> values = new LinkedHashMap<>();
      for (int i = 0; i < systems.size(); i++) {
        values.put(
            systems.get(i),
            Map.of("median", row.median(i), "ratio", row.ratio(i), "rounds", row.values().get(i)));
      }
      all.add(Map.of("work", row.name(), "unit", row.unit().label(), "values", values));
    }
    Map<String, Object> whole =
        Map.of(
            "benchmark",
            title,
            "rounds",
            rounds,
            "peer",
            systems.getFirst(),
            "machine",
            machine(),
            "rows",
            all);
    return ConfigValueFactory.fromAnyRef(whole)
        .render(ConfigRenderOptions.concise().setFormatted(true));
  }
}

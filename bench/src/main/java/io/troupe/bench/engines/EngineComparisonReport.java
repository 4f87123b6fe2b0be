package io.troupe.bench.engines;

import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.bench.report.BenchmarkReport;
import io.troupe.bench.report.MeasurementUnit;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The results of all engines: medians over the rounds, with the targets. */
final class EngineComparisonReport {
  /** One line of the table. */
  private record Row(String name, MeasurementUnit unit, Map<BenchEngineKind, List<Double>> rounds) {
    Map<BenchEngineKind, Double> medians() {
      Map<BenchEngineKind, Double> medians = new EnumMap<>(BenchEngineKind.class);
      rounds.forEach((engine, values) -> medians.put(engine, median(values)));
      return medians;
    }

    private static double median(List<Double> values) {
      double[] sorted = values.stream().mapToDouble(d -> d).sorted().toArray();
      return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }

    List<EnginePerformanceGoal.Attainment> standing() {
      return EnginePerformanceGoal.of(name, unit, medians());
    }
  }

  private final List<BenchEngineKind> engines;
  private final Map<String, Row> rows = new LinkedHashMap<>();

  EngineComparisonReport(List<BenchEngineKind> engines) {
    this.engines = engines;
  }

  void add(BenchEngineKind engine, MeasurementWriter.Line line) {
    rows.computeIfAbsent(
            line.name(), n -> new Row(n, line.unit(), new EnumMap<>(BenchEngineKind.class)))
        .rounds()
        .computeIfAbsent(engine, e -> new ArrayList<>())
        .add(line.value());
  }

  String table() {
    List<List<String>> lines = new ArrayList<>();
    List<String> head = new ArrayList<>(List.of("", "unit"));
    engines.forEach(e -> head.add(e.label()));
    head.addAll(List.of("goal", "reached"));
    lines.add(head);
    for (Row row : rows.values()) {
      List<String> line = new ArrayList<>(List.of(row.name(), row.unit().label()));
      Map<BenchEngineKind, Double> medians = row.medians();
      for (BenchEngineKind engine : engines) {
        Double value = medians.get(engine);
        line.add(value == null ? "-" : BenchmarkReport.formatNumber(value));
      }
      List<EnginePerformanceGoal.Attainment> standing = row.standing();
      line.add(standing.isEmpty() ? "" : standing.getFirst().text());
      line.add(
          standing.isEmpty() ? "" : BenchmarkReport.formatNumber(standing.getFirst().reached()));
      lines.add(line);
    }
    return BenchmarkReport.aligned(lines);
  }

  String json(int rounds, long records) {
    List<Object> all = new ArrayList<>();
    for (Row row : rows.values()) {
      Map<String, Object> values = new LinkedHashMap<>();
      Map<BenchEngineKind, Double> medians = row.medians();
      row.rounds()
          .forEach(
              (engine, measurements) ->
                  values.put(
                      engine.label(),
                      Map.of("median", medians.getOrDefault(engine, 0.0), "rounds", measurements)));
      Map<String, Object> shown = new LinkedHashMap<>();
      shown.put("work", row.name());
      shown.put("unit", row.unit().label());
      shown.put("values", values);
      for (EnginePerformanceGoal.Attainment s : row.standing()) {
        shown.put("goal", s.text());
        shown.put("reached", s.reached());
      }
      all.add(shown);
    }
    Map<String, Object> whole =
        Map.of(
            "benchmark",
            "engines",
            "rounds",
            rounds,
            "records",
            records,
            "machine",
            BenchmarkReport.machine(),
            "rows",
            all);
    return ConfigValueFactory.fromAnyRef(whole)
        .render(ConfigRenderOptions.concise().setFormatted(true));
  }
}

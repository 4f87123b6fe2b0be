package io.troupe.bench.engines;

import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.BenchmarkReport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiFunction;

/** Measures the same operations at several data set sizes. */
final class DataSetScalingRun {
  private final List<BenchEngineKind> engines;
  private final Map<String, Map<String, List<SvgLineChart.Point>>> curves = new LinkedHashMap<>();

  DataSetScalingRun(List<BenchEngineKind> engines) {
    this.engines = engines;
  }

  /** Runs all sizes, with only one data set on disk at a time. */
  void run(
      List<Long> sizes,
      Path directory,
      WorkloadProcessLauncher launcher,
      BiFunction<BenchEngineKind, Long, EngineBenchConfig> setups)
      throws Exception {
    for (long records : sizes) {
      for (BenchEngineKind engine : engines) {
        BenchRunOptions.showProgress("growth, " + engine.label() + ", " + records);
        EngineBenchConfig setup = setups.apply(engine, records);
        List<MeasurementWriter.Line> unused = launcher.run(EngineWorkloadKind.LOAD, setup);
        for (MeasurementWriter.Line line : launcher.run(EngineWorkloadKind.GROWTH, setup)) {
          add(line, engine, records);
        }
        BenchTempDirectory.delete(directory);
      }
    }
  }

  private void add(MeasurementWriter.Line line, BenchEngineKind engine, long records) {
    if (line.name().startsWith("memory")) {
      return;
    }
    curves
        .computeIfAbsent(line.name(), n -> new LinkedHashMap<>())
        .computeIfAbsent(engine.label(), e -> new ArrayList<>())
        .add(new SvgLineChart.Point(records, line.value()));
  }

  /** Returns the speed of Troupe divided by that of RocksDB, at the last size. */
  String json() {
    Map<String, Double> ratios = new LinkedHashMap<>();
    curves.forEach(
        (name, engineCurves) -> {
          var ours = engineCurves.get(BenchEngineKind.TROUPE.label());
          var theirs = engineCurves.get(BenchEngineKind.ROCKSDB.label());
          if (ours != null && theirs != null) {
            ratios.put(name, theirs.getLast().y() / ours.getLast().y());
          }
        });
    return ConfigValueFactory.fromAnyRef(Map.of("benchmark", "engines", "ratios", ratios))
        .render(ConfigRenderOptions.concise());
  }

  String svg() {
    SvgLineChart chart = new SvgLineChart();
    curves.forEach(chart::panel);
    return chart.svg();
  }

  String table(List<Long> sizes) {
    List<List<String>> lines = new ArrayList<>();
    List<String> head = new ArrayList<>(List.of("µs", ""));
    sizes.forEach(s -> head.add(String.format(Locale.ROOT, "%,d", s)));
    lines.add(head);
    curves.forEach(
        (name, engineCurves) ->
            engineCurves.forEach(
                (engine, points) -> {
                  List<String> line = new ArrayList<>(List.of(name, engine));
                  points.forEach(p -> line.add(BenchmarkReport.formatNumber(p.y())));
                  line.addAll(Collections.nCopies(head.size() - line.size(), "-")); // unfinished
                  lines.add(line);
                }));
    return BenchmarkReport.aligned(lines);
  }
}

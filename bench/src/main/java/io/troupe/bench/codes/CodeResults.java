package io.troupe.bench.codes;

import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.bench.report.BenchmarkReport;
import io.troupe.bench.report.ResultPrinter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Prints each result when it is known, and collects the results for {@code --json}. */
final class CodeResults {
  private final List<Map<String, Object>> rows = new ArrayList<>();

  /** Records a ratio of which more is better. */
  void speed(String what, double ratio, String detail, double floor, double goal) {
    ResultPrinter.ratio(what, ratio, detail, floor, goal);
    add(what, ratio, detail, floor, goal);
  }

  /** Records a ratio of which less is better. */
  void space(String what, double ratio, String detail, double floor, double goal) {
    ResultPrinter.overhead(what, ratio, detail, floor, goal);
    add(what, ratio, detail, floor, goal);
  }

  /** Records the ratio of the medians of two series in MiB per second. */
  void medians(String what, List<Double> ours, List<Double> baseline, double floor, double goal) {
    speed(
        what,
        ResultPrinter.median(ours) / ResultPrinter.median(baseline),
        describe(ours) + " against " + describe(baseline),
        floor,
        goal);
  }

  private static String describe(List<Double> speeds) {
    return "%.0f MiB/s, the median of %s"
        .formatted(ResultPrinter.median(speeds), speeds.stream().map(Math::round).toList());
  }

  private void add(String what, double ratio, String detail, double floor, double goal) {
    rows.add(Map.of("work", what, "ratio", ratio, "detail", detail, "floor", floor, "goal", goal));
  }

  String json() {
    return ConfigValueFactory.fromAnyRef(
            Map.of("benchmark", "codes", "machine", BenchmarkReport.machine(), "rows", rows))
        .render(ConfigRenderOptions.concise().setFormatted(true));
  }
}

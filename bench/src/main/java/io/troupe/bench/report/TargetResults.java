package io.troupe.bench.report;

import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Prints each result when it is known, and collects the results for {@code --json}. */
public final class TargetResults {
  private final List<Map<String, Object>> rows = new ArrayList<>();

  private final String benchmark;

  public TargetResults(String benchmark) {
    this.benchmark = benchmark;
  }

  /** Records a ratio of which more is better. */
  public void speed(String what, double ratio, String detail, double floor, double goal) {
    ResultPrinter.ratio(what, ratio, detail, floor, goal);
    add(what, ratio, detail, floor, goal);
  }

  /** Records a ratio of which less is better. */
  public void space(String what, double ratio, String detail, double floor, double goal) {
    ResultPrinter.overhead(what, ratio, detail, floor, goal);
    add(what, ratio, detail, floor, goal);
  }

  /** Records a quantity of which less is better. */
  public void cost(
      String what, double value, String unit, String detail, double floor, double goal) {
    ResultPrinter.print(
        what,
        "%.3f %s (%s)".formatted(value, unit, detail),
        "floor %s %s, goal %s %s".formatted(floor, unit, goal, unit),
        value <= floor,
        value <= goal);
    rows.add(
        Map.of(
            "work", what, "value", value, "unit", unit, "detail", detail, "floor", floor, "goal",
            goal));
  }

  /** Records the ratio of the medians of two series in MiB per second. */
  public void medians(
      String what, List<Double> ours, List<Double> baseline, double floor, double goal) {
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

  public String json() {
    return ConfigValueFactory.fromAnyRef(
            Map.of("benchmark", benchmark, "machine", BenchmarkReport.machine(), "rows", rows))
        .render(ConfigRenderOptions.concise().setFormatted(true));
  }
}

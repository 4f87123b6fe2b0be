package io.troupe.bench.engines;

import io.troupe.bench.report.MeasurementUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.regex.Pattern;

/**
 * The LSM engine's target for some result rows.
 *
 * @param rows matches the row names
 * @param peers the engines to compare with; the best one that ran counts
 * @param factor the required ratio to that peer; 2 means half the time or space
 */
record EnginePerformanceGoal(Pattern rows, List<BenchEngineKind> peers, double factor) {
  private static final List<BenchEngineKind> LOG = List.of(BenchEngineKind.LOG);
  private static final List<BenchEngineKind> ROCKSDB = List.of(BenchEngineKind.ROCKSDB);
  private static final List<BenchEngineKind> BABUDB = List.of(BenchEngineKind.BABUDB);
  private static final List<BenchEngineKind> BEST_READERS =
      List.of(BenchEngineKind.ROCKSDB, BenchEngineKind.ROCKSDB_MAPPED, BenchEngineKind.BABUDB);

  /** The absolute target for opening a store. */
  private static final double OPEN_SECONDS = 0.2;

  private static final Pattern OPEN = Pattern.compile("open after a kill");

  private static final List<EnginePerformanceGoal> ALL =
      List.of(
          goal("append, .* x 100", LOG, 0.7),
          goal("append, .* x (1|10)", LOG, 0.8),
          goal("load until at rest", ROCKSDB, 1.2),
          goal("load, space after close", ROCKSDB, 1 / 1.1),
          goal("get, .*, 1 thread", BEST_READERS, 1.5),
          goal("get, .*, 2 threads", BEST_READERS, 1.2),
          goal("scan of .*", BABUDB, 1),
          goal("churn", ROCKSDB, 1.2),
          goal("churn, .*space.*", ROCKSDB, 1),
          goal("mixed", ROCKSDB, 1.3),
          goal("mixed, .*, p99\\.9", ROCKSDB, 1),
          goal("replay, .*", ROCKSDB, 1.3),
          goal("memory, .*", ROCKSDB, 1));

  /** A result relative to its target. A value of 1 or more meets it. */
  record Attainment(String text, double reached) {}

  private static EnginePerformanceGoal goal(
      String rows, List<BenchEngineKind> peers, double factor) {
    return new EnginePerformanceGoal(Pattern.compile(rows), peers, factor);
  }

  /** Evaluates a row; empty if it has no target or no peer has run. */
  static List<Attainment> of(
      String row, MeasurementUnit unit, Map<BenchEngineKind, Double> values) {
    Double ours = values.get(BenchEngineKind.TROUPE);
    if (ours == null) {
      return List.of();
    }
    if (OPEN.matcher(row).matches()) {
      return List.of(new Attainment("<= " + OPEN_SECONDS + " s", OPEN_SECONDS / ours));
    }
    for (EnginePerformanceGoal performanceTarget : ALL) {
      if (performanceTarget.rows().matcher(row).matches()) {
        return performanceTarget.attainment(unit, ours, values);
      }
    }
    return List.of();
  }

  private List<Attainment> attainment(
      MeasurementUnit unit, double ours, Map<BenchEngineKind, Double> values) {
    List<String> names = new ArrayList<>();
    OptionalDouble best = OptionalDouble.empty();
    for (BenchEngineKind peer : peers) {
      Double value = values.get(peer);
      if (value != null) {
        names.add(peer.label());
        if (best.isEmpty() || unit.isBetter(value, best.getAsDouble())) {
          best = OptionalDouble.of(value);
        }
      }
    }
    if (best.isEmpty()) {
      return List.of();
    }
    String text = String.format(Locale.ROOT, "%.2f x %s", factor, String.join("/", names));
    return List.of(new Attainment(text, unit.ratio(ours, best.getAsDouble()) / factor));
  }
}

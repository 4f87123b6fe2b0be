package io.troupe.bench.smb;

import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.bench.report.BenchmarkReport;
import io.troupe.bench.report.ResultPrinter;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Compares the results of the same tests, in the same order, over two file systems.
 *
 * @param localType the type of the local file system, such as ext4
 */
record SmbConformanceReport(
    String localType, List<TortureResult> local, List<TortureResult> troupe) {
  private static final int FLOOR_PERCENT = 95;

  private long expected() {
    return local.stream().filter(TortureResult::hasPassed).count();
  }

  private long passed() {
    return expected() - failedOnlyOverTroupe().size();
  }

  List<TortureResult> failedOnlyOverTroupe() {
    return IntStream.range(0, local.size())
        .filter(i -> local.get(i).hasPassed() && !troupe.get(i).hasPassed())
        .mapToObj(troupe::get)
        .toList();
  }

  boolean meetsFloor() {
    return expected() > 0 && 100 * passed() >= FLOOR_PERCENT * expected();
  }

  void print() {
    for (int i = 0; i < local.size(); i++) {
      if (!local.get(i).hasPassed()) {
        System.out.printf(
            "  not counted: %s (over Troupe it %s); over %s: %s%n",
            local.get(i).test(),
            troupe.get(i).hasPassed() ? "passes" : "does not pass either",
            localType,
            local.get(i).reason());
      }
    }
    failedOnlyOverTroupe()
        .forEach(
            result ->
                System.out.printf("  FAILS over Troupe: %s: %s%n", result.test(), result.reason()));
    ResultPrinter.print(
        "tests that pass over " + localType + " and also over Troupe",
        "%d of %d, %.1f %% (%d were run)"
            .formatted(
                passed(), expected(), 100.0 * passed() / Math.max(1, expected()), local.size()),
        "floor " + FLOOR_PERCENT + " %, goal all",
        meetsFloor(),
        meetsFloor() && passed() == expected());
  }

  String json() {
    List<Map<String, Object>> rows =
        IntStream.range(0, local.size())
            .mapToObj(
                i ->
                    Map.<String, Object>of(
                        "test",
                        local.get(i).test(),
                        "local",
                        toJson(local.get(i)),
                        "troupe",
                        toJson(troupe.get(i))))
            .toList();
    return ConfigValueFactory.fromAnyRef(
            Map.of(
                "benchmark",
                "smb",
                "machine",
                BenchmarkReport.machine(),
                "localType",
                localType,
                "expected",
                expected(),
                "passed",
                passed(),
                "rows",
                rows))
        .render(ConfigRenderOptions.concise().setFormatted(true));
  }

  private static Map<String, Object> toJson(TortureResult result) {
    return Map.of("passed", result.hasPassed(), "reason", result.reason());
  }
}

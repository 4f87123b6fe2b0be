package io.troupe.bench.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs workloads on several systems in turn, so that changes in the machine's load affect all of
 * them. The first system is the baseline.
 */
public final class InterleavedBenchmarkRunner {
  /** One system's run of a workload. It throws if verification fails. */
  @FunctionalInterface
  public interface Pass {
    List<BenchMeasurement> run() throws Exception;
  }

  private record Workload(String name, List<Pass> passes) {}

  private final String title;
  private final List<String> systems;
  private final List<Workload> workloads = new ArrayList<>();

  public InterleavedBenchmarkRunner(String title, String... systems) {
    this.title = title;
    this.systems = List.of(systems);
  }

  /** Adds a workload with one pass per system, in the systems' order. */
  public void add(String work, Pass... passes) {
    if (passes.length != systems.size()) {
      throw new IllegalArgumentException(
          "expected one pass per system, but got " + passes.length + " for " + systems);
    }
    workloads.add(new Workload(work, List.of(passes)));
  }

  /** Runs all workloads. The order of the systems rotates with each round. */
  public BenchmarkReport run(int rounds, boolean warmUp) throws Exception {
    Map<String, BenchmarkReport.Row> rows = new LinkedHashMap<>();
    for (int round = warmUp ? -1 : 0; round < rounds; round++) {
      for (Workload work : workloads) {
        BenchProgressLine.show(title, round, rounds, work.name());
        for (int turn = 0; turn < systems.size(); turn++) {
          int system = Math.floorMod(turn + round, systems.size());
          List<BenchMeasurement> measurements = work.passes().get(system).run();
          if (round >= 0) {
            collect(rows, work.name(), system, measurements);
          }
        }
      }
    }
    BenchProgressLine.clear();
    return new BenchmarkReport(title, rounds, systems, List.copyOf(rows.values()));
  }

  private void collect(
      Map<String, BenchmarkReport.Row> rows,
      String work,
      int system,
      List<BenchMeasurement> measurements) {
    for (BenchMeasurement f : measurements) {
      String name = work + (work.isEmpty() || f.name().isEmpty() ? "" : ", ") + f.name();
      rows.computeIfAbsent(name, n -> BenchmarkReport.Row.of(n, f.unit(), systems.size()))
          .values()
          .get(system)
          .add(f.value());
    }
  }
}

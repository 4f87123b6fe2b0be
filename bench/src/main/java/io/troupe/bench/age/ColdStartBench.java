package io.troupe.bench.age;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.ResultPrinter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench cold-start}. */
@Command(
    name = "cold-start",
    description =
        "Compares the start of each two of three nodes after a power cut with the start of all.",
    mixinStandardHelpOptions = true)
public final class ColdStartBench implements Callable<Integer> {
  private static final String FIGURE = "slowest majority / all nodes";
  private static final double FLOOR = 1.5;
  private static final double GOAL = 1;

  /** Enough to use every replica set. */
  private static final int FILES = 16;

  private static final int FILE_BYTES = 64 << 10;

  @Mixin private final LabRun run = new LabRun();

  /** Passed by {@code bench floors}. There is only one figure. */
  @Option(names = "--only", hidden = true)
  List<String> ignored = new ArrayList<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    return run.execute("cold-start", this::measure);
  }

  private void measure(Lab lab) throws IOException, InterruptedException {
    run.begin("start the cluster");
    lab.create(List.of(256, 256, 256));
    BenchCluster.TemporaryMount mount = lab.mount(Lab.VOLUME);
    FileWorkload workload = new FileWorkload(mount.path(), 1);
    writeAll(workload);
    List<Double> all = new ArrayList<>();
    List<Double> majorities = new ArrayList<>();
    for (Lab.Node absent : lab.nodes()) {
      run.begin("start all nodes");
      all.add(secondsToServe(lab, lab.nodes(), workload));
      run.begin("start without " + absent.describe());
      majorities.add(
          secondsToServe(
              lab, lab.nodes().stream().filter(node -> !node.equals(absent)).toList(), workload));
      lab.powerOn(List.of(absent));
    }
    mount.close();
    double slowest = Collections.max(majorities);
    double baseline = ResultPrinter.median(all);
    ResultPrinter.overhead(
        FIGURE, slowest / baseline, "%.1f s / %.1f s".formatted(slowest, baseline), FLOOR, GOAL);
    run.report("allNodesSeconds", all);
    run.report("majoritySeconds", majorities);
    run.report("ratios", Map.of(FIGURE, slowest / baseline));
  }

  /** Returns the time from the start of the processes until every file was read and written. */
  private double secondsToServe(Lab lab, List<Lab.Node> returning, FileWorkload workload)
      throws IOException, InterruptedException {
    lab.awaitRedundancy();
    lab.cutPower();
    Duration start = run.elapsed();
    lab.powerOn(returning);
    run.note("the nodes are running");
    for (String name : workload.model().files().keySet()) {
      workload.verify(name);
    }
    writeAll(workload);
    double seconds = run.elapsed().minus(start).toMillis() / 1e3;
    run.note("served after %.1f s".formatted(seconds));
    return seconds;
  }

  private static void writeAll(FileWorkload workload) throws IOException {
    for (int i = 0; i < FILES; i++) {
      DataMismatchException.throwUnless(
          workload.write(FileWorkload.COPIES + "/" + i, 0, FILE_BYTES),
          "ENOSPC in an empty cluster");
    }
  }
}

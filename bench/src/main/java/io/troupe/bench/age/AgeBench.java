package io.troupe.bench.age;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench age}. */
@Command(
    name = "age",
    description = "Runs a cluster's life on small, full disks, and compares all data with a model.",
    mixinStandardHelpOptions = true)
public final class AgeBench implements Callable<Integer> {
  private static final int MIN_DISK_MEBIBYTES = 160;
  private static final int MAX_DISK_MEBIBYTES = 2048;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "chooses the disks, the events and the files (default: ${DEFAULT-VALUE})")
  private long seed = 1;

  @Option(
      names = "--minutes",
      paramLabel = "N",
      description =
          "start no round after this time; 0 runs one round, which has every kind of event (default: ${DEFAULT-VALUE})")
  private int minutes = 30;

  @Option(
      names = "--disk-mib",
      paramLabel = "N",
      description = "the upper bound of a disk's size in MiB (default: ${DEFAULT-VALUE})")
  private int diskMebibytes = 448;

  @Mixin private final LabRun run = new LabRun();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (minutes < 0) {
      System.err.println("--minutes must be at least 0, not " + minutes);
      return 2;
    }
    if (diskMebibytes < MIN_DISK_MEBIBYTES || diskMebibytes > MAX_DISK_MEBIBYTES) {
      System.err.printf(
          "--disk-mib must be from %d to %d, not %d%n",
          MIN_DISK_MEBIBYTES, MAX_DISK_MEBIBYTES, diskMebibytes);
      return 2;
    }
    run.report("diskMebibytes", diskMebibytes);
    run.report("seed", seed);
    return run.execute("age", this::live);
  }

  private void live(Lab lab) throws IOException, InterruptedException, ExecutionException {
    run.begin("start the cluster of seed " + seed);
    AgeSchedule schedule = new AgeSchedule(seed, diskMebibytes);
    lab.create(schedule.diskMebibytes());
    ClusterLife life = new ClusterLife(lab, run, schedule, seed);
    life.fillFirstTime();
    for (int round = 1; round == 1 || run.elapsed().toMinutes() < minutes; round++) {
      for (AgeSchedule.Step step : schedule.nextRound()) {
        life.carryOut(round, step);
      }
      run.report("rounds", round);
    }
    life.verifyAndEmpty();
  }
}

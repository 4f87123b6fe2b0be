package io.troupe.bench.replicas;

import io.troupe.bench.report.Contest;
import io.troupe.bench.report.DirectoryOption;
import io.troupe.bench.report.RunOptions;
import io.troupe.bench.report.Scratch;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code bench replicas}: measures the cost of quorum commits. */
@Command(
    name = "replicas",
    description =
        "Compares mkdir and rename between volumes with three metadata replicas and with one."
            + " The nodes run in this process and connect over loopback.",
    mixinStandardHelpOptions = true)
public final class ReplicasBench implements Callable<Integer> {
  private static final int[] THREADS = {1, 8};

  @Mixin private RunOptions options = new RunOptions();
  @Mixin private DirectoryOption directory = new DirectoryOption();

  @Override
  public Integer call() throws Exception {
    System.setProperty("troupe.log.level", System.getProperty("troupe.log.level", "WARN"));
    Duration limit = options.limit(3);
    try (Scratch scratch = directory.scratch();
        Nodes nodes = Nodes.start(scratch)) {
      Renaming alone = new Renaming(nodes.volume("alone", 1), limit);
      Renaming replicated = new Renaming(nodes.volume("replicated", 3), limit);
      Contest contest = new Contest("replicas", "1 MRC", "3 MRCs");
      for (int threads : THREADS) {
        contest.add(
            threads + (threads == 1 ? " thread" : " threads"),
            () -> alone.by(threads),
            () -> replicated.by(threads));
      }
      options.run(contest, true);
    }
    return 0;
  }
}

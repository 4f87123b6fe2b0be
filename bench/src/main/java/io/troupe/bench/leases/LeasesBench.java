package io.troupe.bench.leases;

import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.InterleavedBenchmarkRunner;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code bench leases}: measures the acquisition rate of three nodes, and the cost of many live
 * leases.
 */
@Command(
    name = "leases",
    description =
        "Compares the lease protocol and its actors, for three nodes in this process, with actors that exchange as many"
            + " messages without any logic.",
    mixinStandardHelpOptions = true)
public final class LeasesBench implements Callable<Integer> {
  @Mixin private BenchRunOptions options = new BenchRunOptions();

  @Option(
      names = "--cells",
      paramLabel = "N",
      description = "leases that are kept alive (default: ${DEFAULT-VALUE})")
  private int cells = 10_000;

  @Option(
      names = "--lease",
      paramLabel = "S",
      description = "how long a lease lasts, in seconds (default: ${DEFAULT-VALUE})")
  private int leaseSeconds = 15;

  @Override
  public Integer call() throws Exception {
    System.setProperty("troupe.log.level", System.getProperty("troupe.log.level", "WARN"));
    Duration limit = options.limit(2);
    LeaseBenchConfig leaseBenchConfig = new LeaseBenchConfig(leaseSeconds, cells);
    try (ActorMessagingBaseline bare = new ActorMessagingBaseline();
        LeaseActorWorkload negotiating = new LeaseActorWorkload("negotiating", leaseBenchConfig);
        LeaseActorWorkload keeping = new LeaseActorWorkload("keeping", leaseBenchConfig)) {
      InterleavedBenchmarkRunner comparison =
          new InterleavedBenchmarkRunner("leases", "bare actors", "protocol", "lease actors");
      comparison.add(
          "won and given back",
          () -> bare.negotiate(limit),
          () -> LeaseStateMachineWorkload.negotiate(leaseBenchConfig, limit),
          () -> negotiating.negotiate(limit));
      comparison.add(
          cells + " leases of " + leaseSeconds + " s",
          () -> bare.measureRenewals(leaseBenchConfig, limit),
          () -> LeaseStateMachineWorkload.measureRenewals(leaseBenchConfig, limit),
          () -> keeping.measureRenewals(limit));
      options.run(comparison, true);
    }
    return 0;
  }
}

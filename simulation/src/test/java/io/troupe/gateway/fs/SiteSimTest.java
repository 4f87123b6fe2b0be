package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.testkit.SimEventLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Runs {@link ClusterSim} over three sites that are 50 to 300 ms apart. */
final class SiteSimTest {
  private static final long SEEDS = 1_000;

  private static ClusterSim overThreeSites(long seed, boolean hasOtherFaults) throws IOException {
    ClusterSim cluster =
        new ClusterSim(seed, ClusterSimSafetyRules.ALL, events -> scenario(events, hasOtherFaults));
    cluster.sites.spread(Duration.ofMillis(cluster.events.random.nextInt(50, 301)));
    return cluster;
  }

  private static ClusterSimScenario scenario(SimEventLoop events, boolean hasOtherFaults) {
    ClusterSimScenario s = ClusterSimScenario.draw(events);
    return new ClusterSimScenario(
        s.durability(),
        s.features(),
        s.stripeWidth(),
        events.oneIn(2) ? ClusterSimScenario.OSDS : 0,
        s.unsyncedMemoryBytes(),
        s.mounts(),
        s.defersAtOnce(),
        s.isContended(),
        !hasOtherFaults || s.isNetworkReliable(),
        s.limitsDelegations(),
        s.truncates(),
        s.tasks(),
        hasOtherFaults ? s.faults() : List.of(),
        s.callsPerFault());
  }

  @Test
  void distanceAloneFailsNoCall() {
    SeededSimulationRunner.each(
        SEEDS / 4, seed -> assertThat(overThreeSites(seed, false).run().errors()).isZero());
  }

  @Test
  void mountsStayCoherentWhileSitesAreCutOffAndHealed() {
    AtomicLong faults = new AtomicLong();
    SeededSimulationRunner.each(
        SEEDS,
        seed -> {
          ClusterSim cluster = overThreeSites(seed, seed % 2 == 0);
          cutOffSitesInTurn(cluster, 3);
          faults.addAndGet(cluster.run().faults());
        });
    assertThat(faults).hasPositiveValue();
  }

  /** Some outages are longer than every timeout of the clients and than the eviction of a mount. */
  static void cutOffSitesInTurn(ClusterSim cluster, int outages) {
    SimEventLoop events = cluster.events;
    events.within(
        10_000,
        () -> {
          Duration outage =
              Duration.ofMillis(events.random.nextInt(events.oneIn(4) ? 120_000 : 6_000));
          cluster.clusterFaultInjector.cutOffSite(events.random.nextInt(SimSites.COUNT), outage);
          if (outages > 1) {
            events.after(outage, () -> cutOffSitesInTurn(cluster, outages - 1));
          }
        });
  }
}

package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.volume.MetadataDurability;
import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.testkit.SimEventLoop;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Runs many seeds of {@link SnapshotSim}. */
final class SnapshotSimTest {
  private static final long SEEDS = 4_000;

  @Test
  void eachSnapshotIsOneMomentNeverChangesAndLeavesNothingBehind() {
    Map<SnapshotSim.Event, Integer> counts = new ConcurrentHashMap<>();

    long seeds =
        SeededSimulationRunner.each(
            SEEDS,
            seed ->
                run(seed, ClusterSimSafetyRules.ALL)
                    .forEach((event, n) -> counts.merge(event, n, Integer::sum)));

    if (seeds >= 100) {
      assertThat(SnapshotSim.Event.values()).allMatch(event -> counts.getOrDefault(event, 0) > 0);
    }
  }

  @Test
  void removalFreesTheExclusiveBytes() {
    AtomicLong freed = new AtomicLong();

    SeededSimulationRunner.each(
        400,
        seed ->
            freed.addAndGet(
                new SnapshotSim(seed, ClusterSimSafetyRules.ALL, SnapshotSimTest::quiet)
                    .runAndCompareFreedBytes()));

    assertThat(freed).hasPositiveValue();
  }

  @Test
  void aSeedRepeatsItsRun() throws IOException {
    for (long seed = 1; seed <= 5; seed++) {
      assertThat(run(seed, ClusterSimSafetyRules.ALL))
          .isEqualTo(run(seed, ClusterSimSafetyRules.ALL));
    }
  }

  @Test
  void survey() throws Exception {
    long end = System.nanoTime() + Long.getLong("secs", 12) * 1_000_000_000L;
    for (String rule : System.getProperty("rules", "").split(",")) {
      Map<SnapshotSim.Event, Integer> counts = new java.util.TreeMap<>();
      long seed = Long.getLong("from", 1);
      int fails = 0;
      long until =
          rule.isEmpty() ? end : System.nanoTime() + Long.getLong("secs", 3) * 1_000_000_000L;
      for (; System.nanoTime() < until && fails < (rule.isEmpty() ? 14 : 3); seed++) {
        try {
          run(seed, new ClusterSimSafetyRules(rule))
              .forEach((e, n) -> counts.merge(e, n, Integer::sum));
        } catch (Throwable t) {
          fails++;
          String m = t.toString().replace('\n', ' ');
          System.out.println(
              "SURVEY "
                  + rule
                  + " "
                  + seed
                  + " "
                  + m.substring(0, Math.min(m.length(), 330))
                  + " "
                  + t.getStackTrace()[0]);
        }
      }
      System.out.println("SURVEY " + rule + " until " + seed + " " + counts);
    }
  }

  private static ClusterSimScenario quiet(SimEventLoop events) {
    return ClusterSimScenario.quiet(
        MetadataDurability.INTERVAL, 2, 0, 1 << 20, List.of(SimMount.Kind.values()), true);
  }

  private static Map<SnapshotSim.Event, Integer> run(long seed, ClusterSimSafetyRules rules)
      throws IOException {
    return new SnapshotSim(seed, rules, SnapshotSim::drawScenario).run();
  }
}

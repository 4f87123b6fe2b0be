package io.troupe.lsm.group;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.troupe.lsm.Store;
import io.troupe.testkit.LogbackLoggers;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Many seeds of {@link GroupSim}: {@link SeededSimulationRunner} says how to replay one, or run
 * more of them.
 */
final class GroupSimTest {

  private static final int STEPS = 800;
  private static final long SEEDS = 500;

  /** Silenced, because the store logs a disk failure at each power loss. */
  private static final Logger LOG = LogbackLoggers.of(Store.class);

  private final LongAdder seeds = new LongAdder();
  private final LongAdder applied = new LongAdder();
  private final LongAdder acknowledged = new LongAdder();
  private final LongAdder served = new LongAdder();
  private final LongAdder installed = new LongAdder();
  private final LongAdder finished = new LongAdder();

  @BeforeAll
  static void disableLogging() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void restoreLogging() {
    LOG.setLevel(null);
  }

  private void run(long seed) throws IOException {
    var sim = new GroupSim(seed);
    sim.run(STEPS);
    sim.checkMajority();
    sim.healAndCheck();
    seeds.increment();
    applied.add(sim.model().size());
    acknowledged.add(sim.model().acknowledged());
    served.add(sim.model().served());
    installed.add(sim.installations());
    finished.add(sim.finishedAtStart());
  }

  @Test
  void acknowledgedWritesSurviveAllFaults() {
    SeededSimulationRunner.each(SEEDS, this::run);
    System.out.printf(
        "%s seeds: %s applied, %s acknowledged, %s served, %s installed (%s at a start)%n",
        seeds, applied, acknowledged, served, installed, finished);
    // The simulation must make enough progress to be meaningful.
    if (seeds.sum() > 100) {
      assertThat(acknowledged.sum()).isGreaterThan(8 * seeds.sum());
      assertThat(served.sum()).isGreaterThan(seeds.sum());
      assertThat(installed.sum()).isGreaterThan(seeds.sum() / 4);
      assertThat(finished.sum()).isGreaterThan(seeds.sum() / 40);
    }
  }
}

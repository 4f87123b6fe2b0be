package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.Seeds;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Runs many seeds of {@link ClusterSim}. */
final class ClusterSimTest {
  private static final long SEEDS = 10_000;

  /** The successor of a killed mount process finds its unsynced writes in the journal. */
  private static final boolean FSYNC_COVERS_TAKE_OVER = true;

  @Test
  void mountsStayCoherentAndKeepWhatWasSynced() {
    AtomicLong fsyncs = new AtomicLong();

    Seeds.each(SEEDS, seed -> fsyncs.addAndGet(run(seed, SafetyRules.ALL).fsyncs()));

    assertThat(fsyncs).hasPositiveValue();
  }

  @Test
  void aSeedRepeatsItsRun() throws IOException {
    for (long seed = 1; seed <= 10; seed++) {
      assertThat(run(seed, SafetyRules.ALL)).isEqualTo(run(seed, SafetyRules.ALL));
    }
  }

  private static ClusterSim.Counts run(long seed, SafetyRules rules) throws IOException {
    return new ClusterSim(seed, rules, FSYNC_COVERS_TAKE_OVER).run();
  }
}

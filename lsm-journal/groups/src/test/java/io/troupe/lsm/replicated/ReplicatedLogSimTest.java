package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.troupe.testkit.SeededSimulationRunner;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Many seeds of {@link ReplicatedLogSim}: {@link SeededSimulationRunner} says how to replay one, or
 * run more of them.
 */
final class ReplicatedLogSimTest {

  private static final int STEPS = 2_000;
  private static final long SEEDS = 10_000;
  private static final long MUTANTS = 20_000;

  private static ReplicatedLogSim run(long seed, LogProtocolMutant mutant) {
    var sim = new ReplicatedLogSim(seed, mutant);
    sim.run(STEPS);
    sim.checkMajority();
    sim.healAndCheck();
    return sim;
  }

  @Test
  void committedEntriesSurviveAndMajorityServes() {
    var seeds = new LongAdder();
    var committed = new LongAdder();
    var served = new LongAdder();
    SeededSimulationRunner.each(
        SEEDS,
        seed -> {
          ReplicatedLogSim sim = run(seed, LogProtocolMutant.NONE);
          seeds.increment();
          committed.add(sim.committed());
          served.add(sim.served());
        });
    // The simulation must make enough progress to be meaningful.
    if (seeds.sum() > 100) {
      assertThat(committed.sum()).isGreaterThan(5 * seeds.sum());
      assertThat(served.sum()).isGreaterThan(seeds.sum());
    }
  }

  /** In this run, the lease holder knows only a former voter, which must send it a snapshot. */
  @Test
  void aNonVoterReleasesTheLeaseWhileItWaitsForASnapshot() {
    assertThatCode(() -> run(2106, LogProtocolMutant.NONE)).doesNotThrowAnyException();
  }

  /**
   * In this run, a deposed master installs a snapshot of a later epoch and then gets a proposal.
   */
  @Test
  void aMasterStepsDownForASnapshotOfALaterEpoch() {
    assertThatCode(() -> run(20_209, LogProtocolMutant.NONE)).doesNotThrowAnyException();
  }

  /**
   * In these runs, a master's disk hangs while it hands over to a member that has failed. The
   * hand-over blocks all writes, so the master notices its disk only after the cancellation.
   */
  @ParameterizedTest
  @ValueSource(longs = {37_118, 77_027})
  void aMasterWithAHungDiskStepsDownAfterACancelledHandOver(long seed) {
    assertThatCode(() -> run(seed, LogProtocolMutant.NONE)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @EnumSource(value = LogProtocolMutant.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void eachMutantIsDetected(LogProtocolMutant mutant) {
    assertThat(SeededSimulationRunner.anyFails(MUTANTS, seed -> run(seed, mutant))).isTrue();
  }
}

package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.SeededSimulationRunner;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks the linearizability of a replicated partition with many seeds of {@link
 * ReplicatedPartitionSim}.
 */
final class ReplicatedPartitionSimTest {
  /** About 15 seconds of CPU time; {@code -Dseeds=} runs more. */
  private static final long SEEDS = 3_500;

  /** The number of seeds tried for each disabled rule, starting at its known failing seed. */
  private static final long SEEDS_PER_MUTANT = 5_000;

  @Test
  void historiesAreLinearizable() {
    AtomicLong runs = new AtomicLong();
    AtomicLong answered = new AtomicLong();
    AtomicLong steps = new AtomicLong();
    SeededSimulationRunner.each(
        SEEDS,
        seed -> {
          ReplicatedPartitionSim sim =
              new ReplicatedPartitionSim(seed, ReplicatedPartitionSim.allRules());
          sim.run();
          runs.incrementAndGet();
          answered.addAndGet(sim.answered());
          steps.addAndGet(sim.steps());
        });
    System.out.printf(
        "%,d seeds, %,d steps, %,d answers%n", runs.get(), steps.get(), answered.get());
    assertThat(answered.get()).isGreaterThan(20 * runs.get());
  }

  @ParameterizedTest
  @EnumSource(ReplicatedPartitionSafetyRule.class)
  void eachRuleIsNeeded(ReplicatedPartitionSafetyRule rule) {
    Set<ReplicatedPartitionSafetyRule> others = EnumSet.complementOf(EnumSet.of(rule));
    assertThat(
            SeededSimulationRunner.anyFails(
                rule.knownFailingSeed,
                SEEDS_PER_MUTANT,
                seed -> {
                  try {
                    new ReplicatedPartitionSim(seed, others).run();
                  } catch (ReplicatedPartitionSim.Inconclusive e) {
                    // This is not a safety violation.
                  }
                }))
        .as("without the rule: " + rule)
        .isTrue();
  }
}

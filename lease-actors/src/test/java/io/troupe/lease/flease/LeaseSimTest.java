package io.troupe.lease.flease;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lease.flease.LeaseSafetyRules.Rule;
import io.troupe.testkit.SeededSimulationRunner;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The protocol in the simulator: {@link SeededSimulationRunner} says how to replay a seed, or run
 * more of them.
 */
final class LeaseSimTest {
  private static final long SEEDS = 10_000;
  private static final long STEPS = 500;

  /**
   * Covers several fault and stable phases, since detecting a disabled rule may take a long run.
   */
  private static final long MANY_STEPS = 20_000;

  private static final long MUTANTS = 500;

  private static LeaseSim run(long seed, LeaseSafetyRules rules, boolean jumps, long steps) {
    // Counter-based ballots expose bugs that clock-based ballots hide.
    LeaseSim sim = new LeaseSim(seed, seed % 2 == 0 ? rules : rules.countingBallots(), jumps);
    sim.run(steps);
    return sim;
  }

  @Test
  void atMostOneHolderAndExactlyOneWithoutFaults() {
    LongAdder steps = new LongAdder();
    LongAdder holders = new LongAdder();
    SeededSimulationRunner.each(
        SEEDS,
        seed -> {
          LeaseSim sim =
              run(seed, LeaseSafetyRules.ALL, false, seed % 40 == 0 ? MANY_STEPS : STEPS);
          steps.add(sim.steps());
          holders.add(sim.holders());
        });
    System.out.printf("%,d steps, %,d holders%n", steps.sum(), holders.sum());
    // A simulation in which nothing happens shows nothing.
    assertThat(holders.sum()).isGreaterThan(steps.sum() / 2000);
  }

  @Test
  void temporaryClockJumpDoesNotBlockLease() {
    SeededSimulationRunner.each(
        SEEDS / 40, seed -> run(seed, LeaseSafetyRules.ALL, true, MANY_STEPS));

    LeaseSafetyRules without = LeaseSafetyRules.without(Rule.FORGET_WRONG_TIME);
    assertThat(
            SeededSimulationRunner.anyFails(MUTANTS, seed -> run(seed, without, true, MANY_STEPS)))
        .isTrue();
  }

  @ParameterizedTest
  @EnumSource(value = Rule.class, names = "FORGET_WRONG_TIME", mode = EnumSource.Mode.EXCLUDE)
  void eachRuleIsNeeded(Rule rule) {
    LeaseSafetyRules without = LeaseSafetyRules.without(rule);
    assertThat(
            SeededSimulationRunner.anyFails(
                MUTANTS,
                seed -> {
                  try {
                    run(seed, without, false, MANY_STEPS);
                  } catch (LeaseSim.Violation found) {
                    if (found.isSafetyViolation()) {
                      throw found;
                    }
                  }
                }))
        .isTrue();
  }

  @Test
  void aSeedReplays() {
    assertThat(run(7, LeaseSafetyRules.ALL, false, MANY_STEPS).holders())
        .isEqualTo(run(7, LeaseSafetyRules.ALL, false, MANY_STEPS).holders());
  }
}

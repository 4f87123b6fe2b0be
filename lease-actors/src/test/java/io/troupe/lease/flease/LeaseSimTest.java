package io.troupe.lease.flease;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lease.flease.Rules.Rule;
import io.troupe.testkit.Seeds;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The protocol in the simulator: {@link Seeds} says how to replay a seed, or run more of them. */
final class LeaseSimTest {
  private static final long SEEDS = 10_000;
  private static final long STEPS = 500;

  /**
   * Covers several fault and stable phases, since detecting a disabled rule may take a long run.
   */
  private static final long MANY_STEPS = 20_000;

  private static final long MUTANTS = 500;

  private static LeaseSim run(long seed, Rules rules, boolean jumps, long steps) {
    // Counter-based ballots expose bugs that clock-based ballots hide.
    LeaseSim sim = new LeaseSim(seed, seed % 2 == 0 ? rules : rules.countingBallots(), jumps);
    sim.run(steps);
    return sim;
  }

  @Test
  void neverTwoHoldersAndAlwaysOneWhenAllIsWell() {
    LongAdder steps = new LongAdder();
    LongAdder holders = new LongAdder();
    Seeds.each(
        SEEDS,
        seed -> {
          LeaseSim sim = run(seed, Rules.ALL, false, seed % 40 == 0 ? MANY_STEPS : STEPS);
          steps.add(sim.steps());
          holders.add(sim.holders());
        });
    System.out.printf("%,d steps, %,d holders%n", steps.sum(), holders.sum());
    // A simulation in which nothing happens shows nothing.
    assertThat(holders.sum()).isGreaterThan(steps.sum() / 2000);
  }

  @Test
  void clocksThatWereFarAheadForAWhileKeepNobodyFromTheLease() {
    Seeds.each(SEEDS / 40, seed -> run(seed, Rules.ALL, true, MANY_STEPS));

    Rules without = Rules.without(Rule.FORGET_WRONG_TIME);
    assertThat(Seeds.anyFails(MUTANTS, seed -> run(seed, without, true, MANY_STEPS))).isTrue();
  }

  @ParameterizedTest
  @EnumSource(value = Rule.class, names = "FORGET_WRONG_TIME", mode = EnumSource.Mode.EXCLUDE)
  void eachRuleIsNeeded(Rule rule) {
    Rules without = Rules.without(rule);
    assertThat(
            Seeds.anyFails(
                MUTANTS,
                seed -> {
                  try {
                    run(seed, without, false, MANY_STEPS);
                  } catch (LeaseSim.Violation found) {
                    if (found.isOfSafety()) {
                      throw found;
                    }
                  }
                }))
        .isTrue();
  }

  @Test
  void aSeedReplays() {
    assertThat(run(7, Rules.ALL, false, MANY_STEPS).holders())
        .isEqualTo(run(7, Rules.ALL, false, MANY_STEPS).holders());
  }
}

package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.Seeds;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs membership changes under faults. {@link Seeds} explains how to replay a seed or run more.
 */
final class MembersSimTest {
  private static final long SEEDS = 4_000;

  /** One in this many seeds gets a long run. */
  private static final int LONG_ONES = 100;

  private static final long MUTANTS = 5_000;

  private static MembersSim run(long seed, SimMutant mutant) {
    MembersSim sim = new MembersSim(seed, mutant);
    boolean isLong = seed % LONG_ONES == 0 || mutant != SimMutant.NONE;
    int staysFor = isLong ? 10 : 1;
    sim.run(isLong ? 60 : 4);
    sim.checkMajority(staysFor);
    sim.healAndCheck(staysFor);
    return sim;
  }

  @Test
  void oneAtATimeActsAndKnowsEverythingWhoeverKeepsTheGroup() {
    LongAdder seeds = new LongAdder();
    LongAdder changes = new LongAdder();
    LongAdder masters = new LongAdder();
    Seeds.each(
        SEEDS,
        seed -> {
          MembersSim sim = run(seed, SimMutant.NONE);
          seeds.increment();
          changes.add(sim.changes);
          masters.add(sim.masters);
        });
    System.out.println(seeds + " seeds: " + changes + " changes, " + masters + " masters");
    assertThat(changes.sum()).isGreaterThanOrEqualTo(seeds.sum() / 4);
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void aRuleThatIsBrokenIsNoticed(SimMutant mutant) {
    // Few seeds detect this mutant, so the search starts near the first of them.
    long before = mutant == SimMutant.SAME_MEMBER_AGAIN ? 1_810 : 0;
    assertThat(Seeds.anyFails(MUTANTS, seed -> run(before + seed, mutant))).isTrue();
  }
}

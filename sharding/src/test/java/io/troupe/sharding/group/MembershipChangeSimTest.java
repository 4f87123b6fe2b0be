package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.SeededSimulationRunner;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs membership changes under faults. {@link SeededSimulationRunner} explains how to replay a
 * seed or run more.
 */
final class MembershipChangeSimTest {
  private static final long SEEDS = 4_000;

  /** One in this many seeds gets a long run. */
  private static final int LONG_RUN_INTERVAL = 100;

  private static final long MUTANTS = 5_000;

  private static MembershipChangeSim run(long seed, MembershipProtocolMutant mutant) {
    MembershipChangeSim sim = new MembershipChangeSim(seed, mutant);
    boolean isLong = seed % LONG_RUN_INTERVAL == 0 || mutant != MembershipProtocolMutant.NONE;
    int staysFor = isLong ? 10 : 1;
    sim.run(isLong ? 60 : 4);
    sim.checkMajority(staysFor);
    sim.healAndCheck(staysFor);
    return sim;
  }

  @Test
  void singleUpToDateMasterAcrossMembershipChanges() {
    LongAdder seeds = new LongAdder();
    LongAdder changes = new LongAdder();
    LongAdder masters = new LongAdder();
    SeededSimulationRunner.each(
        SEEDS,
        seed -> {
          MembershipChangeSim sim = run(seed, MembershipProtocolMutant.NONE);
          seeds.increment();
          changes.add(sim.changes);
          masters.add(sim.masters);
        });
    System.out.println(seeds + " seeds: " + changes + " changes, " + masters + " masters");
    assertThat(changes.sum()).isGreaterThanOrEqualTo(seeds.sum() / 4);
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void eachMutantIsDetected(MembershipProtocolMutant mutant) {
    // Few seeds detect this mutant, so the search starts near the first of them.
    long before = mutant == MembershipProtocolMutant.SAME_MEMBER_AGAIN ? 172 : 0;
    assertThat(SeededSimulationRunner.anyFails(MUTANTS, seed -> run(before + seed, mutant)))
        .isTrue();
  }
}

package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.SeededSimulationRunner;
import java.util.EnumSet;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks the mutual exclusion of file locks with many seeds of {@link FileLockSim}. */
final class FileLockSimTest {
  private static final long SEEDS = 200;

  @Test
  void conflictingLocksAreNeverGranted() {
    AtomicLong given = new AtomicLong();
    long seeds =
        SeededSimulationRunner.each(
            SEEDS,
            seed -> {
              FileLockSim sim =
                  new FileLockSim(seed, EnumSet.allOf(SharedLockArbiter.LockSafetyRule.class));
              sim.run();
              given.addAndGet(sim.grantCount);
            });
    System.out.printf("%,d locks were given%n", given.get());
    assertThat(given.get()).isGreaterThan(seeds);
  }

  @ParameterizedTest
  @EnumSource(SharedLockArbiter.LockSafetyRule.class)
  void detectsEachDisabledRule(SharedLockArbiter.LockSafetyRule rule) {
    assertThat(
            SeededSimulationRunner.anyFails(
                600, seed -> new FileLockSim(seed, EnumSet.complementOf(EnumSet.of(rule))).run()))
        .as("without the rule: " + rule)
        .isTrue();
  }
}

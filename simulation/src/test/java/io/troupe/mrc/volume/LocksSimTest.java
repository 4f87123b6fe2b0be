package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.Seeds;
import java.util.EnumSet;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks the mutual exclusion of file locks with many seeds of {@link LocksSim}. */
final class LocksSimTest {
  private static final long SEEDS = 200;

  @Test
  void nobodyHasALockThatSomebodyElseHas() {
    AtomicLong given = new AtomicLong();
    long seeds =
        Seeds.each(
            SEEDS,
            seed -> {
              LocksSim sim = new LocksSim(seed, EnumSet.allOf(SharedLocks.Rule.class));
              sim.run();
              given.addAndGet(sim.given);
            });
    System.out.printf("%,d locks were given%n", given.get());
    assertThat(given.get()).isGreaterThan(seeds);
  }

  @ParameterizedTest
  @EnumSource(SharedLocks.Rule.class)
  void aRuleThatIsLeftOutIsMissed(SharedLocks.Rule rule) {
    assertThat(
            Seeds.anyFails(
                600, seed -> new LocksSim(seed, EnumSet.complementOf(EnumSet.of(rule))).run()))
        .as("without the rule: " + rule)
        .isTrue();
  }
}

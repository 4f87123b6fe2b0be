package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the mutual exclusion of file locks with many seeds of {@link FileLockWorkload}. */
final class FileLockSimTest {
  @Test
  void conflictingLocksAreNeverGranted() {
    AtomicLong granted = new AtomicLong();
    long seeds =
        SeededSimulationRunner.each(
            300,
            seed -> granted.addAndGet(new FileLockWorkload(seed, ClusterSimSafetyRules.ALL).run()));
    assertThat(granted.get()).isGreaterThan(seeds);
  }

  @ParameterizedTest
  @MethodSource("io.troupe.mrc.volume.SimMrc#lockRuleNames")
  void detectsEachDisabledRule(String rule) throws IOException {
    ClusterSimSafetyRules.assertDetected(
        rule, 1, (seed, rules) -> new FileLockWorkload(seed, rules).run());
  }
}

package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.delegation.Rule;
import io.troupe.testkit.Seeds;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Whether any mount shows the past, with many seeds of {@link DelegationSim}. */
final class DelegationSimTest {
  private static final long SEEDS = 10_000;
  private static final Set<Rule> OF_MOUNTS = EnumSet.allOf(Rule.class);
  private static final Set<io.troupe.mrc.delegation.Rule> OF_MRCS =
      EnumSet.allOf(io.troupe.mrc.delegation.Rule.class);

  @Test
  void noMountShowsThePast() {
    AtomicLong answeredByMounts = new AtomicLong();

    Seeds.each(
        SEEDS,
        seed -> answeredByMounts.addAndGet(new DelegationSim(seed, OF_MRCS, OF_MOUNTS).run()));

    System.out.printf("%,d calls were answered without an MRC%n", answeredByMounts.get());
    assertThat(answeredByMounts.get()).isPositive();
  }

  @ParameterizedTest
  @EnumSource
  void aRuleOfMrcsThatIsLeftOutIsMissed(io.troupe.mrc.delegation.Rule rule) {
    assertThat(
            Seeds.anyFails(
                SEEDS,
                seed ->
                    new DelegationSim(seed, EnumSet.complementOf(EnumSet.of(rule)), OF_MOUNTS)
                        .run()))
        .as("without %s", rule)
        .isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void aRuleOfMountsThatIsLeftOutIsMissed(Rule rule) {
    assertThat(
            Seeds.anyFails(
                SEEDS,
                seed ->
                    new DelegationSim(seed, OF_MRCS, EnumSet.complementOf(EnumSet.of(rule))).run()))
        .as("without %s", rule)
        .isTrue();
  }
}

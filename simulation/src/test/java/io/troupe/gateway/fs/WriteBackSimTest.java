package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.content.WriteBackRule;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.Seeds;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Shows that {@link ClusterSim} exercises write-back. */
final class WriteBackSimTest {
  /** Without the rule that needs the longest search, a seed shortly after this one fails. */
  private static final long FIRST_SEED_OF_A_LOST_TERM = 1_400;

  /** The simulator does not detect the two excluded rules; {@code WriteBackTest} checks them. */
  @LongTest
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"DEADLINE_WITHIN_TERM", "DATA_BEFORE_NAME"})
  void detectsADisabledRule(WriteBackRule rule) {
    SafetyRules rules = new SafetyRules(rule.name());
    long first = rule == WriteBackRule.VERIFY_AFTER_LOST_TERM ? FIRST_SEED_OF_A_LOST_TERM : 1;

    assertThat(Seeds.anyFails(first, 2_000, seed -> new ClusterSim(seed, rules).run())).isTrue();
  }
}

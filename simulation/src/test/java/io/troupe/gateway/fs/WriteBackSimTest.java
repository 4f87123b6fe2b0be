package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.content.WriteBackRule;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.Seeds;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Shows that {@link ClusterSim} exercises write-back. */
final class WriteBackSimTest {
  /** The simulator rarely reaches the deadline of a write; {@code WriteBackTest} checks that. */
  @LongTest
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "DEADLINE_WITHIN_TERM")
  void detectsADisabledRule(WriteBackRule rule) {
    SafetyRules rules = new SafetyRules(rule.name());

    assertThat(Seeds.anyFails(2_000, seed -> new ClusterSim(seed, rules).run())).isTrue();
  }
}

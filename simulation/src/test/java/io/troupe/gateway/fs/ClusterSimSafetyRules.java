package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.gateway.data.DataWriteBackSafetyRule;
import io.troupe.gateway.data.FlushSafetyRules;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The safety rules of all parts of a {@link ClusterSim}, of which one may be disabled.
 *
 * @param disabled the name of that rule, or an empty string
 */
record ClusterSimSafetyRules(String disabled) {
  static final ClusterSimSafetyRules ALL = new ClusterSimSafetyRules("");

  /** One run of a workload. */
  interface Run {
    void run(long seed, ClusterSimSafetyRules rules) throws IOException;
  }

  /** Asserts that some seed fails without a rule, and passes with it. */
  static void assertDetected(String rule, long firstSeed, Run workload) throws IOException {
    Set<Long> failed = ConcurrentHashMap.newKeySet();
    SeededSimulationRunner.Run withoutRule =
        seed -> {
          failed.add(seed);
          workload.run(seed, new ClusterSimSafetyRules(rule));
          failed.remove(seed);
        };
    assertThat(SeededSimulationRunner.anyFails(firstSeed, 5_000, withoutRule))
        .as("without %s", rule)
        .isTrue();
    for (long seed : failed) {
      workload.run(seed, ALL);
    }
  }

  FlushSafetyRules ofContent() {
    return new FlushSafetyRules(enabled(FlushSafetyRules.Rule.class));
  }

  Set<io.troupe.gateway.delegation.DelegationClientSafetyRule> ofHolders() {
    return enabled(io.troupe.gateway.delegation.DelegationClientSafetyRule.class);
  }

  Set<DataWriteBackSafetyRule> ofWriteBack() {
    return enabled(DataWriteBackSafetyRule.class);
  }

  Set<io.troupe.mrc.delegation.DelegationSafetyRule> ofMrc() {
    return enabled(io.troupe.mrc.delegation.DelegationSafetyRule.class);
  }

  Set<CacheSafetyRule> ofCaches() {
    return enabled(CacheSafetyRule.class);
  }

  Set<SnapshotSafetyRule> ofSnapshots() {
    return enabled(SnapshotSafetyRule.class);
  }

  private <R extends Enum<R>> Set<R> enabled(Class<R> type) {
    Set<R> rules = EnumSet.allOf(type);
    rules.removeIf(rule -> rule.name().equals(disabled));
    return rules;
  }
}

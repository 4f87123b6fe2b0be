package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.testkit.SeededSimulationRunner;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the snapshots of one partition against copies. {@code -Dseed=NUMBER} replays a run. */
class SnapshotNamespaceSimTest {
  private static final Set<SnapshotSafetyRule> ALL_RULES = EnumSet.allOf(SnapshotSafetyRule.class);

  @Test
  void snapshotsReadAsCopiesAndLeaveNoTrace() {
    SeededSimulationRunner.each(
        200, seed -> new SnapshotNamespaceSim(seed, ALL_RULES).removeSnapshots());
  }

  @Test
  void volumeRemovalLeavesNothing() {
    SeededSimulationRunner.each(
        40, seed -> new SnapshotNamespaceSim(seed, ALL_RULES).removeVolume());
  }

  @ParameterizedTest
  @EnumSource(names = {"RETAIN_DELETED_FILES", "KEEP_SHARED_VERSIONS"})
  void eachRuleIsNeeded(SnapshotSafetyRule rule) {
    Set<SnapshotSafetyRule> others = EnumSet.complementOf(EnumSet.of(rule));
    assertThat(
            SeededSimulationRunner.anyFails(
                100, seed -> new SnapshotNamespaceSim(seed, others).removeSnapshots()))
        .isTrue();
  }
}

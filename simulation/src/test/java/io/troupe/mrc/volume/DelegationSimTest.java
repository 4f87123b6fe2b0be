package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.delegation.DelegationClientSafetyRule;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.SeededSimulationRunner;
import java.util.EnumSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that no mount serves stale metadata, with many seeds of {@link DelegationSim}. */
final class DelegationSimTest {
  private static final long SEEDS = 10_000;
  private static final Set<DelegationClientSafetyRule> MOUNT_RULES =
      EnumSet.allOf(DelegationClientSafetyRule.class);
  private static final Set<io.troupe.mrc.delegation.DelegationSafetyRule> MRC_RULES =
      EnumSet.allOf(io.troupe.mrc.delegation.DelegationSafetyRule.class);

  /** A failing seed for each disabled rule whose search would otherwise take long. */
  private static final Map<String, Integer> KNOWN_TO_FAIL =
      Map.of(
          "REPEATS_WAIT",
          323,
          "SHOW_CHANGES_WHOLE",
          478,
          "READS_WAIT_FOR_THE_BATCH",
          314,
          "CLAIM_FREE_NAMES",
          1820,
          "MIND_CHANGES_TO_COME",
          11293);

  @Test
  void noMountServesStaleMetadata() {
    Queue<DelegationSim.Counts> runs = new ConcurrentLinkedQueue<>();

    SeededSimulationRunner.each(
        SEEDS, seed -> runs.add(new DelegationSim(seed, MRC_RULES, MOUNT_RULES).run()));

    long answered = runs.stream().mapToLong(DelegationSim.Counts::answeredByMounts).sum();
    long deferred = runs.stream().mapToLong(DelegationSim.Counts::deferred).sum();
    long late = runs.stream().filter(DelegationSim.Counts::lostBacklog).count();
    System.out.printf(
        "%,d calls were answered without an MRC, %,d changes deferred; in %,d runs a mount was evicted with some%n",
        answered, deferred, late);
    assertThat(answered).isPositive();
    assertThat(deferred).isPositive();
    assertThat(late).isLessThanOrEqualTo(Math.max(1, runs.size() / 5));
  }

  @ParameterizedTest
  // This simulator has no OSDs and no power failures, and does not check late replays.
  // ClusterSimTest covers size recovery, and WriteBackReplaySimTest the other rules.
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {
        "WAIT_FOR_SIZE_RECOVERY",
        "REPLAY_AFTER_EVICTION",
        "CHECK_FOR_CONFLICTS",
        "SET_CONFLICTS_ASIDE",
        "SYNC_BATCHES",
        "SYNC_NAMESPACE_CHANGES"
      })
  @LongTest
  void detectsEachDisabledMrcRule(io.troupe.mrc.delegation.DelegationSafetyRule rule) {
    assertThat(
            SeededSimulationRunner.anyFails(
                KNOWN_TO_FAIL.getOrDefault(rule.name(), 1),
                SEEDS,
                seed ->
                    new DelegationSim(seed, EnumSet.complementOf(EnumSet.of(rule)), MOUNT_RULES)
                        .run()))
        .as("without %s", rule)
        .isTrue();
  }

  @ParameterizedTest
  @EnumSource
  @LongTest
  void detectsEachDisabledMountRule(DelegationClientSafetyRule rule) {
    assertThat(
            SeededSimulationRunner.anyFails(
                KNOWN_TO_FAIL.getOrDefault(rule.name(), 1),
                SEEDS,
                seed ->
                    new DelegationSim(seed, MRC_RULES, EnumSet.complementOf(EnumSet.of(rule)))
                        .run()))
        .as("without %s", rule)
        .isTrue();
  }
}

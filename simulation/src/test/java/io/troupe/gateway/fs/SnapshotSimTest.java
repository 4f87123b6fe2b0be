package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs many seeds of {@link SnapshotSim}. */
final class SnapshotSimTest {
  private static final long SEEDS = 2_400;

  @Test
  void eachSnapshotIsOneMomentNeverChangesAndLeavesNothingBehind() {
    Map<SnapshotSim.Event, Integer> counts = new ConcurrentHashMap<>();

    long seeds =
        SeededSimulationRunner.each(
            SEEDS,
            seed ->
                run(seed, ClusterSimSafetyRules.ALL)
                    .forEach((event, n) -> counts.merge(event, n, Integer::sum)));

    if (seeds >= 60) {
      assertThat(
              List.of(
                  SnapshotSim.Event.FILE_COMPARED,
                  SnapshotSim.Event.FILE_COMPARED_AFTER_FAULT,
                  SnapshotSim.Event.SNAPSHOT_READ_AGAIN,
                  SnapshotSim.Event.MIGRATION))
          .allMatch(event -> counts.getOrDefault(event, 0) > 0);
    }
    if (seeds >= 400) {
      assertThat(EnumSet.complementOf(EnumSet.of(SnapshotSim.Event.RESTORE)))
          .allMatch(event -> counts.getOrDefault(event, 0) > 0);
    }
  }

  @Test
  void theSegmentIndexCoversSnapshotsMigrationsAndGrowingLayouts() {
    SeededSimulationRunner.each(
        60,
        seed ->
            new SnapshotSim(
                    seed,
                    ClusterSimSafetyRules.ALL,
                    SnapshotSimFocus.of(seed),
                    ClusterSimSettings.DEFAULT.withShortSpans(),
                    ClusterSim::indexSegments)
                .run());
  }

  @Test
  void theTrashGivesFilesBackAndLeavesNothingBehind() {
    AtomicInteger restored = new AtomicInteger();

    long seeds =
        SeededSimulationRunner.each(
            1_200,
            seed ->
                restored.addAndGet(
                    new SnapshotSim(
                            seed,
                            ClusterSimSafetyRules.ALL,
                            SnapshotSimFocus.of(seed),
                            ClusterSimSettings.DEFAULT,
                            cluster ->
                                cluster.mrc.prepare(
                                    n -> n.trash().setRetention(Duration.ofDays(1))))
                        .run()
                        .getOrDefault(SnapshotSim.Event.RESTORE, 0)));

    if (seeds >= 20) {
      assertThat(restored).hasPositiveValue();
    }
  }

  @Test
  void removalFreesTheExclusiveBytes() {
    AtomicLong freed = new AtomicLong();

    SeededSimulationRunner.each(
        400,
        seed ->
            freed.addAndGet(
                new SnapshotSim(seed, ClusterSimSafetyRules.ALL, SnapshotSimFocus.NO_FAULTS)
                    .runAndCompareFreedBytes()));

    assertThat(freed).hasPositiveValue();
  }

  /**
   * {@link SnapshotScenarioSimTest} detects the other rules, and {@code
   * CrossPartitionSnapshotSimTest} the freeze of partitions.
   */
  @ParameterizedTest
  @CsvSource({
    "HOLD_CLIENTS, NO_FAULTS, 2",
    "FLUSH_IN_HOLD, NO_FAULTS, 2",
    "WAIT_FOR_UNINFORMED_STORES, LOST_INSTALLS, 1",
    "RETAIN_DELETED_FILES, NO_FAULTS, 1",
    "PRESERVE_BLOCKS, NO_FAULTS, 1",
    "KEEP_SHARED_VERSIONS, NO_FAULTS, 1"
  })
  void detectsADisabledRule(SnapshotSafetyRule rule, SnapshotSimFocus focus, int firstSeed)
      throws IOException {
    ClusterSimSafetyRules.assertDetected(
        rule.name(), firstSeed, (seed, rules) -> new SnapshotSim(seed, rules, focus).run());
  }

  @Test
  void aSeedRepeatsItsRun() throws IOException {
    for (long seed = 1; seed <= 5; seed++) {
      assertThat(run(seed, ClusterSimSafetyRules.ALL))
          .isEqualTo(run(seed, ClusterSimSafetyRules.ALL));
    }
  }

  private static Map<SnapshotSim.Event, Integer> run(long seed, ClusterSimSafetyRules rules)
      throws IOException {
    return new SnapshotSim(seed, rules, SnapshotSimFocus.of(seed)).run();
  }
}

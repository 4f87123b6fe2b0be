package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.testkit.SeededSimulationRunner;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests snapshots across partitions in simulation. {@code -Dseed=NUMBER} replays a run. */
class CrossPartitionSnapshotSimTest {
  @Test
  void eachSnapshotShowsOneMomentDespiteFaults() {
    AtomicLong taken = new AtomicLong();

    long runs =
        SeededSimulationRunner.each(
            250,
            seed ->
                taken.addAndGet(
                    new CrossPartitionSnapshotSim(seed, EnumSet.allOf(SnapshotSafetyRule.class))
                        .run()));

    assertThat(taken.get()).as("snapshots taken").isGreaterThanOrEqualTo(runs - 1);
  }

  @Test
  void freezingThePartitionsIsNeeded() {
    Set<SnapshotSafetyRule> others =
        EnumSet.complementOf(EnumSet.of(SnapshotSafetyRule.FREEZE_PARTITIONS));
    assertThat(
            SeededSimulationRunner.anyFails(
                100, seed -> new CrossPartitionSnapshotSim(seed, others).run()))
        .isTrue();
  }
}

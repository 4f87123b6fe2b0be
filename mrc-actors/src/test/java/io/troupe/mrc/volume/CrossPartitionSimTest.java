package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.testkit.SeededSimulationRunner;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests cross-partition transactions in simulation. {@code -Dseed=NUMBER} replays a run. */
class CrossPartitionSimTest {
  /** About 15 seconds of CPU time; {@code -Dseeds=} runs more. */
  private static final int SEEDS = 4_000;

  /** Some disabled rules are detected by only one seed in a thousand. */
  private static final int SEEDS_PER_MUTANT = 10_000;

  @Test
  void partitionsFormOneTreeDespiteFaults() {
    SeededSimulationRunner.each(
        SEEDS, seed -> new CrossPartitionSim(seed, TwoPhaseCommitMutant.NONE).run());
  }

  /** Returns a name whose directory, if created in the root, is placed in this partition. */
  private static Name placedIn(int partition, CrossPartitionSim sim) {
    return Stream.of("a", "b", "c", "d", "e", "f", "g", "h")
        .map(Name::of)
        .filter(n -> sim.place(0, FileId.ROOT_INODE, n) == partition)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void mkdirFallsBackToParentPartitionIfTargetIsDownOrFull() {
    for (boolean isDown : new boolean[] {true, false}) {
      CrossPartitionSim sim = new CrossPartitionSim();
      Name name = placedIn(1, sim);
      if (isDown) {
        sim.partitions.get(1).crash();
      } else {
        sim.partitions.get(1).fullUntil = Long.MAX_VALUE;
      }

      long made =
          sim.ask(
                  new CrossPartitionChange.MakeDirectory(
                      FileId.ROOT_INODE, name, 0755, Caller.ROOT))
              .orThrow();

      assertThat(PartitionId.numberOf(made)).isZero();
      assertThat(sim.now()).isLessThan(CrossPartitionSim.MAX_WAIT_MILLIS);
    }
  }

  @Test
  void corruptRecordFailsOnlyItsOwnRequests() {
    CrossPartitionSim sim = new CrossPartitionSim();
    SimTransactionPartition partition = sim.partitions.getFirst();
    long inode =
        sim.ask(
                new CrossPartitionChange.MakeDirectory(
                    FileId.ROOT_INODE, placedIn(0, sim), 0755, Caller.ROOT))
            .orThrow();
    partition.records.corrupt(partition.id, inode);
    List<Result<Attributes>> answers = new ArrayList<>();

    for (long asked : new long[] {inode, FileId.ROOT_INODE}) {
      partition.process.ask(new VolumeCommand.GetAttributes(asked, SimActorRefs.to(answers::add)));
    }

    assertThat(((Result.Failed<Attributes>) answers.getFirst()).errno()).isEqualTo(Errno.EIO);
    assertThat(answers.getLast().orThrow().inode()).isEqualTo(FileId.ROOT_INODE);
  }

  @ParameterizedTest
  @MethodSource("io.troupe.mrc.volume.CrossPartitionSim#mutants")
  void eachRuleIsNeeded(TwoPhaseCommitMutant mutant) {
    assertThat(
            SeededSimulationRunner.anyFails(
                SEEDS_PER_MUTANT, seed -> new CrossPartitionSim(seed, mutant).run()))
        .as("without the rule: " + mutant)
        .isTrue();
  }
}

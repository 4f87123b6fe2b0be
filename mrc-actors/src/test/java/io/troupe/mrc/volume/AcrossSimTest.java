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
import io.troupe.mrc.across.Task;
import io.troupe.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests cross-partition transactions in simulation. {@code -Dseed=NUMBER} replays a run. */
class AcrossSimTest {
  /** About 15 seconds of CPU time; {@code -Dseeds=} runs more. */
  private static final int SEEDS = 4_000;

  /** Some disabled rules are detected by only one seed in a thousand. */
  private static final int SEEDS_OF_A_MUTANT = 10_000;

  @Test
  void severalPartitionsAreOneTreeWhateverFails() {
    Seeds.each(SEEDS, seed -> new AcrossSim(seed, SimMutant.NONE).run());
  }

  /** Returns a name whose directory, if created in the root, is placed in this partition. */
  private static Name placedIn(int partition, AcrossSim sim) {
    return Stream.of("a", "b", "c", "d", "e", "f", "g", "h")
        .map(Name::of)
        .filter(n -> sim.place(0, FileId.ROOT_INODE, n) == partition)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aDirectoryIsMadeBesideItsParentWhereItsOwnPartitionIsAwayOrFull() {
    for (boolean away : new boolean[] {true, false}) {
      AcrossSim sim = new AcrossSim();
      Name name = placedIn(1, sim);
      if (away) {
        sim.partitions.get(1).crash();
      } else {
        sim.partitions.get(1).fullUntil = Long.MAX_VALUE;
      }

      long made =
          sim.ask(new Task.MakeDirectory(FileId.ROOT_INODE, name, 0755, Caller.ROOT)).orThrow();

      assertThat(PartitionId.numberOf(made)).isZero();
      assertThat(sim.now()).isLessThan(AcrossSim.PATIENCE);
    }
  }

  @Test
  void aRecordThatCannotBeReadIsAMatterOfWhoAsksForIt() {
    AcrossSim sim = new AcrossSim();
    SimPartition partition = sim.partitions.getFirst();
    long inode =
        sim.ask(new Task.MakeDirectory(FileId.ROOT_INODE, placedIn(0, sim), 0755, Caller.ROOT))
            .orThrow();
    partition.records.damage(partition.id, inode);
    List<Result<Attributes>> answers = new ArrayList<>();

    for (long asked : new long[] {inode, FileId.ROOT_INODE}) {
      partition.life.ask(new VolumeCommand.GetAttributes(asked, SimRefs.to(answers::add)));
    }

    assertThat(((Result.Failed<Attributes>) answers.getFirst()).errno()).isEqualTo(Errno.EIO);
    assertThat(answers.getLast().orThrow().inode()).isEqualTo(FileId.ROOT_INODE);
  }

  @ParameterizedTest
  @MethodSource("io.troupe.mrc.volume.AcrossSim#mutants")
  void eachRuleIsNeeded(SimMutant mutant) {
    assertThat(Seeds.anyFails(SEEDS_OF_A_MUTANT, seed -> new AcrossSim(seed, mutant).run()))
        .as("without the rule: " + mutant)
        .isTrue();
  }
}

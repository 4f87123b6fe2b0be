package io.troupe.osd.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.FilesFound;
import io.troupe.testkit.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class EmptyingTest {
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 2));

  /** Has two partitions. A file's migration finishes at the third request. */
  private static final class Mrcs implements Emptying.Mrcs {
    final ConcurrentSkipListSet<Long> files = new ConcurrentSkipListSet<>();
    final Map<Long, Integer> asked = new ConcurrentHashMap<>();

    /** Fixed replies, by inode. */
    final Map<Long, Result<ReplicasStatus>> refused = new ConcurrentHashMap<>();

    /** Whether each round's first request to a partition fails. */
    volatile boolean forgets;

    final Set<PartitionId> known = ConcurrentHashMap.newKeySet();

    @Override
    public Optional<String> unable() {
      return Optional.empty();
    }

    @Override
    public String describe(FileId file) {
      return "/file" + file.inode();
    }

    @Override
    public List<PartitionId> partitions() {
      known.clear();
      return List.of(new PartitionId(VOLUME, 0), new PartitionId(VOLUME, 1));
    }

    @Override
    public Result<FilesFound> find(PartitionId partition, long afterInode) {
      if (forgets && known.add(partition)) {
        return Result.failed(Errno.ETIMEDOUT, "an MRC does not answer");
      }
      long first = (long) partition.number() << PartitionId.INODE_BITS;
      List<Long> some =
          files.tailSet(Math.max(afterInode, first), false).stream()
              .filter(f -> f >> PartitionId.INODE_BITS == partition.number())
              .limit(10)
              .toList();
      return Result.ok(
          new FilesFound(some, some.isEmpty() ? afterInode : some.getLast(), some.size() < 10));
    }

    @Override
    public Result<ReplicasStatus> move(FileId file) {
      Result<ReplicasStatus> refusal = refused.get(file.inode());
      if (refusal != null) {
        return refusal;
      }
      boolean isDone = asked.merge(file.inode(), 1, Integer::sum) == 3;
      if (isDone) {
        files.remove(file.inode());
      }
      return Result.ok(new ReplicasStatus(1, isDone ? 1 : 0, 5));
    }
  }

  private final Mrcs mrcs = new Mrcs();
  private final Emptying emptying = new Emptying(mrcs);

  @AfterEach
  void end() {
    emptying.end();
  }

  private void files(int number) {
    for (long i = 1; i <= number; i++) {
      mrcs.files.add(i);
      mrcs.files.add((1L << PartitionId.INODE_BITS) + i);
    }
  }

  private void awaitEmpty() {
    Eventually.holds(
        "it is empty",
        LIMIT,
        () -> {
          emptying.begin(false);
          return emptying.isDone();
        });
  }

  @Test
  void goesOnUntilNoFileHasItsPlaceHere() {
    files(25);

    awaitEmpty();

    assertThat(mrcs.files).isEmpty();
    assertThat(mrcs.asked).hasSize(50);
    assertThat(emptying.stays()).isEmpty();
  }

  /** This happens just after an MRC failover. */
  @Test
  void asksAgainWhereTheFirstQuestionFails() {
    files(3);
    mrcs.forgets = true;

    awaitEmpty();

    assertThat(mrcs.files).isEmpty();
  }

  @Test
  void whatWasEmptyIsSoWhileItsNodeStops() {
    awaitEmpty();

    emptying.stop();
    assertThat(emptying.isDone()).isTrue();

    emptying.end();
    assertThat(emptying.isDone()).isFalse();
  }

  @Test
  void tellsWhyWhatIsLeftStays() {
    files(3);
    mrcs.refused.put(2L, Result.failed(Errno.EIO, "a block is damaged"));

    Eventually.holds(
        "one file stays",
        LIMIT,
        () -> {
          emptying.begin(true);
          return emptying.stays().isPresent();
        });

    assertThat(emptying.stays()).hasValue("/file2: a block is damaged");
    assertThat(emptying.isDone()).isFalse();
    assertThat(mrcs.files).containsExactly(2L);
  }

  /** The target of the stalled files has failed. */
  @Test
  void filesThatDoNotGetOnHoldUpNoOthers() {
    files(40);
    for (long i = 1; i <= 20; i++) {
      mrcs.refused.put(i, Result.ok(new ReplicasStatus(1, 0, 5)));
    }
    Emptying impatient = new Emptying(mrcs, 2);

    Eventually.holds(
        "all others are gone",
        LIMIT,
        () -> {
          impatient.begin(true);
          return mrcs.files.size() == 20 && impatient.stays().isPresent();
        });

    assertThat(impatient.stays())
        .hasValueSatisfying(w -> assertThat(w).contains("makes no progress"));
    assertThat(impatient.isDone()).isFalse();
    impatient.end();
  }

  /** The delay gives pending deletions time to finish. */
  @Test
  void contentThatNoVolumeKnowsIsToldAfterAWhile() {
    Eventually.holds(
        "no file is here",
        LIMIT,
        () -> {
          emptying.begin(true);
          return emptying.isDone();
        });
    assertThat(emptying.stays()).isEmpty();

    for (int i = 0; i < 10; i++) {
      emptying.begin(true);
    }
    assertThat(emptying.stays()).hasValueSatisfying(w -> assertThat(w).contains("no volume"));
    emptying.begin(false);
    assertThat(emptying.stays()).isEmpty();
  }
}

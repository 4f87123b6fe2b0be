package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.VolumeCommandFixtures;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests batching, including persists that fail with or without having been written. */
final class MetadataChangeBatcherTest {
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(1, 1)), 0);

  private Instant now = Instant.EPOCH;
  private final InstantSource clock = () -> now;
  private final InMemoryMetadataRecords records = new InMemoryMetadataRecords();
  private final Deque<List<RecordChange>> commits = new ArrayDeque<>();
  private final List<Result<Attributes>> answers = new ArrayList<>();
  private final MetadataChangeBatcherFixture batches =
      new MetadataChangeBatcherFixture(
          PARTITION,
          records,
          (inode, replicas) -> Result.failed(Errno.ENOSPC),
          DirectoryPlacement.WITH_PARENT,
          clock.withZone(ZoneOffset.UTC),
          commits::add);

  @BeforeEach
  void initialize() {
    batches.recovered(5);
    batches.change(
        n -> n.lifecycle().initialize(new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0)),
        r -> {});
    records.commit(commits.remove());
    batches.committed();
  }

  private void make(String name) {
    batches.change(
        n -> n.creates().makeDirectory(FileId.ROOT_INODE, Name.of(name), 0755, Caller.ROOT),
        answers::add);
  }

  @Test
  void aBatchThatIsWrittenAfterItFailedIsTheBaseOfTheNext() {
    make("a");
    List<RecordChange> late = commits.remove();
    batches.failed();
    make("b");
    assertThat(commits).as("read before it is certain what a has come to").isEmpty();

    records.commit(late);
    batches.recovered(7);

    records.commit(commits.remove());
    batches.committed();
    assertThat(answers).allSatisfy(r -> assertThat(r).isInstanceOf(Result.Ok.class)).hasSize(2);
    assertThat(answers.getFirst().orThrow().inode()).isNotEqualTo(answers.get(1).orThrow().inode());
  }

  @Test
  void aBatchThatWasNotWrittenHasFailedAndChangedNothing() {
    make("a");
    commits.remove();
    batches.failed();
    make("a");

    batches.recovered(6);

    records.commit(commits.remove());
    batches.committed();
    assertThat(answers).hasSize(2);
    assertThat(answers.getFirst()).isInstanceOf(Result.Failed.class);
    assertThat(answers.get(1)).isInstanceOf(Result.Ok.class);
  }

  @Test
  void clientRetriesWhileMrcWithFreeSpaceTakesOver() {
    batches.diskSpace(DiskSpaceStatus.SOON);
    ask(1, "a", false);
    batches.diskSpace(DiskSpaceStatus.NONE);
    ask(2, "b", false);

    assertThat(commits).isEmpty();
    assertThat(answers.stream().map(r -> ((Result.Failed<?>) r).errno()))
        .containsExactly(Errno.EAGAIN, Errno.ENOSPC);
  }

  @Test
  void reentrantChangeSeesTheOuterChange() {
    batches.change(
        n -> {
          make("b");
          return n.creates().makeDirectory(FileId.ROOT_INODE, Name.of("a"), 0755, Caller.ROOT);
        },
        answers::add);

    while (!commits.isEmpty()) {
      assertThat(commits).as("under way at a time").hasSize(1);
      records.commit(commits.remove());
      batches.committed();
    }
    assertThat(answers.stream().map(r -> r.orThrow().inode())).hasSize(2).doesNotHaveDuplicates();
  }

  @Test
  void shutdownFailsAllRequestsEvenIfCallbacksQueueMore() {
    List<String> refused = new ArrayList<>();
    make("a");
    for (String name : List.of("b", "c")) {
      batches.change(
          n -> n.creates().makeDirectory(FileId.ROOT_INODE, Name.of(name), 0755, Caller.ROOT),
          result -> {
            answers.add(result);
            make("instead of " + name);
          });
    }
    batches.failed();
    batches.whenRecovered(() -> {}, Optional.of(refused::add));

    batches.shutDown("another MRC serves");

    assertThat(answers).hasSizeGreaterThanOrEqualTo(3);
    assertThat(answers).allSatisfy(r -> assertThat(r).isInstanceOf(Result.Failed.class));
    assertThat(refused).containsExactly("another MRC serves");
  }

  @Test
  void corruptRecordFailsNoOtherChange() {
    make("a");
    records.commit(commits.remove());
    batches.committed();
    long damaged = answers.getFirst().orThrow().inode();
    make("b"); // in flight, so that the following changes share a batch
    records.corrupt(PARTITION, damaged);
    List<Result<?>> removed = new ArrayList<>();
    make("c");
    batches.change(n -> n.unlinks().removeDirectory(FileId.ROOT_INODE, Name.of("a")), removed::add);
    make("d");

    while (!commits.isEmpty()) {
      records.commit(commits.remove());
      batches.committed();
    }

    assertThat(answers).hasSize(4).allSatisfy(r -> assertThat(r).isInstanceOf(Result.Ok.class));
    assertThat(answers.stream().map(r -> r.orThrow().inode())).doesNotHaveDuplicates();
    assertThat(removed).hasSize(1);
    assertThat(((Result.Failed<?>) removed.getFirst()).errno()).isEqualTo(Errno.EIO);
  }

  @Test
  void corruptRecordInReplyBlocksNoOtherReply() {
    NamespaceReader namespace = new NamespaceReader(PARTITION, records);
    make("a"); // in flight, so that the following changes share a batch
    batches.change(
        n -> n.creates().makeDirectory(FileId.ROOT_INODE, Name.of("b"), 0755, Caller.ROOT),
        made -> {
          records.corrupt(PARTITION, FileId.ROOT_INODE);
          answers.add(namespace.attributes(FileId.ROOT_INODE));
        });
    make("c");

    for (int i = 0; i < 2; i++) {
      records.commit(commits.remove());
      batches.committed();
    }
    make("d");

    assertThat(answers).hasSize(2); // of a and c
    assertThat(commits).as("it goes on").hasSize(1);
  }

  @Test
  void corruptRecordMakesClientRetryDuringHandover() {
    make("a");
    records.commit(commits.remove());
    batches.committed();
    records.corrupt(PARTITION, answers.getFirst().orThrow().inode());
    List<Result<?>> removed = new ArrayList<>();

    batches.handOver();
    batches.change(n -> n.unlinks().removeDirectory(FileId.ROOT_INODE, Name.of("a")), removed::add);

    assertThat(((Result.Failed<?>) removed.getFirst()).errno()).isEqualTo(Errno.EAGAIN);
  }

  private void ask(int slot, String name, boolean again) {
    batches.ask(
        VolumeCommandFixtures.attempt(new OperationId(new UUID(9, 9), slot, 1), again),
        n -> n.creates().makeDirectory(FileId.ROOT_INODE, Name.of(name), 0755, Caller.ROOT),
        answers::add);
  }

  private void advanceTime(Duration time) {
    now = now.plus(time);
  }

  @Test
  void expiredChangeIsDroppedWhenDiskResumes() {
    make("a");
    ask(1, "b", false);
    ask(2, "c", false);
    advanceTime(StartupRequestStash.MAX_WAIT);
    ask(2, "c", true);
    advanceTime(Duration.ofSeconds(1));

    records.commit(commits.remove());
    batches.committed();

    assertThat(answers).hasSize(2);
    assertThat(answers.get(1))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EAGAIN));
    records.commit(commits.remove());
    batches.committed();
    assertThat(answers).hasSize(4);
    assertThat(answers.getLast()).isInstanceOf(Result.Ok.class);
  }

  @Test
  void delegationRecordsDoNotStartABatchThatOverlapsTheNext() {
    make("a");
    ask(1, "b", false);
    batches.evict(7);
    advanceTime(StartupRequestStash.MAX_WAIT.plusSeconds(1));
    records.commit(commits.remove());
    batches.committed();

    make("c");

    assertThat(commits).as("batches in flight").hasSize(1);
  }

  @Test
  void actionsWithoutRetryAreNeverDropped() {
    List<String> done = new ArrayList<>();
    List<String> refused = new ArrayList<>();
    make("a");
    batches.failed();
    for (int i = 0; i < 10_001; i++) {
      batches.whenRecovered(() -> done.add("asked"), Optional.of(refused::add));
    }
    assertThat(refused).hasSize(1);
    batches.whenRecovered(() -> done.add("told"), Optional.empty());
    advanceTime(StartupRequestStash.MAX_WAIT.plusSeconds(1));
    batches.whenRecovered(() -> done.add("late"), Optional.empty());

    batches.recovered(7);

    assertThat(done).containsExactly("told", "late");
    assertThat(refused).hasSize(10_001);
  }
}

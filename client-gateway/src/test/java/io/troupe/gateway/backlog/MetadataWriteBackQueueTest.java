package io.troupe.gateway.backlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.BufferedMetadataChange;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

final class MetadataWriteBackQueueTest {
  private static final ReplicaLocationList XLOCS =
      new ReplicaLocationList(
          1,
          List.of(
              new ReplicaLocation(
                  new StripingPolicy(4096, 1), List.of(new OsdId(new UUID(3, 4))))));

  /** Encodes only the name, so that the name determines a record's length. */
  private static final class NameCodec implements BacklogFile.Codec {
    @Override
    public byte[] encode(BufferedMetadataChange change) {
      return change instanceof BufferedMetadataChange.Make made ? made.name().bytes() : new byte[1];
    }

    @Override
    public BufferedMetadataChange decode(byte[] bytes) {
      return make(Long.parseLong(Name.of(bytes).toString()));
    }
  }

  private static BufferedMetadataChange make(long inode) {
    return new BufferedMetadataChange.Make(
        FileTime.EPOCH,
        1,
        Name.of(Long.toString(inode)),
        inode,
        0,
        0,
        Caller.ROOT,
        Optional.of(XLOCS),
        Optional.empty());
  }

  private static MetadataWriteBackQueue backlog(MemorySegment memory) {
    return new MetadataWriteBackQueue(BacklogFile.begin(memory, new NameCodec(), 7), 0);
  }

  private static boolean add(MetadataWriteBackQueue to, long inode) {
    return to.add(make(inode), List.of(inode), true, 0, number -> {});
  }

  @Property(tries = 200)
  void nextProcessFindsExactlyTheUnflushedChanges(@ForAll long seed) {
    Random random = new Random(seed);
    MemorySegment memory = MemorySegment.ofArray(new long[40]);
    MetadataWriteBackQueue backlog = backlog(memory);
    List<BufferedMetadataChange> added = new ArrayList<>();
    int taken = 0;
    for (int step = 0; step < 200; step++) {
      long inode = random.nextLong(Long.MAX_VALUE) >> random.nextInt(60);
      if (random.nextInt(8) > 0) {
        if (add(backlog, inode)) {
          added.add(make(inode));
        }
      } else if (backlog.nextBatch().isPresent()) {
        taken = random.nextInt(taken, added.size() + 1);
        var unused = backlog.onReply(taken);
      }

      Optional<MetadataWriteBackQueue.Batch> left =
          new MetadataWriteBackQueue(new BacklogFile(memory, new NameCodec()), 0).nextBatch();

      assertThat(left.map(MetadataWriteBackQueue.Batch::changes).orElse(List.of()))
          .isEqualTo(added.subList(taken, added.size()));
      assertThat(left.map(MetadataWriteBackQueue.Batch::first).orElse(taken + 1L))
          .isEqualTo(taken + 1L);
    }
  }

  @Test
  void countsOnlyFilesOpenAtSendAndClosesThemAfterTheReply() {
    MetadataWriteBackQueue backlog = backlog(MemorySegment.ofArray(new long[100]));
    List.of(10L, 11L, 12L).forEach(inode -> add(backlog, inode));

    assertThat(backlog.closeLocally(10)).isTrue();
    assertThat(backlog.nextBatch().orElseThrow().opens()).containsOnlyKeys(11L, 12L);
    assertThat(backlog.closeLocally(11)).isTrue();
    assertThat(backlog.onReply(0).closed()).as("nobody knows whether it is counted").isEmpty();
    assertThat(backlog.nextBatch().orElseThrow().opens()).containsOnlyKeys(11L, 12L);

    assertThat(backlog.onReply(3))
        .isEqualTo(new MetadataWriteBackQueue.BatchOutcome(List.of(10L, 11L, 12L), List.of(11L)));
    assertThat(backlog.closeLocally(12)).isFalse();
  }

  @Test
  void aFileThatIsJustBeingWrittenWaitsForOneBatch() {
    MetadataWriteBackQueue backlog = backlog(MemorySegment.ofArray(new long[100]));
    List.of(10L, 11L).forEach(inode -> add(backlog, inode));

    assertThat(backlog.nextBatchWithoutOpenFile(0).orElseThrow().opens()).containsOnlyKeys(10L);
    assertThat(backlog.isUnsent(11)).isTrue();
    backlog.onReply(1);

    assertThat(backlog.nextBatchWithoutOpenFile(0).orElseThrow().opens()).containsOnlyKeys(11L);
  }

  private static void unlink(MetadataWriteBackQueue in, long inode) {
    var unlink =
        new BufferedMetadataChange.Unlink(
            FileTime.EPOCH, 1, Name.of("f"), inode, OptionalInt.empty());
    assertThat(in.add(unlink, List.of(), false, 0, number -> {})).isTrue();
  }

  @Test
  void aWaitingBatchGrowsOverAnUnlinkThatHasDiscardedDataAndSplitsNoFile() {
    MetadataWriteBackQueue backlog = backlog(MemorySegment.ofArray(new long[100]));
    add(backlog, 10);
    assertThat(backlog.nextBatch().orElseThrow().last()).isEqualTo(1);
    add(backlog, 11);
    unlink(backlog, 10);
    var size =
        new BufferedMetadataChange.ReportSize(
            FileTime.EPOCH, 11, 0, 1, FileTime.EPOCH, false, Optional.empty(), Optional.empty());
    assertThat(backlog.add(size, List.of(), false, 0, number -> {})).isTrue();
    add(backlog, 12);
    assertThat(backlog.extendOverDiscardingUnlinks()).as("the data is still there").isEmpty();

    backlog.onDataDiscarded(10);

    assertThat(backlog.extendOverDiscardingUnlinks().orElseThrow().changes())
        .hasSize(4)
        .endsWith(size);
    assertThat(backlog.extendOverDiscardingUnlinks()).isEmpty();
  }

  @Test
  void aFullBatchLeavesWithoutTheUnlink() {
    MetadataWriteBackQueue backlog = backlog(MemorySegment.ofArray(new long[10_000]));
    for (int i = 0; i < MetadataWriteBackQueue.FULL_BATCH; i++) {
      add(backlog, 10 + i);
    }
    assertThat(backlog.nextBatch()).isPresent();

    unlink(backlog, 10);
    backlog.onDataDiscarded(10);

    assertThat(backlog.extendOverDiscardingUnlinks()).isEmpty();
  }

  @Test
  void rejectsChangesWhileTheOldestIsOverdue() {
    MetadataWriteBackQueue backlog = backlog(MemorySegment.ofArray(new long[100]));
    add(backlog, 10);

    assertThat(
            backlog.add(make(11), List.of(), false, Duration.ofSeconds(2).toNanos(), number -> {}))
        .isFalse();
  }
}

package io.troupe.osd.set;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.actors.replica.CheckedCopy;
import io.troupe.osd.store.BlockDisk;
import io.troupe.osd.store.BlockFile;
import io.troupe.osd.store.FileBlockDisk;
import io.troupe.osd.store.SimBlockDisk;
import io.troupe.osd.store.SimStore;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the master's disk in a set of three, with two scripted members. */
@Timeout(60)
class CopiedDiskTest {
  private static final int BLOCK = 4096;
  private static final NodeId B = new NodeId(new UUID(0, 2));
  private static final NodeId C = new NodeId(new UUID(0, 3));

  @TempDir Path directory;
  private final Others others = new Others();
  private final List<IOException> faults = new ArrayList<>();
  private CopiedDisk disk;
  private BlockFile file;

  @BeforeEach
  void open() throws IOException {
    disk =
        new CopiedDisk(
            member(FileBlockDisk.in(directory)),
            others,
            new Nothing(),
            Duration.ofMillis(50),
            () -> true,
            faults::add);
    file = disk.create(1);
    for (NodeId node : List.of(B, C)) {
      disk.completeness().reported(node, MemberReport.ofOldRelease(CopyState.unmarked(1)));
    }
  }

  private SetMember member(BlockDisk own) throws IOException {
    return new SetMember(
        new SetMember.Id(OsdId.ofSet(1), new NodeId(new UUID(0, 1)), ""),
        new LocalCopy(own, 0),
        SimStore.emptyRecords(),
        others,
        new SetMember.Limits(0, 16, 16),
        HealingPace.unbounded(),
        () -> 0);
  }

  private boolean isComplete(NodeId node) {
    return disk.completeness().isComplete(node, others.members());
  }

  @Test
  void copiesNothingWhereTheOthersAreAMajority() throws IOException {
    others.fails = Optional.of(B);
    file.write(0, ByteBuffer.wrap(new byte[BLOCK]));
    others.delaysSync = Duration.ofMillis(200); // more than one pause

    file.force();

    assertThat(others.writes.get(B)).hasSize(1);
    assertThat(isComplete(B)).isFalse();
  }

  @Test
  void syncsThoughSendingFails() throws IOException {
    others.breaks = Optional.of(B);
    for (int i = 0; i < 2 * Lanes.WRITES; i++) {
      file.write((long) i * BLOCK, ByteBuffer.wrap(new byte[BLOCK]));
    }

    file.force();

    assertThat(isComplete(C)).isTrue();
    assertThat(isComplete(B)).isFalse();
  }

  @Test
  void sendsSmallWritesTogether() throws IOException {
    for (int i = 0; i < 5; i++) {
      file.write((long) i * BLOCK, ByteBuffer.wrap(new byte[BLOCK]));
    }
    file.write(9 * BLOCK, ByteBuffer.wrap(new byte[BLOCK])); // not adjacent to the earlier writes
    file.write(10 * BLOCK, ByteBuffer.wrap(new byte[30 * BLOCK]));

    assertThat(others.writes.get(C)).containsExactly("0+20480", "36864+4096", "40960+122880");
    file.write(40 * BLOCK, ByteBuffer.wrap(new byte[BLOCK]));
    file.force();

    assertThat(others.writes.get(C)).hasSize(4).endsWith("163840+4096");
    assertThat(isComplete(C)).isTrue();
  }

  @Test
  void whatIsGivenBackIsSentBefore() throws IOException {
    file.write(0, ByteBuffer.wrap(new byte[2 * BLOCK]));

    others.answers = new CompletableFuture<>();

    file.punch(BLOCK, BLOCK);

    assertThat(others.writes.get(C)).containsExactly("0+8192");
    assertThat(others.freed).isEmpty(); // or the free could overtake the write
    others.answers.complete(1L);
    assertThat(others.freed).containsExactlyInAnyOrder(B, C);
  }

  @Test
  void whoIsAskedForABlockHasGotItBefore() throws IOException {
    file.write(0, ByteBuffer.wrap(new byte[BLOCK]));

    assertThat(file.copies()).hasSize(2);

    assertThat(others.writes.get(C)).containsExactly("0+4096");
  }

  @Test
  void whatWentToNobodyIsNotSynced() throws IOException {
    file.write(0, ByteBuffer.wrap(new byte[BLOCK]));

    file.close(); // as a shutdown does that stops waiting for syncs

    assertThatThrownBy(file::force).isInstanceOf(IOException.class);
  }

  @Test
  void copiesNoHoles() throws IOException {
    byte[] bytes = new byte[8 * BLOCK];
    Arrays.fill(bytes, (byte) 7);
    file.write(0, ByteBuffer.wrap(bytes));
    file.punch(BLOCK, 5 * BLOCK);
    others.writes.clear();
    Ranges all = new Ranges();
    all.add(1L << 32, (1L << 32) + 8);

    assertThat(disk.resend().to(B, 1, file, all, () -> true)).isTrue();

    assertThat(others.writes.get(B)).containsExactly("0+4096", "24576+8192");
  }

  @Test
  void aSyncDoesNotRestOnWhoIsAboutToLeave() throws IOException {
    file.write(0, ByteBuffer.wrap(new byte[BLOCK]));
    others.leavesAfterSync = Optional.of(B);
    others.slow = Optional.of(C);

    file.force();

    assertThat(isComplete(C)).isTrue();
  }

  @Test
  void aSyncDoesNotEndWhileNobodyKnowsWhoVotes() throws IOException {
    file.write(0, ByteBuffer.wrap(new byte[BLOCK]));
    others.leavesAfterSync = Optional.of(B);
    others.guesses = 2;
    others.slow = Optional.of(C);

    file.force();

    assertThat(isComplete(C)).isTrue();
  }

  @Test
  void whatIsDeletedWhileItIsMendedIsNoFaultOfTheDisk() throws IOException {
    file.close();
    disk.delete(1);

    file.mend(0, ByteBuffer.wrap(new byte[BLOCK]));
    disk.forceOwn(1);

    assertThat(faults).isEmpty();
  }

  @Test
  void tellsOfASyncOfItsOwnThatFails() throws IOException {
    SimBlockDisk own = new SimBlockDisk(1);
    disk =
        new CopiedDisk(member(own), others, new Nothing(), Duration.ZERO, () -> true, faults::add);
    disk.create(1).write(0, ByteBuffer.wrap(new byte[BLOCK]));
    own.inject(SimBlockDisk.Fault.IO_ERROR, 0);

    assertThatThrownBy(() -> disk.forceOwn(1)).isInstanceOf(IOException.class);

    assertThat(faults).hasSize(1);
  }

  private static final class Nothing implements CopiedDisk.Notes {
    @Override
    public Optional<byte[]> read(String note) {
      return Optional.empty();
    }

    @Override
    public void write(String note, Optional<byte[]> bytes) {}
  }

  private static final class Others implements Copies {
    final Map<NodeId, List<String>> writes = new HashMap<>();
    final List<NodeId> freed = new ArrayList<>();

    CompletableFuture<Long> answers = CompletableFuture.completedFuture(1L);

    Optional<NodeId> fails = Optional.empty();
    Optional<NodeId> breaks = Optional.empty();
    Duration delaysSync = Duration.ZERO;

    /** This member loses its vote once it has answered a sync. */
    Optional<NodeId> leavesAfterSync = Optional.empty();

    /**
     * The number of calls for which the voters are unknown, and the leaving member counts again.
     */
    int guesses;

    Optional<NodeId> slow = Optional.empty();
    private volatile boolean left;

    @Override
    public List<Member> members() {
      boolean stays = !left || guesses > 0;
      return List.of(
          new Member(B, stays, true, stays, false), new Member(C, true, true, true, false));
    }

    @Override
    public int view() {
      return guesses-- > 0 ? UNKNOWN : 1;
    }

    @Override
    public long freeBytes() {
      return Long.MAX_VALUE;
    }

    @Override
    public CompletionStage<Long> write(NodeId m, int segment, long offset, MemorySegment bytes) {
      if (breaks.filter(m::equals).isPresent()) {
        throw new IllegalStateException("the view has changed");
      }
      writes.computeIfAbsent(m, n -> new ArrayList<>()).add(offset + "+" + bytes.byteSize());
      return fails.filter(m::equals).isPresent()
          ? CompletableFuture.failedFuture(new IOException("no answer"))
          : answers;
    }

    @Override
    public CompletionStage<Long> sync(NodeId member, int segment) {
      left |= leavesAfterSync.filter(member::equals).isPresent();
      if (slow.filter(member::equals).isPresent()) {
        return new CompletableFuture<Long>().completeOnTimeout(1L, 300, TimeUnit.MILLISECONDS);
      }
      return new CompletableFuture<Long>()
          .completeOnTimeout(1L, delaysSync.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public CompletionStage<MemberReport> report(NodeId member) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Void> mark(NodeId member, CopyState seen, CopyState next) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<CheckedCopy> check(NodeId m, FileId file, long from, long below) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Void> read(NodeId m, int segment, long offset, MemorySegment into) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public void free(NodeId member, int segment, List<ByteRange> ranges) {
      freed.add(member);
    }

    @Override
    public void delete(NodeId member, int segment) {}
  }
}

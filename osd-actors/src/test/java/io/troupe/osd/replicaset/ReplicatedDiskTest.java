package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.osd.store.DirectorySegmentDisk;
import io.troupe.osd.store.SegmentDisk;
import io.troupe.osd.store.SegmentFileHandle;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.osd.store.SimSegmentDisk;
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
class ReplicatedDiskTest {
  private static final int BLOCK = 4096;
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final NodeId B = new NodeId(new UUID(0, 2));
  private static final NodeId C = new NodeId(new UUID(0, 3));

  @TempDir Path directory;
  private final FakeMembers fakeMembers = new FakeMembers();
  private final List<IOException> faults = new ArrayList<>();
  private ReplicatedDisk disk;
  private SegmentFileHandle file;
  private long nanos;

  /** Runs whenever the disk checks its mastership, as a sync does after each pause. */
  private Runnable onPause = () -> {};

  @BeforeEach
  void open() throws IOException {
    disk =
        new ReplicatedDisk(
            new ReplicationFlowControl(1L << 30),
            member(DirectorySegmentDisk.in(directory)),
            fakeMembers,
            new EmptyNoteStore(),
            PAUSE,
            () -> {
              onPause.run();
              return true;
            },
            faults::add);
    file = disk.create(1);
    for (NodeId node : List.of(B, C)) {
      disk.completeness()
          .reported(node, ReplicaStatusReport.ofOldRelease(ReplicaWatermark.withoutWatermark(1)));
    }
  }

  private LocalReplicaMaintainer member(SegmentDisk own) throws IOException {
    return new LocalReplicaMaintainer(
        new LocalReplicaMaintainer.Id(OsdId.ofSet(1), new NodeId(new UUID(0, 1)), ""),
        new LocalReplicaDisk(own, 0),
        SimObjectStore.emptyRecords(),
        fakeMembers,
        new LocalReplicaMaintainer.Limits(0, 16, 16),
        RecoveryThrottle.unbounded(),
        () -> nanos);
  }

  private boolean isComplete(NodeId node) {
    return disk.completeness().isComplete(node, fakeMembers.members());
  }

  /** Advances the clock with each pause of a sync. Member C replies after the given number. */
  private void delaySyncReply(int pauses) {
    fakeMembers.syncReplyOfC = new CompletableFuture<>();
    onPause =
        () -> {
          if (nanos < pauses * PAUSE.toNanos()) {
            nanos += PAUSE.toNanos();
          } else {
            fakeMembers.syncReplyOfC.complete(1L);
          }
        };
  }

  @Test
  void resendsIfTheOtherMembersAreSlow() throws IOException {
    fakeMembers.fails = Optional.of(B);
    file.write(0, ByteBuffer.allocate(BLOCK).put(0, (byte) 1)); // a resend skips zeros
    delaySyncReply(10);

    file.force();

    assertThat(fakeMembers.writes.get(B)).hasSize(2);
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // a join ignores interrupts
  void syncDoesNotWaitForAHangingResendOnceOthersFormAMajority() throws IOException {
    fakeMembers.fails = Optional.of(B);
    file.write(0, ByteBuffer.allocate(BLOCK).put(0, (byte) 1)); // a resend skips zeros
    fakeMembers.syncReplyOfC = new CompletableFuture<>();
    onPause =
        () -> {
          nanos += 10 * PAUSE.toNanos();
          fakeMembers.fails = Optional.empty();
          fakeMembers.writeReply = new CompletableFuture<>();
          fakeMembers.onWrite = () -> fakeMembers.syncReplyOfC.complete(1L);
        };

    file.force();

    assertThat(fakeMembers.writes.get(B)).hasSize(2);
    assertThat(isComplete(B)).isFalse();
  }

  @Test
  void resendsNothingIfOtherMembersFormAMajority() throws IOException {
    fakeMembers.fails = Optional.of(B);
    file.write(0, ByteBuffer.allocate(BLOCK).put(0, (byte) 1)); // a resend skips zeros
    delaySyncReply(9);

    file.force();

    assertThat(fakeMembers.writes.get(B)).hasSize(1);
    assertThat(isComplete(B)).isFalse();
  }

  @Test
  void aRemoteMemberOutsideTheQuorumGetsABoundedShareAndHealsTheRest() throws IOException {
    fakeMembers.isCRemote = true;
    fakeMembers.writeReplyOfC = Optional.of(new CompletableFuture<>());

    for (int i = 0; i < 8; i++) {
      file.write((long) i << 20, ByteBuffer.allocate(1 << 20));
    }
    file.force();

    assertThat(fakeMembers.writes.get(B)).hasSize(8);
    assertThat(fakeMembers.writes.get(C))
        .hasSize((int) (ReplicationFlowControl.MAX_UNAWAITED_BYTES >> 20));
    assertThat(disk.completeness().isBehind(C)).isTrue();
    assertThat(isComplete(C)).as("complete while its first writes are in flight").isFalse();
  }

  @Test
  void aRemoteMemberThatTheQuorumNeedsGetsEveryWrite() {
    ReplicationFlowControl flowControl = new ReplicationFlowControl(1L << 30);
    List<PeerSegmentClient.Member> members =
        List.of(
            new PeerSegmentClient.Member(B, true, false, true, false, false),
            new PeerSegmentClient.Member(C, true, true, true, false, true));

    for (int i = 0; i < ReplicationFlowControl.MAX_WRITES_IN_FLIGHT; i++) {
      assertThat(flowControl.admit(members, 1 << 20, m -> true)).contains(C);
    }
  }

  @Test
  void aSlowNearMemberMakesWritersWaitOnlyForARemoteOneThatHasAllWrites() {
    fakeMembers.isCRemote = true;
    ReplicationFlowControl flowControl = new ReplicationFlowControl(1L << 30);
    var onlyC = fakeMembers.members().stream().filter(PeerSegmentClient.Member::isRemote).toList();
    assertThat(flowControl.admit(onlyC, ReplicationFlowControl.MAX_UNAWAITED_BYTES, m -> false))
        .containsExactly(C);
    // Small writes, because the window for large ones depends on their age.
    for (int i = 0; i < ReplicationFlowControl.MAX_WRITES_IN_FLIGHT; i++) {
      assertThat(flowControl.admit(fakeMembers.members(), BLOCK, m -> false)).contains(B);
    }

    assertThat(flowControl.admit(fakeMembers.members(), 1 << 20, C::equals)).isEmpty();
    assertThat(flowControl.admit(fakeMembers.members(), 1 << 20, m -> false)).containsExactly(C);
  }

  @Test
  void syncsInFlightToARemoteMemberCountOnlyWhileTheMembershipChanges() throws IOException {
    fakeMembers.isCRemote = true;
    fakeMembers.syncReplyOfC = new CompletableFuture<>();

    file.write(0, ByteBuffer.allocate(BLOCK));
    file.force();

    assertThat(disk.completeness().hasSyncsInFlight(C)).isTrue();
    assertThat(isComplete(C)).isTrue();
    fakeMembers.left = true;
    assertThat(isComplete(C)).isFalse();
  }

  @Test
  void syncsThoughSendingFails() throws IOException {
    fakeMembers.breaks = Optional.of(B);
    for (int i = 0; i < 2 * ReplicationFlowControl.MAX_WRITES_IN_FLIGHT; i++) {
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

    assertThat(fakeMembers.writes.get(C)).containsExactly("0+20480", "36864+4096", "40960+122880");
    file.write(40 * BLOCK, ByteBuffer.wrap(new byte[BLOCK]));
    file.force();

    assertThat(fakeMembers.writes.get(C)).hasSize(4).endsWith("163840+4096");
    assertThat(isComplete(C)).isTrue();
  }

  @Test
  void sendsPendingWritesBeforeFreeingTheirBlocks() throws IOException {
    file.write(0, ByteBuffer.wrap(new byte[2 * BLOCK]));

    fakeMembers.writeReply = new CompletableFuture<>();

    file.punch(BLOCK, BLOCK);

    assertThat(fakeMembers.writes.get(C)).containsExactly("0+8192");
    assertThat(fakeMembers.freed).isEmpty(); // or the free could overtake the write
    fakeMembers.writeReply.complete(1L);
    assertThat(fakeMembers.freed).containsExactlyInAnyOrder(B, C);
  }

  @Test
  void sendsPendingWritesBeforeReadingFromMembers() throws IOException {
    file.write(0, ByteBuffer.wrap(new byte[BLOCK]));

    assertThat(file.copies()).hasSize(2);

    assertThat(fakeMembers.writes.get(C)).containsExactly("0+4096");
  }

  @Test
  void syncFailsIfWritesWereNeverSent() throws IOException {
    file.write(0, ByteBuffer.wrap(new byte[BLOCK]));

    file.close(); // as a shutdown does that stops waiting for syncs

    assertThatThrownBy(file::force).isInstanceOf(IOException.class);
  }

  @Test
  void resendSkipsHoles() throws IOException {
    byte[] bytes = new byte[8 * BLOCK];
    Arrays.fill(bytes, (byte) 7);
    file.write(0, ByteBuffer.wrap(bytes));
    file.punch(BLOCK, 5 * BLOCK);
    fakeMembers.writes.clear();
    LongRangeSet all = new LongRangeSet();
    all.add(1L << 32, (1L << 32) + 8);

    assertThat(
            disk.resender().resendTo(B, 1, file, all, new SyncQuorumTracker(fakeMembers.members())))
        .isTrue();

    assertThat(fakeMembers.writes.get(B)).containsExactly("0+4096", "24576+8192");
  }

  @Test
  void resendsShareOneBuffer() throws IOException {
    ReadNumberingFile local = new ReadNumberingFile();
    LongRangeSet all = new LongRangeSet();
    all.add(1L << 32, (1L << 32) + ReplicationBufferPool.BYTES / BLOCK);

    for (NodeId node : List.of(B, C, B)) {
      assertThat(
              disk.resender()
                  .resendTo(node, 1, local, all, new SyncQuorumTracker(fakeMembers.members())))
          .isTrue();
    }

    // The last read is visible in the earlier buffers only if they share its memory.
    List<Integer> numbers = local.buffers.stream().map(buffer -> buffer.getInt(0)).toList();
    assertThat(numbers).containsExactly(3, 3, 3);
  }

  @Test
  void leavingMemberDoesNotCountTowardsTheQuorum() throws IOException {
    file.write(0, ByteBuffer.wrap(new byte[BLOCK]));
    fakeMembers.leavesAfterSync = Optional.of(B);
    fakeMembers.slow = Optional.of(C);

    file.force();

    assertThat(isComplete(C)).isTrue();
  }

  @Test
  void syncWaitsWhileVotersAreUnknown() throws IOException {
    file.write(0, ByteBuffer.wrap(new byte[BLOCK]));
    fakeMembers.leavesAfterSync = Optional.of(B);
    fakeMembers.unknownViews = 2;
    fakeMembers.slow = Optional.of(C);

    file.force();

    assertThat(isComplete(C)).isTrue();
  }

  @Test
  void deletionDuringRepairIsNoDiskFault() throws IOException {
    file.close();
    disk.delete(1);

    file.repair(0, ByteBuffer.wrap(new byte[BLOCK]));
    disk.forceLocal(1);

    assertThat(faults).isEmpty();
  }

  @Test
  void reportsAFailedLocalSync() throws IOException {
    SimSegmentDisk own = new SimSegmentDisk(1);
    disk =
        new ReplicatedDisk(
            new ReplicationFlowControl(1L << 30),
            member(own),
            fakeMembers,
            new EmptyNoteStore(),
            Duration.ZERO,
            () -> true,
            faults::add);
    disk.create(1).write(0, ByteBuffer.wrap(new byte[BLOCK]));
    own.inject(SimSegmentDisk.Fault.IO_ERROR, 0);

    assertThatThrownBy(() -> disk.forceLocal(1)).isInstanceOf(IOException.class);

    assertThat(faults).hasSize(1);
  }

  /** Keeps the buffer of each read, and puts the number of the read at its start. */
  private static final class ReadNumberingFile implements SegmentFileHandle {
    final List<ByteBuffer> buffers = new ArrayList<>();

    @Override
    public String name() {
      return "segment";
    }

    @Override
    public void read(long offset, ByteBuffer into) {
      buffers.add(into);
      into.putInt(0, buffers.size());
    }

    @Override
    public void write(long offset, ByteBuffer from) {}

    @Override
    public void force() {}

    @Override
    public void beginWriteOut(long offset, long length) {}

    @Override
    public void punch(long offset, long length) {}

    @Override
    public long sizeBytes() {
      return ReplicationBufferPool.BYTES;
    }

    @Override
    public void close() {}
  }

  private static final class EmptyNoteStore implements ReplicatedDisk.NoteStore {
    @Override
    public Optional<byte[]> read(String note) {
      return Optional.empty();
    }

    @Override
    public void write(String note, Optional<byte[]> bytes) {}
  }

  private static final class FakeMembers implements PeerSegmentClient {
    final Map<NodeId, List<String>> writes = new HashMap<>();
    final List<NodeId> freed = new ArrayList<>();

    CompletableFuture<Long> writeReply = CompletableFuture.completedFuture(1L);
    CompletableFuture<Long> syncReplyOfC = CompletableFuture.completedFuture(1L);

    Runnable onWrite = () -> {};
    Optional<NodeId> fails = Optional.empty();
    Optional<NodeId> breaks = Optional.empty();

    /** This member loses its vote once it has answered a sync. */
    Optional<NodeId> leavesAfterSync = Optional.empty();

    /**
     * The number of calls for which the voters are unknown, and the leaving member counts again.
     */
    int unknownViews;

    Optional<NodeId> slow = Optional.empty();
    boolean isCRemote;
    Optional<CompletableFuture<Long>> writeReplyOfC = Optional.empty();
    private volatile boolean left;

    @Override
    public List<Member> members() {
      boolean stays = !left || unknownViews > 0;
      return List.of(
          new Member(B, stays, true, stays, false, false),
          new Member(C, true, true, true, false, isCRemote));
    }

    @Override
    public int view() {
      return unknownViews-- > 0 ? UNKNOWN_VIEW : 1;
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
      onWrite.run();
      return fails.filter(m::equals).isPresent()
          ? CompletableFuture.failedFuture(new IOException("no answer"))
          : writeReplyOfC.filter(reply -> m.equals(C)).orElse(writeReply);
    }

    @Override
    public CompletionStage<Long> sync(NodeId member, int segment) {
      left |= leavesAfterSync.filter(member::equals).isPresent();
      if (slow.filter(member::equals).isPresent()) {
        return new CompletableFuture<Long>().completeOnTimeout(1L, 300, TimeUnit.MILLISECONDS);
      }
      return member.equals(C) ? syncReplyOfC : CompletableFuture.completedFuture(1L);
    }

    @Override
    public CompletionStage<ReplicaStatusReport> report(NodeId member) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Void> advanceWatermark(
        NodeId member, ReplicaWatermark seen, ReplicaWatermark next) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<ReplicaScrubResult> check(NodeId m, FileId file, long from, long below) {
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

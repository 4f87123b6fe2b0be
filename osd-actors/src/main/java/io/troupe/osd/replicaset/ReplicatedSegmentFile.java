package io.troupe.osd.replicaset;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.osd.coding.Replies;
import io.troupe.osd.store.NoQuorumException;
import io.troupe.osd.store.ReplicaUnreachableException;
import io.troupe.osd.store.SegmentFileHandle;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A segment file that is replicated to all members of a set. A write returns when this node has it,
 * and a sync waits for a majority. Large writes are sent at once; small ones are coalesced and sent
 * with the next sync at the latest. Thread-safe.
 */
final class ReplicatedSegmentFile implements SegmentFileHandle {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicatedSegmentFile.class);

  static final int BLOCK = 4096;

  /**
   * The delay before missed blocks are resent. They are resent at once if the other members cannot
   * form a majority.
   */
  private static final int PAUSES_BEFORE_RESEND = 10;

  /**
   * The same delay for a member in another site, because a resend takes long and is rarely needed.
   */
  private static final int PAUSES_BEFORE_REMOTE_RESEND = 40;

  /** A sync without a quorum fails after this many pauses: five seconds. */
  private static final int PAUSES_BEFORE_BUSY = 100;

  /** The shorter limit if a member is full. It lets another member recover from a lost message. */
  private static final int PAUSES_BEFORE_FULL = 20;

  /** Stands for this node among the members whose writes a sync waits for. */
  private static final NodeId LOCAL_NODE = new NodeId(new UUID(0, 0));

  private final int id;
  private final SegmentFileHandle local;
  private final ReplicatedDisk disk;

  /** Set before a deletion or a change of master. Write errors are then no disk fault. */
  private volatile boolean isClosed;

  private UnsyncedSegmentWriteTracker unsynced = new UnsyncedSegmentWriteTracker();

  /** Small unsynced writes that have not been sent yet. */
  private @Nullable ReplicationWriteCoalescer coalescedWrite;

  ReplicatedSegmentFile(int id, SegmentFileHandle local, ReplicatedDisk disk) {
    this.id = id;
    this.local = local;
    this.disk = disk;
  }

  @Override
  public String name() {
    return local.name();
  }

  private static List<NodeId> nodes(List<PeerSegmentClient.Member> members) {
    return members.stream().map(PeerSegmentClient.Member::node).toList();
  }

  @Override
  public void write(long offset, ByteBuffer from) throws IOException {
    disk.requireServing();
    List<OutgoingWrite> messages = new ArrayList<>(2);
    UnsyncedSegmentWriteTracker unsyncedWriteTracker;
    try {
      unsyncedWriteTracker = beginWrite(offset, MemorySegment.ofBuffer(from), messages);
    } finally {
      messages.forEach(this::send);
    }
    try {
      local.write(offset, from);
    } catch (NoSpaceException e) {
      throw e;
    } catch (IOException e) {
      throw disk.failed(e);
    } finally {
      unsyncedWriteTracker.onReply(LOCAL_NODE, 0L);
    }
  }

  /**
   * A write for the other members. It must be sent even after a failure, because its {@link
   * UnsyncedSegmentWriteTracker} expects a result for each member.
   *
   * @param copy buffers the data with a given reference count
   * @param drop releases the data if it is sent to no member
   */
  private record OutgoingWrite(
      long offset,
      long length,
      IntFunction<ReplicationBufferPool.SharedBuffer> copy,
      Runnable drop,
      UnsyncedSegmentWriteTracker unsyncedWriteTracker,
      List<PeerSegmentClient.Member> members) {}

  /** Registers a write, and adds the messages to send before the local write. */
  private synchronized UnsyncedSegmentWriteTracker beginWrite(
      long offset, MemorySegment bytes, List<OutgoingWrite> messages) {
    if (coalescedWrite == null || !coalescedWrite.add(offset, bytes)) {
      seal(messages);
      if (!isClosed) { // nothing would return the buffer of a closed file
        coalescedWrite =
            ReplicationWriteCoalescer.begin(disk.buffers(), offset, bytes).orElse(null);
      }
      if (coalescedWrite == null) {
        messages.add(
            message(
                offset, bytes.byteSize(), users -> disk.buffers().copy(bytes, users), () -> {}));
      }
    } else if (coalescedWrite.isFull()) {
      seal(messages);
    }
    unsynced.writeStarted(location(offset), bytes.byteSize() / BLOCK, LOCAL_NODE);
    return unsynced;
  }

  private OutgoingWrite message(
      long offset,
      long length,
      IntFunction<ReplicationBufferPool.SharedBuffer> copy,
      Runnable drop) {
    List<PeerSegmentClient.Member> members = disk.replicaSetClient().members();
    unsynced.messageSent(nodes(members));
    return new OutgoingWrite(offset, length, copy, drop, unsynced, members);
  }

  /** Ends the current coalesced write and adds its message. */
  private synchronized void seal(List<OutgoingWrite> messages) {
    ReplicationWriteCoalescer all = coalescedWrite;
    if (all != null) {
      messages.add(message(all.offset(), all.length(), all::copy, all::drop));
      coalescedWrite = null;
    }
  }

  private void send(OutgoingWrite outgoingWrite) {
    send(outgoingWrite, member -> {});
  }

  /**
   * Sends a write to each member that is not too slow. Every member eventually gets a result.
   *
   * @param then runs for each member once it has its result
   */
  private void send(OutgoingWrite outgoingWrite, Consumer<NodeId> then) {
    UnsyncedSegmentWriteTracker unsyncedWriteTracker = outgoingWrite.unsyncedWriteTracker();
    List<NodeId> ready =
        disk.flowControl()
            .admit(
                outgoingWrite.members(), outgoingWrite.length(), unsyncedWriteTracker::hasMissed);
    for (NodeId m : nodes(outgoingWrite.members())) {
      if (!ready.contains(m)) {
        unsyncedWriteTracker.onReply(m, null); // the member catches up later
        then.accept(m);
      }
    }
    if (ready.isEmpty()) {
      outgoingWrite.drop().run();
      return;
    }
    ReplicationBufferPool.SharedBuffer sharedBuffer;
    try {
      sharedBuffer = outgoingWrite.copy().apply(ready.size());
    } catch (RuntimeException | OutOfMemoryError e) {
      LOG.warn("segment={} event=not-sent cause=\"{}\"", name(), e.toString());
      for (NodeId m : ready) {
        disk.flowControl().release(m, outgoingWrite.length(), false);
        unsyncedWriteTracker.onReply(m, null);
        then.accept(m);
      }
      return;
    }
    for (NodeId m : ready) {
      var unused =
          startOrFail(
                  () ->
                      disk.replicaSetClient()
                          .write(m, id, outgoingWrite.offset(), sharedBuffer.bytes()))
              .whenComplete(
                  (incarnation, why) -> {
                    sharedBuffer.release();
                    disk.flowControl().release(m, outgoingWrite.length(), why == null);
                    unsyncedWriteTracker.onReply(m, why == null ? incarnation : null);
                    then.accept(m);
                  });
    }
  }

  /** Starts asynchronous work, and turns an exception into a failed stage. */
  static <T> CompletionStage<T> startOrFail(Supplier<CompletionStage<T>> work) {
    try {
      return work.get();
    } catch (RuntimeException e) {
      LOG.warn("event=not-sent", e);
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public void read(long offset, ByteBuffer into) throws IOException {
    local.read(offset, into);
  }

  /** Sends the coalesced writes first, because they may contain the block that the caller lacks. */
  @Override
  public List<RemoteReplica> copies() {
    List<OutgoingWrite> messages = new ArrayList<>(1);
    seal(messages);
    messages.forEach(this::send);
    return disk.replicaSetClient().members().stream().map(this::copyOf).toList();
  }

  private RemoteReplica copyOf(PeerSegmentClient.Member m) {
    return (offset, into) -> {
      // Asked first: a member that completes during the read may still have returned a hole.
      boolean isComplete = disk.holds(m.node(), location(offset + into.remaining()));
      readCopy(m, offset, into);
      return isComplete;
    };
  }

  @Override
  public boolean isKnownToHold(long offset, long length) {
    return disk.hasLocally(location(offset + length));
  }

  private void readCopy(PeerSegmentClient.Member m, long offset, ByteBuffer into)
      throws IOException {
    try {
      Replies.await(
          disk.replicaSetClient().read(m.node(), id, offset, MemorySegment.ofBuffer(into)));
    } catch (IOException e) {
      if (Replies.hasErrno(e, Errno.EIO)) {
        throw e; // the member replied with a disk error
      }
      throw new ReplicaUnreachableException(m.isLost(), e);
    }
  }

  @Override
  public void repair(long offset, ByteBuffer good) throws IOException {
    try {
      local.write(offset, good);
    } catch (NoSpaceException e) {
      throw e;
    } catch (IOException e) {
      if (!disk.hasLocalSegment(id)) {
        return; // the segment was deleted during the fetch
      }
      if (!isClosed) {
        disk.failed(e);
      }
      throw e;
    }
    if (disk.isComplete()) { // otherwise the healer syncs it
      disk.forceLocal(id);
    }
  }

  @Override
  public void readFromDisk(long offset, ByteBuffer into) throws IOException {
    local.readFromDisk(offset, into);
  }

  // ---- durable on a majority

  @Override
  public void force() throws IOException {
    List<OutgoingWrite> messages = new ArrayList<>(1);
    UnsyncedSegmentWriteTracker taken = takeUnsynced(messages);
    messages.forEach(this::send);
    if (taken.isEmpty()) {
      return;
    }
    boolean done = false;
    try {
      var unused =
          Replies.await(taken.whenAcknowledged(LOCAL_NODE)); // resends read from the local disk
      List<PeerSegmentClient.Member> members = disk.replicaSetClient().members();
      SyncQuorumTracker syncQuorumTracker = new SyncQuorumTracker(members);
      ReplicaCompletenessTracker.SegmentSync sync =
          disk.completeness().sync(taken.first(), taken.end(), syncQuorumTracker.others());
      for (PeerSegmentClient.Member m : members) {
        if (ReplicationFlowControl.isLeftToHeal(m, members, taken::hasMissed)) {
          // Until its writes in flight end, it would delay a resend and count as complete.
          sync.answered(m.node(), false);
          syncQuorumTracker.recordReply(m.node(), false);
        } else {
          syncMember(m.node(), taken, syncQuorumTracker, sync);
        }
      }
      forceLocal(sync);
      awaitMajority(taken, syncQuorumTracker);
      sync.reachedQuorum(); // before the voters are read again: none may leave while others lag
      while (!isMajorityNow(
          syncQuorumTracker)) { // a voter is leaving, so its replica no longer counts
        awaitMajority(taken, syncQuorumTracker);
      }
      disk.syncsWithoutQuorum().set(0);
      done = true;
    } finally {
      if (!done) {
        putBack(taken);
      }
    }
  }

  /** Whether a majority of the current voters has synced. False while the voters are unknown. */
  private boolean isMajorityNow(SyncQuorumTracker syncQuorumTracker) throws IOException {
    int view = disk.replicaSetClient().view();
    syncQuorumTracker.updateMembers(disk.replicaSetClient().members());
    if (view != PeerSegmentClient.UNKNOWN_VIEW && view == disk.replicaSetClient().view()) {
      return syncQuorumTracker.isMajority();
    }
    disk.requireServing();
    syncQuorumTracker.sleep(disk.pause());
    return false;
  }

  /**
   * Waits for a majority. During a membership change it also waits briefly for all remaining
   * members, because a leaving one may have the only other copy.
   */
  private void awaitMajority(UnsyncedSegmentWriteTracker taken, SyncQuorumTracker syncQuorumTracker)
      throws IOException {
    long startedAt = disk.member().now();
    int attempts = 0;
    long copies = startedAt + PAUSES_BEFORE_RESEND * disk.pause().toNanos();
    boolean waited = false;
    while (!syncQuorumTracker.awaitMajority(disk.pause())
        || (syncQuorumTracker.isMembershipChanging() && !waited)) {
      disk.requireServing();
      if (syncQuorumTracker.isMajority()) {
        waited = true;
        disk.awaitAll(syncQuorumTracker);
      }
      syncQuorumTracker.updateMembers(disk.replicaSetClient().members());
      if (syncQuorumTracker.mayBeMajority() && disk.member().now() - copies < 0) {
        continue; // a member with all writes may be about to reply
      }
      boolean resendsToRemote =
          !syncQuorumTracker.mayBeMajority()
              || disk.member().now() - startedAt
                  >= PAUSES_BEFORE_REMOTE_RESEND * disk.pause().toNanos();
      for (NodeId m : syncQuorumTracker.lacking(disk.flowControl()::writesInFlight)) {
        if (!syncQuorumTracker.isMajority()
            && (resendsToRemote || !syncQuorumTracker.isRemote(m))) {
          resend(m, taken, syncQuorumTracker);
        }
      }
      if (!syncQuorumTracker
          .mayBeMajority()) { // every answer that is still awaited has a timeout of its own
        failIfOverdue(
            syncQuorumTracker, ++attempts, Duration.ofNanos(disk.member().now() - startedAt));
      }
    }
  }

  private void failIfOverdue(SyncQuorumTracker syncQuorumTracker, int attempts, Duration waited)
      throws NoQuorumException {
    long pauses = disk.pause().isZero() ? attempts : waited.dividedBy(disk.pause());
    boolean isFull = syncQuorumTracker.lacksOnlySpace();
    if (pauses >= (isFull ? PAUSES_BEFORE_FULL : PAUSES_BEFORE_BUSY)) {
      LOG.warn("segment={} event=no-quorum members=\"{}\"", name(), syncQuorumTracker);
      if (!isFull) {
        disk.syncsWithoutQuorum().incrementAndGet();
      }
      throw new NoQuorumException("too few replicas have synced " + name(), isFull);
    }
  }

  private void forceLocal(ReplicaCompletenessTracker.SegmentSync sync) throws IOException {
    boolean isDurable = false;
    try {
      local.force();
      isDurable = true;
    } catch (IOException e) {
      throw disk.failed(e);
    } finally {
      sync.answered(disk.member().id().node(), isDurable);
    }
  }

  private synchronized UnsyncedSegmentWriteTracker takeUnsynced(List<OutgoingWrite> messages) {
    seal(messages);
    UnsyncedSegmentWriteTracker taken = unsynced;
    unsynced = new UnsyncedSegmentWriteTracker();
    return taken;
  }

  private synchronized void putBack(UnsyncedSegmentWriteTracker taken) {
    unsynced.addAll(taken);
  }

  /** Syncs a member. Even a late reply shows whether the member has all writes. */
  private void syncMember(
      NodeId member,
      UnsyncedSegmentWriteTracker taken,
      SyncQuorumTracker syncQuorumTracker,
      ReplicaCompletenessTracker.SegmentSync sync) {
    var unused =
        taken
            .whenAcknowledged(member)
            .thenCompose(
                incarnation ->
                    incarnation.isPresent()
                        ? startOrFail(() -> disk.replicaSetClient().sync(member, id))
                            .thenApply(incarnation.get()::equals)
                        : CompletableFuture.completedFuture(false))
            .whenComplete(
                (has, failure) -> {
                  boolean all = failure == null && has;
                  sync.answered(member, all);
                  syncQuorumTracker.recordReply(member, all);
                });
  }

  private long location(long offset) {
    return location(id, offset);
  }

  static long location(int segment, long offset) {
    return (long) segment << 32 | offset / BLOCK;
  }

  /** Sends the blocks of this sync again to a member that missed some, and syncs them there. */
  private void resend(
      NodeId member, UnsyncedSegmentWriteTracker taken, SyncQuorumTracker syncQuorumTracker) {
    try {
      syncQuorumTracker.recordReply(
          member, disk.resender().resendTo(member, id, local, taken.written(), syncQuorumTracker));
    } catch (IOException e) {
      LOG.debug("segment={} member={} event=not-synced cause={}", name(), member, e.getMessage());
      if (e.getCause() instanceof NoSpaceException
          || (e.getCause() instanceof FsException f && f.errno() == Errno.ENOSPC)) {
        syncQuorumTracker.refusedAsFull(member);
      } else {
        syncQuorumTracker.recordReply(member, false);
      }
    }
  }

  // ---- operations without a quorum

  @Override
  public void beginWriteOut(long offset, long length) {
    local.beginWriteOut(offset, length);
  }

  @Override
  public void writeOutAndEvict(long offset, long length) {
    local.writeOutAndEvict(offset, length);
  }

  @Override
  public void punch(long offset, long length) throws IOException {
    punch(List.of(new ByteRange(offset, length)));
  }

  @Override
  public void punch(List<ByteRange> ranges) throws IOException {
    disk.requireServing();
    List<OutgoingWrite> messages = new ArrayList<>(1);
    freed(ranges, messages);
    // A free takes another route. If it overtook the writes, they would allocate the space again.
    Consumer<NodeId> free = m -> disk.replicaSetClient().free(m, id, ranges);
    messages.forEach(m -> send(m, free));
    local.punch(ranges);
    if (messages.isEmpty()) {
      nodes(disk.replicaSetClient().members()).forEach(free);
    }
  }

  private synchronized void freed(List<ByteRange> ranges, List<OutgoingWrite> messages) {
    for (ByteRange r : ranges) {
      if (coalescedWrite != null && coalescedWrite.overlaps(r.offset(), r.length())) {
        seal(messages);
      }
      unsynced.freed(location(r.offset()), r.length() / BLOCK);
    }
  }

  @Override
  public long sizeBytes() throws IOException {
    return local.sizeBytes();
  }

  /** Discards the coalesced writes that no sync has taken. */
  private synchronized void drop() {
    if (coalescedWrite != null) {
      coalescedWrite.drop();
      coalescedWrite = null;
    }
  }

  @Override
  public void close() throws IOException {
    isClosed = true;
    drop();
    local.close();
  }
}

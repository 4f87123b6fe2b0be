package io.troupe.osd.replicaset;

import io.troupe.actors.id.NodeId;
import io.troupe.osd.coding.Replies;
import io.troupe.osd.store.SegmentFileHandle;
import io.troupe.osd.store.ZeroBlockBitmap;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Repeats the writes of a sync that lacks a quorum. No index refers to these blocks yet, so a
 * member cannot fetch them itself. Thread-safe.
 */
final class UnsyncedBlockResender {
  /** Writes in flight, so that this disk reads while the other one writes. */
  static final int WINDOW = 4;

  private static final int BLOCK = ReplicatedSegmentFile.BLOCK;

  private final PeerSegmentClient replicaSetClient;
  private final ReplicationBufferPool replicationBufferPool;
  private final Queue<CompletionStage<Long>> inFlight = new ArrayDeque<>();
  private final Set<Long> incarnations = new HashSet<>();
  private MemorySegment memory = MemorySegment.NULL;

  UnsyncedBlockResender(
      PeerSegmentClient replicaSetClient, ReplicationBufferPool replicationBufferPool) {
    this.replicaSetClient = replicaSetClient;
    this.replicationBufferPool = replicationBufferPool;
  }

  /**
   * Sends locations of one segment, and syncs them.
   *
   * @param quorum cancels the resend once other members form a majority
   * @return whether all of them are durable on the member
   */
  synchronized boolean resendTo(
      NodeId member,
      int segment,
      SegmentFileHandle local,
      LongRangeSet locations,
      SyncQuorumTracker quorum)
      throws IOException {
    inFlight.clear();
    incarnations.clear();
    long base = ReplicatedSegmentFile.location(segment, 0);
    locations.forEach(
        (from, below) -> {
          long end = (below - base) * BLOCK;
          for (long at = (from - base) * BLOCK; at < end; at += ReplicationBufferPool.BYTES) {
            if (quorum.isMajority()) {
              throw new IOException(
                  "resending was cancelled: the sync no longer needs this replica");
            }
            send(
                member,
                segment,
                at,
                read(local, at, (int) Math.min(ReplicationBufferPool.BYTES, end - at)),
                quorum);
          }
        });
    awaitUntil(0, quorum);
    if (!incarnations.isEmpty()) {
      incarnations.add(await(replicaSetClient.sync(member, segment), quorum));
    }
    return incarnations.size() <= 1;
  }

  private MemorySegment read(SegmentFileHandle local, long offset, int bytes) throws IOException {
    if (memory.byteSize() < bytes) {
      memory = Arena.ofAuto().allocate(Integer.highestOneBit(2 * bytes - 1));
    }
    local.read(offset, memory.asSlice(0, bytes).asByteBuffer());
    return memory.asSlice(0, bytes);
  }

  /** Skips zeros: they were freed, or read the same where nothing was written. */
  private void send(
      NodeId member, int segment, long offset, MemorySegment bytes, SyncQuorumTracker quorum)
      throws IOException {
    for (long at = 0; at < bytes.byteSize(); at += BLOCK) {
      long first = at;
      while (at < bytes.byteSize() && !ZeroBlockBitmap.isZero(bytes.asSlice(at, BLOCK))) {
        at += BLOCK;
      }
      if (at > first) {
        awaitUntil(WINDOW - 1, quorum);
        ReplicationBufferPool.SharedBuffer sharedBuffer =
            replicationBufferPool.copy(bytes.asSlice(first, at - first), 1);
        inFlight.add(
            ReplicatedSegmentFile.startOrFail(
                    () ->
                        replicaSetClient.write(
                            member, segment, offset + first, sharedBuffer.bytes()))
                .whenComplete((incarnation, failure) -> sharedBuffer.release()));
      }
    }
  }

  private void awaitUntil(int left, SyncQuorumTracker quorum) throws IOException {
    while (inFlight.size() > left) {
      incarnations.add(await(inFlight.remove(), quorum));
    }
  }

  private static long await(CompletionStage<Long> reply, SyncQuorumTracker quorum)
      throws IOException {
    return Replies.await(quorum.unlessMajority(reply));
  }
}

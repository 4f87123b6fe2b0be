package io.troupe.osd.replicaset;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.actors.replica.ReplicaScrubResult;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Accesses the segments of the other members of a set. A stage fails if no reply arrives; the
 * operation may then have run, or may still run. Thread-safe and non-blocking.
 */
public interface PeerSegmentClient {
  /**
   * Another member that stores blocks.
   *
   * @param isVoter whether it counts towards a sync's quorum; false for a learner, a leaving
   *     member, and a {@linkplain ReplicaFailureDetector failed replica} of a set with a witness
   * @param isReachable whether it is believed to be reachable
   * @param isStaying whether it stays in the set
   * @param isLost whether it is declared lost and being replaced, so that nothing waits for it
   * @param isRemote whether it is in another site
   */
  record Member(
      NodeId node,
      boolean isVoter,
      boolean isReachable,
      boolean isStaying,
      boolean isLost,
      boolean isRemote) {}

  /**
   * Returns the current members, the nearest first. A member without a vote may be missing briefly.
   */
  List<Member> members();

  /** All other nodes that may hold blocks. Unlike {@link #members}, a follower knows them too. */
  default List<Member> peers() {
    return members();
  }

  /** The view while the voters are unknown and {@link #members} is only a guess. */
  int UNKNOWN_VIEW = -1;

  /** Returns the version of the membership, or {@link #UNKNOWN_VIEW}. */
  int view();

  /** Returns the free space of the fullest member. */
  long freeBytes();

  /**
   * Writes to a member's segment.
   *
   * @param bytes must not change until the stage has completed
   * @return the incarnation of the replica
   */
  CompletionStage<Long> write(NodeId member, int segment, long offset, MemorySegment bytes);

  /**
   * Makes all earlier writes durable.
   *
   * @return the incarnation of the replica; writes to another incarnation may be lost
   */
  CompletionStage<Long> sync(NodeId member, int segment);

  /** Asks how far the member's copy is complete. */
  CompletionStage<ReplicaStatusReport> report(NodeId member);

  /**
   * Advances the watermark of a member of an older release; see {@link ReplicaWatermark#advance}.
   */
  CompletionStage<Void> advanceWatermark(
      NodeId member, ReplicaWatermark seen, ReplicaWatermark next);

  /** Has a member that heals itself verify and repair a range of a file's objects. */
  CompletionStage<ReplicaScrubResult> check(NodeId member, FileId file, long from, long below);

  /** Fills the buffer. Missing data reads as zeros. */
  CompletionStage<Void> read(NodeId member, int segment, long offset, MemorySegment into);

  /** Frees ranges asynchronously. */
  void free(NodeId member, int segment, List<ByteRange> ranges);

  /** Deletes a segment asynchronously. */
  void delete(NodeId member, int segment);
}

package io.troupe.osd.set;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.actors.replica.CheckedCopy;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * What the other members of a set have of its segments, as this member reaches it. Stages fail
 * where there was no answer: then it may have been done, now or later. Thread-safe; nothing blocks.
 */
public interface Copies {
  /**
   * Another member that stores blocks.
   *
   * @param counts whether it is one of those of whom a majority has to have everything; who is
   *     about to leave is not, nor is a {@linkplain FailedReplicas failed replica} of a set with a
   *     witness
   * @param isThere whether it can be reached, as far as is known
   * @param isWanted whether it is to stay
   * @param isGone whether another one gets its place since it is lost: nobody waits for it
   */
  record Member(NodeId node, boolean counts, boolean isThere, boolean isWanted, boolean isGone) {}

  /**
   * Who they are now; the same order as long as they are the same. Who has no vote yet may be
   * missing for a moment.
   */
  List<Member> members();

  /** All other nodes that may hold blocks. Unlike {@link #members}, a follower knows them too. */
  default List<Member> peers() {
    return members();
  }

  /** Nobody can tell just now who votes: {@link #members} are guessed. */
  int UNKNOWN = -1;

  /** What the members are known by, or {@link #UNKNOWN}. */
  int view();

  /** What the member can take in that has the least room. */
  long freeBytes();

  /**
   * Writes.
   *
   * @param bytes not to be changed until the stage has completed
   * @return the incarnation of the copy
   */
  CompletionStage<Long> write(NodeId member, int segment, long offset, MemorySegment bytes);

  /**
   * Makes all that was written before durable.
   *
   * @return the incarnation of the copy: what was written to another one may be lost
   */
  CompletionStage<Long> sync(NodeId member, int segment);

  /** Asks how far the member's copy is complete. */
  CompletionStage<MemberReport> report(NodeId member);

  /** Advances the watermark of a member of an older release; see {@link CopyState#advance}. */
  CompletionStage<Void> mark(NodeId member, CopyState seen, CopyState next);

  /** Has a member that heals itself verify and repair a range of a file's objects. */
  CompletionStage<CheckedCopy> check(NodeId member, FileId file, long from, long below);

  /** Reads as many bytes as there is room for; what is not there reads as zeros. */
  CompletionStage<Void> read(NodeId member, int segment, long offset, MemorySegment into);

  /** Gives ranges back to the disk, sooner or later. */
  void free(NodeId member, int segment, List<ByteRange> ranges);

  /** Deletes a segment, sooner or later. */
  void delete(NodeId member, int segment);
}

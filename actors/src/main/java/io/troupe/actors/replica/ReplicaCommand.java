package io.troupe.actors.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.serialization.Added;
import io.troupe.actors.stream.Tail;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What a Replica entity, the single writer of one file's objects on one OSD, is asked beside the
 * reads and writes that come over the object stream.
 */
public sealed interface ReplicaCommand {
  /**
   * Answers once everything that this incarnation of the replica acknowledged to any client before
   * is on stable storage. What an earlier one acknowledged and did not sync is lost; it is for
   * whoever wrote it to compare.
   *
   * @param soon it suffices that the end of the OSD's process takes nothing of it any more, and
   *     that it is on stable storage within {@code troupe.mrc.sync-interval}
   */
  record Sync(boolean soon, ActorRef<Result<Synced>> replyTo) implements ReplicaCommand {}

  /**
   * The OSD's node copies a range of a file of the same volume into this one, as a client would,
   * and syncs it. It may copy less, and answers how much. A failure may have left a part of it.
   *
   * @param untilMicros by the cluster's clocks, after which it begins no write; none is carried out
   *     {@link #WRITE_LIMIT} later
   */
  record CopyRange(
      long fromInode,
      long fromOffset,
      long toOffset,
      long length,
      long untilMicros,
      ActorRef<Result<Long>> replyTo)
      implements ReplicaCommand {
    public static final Duration WRITE_LIMIT = Duration.ofSeconds(7);
  }

  /**
   * Cuts objects, or parts of them, behind the file's new end. Durable when answered. An epoch that
   * is not newer than the replica's own changes nothing and succeeds: a repetition. It takes the
   * same time however much is cut, and finds room on a full disk.
   *
   * @param sizeBytes of the whole file; where the truncate makes it longer, what it was before, for
   *     what lies behind that was never part of it
   */
  record Truncate(
      int truncateEpoch, long sizeBytes, ReplicaLocation location, ActorRef<Result<Done>> replyTo)
      implements ReplicaCommand {}

  /**
   * Removes all objects; durable when answered. A replica that has none succeeds. What comes for
   * the file later is refused with ESTALE.
   */
  record Delete(ActorRef<Result<Done>> replyTo) implements ReplicaCommand {}

  /**
   * As {@link Delete} of other files of the volume, without an entity for each. Asked of the
   * Replica of the root directory, which has no content of its own. The answer names those that are
   * deleted; the others, such as those that are in use, are to be asked for one by one.
   */
  record DeleteFiles(List<Long> inodes, ActorRef<Result<List<Long>>> replyTo)
      implements ReplicaCommand {
    public DeleteFiles {
      inodes = List.copyOf(inodes);
    }
  }

  /** Counts what there is; takes seconds for a million objects. */
  record Describe(ActorRef<Result<ReplicaDescription>> replyTo) implements ReplicaCommand {}

  /**
   * Tells which parts of the objects from one on take space, for some hundred of them: of a file
   * that is longer one asks again. A part that was written with zeros may be told or not.
   *
   * @param checks reads all copies of as many objects as take some tenths of a second instead, and
   *     puts right what is bad in some of them; an earlier version does not
   */
  record FindExtents(
      long fromObject, ActorRef<Result<ReplicaExtents>> replyTo, @Added boolean checks)
      implements ReplicaCommand {
    public FindExtents(long fromObject, ActorRef<Result<ReplicaExtents>> replyTo) {
      this(fromObject, replyTo, false);
    }
  }

  /**
   * Gives a range of a set's segment back to the disk; for who keeps a copy of that alone.
   *
   * @param more of the same segment
   */
  record Free(long offset, long lengthBytes, @Added List<ByteRange> more)
      implements ReplicaCommand {
    public Free {
      more = List.copyOf(more);
    }

    public Free(long offset, long lengthBytes) {
      this(offset, lengthBytes, List.of());
    }

    /** Messages for all these ranges, so many in each. */
    public static List<Free> of(List<ByteRange> ranges, int atOnce) {
      return ranges.stream()
          .gather(Gatherers.windowFixed(atOnce))
          .map(
              some ->
                  new Free(
                      some.getFirst().offset(),
                      some.getFirst().length(),
                      some.subList(1, some.size())))
          .toList();
    }

    public List<ByteRange> ranges() {
      return Stream.concat(Stream.of(new ByteRange(offset, lengthBytes)), more.stream()).toList();
    }
  }

  /**
   * Has the OSD copy the file's content to another one, and leave it to that, while it is in use;
   * answers how far it is. Once begun it is carried to its end, whether anybody asks or not. Fails
   * where it came to nothing, once; who asks again has it begun anew.
   *
   * @param to another OSD or set that has nothing of the file; empty to ask only. Where the content
   *     is on its way already that is not changed
   */
  record Move(Optional<OsdId> to, ActorRef<Result<MoveStatus>> replyTo) implements ReplicaCommand {}

  /**
   * From the OSD that has the content: copies of it are about to come, as writes. What is left here
   * of earlier ones goes. EEXIST where the file has content or clients here.
   *
   * @param number of the attempt; ESTALE where there was a later one
   * @param from who sends them: the parts of a striped file are at several, and EEXIST is for who
   *     comes while another's part is on its way here
   */
  record Receive(
      int number, int truncateEpoch, ActorRef<Result<Done>> replyTo, @Added Optional<OsdId> from)
      implements ReplicaCommand {}

  /**
   * From the same: all copies of that attempt count, and the content is this OSD's own.
   *
   * @param places of appends in that epoch
   * @param former who had it before, the last one first
   */
  record Keep(
      int number,
      int truncateEpoch,
      Tail.Places places,
      List<FormerOsd> former,
      ActorRef<Result<Done>> replyTo)
      implements ReplicaCommand {}

  /** From the same: the copies of that attempt, and of those before, come to nothing. */
  record Discard(int number, ActorRef<Result<Done>> replyTo, @Added Optional<OsdId> from)
      implements ReplicaCommand {}

  /**
   * Asks the OSD that has the content how an earlier one would answer a {@link Sync}, which may be
   * gone; {@link Synced#UNKNOWN} where nothing is known of that one.
   */
  record SyncOf(OsdId former, ActorRef<Result<Synced>> replyTo) implements ReplicaCommand {}

  /**
   * Has a follower of a set verify and repair its copy of some objects. The master sends it to the
   * follower's segment 0, and only if the follower has reported that it heals itself.
   *
   * @param position of the set's log; fails with EBUSY if the follower does not reach it soon
   */
  record CheckCopy(
      FileId file,
      long fromObject,
      long belowObject,
      long position,
      ActorRef<Result<CheckedCopy>> replyTo)
      implements ReplicaCommand {}

  /** Asks for the size and modification time that synced writes have left with this OSD. */
  record GetSyncedEnd(ActorRef<Result<SyncedEnd>> replyTo) implements ReplicaCommand {}

  /** Messages that never leave the OSD's node: object requests with their buffers, completions. */
  non-sealed interface Local extends ReplicaCommand {}
}

package io.troupe.actors.file;

import io.troupe.actors.ask.RequestWithErrorReply;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Messages to a File entity, which owns one file's layout, migrations, truncates and shared locks.
 * It runs on the node of its partition's Volume entity.
 */
public sealed interface FileCommand {
  /**
   * A writer without a delegation learns of a truncate within this time, even if no OSD tells it.
   */
  Duration TRUNCATE_NOTICE = Duration.ofSeconds(5);

  /** A command that gets a reply. */
  sealed interface Asked extends FileCommand, RequestWithErrorReply {}

  /**
   * Sets the length on all OSDs and in the namespace; truncated data never reappears. Retries are
   * deduplicated as for {@link io.troupe.actors.volume.VolumeCommand.Once}. Fails with EAGAIN while
   * an OSD that the file needs is unreachable: nothing is truncated until all respond. If another
   * client has the file open, it also fails with EAGAIN until all OSDs have applied the truncate.
   *
   * @param session the truncating session, if it has the file open
   * @param writtenBytes the end of that session's completed and in-flight writes, whether or not
   *     reported to the Volume. The session writes nothing beyond it until the reply
   * @param gaplessFrom the session has written every byte from this offset up to the smaller of
   *     {@code sizeBytes} and {@code writtenBytes}. Empty if unknown
   * @param gaplessEpoch the truncate epoch of those writes
   * @param knowsSpans false from a client before release 0.4
   */
  record Truncate(
      RequestAttemptContext attempt,
      long sizeBytes,
      Optional<ActorRef<SessionEvent>> session,
      long writtenBytes,
      ActorRef<Result<AttributesAndLayout>> replyTo,
      @AddedInLaterRelease Optional<Long> gaplessFrom,
      @AddedInLaterRelease int gaplessEpoch,
      @AddedInLaterRelease boolean knowsSpans)
      implements Asked {}

  /**
   * Extends the layout, unless it has changed since the client got it. Either way the reply has a
   * newer version, so a late copy of the request has no effect. Since protocol 22.
   *
   * @param writtenBytes the end of the client's completed and in-flight writes
   * @param wantedBytes the offset that the layout should reach
   * @param releases whether to place the objects beyond all clients' data again
   */
  record Grow(
      int layoutVersion,
      long writtenBytes,
      long wantedBytes,
      boolean releases,
      ActorRef<Result<ReplicaLocationList>> replyTo)
      implements Asked {}

  /** Describes the file once no truncate is pending. */
  record FinishCut(ActorRef<Result<AttributesAndLayout>> replyTo) implements Asked {}

  /**
   * An OSD's report that its part of the file has migrated to another OSD. The reply follows when
   * the file's record is updated; ENOENT if the file is deleted.
   */
  record Moved(OsdId from, ActorRef<Result<FileLocationUpdateAck>> replyTo) implements Asked {}

  /**
   * Migrates the data online to the given replica count, and replies with the progress. The entity
   * then finishes the migration by itself. Before protocol 22 the caller must poll until it is
   * done.
   *
   * @param copies 1..7
   */
  record SetReplicas(int copies, ActorRef<Result<ReplicasStatus>> replyTo) implements Asked {}

  /**
   * Like {@link SetReplicas}, but migrates the file's unreplicated data from one OSD to another.
   */
  record MoveFrom(OsdId osd, ActorRef<Result<ReplicasStatus>> replyTo) implements Asked {}

  /**
   * Like {@link MoveFrom}, for balancing. The data keeps its redundancy. Fails with ENOSPC if no
   * suitable target exists. Since protocol 22.
   *
   * @param to the target of unreplicated data. The entity chooses the target of a replica set's
   *     data
   * @param bytes the size of the data, including what snapshots preserve
   */
  record Rebalance(
      OsdId from, Optional<OsdId> to, long bytes, ActorRef<Result<ReplicasStatus>> replyTo)
      implements Asked {}

  /** Obsolete since the Volume counts all opens; keeps its serialization id. */
  record Open(
      ActorRef<SessionEvent> session,
      Optional<OperationId> operation,
      ActorRef<Result<AttributesAndLayout>> replyTo)
      implements Asked {}

  /** Obsolete, like {@link Open}. */
  record Close(ActorRef<SessionEvent> session, ActorRef<Result<Done>> replyTo) implements Asked {}

  /** Obsolete, like {@link Open}. */
  record Reopened(ActorRef<SessionEvent> session, int opens, ActorRef<Result<Done>> replyTo)
      implements Asked {}

  /** Obsolete, like {@link Open}. */
  record Unlinked() implements FileCommand {}

  /** Messages that never leave the entity's node. */
  non-sealed interface Local extends FileCommand {}
}

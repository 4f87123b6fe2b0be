package io.troupe.actors.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.stream.AppendOffsetAllocator;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Control messages to a Replica entity, the single writer of one file's objects on one OSD. Reads
 * and writes arrive over the object stream instead.
 */
public sealed interface ReplicaCommand {
  /**
   * Replies once all writes that this incarnation of the replica has acknowledged to any client are
   * on stable storage. Unsynced writes of an earlier incarnation are lost; the writer detects that
   * by comparing incarnations.
   *
   * @param soon whether it is enough that the data survives a crash of the OSD process, and reaches
   *     stable storage within {@code troupe.mrc.sync-interval}
   */
  record Sync(boolean soon, ActorRef<Result<DataSyncReply>> replyTo) implements ReplicaCommand {}

  /**
   * Server-side copy: the OSD's node copies a range of another file of the volume into this file,
   * as a client would, and syncs it. The reply is the number of bytes copied, which may be less
   * than requested. A failure may leave a partial copy.
   *
   * @param untilMicros the deadline for starting writes, by the cluster's clocks. No write is
   *     applied more than {@link #WRITE_LIMIT} after it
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
   * Discards the data beyond the file's new end, durably before the reply. A retry, whose epoch is
   * not newer than the replica's, succeeds without effect. It takes constant time and works on a
   * full disk.
   *
   * @param sizeBytes the size of the whole file. For an extending truncate it is the old size,
   *     because data beyond that was never part of the file
   * @param lastSnapshot for a deleted file, the newest snapshot that may have it; otherwise 0
   * @param nextEpoch the epoch of a truncate that the MRC commits once all OSDs have replied, see
   *     {@link RuleOutTruncate}; otherwise 0
   */
  record Truncate(
      int truncateEpoch,
      long sizeBytes,
      ReplicaLocation location,
      ActorRef<Result<Done>> replyTo,
      @AddedInLaterRelease int lastSnapshot,
      @AddedInLaterRelease int nextEpoch)
      implements ReplicaCommand {
    public Truncate(
        int truncateEpoch,
        long sizeBytes,
        ReplicaLocation location,
        ActorRef<Result<Done>> replyTo) {
      this(truncateEpoch, sizeBytes, location, replyTo, 0, 0);
    }
  }

  /**
   * Removes all objects, if any, durably before the reply. Later requests for the file fail with
   * ESTALE.
   */
  record Delete(ActorRef<Result<Done>> replyTo) implements ReplicaCommand {}

  /**
   * Deletes many files of the volume like {@link Delete}, if possible without their entities. It is
   * sent to the Replica of the root directory, which has no data. The reply lists the deleted
   * files; the others must be deleted one by one.
   */
  record DeleteFiles(List<Long> inodes, ActorRef<Result<List<Long>>> replyTo)
      implements ReplicaCommand {
    public DeleteFiles {
      inodes = List.copyOf(inodes);
    }
  }

  /** Counts the stored objects; takes seconds for a million objects. */
  record Describe(ActorRef<Result<ReplicaObjectSummary>> replyTo) implements ReplicaCommand {}

  /**
   * Lists the allocated extents of a few hundred objects, starting at the given one. Longer files
   * need further requests. Ranges written with zeros may or may not be listed.
   *
   * @param checks scrub instead: read all replicas of objects for a few tenths of a second, and
   *     repair bad ones. A list of segment or shard files then has their lengths. Older releases
   *     ignore it
   * @param knowsSpans false from a client before release 0.4, which a fenced replica refuses
   */
  record FindExtents(
      long fromObject,
      ActorRef<Result<ReplicaExtents>> replyTo,
      @AddedInLaterRelease boolean checks,
      @AddedInLaterRelease boolean knowsSpans)
      implements ReplicaCommand {}

  /**
   * Deallocates a range of a set's segment. It is sent only to members that store a copy of it.
   *
   * @param more further ranges of the same segment
   */
  record Free(long offset, long lengthBytes, @AddedInLaterRelease List<ByteRange> more)
      implements ReplicaCommand {
    public Free {
      more = List.copyOf(more);
    }

    /** Splits the ranges into messages. */
    public static List<Free> of(List<ByteRange> ranges, int rangesPerMessage) {
      return ranges.stream()
          .gather(Gatherers.windowFixed(rangesPerMessage))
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
   * Migrates the file's data online to another OSD, and replies with the progress. A started
   * migration runs to completion without polling. A failure is reported once, and the next request
   * starts a new attempt.
   *
   * @param to a part that the file does not have; empty to query only. It does not change the
   *     target of a running migration
   * @param splits further targets, in ascending order
   */
  record Move(
      Optional<OsdId> to,
      ActorRef<Result<FileMigrationProgress>> replyTo,
      @AddedInLaterRelease List<PartSplit> splits)
      implements ReplicaCommand {
    public Move {
      splits = List.copyOf(splits);
    }
  }

  /**
   * Sent by a migration's source to announce that copies will follow as writes. The target discards
   * the leftovers of earlier attempts. Fails with EEXIST if the file has data or clients at the
   * target.
   *
   * @param number the attempt; ESTALE if there was a later one
   * @param from the source. A striped file has several, and a second source gets EEXIST while
   *     another part is migrating to this target
   * @param newestSnapshot EBUSY until the target knows this snapshot
   */
  record Receive(
      int number,
      int truncateEpoch,
      ActorRef<Result<Done>> replyTo,
      @AddedInLaterRelease Optional<OsdId> from,
      @AddedInLaterRelease int newestSnapshot)
      implements ReplicaCommand {}

  /**
   * Sent by the source to commit a migration attempt. The target then owns the data.
   *
   * @param places the append state of that epoch
   * @param former the previous OSDs of the data, most recent first
   */
  record Keep(
      int number,
      int truncateEpoch,
      AppendOffsetAllocator.Places places,
      List<MigrationSourceOsd> former,
      ActorRef<Result<Done>> replyTo,
      @AddedInLaterRelease List<LayoutFence> fences)
      implements ReplicaCommand {}

  /** Sent by the source to abort a migration attempt and all earlier ones. */
  record Discard(
      int number, ActorRef<Result<Done>> replyTo, @AddedInLaterRelease Optional<OsdId> from)
      implements ReplicaCommand {}

  /**
   * Asks the current OSD how a previous OSD, which may be gone, would reply to a {@link Sync}. The
   * reply is {@link DataSyncReply#UNKNOWN} if it has no record of that OSD.
   */
  record SyncOf(OsdId former, ActorRef<Result<DataSyncReply>> replyTo) implements ReplicaCommand {}

  /**
   * Asks a follower of a set to verify and repair its copy of some objects. The master sends it to
   * the follower's segment 0, and only if the follower has reported that it supports self-repair.
   *
   * @param position a position in the set's log; EBUSY if the follower does not reach it soon
   */
  record CheckCopy(
      FileId file,
      long fromObject,
      long belowObject,
      long position,
      ActorRef<Result<ReplicaScrubResult>> replyTo)
      implements ReplicaCommand {}

  /** Asks for the size and modification time that synced writes have left with this OSD. */
  record GetSyncedEnd(ActorRef<Result<SyncedSizeAndMtime>> replyTo) implements ReplicaCommand {}

  /** See {@link StoreSnapshotRequest}. */
  record Snapshots(StoreSnapshotRequest request) implements ReplicaCommand {}

  /**
   * Frees those blocks of the file's preserved versions that no snapshot needs. Since protocol 19.
   */
  record TrimVersions(int snapshot, List<Long> objects, ActorRef<Result<Done>> replyTo)
      implements ReplicaCommand {
    public TrimVersions {
      objects = List.copyOf(objects);
    }
  }

  /**
   * Like {@link FindExtents}, for a snapshot. ESTALE if the snapshot does not exist, or the data
   * has migrated; EBUSY if this store does not know the snapshot yet. Since protocol 19.
   *
   * @param since an older snapshot, to list instead the ranges that may differ from it; otherwise 0
   */
  record FindSnapshotExtents(
      int snapshot, int since, long fromObject, ActorRef<Result<ReplicaExtents>> replyTo)
      implements ReplicaCommand {}

  /**
   * Asks the master of a coded set for its status. Address it to {@link #file} in that set. EAGAIN
   * while a new master is loading its stripes. Since protocol 20.
   *
   * @param codeBelow 0, or a request to code all segments with lower numbers now. To code all data
   *     so far, pass one more than {@link CodingStatus#openSegment}, and repeat the request until
   *     {@link CodingStatus#codedBelow} has reached that number
   */
  record Coding(int codeBelow, ActorRef<Result<CodingStatus>> replyTo) implements ReplicaCommand {
    /** Returns the pseudo-file whose entity answers for a set. */
    public static FileId file(int set) {
      return new FileId(new VolumeId(OsdId.ofSet(set).uuid()), 0);
    }
  }

  /**
   * Asks whether the file certainly has no truncate that a client has missed. Any one of the file's
   * original OSDs can tell, because the MRC announces a truncate to all of them before it commits.
   * Since protocol 22.
   *
   * @param truncateEpoch the epoch that the MRC has last shown to the client
   * @param ageMillis how long ago the client asked for that epoch
   */
  record RuleOutTruncate(int truncateEpoch, long ageMillis, ActorRef<Result<Boolean>> replyTo)
      implements ReplicaCommand {}

  /**
   * Asks where a coded set's stripes are. It is addressed like {@link Coding}. Since protocol 22.
   */
  record GetStripeHealth(ActorRef<Result<StripeHealth>> replyTo) implements ReplicaCommand {}

  /**
   * Asks an OSD how many bytes of shards it can take now, including its recovery reserve. Since
   * protocol 22.
   */
  record GetShardSpace(ActorRef<Result<Long>> replyTo) implements ReplicaCommand {}

  /** Asks an OSD or a replica set how many bytes clients can write now. Since protocol 22. */
  record GetFreeSpace(ActorRef<Result<Long>> replyTo) implements ReplicaCommand {}

  /**
   * Asks an OSD or a replica set which volumes it has synced data of, in files or in snapshots.
   * Address it to {@link #FILE} in that store. Since protocol 22.
   */
  record ListVolumes(ActorRef<Result<List<VolumeId>>> replyTo) implements ReplicaCommand {
    /** The pseudo-file whose entity answers. No set has the number 0. */
    public static final FileId FILE = Coding.file(0);
  }

  /**
   * Durably sets a fence, but not before the end of the replica's data, synced or not. The reply is
   * the first fenced object. It works on a full disk. Since protocol 22.
   *
   * @param mayBeShared another client may have unreported writes. The fence then fails with EBUSY
   *     while clients may still replay writes that the OSD has lost
   */
  record Fence(LayoutFence fence, boolean mayBeShared, ActorRef<Result<Long>> replyTo)
      implements ReplicaCommand {}

  /** Messages that never leave the OSD's node: object requests with their buffers, completions. */
  non-sealed interface Local extends ReplicaCommand {}
}

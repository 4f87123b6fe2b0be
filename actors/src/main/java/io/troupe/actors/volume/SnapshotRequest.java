package io.troupe.actors.volume;

import io.troupe.actors.ask.RequestWithErrorReply;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.snapshot.SnapshotDirectoryNames;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSchedule;
import io.troupe.actors.snapshot.SnapshotSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The requests about snapshots that a partition accepts in a {@link VolumeCommand.Snapshots}. All
 * are idempotent. Since protocol 19.
 */
public sealed interface SnapshotRequest extends RequestWithErrorReply {
  /** A client's request to the first partition, which coordinates the volume's snapshots. */
  sealed interface ToCoordinator extends SnapshotRequest {}

  /**
   * Takes a snapshot. The reply is empty while that is in progress, and the client then repeats the
   * request.
   *
   * @param name empty to name the snapshot after the current time
   * @param token a random number, by which the coordinator recognizes repetitions
   */
  record Create(
      String name,
      SnapshotInfo.Origin origin,
      long token,
      ActorRef<Result<Optional<SnapshotInfo>>> replyTo)
      implements ToCoordinator {}

  record ListAll(ActorRef<Result<SnapshotList>> replyTo) implements ToCoordinator {}

  /** Removes a snapshot if it exists. */
  record Remove(int number, ActorRef<Result<Done>> replyTo) implements ToCoordinator {}

  /**
   * Sets or ends the schedule.
   *
   * @param delaySeconds if the retention changes and expires existing snapshots, they stay for this
   *     time. With 0 they are removed at once, and a running delay ends. Since protocol 22
   */
  record SetSchedule(
      Optional<SnapshotSchedule> schedule,
      ActorRef<Result<Done>> replyTo,
      @AddedInLaterRelease int delaySeconds)
      implements ToCoordinator {}

  /** Gets one of the {@link SnapshotDirectoryNames}. Since protocol 22. */
  record GetDirectoryName(ActorRef<Result<String>> replyTo) implements ToCoordinator {}

  /** Sets one of the {@link SnapshotDirectoryNames}. Since protocol 22. */
  record SetDirectoryName(String name, ActorRef<Result<Done>> replyTo) implements ToCoordinator {}

  /**
   * Registers a client that changes the volume, and asks for its next step. The reply waits for up
   * to {@link QuiesceStep#POLL_WAIT} if the client already has the current step.
   *
   * @param client the client's delegation holder id
   * @param keyName the name of the client's key, which the gate sets; empty for a trusted client.
   *     It scopes the id, so that a client cannot act for a client with another key
   * @param label names the client to administrators
   * @param number increases with each poll of the client
   * @param step the id of the last step that the client has received, or 0
   * @param outcome the result of that step; empty while it is running
   * @param hasChanged whether the client has ever changed the volume
   */
  record Poll(
      long client,
      String label,
      long number,
      long step,
      Optional<Result<Done>> outcome,
      boolean hasChanged,
      ActorRef<Result<QuiesceStep>> replyTo,
      @AddedInLaterRelease String keyName)
      implements ToCoordinator {}

  /** Ends a client's registration. See {@link Poll} for the parameters. */
  record Leave(long client, ActorRef<Result<Done>> replyTo, @AddedInLaterRelease String keyName)
      implements ToCoordinator {}

  // ---- reads of one partition; ESTALE if a snapshot does not exist

  /**
   * Scans a partition's inodes in ascending order. Unlinked files that were still open count as
   * deleted.
   *
   * @param since an older snapshot, to get only the inodes that may differ from it; 0 for all
   * @param fromInode the scan starts here, unless there is a position
   * @param position {@link SnapshotScanPage#next}
   * @param hasCounted whether the client got the number of partitions from the first one; false
   *     before release 0.4
   */
  record ScanInodes(
      int snapshot,
      int since,
      long fromInode,
      Optional<byte[]> position,
      ActorRef<Result<SnapshotScanPage<SnapshotInodeChange>>> replyTo,
      @AddedInLaterRelease boolean hasCounted)
      implements SnapshotRequest {}

  /**
   * Scans a partition's directory entries by directory and cookie; otherwise like {@link
   * ScanInodes}.
   */
  record ScanEntries(
      int snapshot,
      int since,
      long fromDirectory,
      Optional<byte[]> position,
      ActorRef<Result<SnapshotScanPage<SnapshotEntryChange>>> replyTo)
      implements SnapshotRequest {}

  /** Gets one inode, as a scan would return it. */
  record GetInode(int snapshot, long inode, ActorRef<Result<SnapshotInodeChange>> replyTo)
      implements SnapshotRequest {}

  /**
   * Lists a page of the deleted files whose data remains for a snapshot. Since protocol 22.
   *
   * @param afterInode {@link FileScanPage#lastLooked}; 0 to start
   */
  record ListRetained(long afterInode, ActorRef<Result<FileScanPage>> replyTo)
      implements SnapshotRequest {}

  // ---- between nodes

  /**
   * Describes a file whose data remains for a snapshot or the trash, so that it can be migrated. It
   * also finds a file that has just been restored.
   */
  record DescribeRetained(long inode, ActorRef<Result<AttributesAndLayout>> replyTo)
      implements SnapshotRequest {}

  /**
   * Stops clients' changes for a while, and replies when no change is partly applied.
   *
   * @param attempt the number of the future snapshot
   * @param flushed the clients that have reported all file sizes
   * @param waitMillis after this time the reply is sent even if some files are not settled
   */
  record Freeze(
      int attempt,
      long holdMillis,
      long waitMillis,
      Set<Long> flushed,
      ActorRef<Result<Frozen>> replyTo)
      implements SnapshotRequest {
    public Freeze {
      flushed = Set.copyOf(flushed);
    }
  }

  /**
   * The reply to a {@link Freeze}.
   *
   * @param holders the mounts that may have buffered changes
   * @param unsettled some of the files whose truncate or size is waiting for an OSD
   * @param stores all object stores that the partition knows
   */
  record Frozen(Set<Long> holders, List<Long> unsettled, Set<OsdId> stores) {
    public Frozen {
      holders = Set.copyOf(holders);
      unsettled = List.copyOf(unsettled);
      stores = Set.copyOf(stores);
    }
  }

  /** Stores the set durably, unless the partition has a newer one. */
  record Install(SnapshotSet set, InformedStores informed, ActorRef<Result<Done>> replyTo)
      implements SnapshotRequest {}

  /** Ends a {@link Freeze}. Fails with ETIMEDOUT if the partition has accepted changes since. */
  record Thaw(int attempt, ActorRef<Result<Done>> replyTo) implements SnapshotRequest {}

  /**
   * Deletes some of the preserved versions that the removal of a snapshot has made obsolete.
   *
   * @param position empty to start; the reply is the next position, or empty at the end
   */
  record Trim(int removed, Optional<byte[]> position, ActorRef<Result<Optional<byte[]>>> replyTo)
      implements SnapshotRequest {}
}

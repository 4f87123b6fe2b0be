package io.troupe.actors.replica;

import io.troupe.actors.ask.RequestWithErrorReply;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.snapshot.SnapshotSet;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The requests about a volume's snapshots that concern a whole object store. They are sent in a
 * {@link ReplicaCommand.Snapshots} to the Replica of the volume's root directory. All are
 * idempotent, and fail with EBUSY if they have to be repeated. Since protocol 19.
 */
public sealed interface StoreSnapshotRequest extends RequestWithErrorReply {
  /**
   * Stores the set durably, together with all earlier commits, unless the store has a newer one.
   *
   * @param isBeingTaken whether the set's last snapshot is being taken right now, so that no
   *     earlier damage to the store can concern it
   */
  record Install(SnapshotSet set, boolean isBeingTaken, ActorRef<Result<Done>> replyTo)
      implements StoreSnapshotRequest {}

  /** Deletes the stored set of a volume that is being removed. Since protocol 22. */
  record Forget(ActorRef<Result<Done>> replyTo) implements StoreSnapshotRequest {}

  /**
   * Frees some of the blocks that the removal of a snapshot has made obsolete.
   *
   * @param position {@link Trimmed#next}; empty to start
   */
  record Trim(int removed, Optional<byte[]> position, ActorRef<Result<Trimmed>> replyTo)
      implements StoreSnapshotRequest {}

  /**
   * The reply to a {@link Trim}.
   *
   * @param busy what is left to the entities of files in use; see {@link
   *     ReplicaCommand.TrimVersions}
   * @param next empty at the end
   */
  record Trimmed(List<FileVersions> busy, Optional<byte[]> next) {
    public Trimmed {
      busy = List.copyOf(busy);
    }
  }

  /** Some objects of a file that have a preserved version with the given snapshot number. */
  record FileVersions(long inode, int snapshot, List<Long> objects) {
    public FileVersions {
      objects = List.copyOf(objects);
    }
  }

  /**
   * Truncates deleted files to zero without starting their entities. The reply lists the files that
   * are done; the others need a {@link ReplicaCommand.Truncate}.
   */
  record Retain(List<RetainedFile> files, ActorRef<Result<List<Long>>> replyTo)
      implements StoreSnapshotRequest {
    public Retain {
      files = List.copyOf(files);
    }
  }

  /** A deleted file that snapshots up to {@code lastSnapshot} may have. */
  record RetainedFile(long inode, int truncateEpoch, int lastSnapshot) {}

  /**
   * Lists files whose data has changed between two snapshots, in no order and possibly repeatedly.
   *
   * @param position {@link ChangedFiles#next}; empty to start
   */
  record ListChanged(
      int since, int snapshot, Optional<byte[]> position, ActorRef<Result<ChangedFiles>> replyTo)
      implements StoreSnapshotRequest {}

  /** A page of inode numbers, with the position of the next page unless it is the last. */
  record ChangedFiles(List<Long> inodes, Optional<byte[]> next) {
    public ChangedFiles {
      inodes = List.copyOf(inodes);
    }
  }

  /**
   * Counts the bytes that only one snapshot holds. The caller adds up the pages.
   *
   * @param position {@link Measured#next}; empty to start
   */
  record Measure(Optional<byte[]> position, ActorRef<Result<Measured>> replyTo)
      implements StoreSnapshotRequest {}

  /**
   * A page of sizes, with the position of the next page unless it is the last.
   *
   * @param heldBytes what snapshots need and no live file does, whether or not they share it
   */
  record Measured(
      List<ExclusiveBytes> sizes, Optional<byte[]> next, @AddedInLaterRelease long heldBytes) {
    public Measured {
      sizes = List.copyOf(sizes);
    }
  }

  /** Bytes that no other snapshot and no live file needs. */
  record ExclusiveBytes(int snapshot, long bytes) {}
}

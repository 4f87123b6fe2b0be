package io.troupe.actors.transaction;

import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;
import java.util.Optional;

/**
 * One participant's operation in a cross-partition transaction. It includes the state that it
 * expects. If that state has changed, the participant refuses with ESTALE and the change is planned
 * again.
 */
public sealed interface TransactionParticipantOperation {
  /** Placeholder for the inode that {@link Make} creates, whose number is not known in advance. */
  long MADE = -1;

  /** Returns the number of the participating partition. */
  int partition();

  /**
   * Changes a directory entry.
   *
   * @param from the inode that the name must refer to now; 0 if it must not exist
   * @param to the new target; 0 removes the entry. If it equals {@code from}, the operation only
   *     requires the entry to be unchanged at the commit decision
   * @param subdirectories the change in the directory's number of subdirectories
   */
  record Entry(long directory, Name name, long from, long to, int subdirectories)
      implements TransactionParticipantOperation {
    @Override
    public int partition() {
      return PartitionId.numberOf(directory);
    }

    /** Replaces {@link #MADE} with the number of the created inode. */
    public Entry leadingTo(long made) {
      return to == MADE ? new Entry(directory, name, from, made, subdirectories) : this;
    }
  }

  /**
   * Creates a directory whose entry is in another partition.
   *
   * @param newFileReplicas inherited from the parent, see {@link
   *     io.troupe.actors.volume.AttributesAndLayout}
   */
  record Make(
      int partition,
      long parent,
      int mode,
      int uid,
      int gid,
      @AddedInLaterRelease int newFileReplicas,
      @AddedInLaterRelease List<Long> trees)
      implements TransactionParticipantOperation {
    public Make {
      trees = List.copyOf(trees);
    }
  }

  /**
   * Adds a hard link to a non-directory.
   *
   * @param directory the parent of the new link; 0 if an older release sent it
   * @param trees the subtrees of that directory; absent if an older release sent it
   */
  record Link(
      long inode,
      @AddedInLaterRelease long directory,
      @AddedInLaterRelease Optional<List<Long>> trees)
      implements TransactionParticipantOperation {
    public Link {
      trees = trees.map(List::copyOf);
    }

    @Override
    public int partition() {
      return PartitionId.numberOf(inode);
    }
  }

  /**
   * Removes a link to a non-directory, and the inode with its last link.
   *
   * @param directory the parent of the link; 0 if an older release sent it
   * @param trees the subtrees of that directory
   * @param expected checked by the prepare, and not stored
   */
  record Unlink(
      long inode,
      @AddedInLaterRelease long directory,
      @AddedInLaterRelease List<Long> trees,
      @AddedInLaterRelease Optional<ExpectedInode> expected)
      implements TransactionParticipantOperation {
    public Unlink {
      trees = List.copyOf(trees);
    }

    public Unlink(long inode, long directory, List<Long> trees) {
      this(inode, directory, trees, Optional.empty());
    }

    @Override
    public int partition() {
      return PartitionId.numberOf(inode);
    }
  }

  /**
   * Removes an empty directory.
   *
   * @param expected checked by the prepare, and not stored
   */
  record RemoveDirectory(long inode, @AddedInLaterRelease Optional<ExpectedInode> expected)
      implements TransactionParticipantOperation {
    public RemoveDirectory(long inode) {
      this(inode, Optional.empty());
    }

    @Override
    public int partition() {
      return PartitionId.numberOf(inode);
    }
  }

  /**
   * Puts a name into the trash. It precedes the {@link Entry} that removes or replaces the name.
   */
  record AddToTrash(long directory, Name name, long inode)
      implements TransactionParticipantOperation {
    @Override
    public int partition() {
      return PartitionId.numberOf(directory);
    }
  }

  /** Deletes the trash entry of a name that is restored. */
  record TakeFromTrash(long directory, long removedMicros, long inode)
      implements TransactionParticipantOperation {
    @Override
    public int partition() {
      return PartitionId.numberOf(directory);
    }
  }

  /**
   * Counts the restored name of an inode, which leaves the trash if it is there.
   *
   * @param trees the subtrees of the directory
   */
  record Relink(long inode, long directory, List<Long> trees)
      implements TransactionParticipantOperation {
    public Relink {
      trees = List.copyOf(trees);
    }

    @Override
    public int partition() {
      return PartitionId.numberOf(inode);
    }
  }

  /**
   * Updates an inode that is renamed.
   *
   * @param parent the new parent directory
   * @param from the old parent; 0 if an older release sent it
   */
  record Move(long inode, long parent, @AddedInLaterRelease long from)
      implements TransactionParticipantOperation {

    @Override
    public int partition() {
      return PartitionId.numberOf(inode);
    }
  }
}

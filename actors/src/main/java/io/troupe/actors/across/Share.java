package io.troupe.actors.across;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.serialization.Added;
import java.util.List;
import java.util.Optional;

/**
 * What one partition has to do for a change that concerns several. A share says what it expects to
 * find; where that is no longer so, it is refused with ESTALE, and the change looked at anew.
 */
public sealed interface Share {
  /** Stands for the inode that {@link Make} makes, whose number is not known before. */
  long MADE = -1;

  /** The number of the partition that it concerns. */
  int partition();

  /**
   * A name of a directory.
   *
   * @param from the inode that it leads to; 0 where the name is free
   * @param to the inode that it is to lead to; 0 where it is to go; where that is the same as
   *     before, it is only to be so at the moment of the decision
   * @param subdirectories by how many the directory has more afterwards
   */
  record Entry(long directory, Name name, long from, long to, int subdirectories) implements Share {
    @Override
    public int partition() {
      return PartitionId.numberOf(directory);
    }

    /** With the number of the inode that was made. */
    public Entry leadingTo(long made) {
      return to == MADE ? new Entry(directory, name, from, made, subdirectories) : this;
    }
  }

  /**
   * A new directory, which gets its name elsewhere.
   *
   * @param newFileReplicas as its parent has it, see {@link
   *     io.troupe.actors.volume.FileDescription}
   */
  record Make(
      int partition,
      long parent,
      int mode,
      int uid,
      int gid,
      @Added int newFileReplicas,
      @Added List<Long> trees)
      implements Share {
    public Make {
      trees = List.copyOf(trees);
    }

    /** In no tree. */
    public Make(int partition, long parent, int mode, int uid, int gid, int newFileReplicas) {
      this(partition, parent, mode, uid, gid, newFileReplicas, List.of());
    }
  }

  /**
   * One more name of something that is no directory.
   *
   * @param directory that gets it; 0 of an earlier version
   * @param trees the subtrees of that directory; absent from an earlier version
   */
  record Link(long inode, @Added long directory, @Added Optional<List<Long>> trees)
      implements Share {
    public Link {
      trees = trees.map(List::copyOf);
    }

    public Link(long inode, long directory) {
      this(inode, directory, Optional.empty());
    }

    public Link(long inode) {
      this(inode, 0);
    }

    @Override
    public int partition() {
      return PartitionId.numberOf(inode);
    }
  }

  /**
   * A name less of something that is no directory; with the last one it goes.
   *
   * @param directory that had it; 0 of an earlier version
   * @param trees the subtrees of that directory
   */
  record Unlink(long inode, @Added long directory, @Added List<Long> trees) implements Share {
    public Unlink {
      trees = List.copyOf(trees);
    }

    public Unlink(long inode, long directory) {
      this(inode, directory, List.of());
    }

    public Unlink(long inode) {
      this(inode, 0);
    }

    @Override
    public int partition() {
      return PartitionId.numberOf(inode);
    }
  }

  /** An empty directory goes. */
  record RemoveDirectory(long inode) implements Share {
    @Override
    public int partition() {
      return PartitionId.numberOf(inode);
    }
  }

  /**
   * Something gets another name.
   *
   * @param parent the directory that has it then
   * @param from the one that had it; 0 of an earlier version
   */
  record Move(long inode, long parent, @Added long from) implements Share {
    public Move(long inode, long parent) {
      this(inode, parent, 0);
    }

    @Override
    public int partition() {
      return PartitionId.numberOf(inode);
    }
  }
}

package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.VolumePolicy;
import java.util.Optional;
import java.util.OptionalLong;

/** Initializes, reopens and removes a volume's partition. */
record VolumeLife(TreeChange tree, FileTime now) {
  /**
   * Exceeds the number of files that can be created within the longest sync interval. The 2^48
   * serials last for 67 million starts.
   */
  static final long PASSED_SERIALS = 1L << 22;

  /** The first partition has the root directory; the others begin empty. */
  Result<Done> initialize(VolumePolicy policy) {
    Optional<Head> head = tree.head();
    if (head.isPresent()) {
      return head.get().removing()
          ? Result.failed(Errno.EBUSY, "the volume is being removed")
          : Namespace.done();
    }
    if (tree.partition.number() > 0) {
      tree.put(new Head(policy, 1, 0, 0, false, false));
      return Namespace.done();
    }
    Attributes root =
        new Attributes(
            FileId.ROOT_INODE,
            FileType.DIRECTORY.bits() | (policy.rootMode() & FileType.PERMISSION_MASK),
            2,
            policy.rootUid(),
            policy.rootGid(),
            0,
            0,
            0,
            now,
            now,
            now,
            Optional.of(now));
    tree.put(
        new InodeRecord(
            root, FileId.ROOT_INODE, OptionalLong.empty(), Optional.empty(), Optional.empty()));
    tree.put(new Head(policy, FileId.ROOT_INODE + 1, 1, 0, false, false));
    return Namespace.done();
  }

  /**
   * Skips the inode numbers of files that a power failure may have lost. OSDs may hold their
   * objects, and clients may have them open.
   *
   * @param mayLose whether future changes may be lost
   * @return whether a record was changed
   */
  boolean passSerials(boolean mayLose) {
    Optional<Head> head = tree.head();
    if (head.isEmpty() || !(mayLose || head.get().mayLose())) {
      return false;
    }
    tree.put(head.get().serialsPassed(head.get().mayLose() ? PASSED_SERIALS : 0, mayLose));
    return true;
  }

  /** Marks an empty volume for removal. If the root has no entries, nothing is reachable. */
  Result<Done> retire() {
    Optional<Head> head = tree.head();
    if (head.isEmpty() || tree.inode(FileId.ROOT_INODE).isEmpty()) {
      return Result.failed(Errno.ENOENT, "no root directory in partition " + tree.partition);
    }
    if (head.get().removing()) {
      return Namespace.done();
    }
    if (tree.hasSettledName(FileId.ROOT_INODE)) {
      return Result.failed(Errno.ENOTEMPTY);
    }
    if (tree.isHeldOrWithin(FileId.ROOT_INODE)) {
      return Namespace.held("the root directory");
    }
    if (!tree.isEmpty(FileId.ROOT_INODE)) {
      return Result.failed(Errno.ENOTEMPTY);
    }
    tree.put(head.get().inRemoval());
    return Namespace.done();
  }

  /**
   * Deletes some of the partition's records.
   *
   * @return whether records may be left, apart from garbage
   */
  boolean destroyStep(int maxRecords) {
    Optional<Head> head = tree.head();
    if (head.isEmpty()) {
      return false;
    }
    if (!head.get().removing()) {
      tree.put(head.get().inRemoval());
    }
    return tree.clear(maxRecords) > 0;
  }

  void removeHead() {
    tree.removeHead();
  }

  void removeGarbage(long inode) {
    tree.removeGarbage(inode);
  }
}

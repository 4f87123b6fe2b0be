package io.troupe.mrc.namespace;

import io.troupe.actors.across.Climbed;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Checks, within one partition's records, that moving a directory creates no cycle. */
record Ancestry(Tree tree) {
  /**
   * Validates a directory move; EINVAL if the directory would become its own descendant. The path
   * to the root may cross other partitions. That is irrelevant if both parents have a known common
   * ancestor that is not below the moved directory; otherwise the result is EXDEV.
   */
  Optional<Errno> flawOfMove(long moved, long parent, long newParent) {
    Set<Long> above = new HashSet<>();
    long at = newParent;
    while (at != FileId.ROOT_INODE && tree.isHere(at)) {
      if (at == moved) {
        return Optional.of(Errno.EINVAL);
      }
      if (tree.isHeld(at)) {
        // This ancestor is being moved: its subtree must not change.
        return Optional.of(Errno.EBUSY);
      }
      above.add(at);
      at = tree.inode(at).orElseThrow().parent();
    }
    if (at == FileId.ROOT_INODE) {
      return Optional.empty();
    }
    above.add(at);
    at = parent;
    while (!above.contains(at)) {
      if (at == FileId.ROOT_INODE || !tree.isHere(at)) {
        return Optional.of(Errno.EXDEV);
      }
      if (tree.isHeld(at)) {
        return Optional.of(Errno.EBUSY); // It may have moved already.
      }
      at = tree.inode(at).orElseThrow().parent();
    }
    return Optional.empty();
  }

  /**
   * Walks from a directory towards the root, for a transaction that moves the target. Returns empty
   * if a directory on the path no longer exists.
   */
  Optional<Climbed> climb(TransactionId id, long directory, long lookedFor) {
    long at = directory;
    while (at != lookedFor && at != FileId.ROOT_INODE && tree.isHere(at)) {
      Optional<TransactionId> other = tree.holderOf(at, id);
      if (other.isPresent()) {
        return other.map(Climbed.Held::new);
      }
      Optional<InodeRecord> r = tree.inode(at);
      if (r.isEmpty()) {
        return Optional.empty();
      }
      at = r.get().parent();
    }
    return Optional.of(new Climbed.To(at));
  }
}

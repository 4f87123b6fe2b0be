package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.transaction.AncestorWalkResult;
import io.troupe.actors.transaction.TransactionId;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Checks, within one partition's records, that moving a directory creates no cycle. */
record DirectoryCycleCheck(PartitionMetadataReader partitionTableReader) {
  /**
   * Validates a directory move; EINVAL if the directory would become its own descendant. The path
   * to the root may cross other partitions. That is irrelevant if both parents have a known common
   * ancestor that is not below the moved directory; otherwise the result is EXDEV.
   */
  Optional<Errno> checkMove(long moved, long parent, long newParent) {
    Set<Long> ancestors = new HashSet<>();
    long at = newParent;
    while (at != FileId.ROOT_INODE && partitionTableReader.isLocal(at)) {
      if (at == moved) {
        return Optional.of(Errno.EINVAL);
      }
      if (partitionTableReader.hasTransactionLock(at)) {
        // This ancestor is being moved: its subtree must not change.
        return Optional.of(Errno.EBUSY);
      }
      ancestors.add(at);
      at = partitionTableReader.inode(at).orElseThrow().parent();
    }
    if (at == FileId.ROOT_INODE) {
      return Optional.empty();
    }
    ancestors.add(at);
    at = parent;
    while (!ancestors.contains(at)) {
      if (at == FileId.ROOT_INODE || !partitionTableReader.isLocal(at)) {
        return Optional.of(Errno.EXDEV);
      }
      if (partitionTableReader.hasTransactionLock(at)) {
        return Optional.of(Errno.EBUSY); // It may have moved already.
      }
      at = partitionTableReader.inode(at).orElseThrow().parent();
    }
    return Optional.empty();
  }

  /**
   * Walks from a directory towards the root, for a transaction that moves the target. Returns empty
   * if a directory on the path no longer exists.
   */
  Optional<AncestorWalkResult> walkAncestors(TransactionId id, long directory, long target) {
    long at = directory;
    while (at != target && at != FileId.ROOT_INODE && partitionTableReader.isLocal(at)) {
      Optional<TransactionId> other = partitionTableReader.conflictingTransaction(at, id);
      if (other.isPresent()) {
        return other.map(AncestorWalkResult.Held::new);
      }
      Optional<InodeRecord> r = partitionTableReader.inode(at);
      if (r.isEmpty()) {
        return Optional.empty();
      }
      at = r.get().parent();
    }
    return Optional.of(new AncestorWalkResult.To(at));
  }
}

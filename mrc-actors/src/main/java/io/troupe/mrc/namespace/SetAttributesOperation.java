package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributeUpdateRules;

/** Applies chmod, chown and utimens to an inode. */
record SetAttributesOperation(
    PartitionMetadataWriter tree, FileTime now, ExplicitMtimeTracker explicitMtimes) {

  Result<Attributes> setAttributes(long inode, AttributeChange change) {
    Result<InodeRecord> found = NamespaceReader.existing(tree, inode);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return NamespaceReader.failure(found);
    }
    Attributes a = r.attributes();
    if (change.newFileReplicas() != 0
        && !(a.isDirectory() && Redundancy.isValid(change.newFileReplicas()))) {
      return Result.failed(
          Errno.EINVAL,
          "inode %d: cannot set %d replicas for new files (1 to 7, directories only)"
              .formatted(inode, change.newFileReplicas()));
    }
    Attributes next = AttributeUpdateRules.afterSetAttributes(a, change, now);
    if (change.mode().isPresent()) {
      tree.xattr(inode, Acl.ACCESS)
          .flatMap(Acl::decode)
          .ifPresent(acl -> tree.putXattr(inode, Acl.ACCESS, acl.withMode(next.mode()).encode()));
    }
    InodeRecord changed = r.with(next);
    tree.put(
        change.newFileReplicas() == 0
            ? changed
            : changed.withNewFileReplicas(change.newFileReplicas()));
    if (change.ctime().isEmpty()) { // otherwise the file was only read
      tree.footprint().attributesChanged(inode);
    }
    if (change.mtime().isPresent()) {
      explicitMtimes.add(inode, next.ctime());
    }
    return Result.ok(next);
  }
}

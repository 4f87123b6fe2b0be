package io.troupe.gateway.history;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.fs.InodeFileSystem;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares and restores the owner, mode, times and extended attributes of an inode. ACLs are
 * extended attributes.
 */
record AttributeRestorer(InodeFileSystem fs) {
  /** Whether the live inode is the snapshot's, and nothing has changed it since. */
  static boolean isUntouched(SnapshotInode wanted, Attributes live) {
    Attributes a = wanted.attributes();
    return a.inode() == live.inode()
        && a.ctime().equals(live.ctime())
        && a.mtime().equals(live.mtime())
        && a.sizeBytes() == live.sizeBytes()
        && a.truncateEpoch() == live.truncateEpoch();
  }

  /** Ignores the access time, which the comparison itself may change. */
  boolean isEqual(SnapshotInode wanted, Attributes live) {
    return InodeComparator.haveSameOwnerAndMode(wanted.attributes(), live)
        && wanted.attributes().mtime().equals(live.mtime())
        && (isUntouched(wanted, live)
            || InodeComparator.xattrsOf(wanted).equals(xattrsOf(live.inode())));
  }

  /**
   * The order matters: a new owner clears set-user-id and file capabilities, and an ACL changes the
   * mode.
   */
  void restore(SnapshotInode wanted, Attributes live) {
    Attributes a = wanted.attributes();
    long inode = live.inode();
    if (a.uid() != live.uid() || a.gid() != live.gid()) {
      BlockingCalls.await(
          fs.setAttributes(inode, AttributeChange.NONE.withUid(a.uid()).withGid(a.gid())));
    }
    Map<Name, ByteBuffer> present = xattrsOf(inode);
    Set<Name> names = InodeComparator.xattrsOf(wanted).keySet();
    for (Name name : present.keySet()) {
      if (!names.contains(name)) {
        BlockingCalls.await(fs.removeXattr(inode, name));
      }
    }
    for (SnapshotInode.Xattr xattr : wanted.xattrs()) {
      if (!ByteBuffer.wrap(xattr.value()).equals(present.get(xattr.name()))) {
        BlockingCalls.await(fs.setXattr(inode, xattr.name(), xattr.value(), XattrMode.SET));
      }
    }
    AttributeChange times = AttributeChange.NONE.withAtime(a.atime()).withMtime(a.mtime());
    BlockingCalls.await(
        fs.setAttributes(
            inode,
            a.type() == FileType.SYMLINK
                ? times
                : times.withMode(a.mode() & FileType.PERMISSION_MASK)));
  }

  private Map<Name, ByteBuffer> xattrsOf(long inode) {
    return BlockingCalls.await(fs.listXattrs(inode)).stream()
        .collect(
            Collectors.toMap(
                name -> name,
                name -> ByteBuffer.wrap(BlockingCalls.await(fs.getXattr(inode, name)))));
  }
}

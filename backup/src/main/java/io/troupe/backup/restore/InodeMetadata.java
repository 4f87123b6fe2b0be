package io.troupe.backup.restore;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.XattrMode;
import io.troupe.backup.Futures;
import io.troupe.backup.catalog.CatalogInode;
import io.troupe.gateway.fs.InodeFileSystem;

/**
 * Restores the extended attributes, owner, mode and times of an inode whose content is complete.
 */
final class InodeMetadata {
  private InodeMetadata() {}

  static Caller owner(CatalogInode saved) {
    return new Caller(saved.attributes().uid(), saved.attributes().gid());
  }

  static void apply(InodeFileSystem fs, long inode, CatalogInode saved) {
    Attributes attributes = saved.attributes();
    // A backup of an incomplete volume has the checkpoint of another restore.
    saved.xattrs().stream()
        .filter(xattr -> !xattr.name().equals(RestoreCheckpoint.XATTR))
        .forEach(
            xattr -> Futures.await(fs.setXattr(inode, xattr.name(), xattr.value(), XattrMode.SET)));
    // The mode follows the ACL, because setting an ACL changes the mode.
    AttributeChange change =
        AttributeChange.NONE
            .withUid(attributes.uid())
            .withGid(attributes.gid())
            .withAtime(attributes.atime())
            .withMtime(attributes.mtime());
    Futures.await(
        fs.setAttributes(
            inode,
            attributes.type() == FileType.SYMLINK
                ? change
                : change.withMode(attributes.mode() & FileType.PERMISSION_MASK)));
  }
}

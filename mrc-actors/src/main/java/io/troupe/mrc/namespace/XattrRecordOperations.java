package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.XattrMode;
import java.util.Optional;

/**
 * Extended attributes, within the limits of setxattr(2) and listxattr(2) and a total. Two of them
 * are access control lists, see {@link Acl}.
 */
record XattrRecordOperations(PartitionMetadataWriter tables, FileTime now) {
  /** As XATTR_SIZE_MAX of {@code limits.h}. */
  static final int MAX_XATTR_BYTES = 64 << 10;

  /** This many names of maximum length fill XATTR_LIST_MAX, the limit of listxattr(2). */
  static final int MAX_XATTRS = 256;

  /**
   * Limits an inode's names and values, since every set scans them and a delete removes them all.
   */
  static final int MAX_XATTRS_BYTES = 256 << 10;

  Result<Done> setXattr(long inode, Name name, byte[] value, XattrMode mode) {
    Result<InodeRecord> found = NamespaceReader.existing(tables, inode);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return NamespaceReader.failure(found);
    }
    if (!NamespaceReader.isXattrName(name)) {
      return Result.failed(Errno.ERANGE, "an xattr name must have 1 to 255 bytes");
    }
    if (value.length > MAX_XATTR_BYTES) {
      return Result.failed(Errno.E2BIG, "an xattr value is limited to 64 KiB");
    }
    if (Acl.isAclXattr(name)) {
      return setAcl(r, name, value);
    }
    Optional<byte[]> old = tables.xattr(inode, name);
    boolean exists = old.isPresent();
    if (exists && mode == XattrMode.CREATE) {
      return Result.failed(Errno.EEXIST);
    }
    if (!exists && mode == XattrMode.REPLACE) {
      return Result.failed(Errno.ENODATA);
    }
    return put(r, name, old, value);
  }

  private Result<Done> put(InodeRecord r, Name name, Optional<byte[]> old, byte[] value) {
    long inode = r.attributes().inode();
    PartitionMetadataReader.XattrUsage used = tables.xattrUsage(inode);
    int more = value.length - old.map(v -> v.length).orElse(-name.length());
    if ((old.isEmpty() && used.names() >= MAX_XATTRS) || used.bytes() + more > MAX_XATTRS_BYTES) {
      return Result.failed(Errno.ENOSPC, "inode " + inode + " has too many xattrs");
    }
    tables.putXattr(inode, name, value);
    put(r);
    return NamespaceReader.done();
  }

  /** Sets an ACL and updates the mode. An ACL that is equivalent to the mode is not stored. */
  private Result<Done> setAcl(InodeRecord r, Name name, byte[] value) {
    Attributes a = r.attributes();
    Optional<Acl> acl = Acl.decode(value);
    if (acl.isEmpty()) {
      return Result.failed(Errno.EINVAL, "invalid access control list, see acl(5)");
    }
    if (FileType.ofMode(a.mode()) == FileType.SYMLINK) {
      return Result.failed(Errno.EOPNOTSUPP, "a symbolic link has no access control list");
    }
    Optional<byte[]> old = tables.xattr(a.inode(), name);
    if (name.equals(Acl.DEFAULT)) {
      return a.isDirectory()
          ? put(r, name, old, value)
          : Result.failed(Errno.EACCES, "only a directory can have a default ACL");
    }
    Acl.AclAndMode aclAndMode = acl.get().deriveMode(a.mode());
    InodeRecord changed = r.with(a.withMode(aclAndMode.mode()));
    if (aclAndMode.acl().isPresent()) {
      return put(changed, name, old, value);
    }
    old.ifPresent(exists -> tables.removeXattr(a.inode(), name));
    put(changed);
    return NamespaceReader.done();
  }

  Result<Done> removeXattr(long inode, Name name) {
    Result<InodeRecord> found = NamespaceReader.existing(tables, inode);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return NamespaceReader.failure(found);
    }
    if (!NamespaceReader.isXattrName(name)) {
      return Result.failed(Errno.ERANGE);
    }
    if (tables.xattr(inode, name).isEmpty()) {
      // Without a stored ACL the mode acts as one, so its removal succeeds.
      return Acl.isAclXattr(name) ? NamespaceReader.done() : Result.failed(Errno.ENODATA);
    }
    tables.removeXattr(inode, name);
    put(r);
    return NamespaceReader.done();
  }

  private void put(InodeRecord changed) {
    tables.put(changed.linked(0, now));
    tables.footprint().attributesChanged(changed.attributes().inode());
  }
}

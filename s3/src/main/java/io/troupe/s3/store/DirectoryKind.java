package io.troupe.s3.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.XattrMode;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Why a directory exists, which decides whether its key with a slash is an object. */
enum DirectoryKind {
  /** Made for the keys below it, and removed with the last of them. */
  IMPLICIT,
  /** Stored under its own key. */
  OBJECT,
  /**
   * Made or configured through a mount. It is an object while it is empty, so that S3 can see and
   * remove it.
   */
  PLAIN;

  /** A directory that has just been removed counts as implicit, and one with a quota never does. */
  static DirectoryKind of(UserVolume volume, Attributes directory) {
    Optional<List<Name>> names =
        volume.unless(() -> volume.fs().listXattrs(directory.inode()), Errno.ENOENT, Errno.ESTALE);
    if (names.isEmpty()) {
      return IMPLICIT;
    }
    if (names.get().contains(Xattrs.OBJECT)) {
      return OBJECT;
    }
    return names.get().stream()
                .anyMatch(
                    name ->
                        Xattrs.isImplicit(name, directory, volume.key().uid(), volume.key().gid()))
            && !directory.trees().contains(directory.inode())
        ? IMPLICIT
        : PLAIN;
  }

  /**
   * Whether a new directory in its place would get the same ACLs and redundancy; false if unknown.
   */
  static boolean hasOnlyInheritedSettings(UserVolume volume, long parent, Attributes directory) {
    try {
      Optional<Acl> inherited = acl(volume, parent, Acl.DEFAULT);
      return acl(volume, directory.inode(), Acl.DEFAULT).equals(inherited)
          && acl(volume, directory.inode(), Acl.ACCESS)
              .equals(inherited.flatMap(acl -> acl.inherit(directory.mode()).acl()))
          && redundancy(volume, directory.inode()) == redundancy(volume, parent);
    } catch (FsException e) {
      if (e.errno() != Errno.ENOENT && e.errno() != Errno.ESTALE) {
        throw e;
      }
      return false;
    }
  }

  private static Optional<Acl> acl(UserVolume volume, long inode, Name name) {
    return volume.xattr(inode, name).flatMap(Acl::decode);
  }

  private static int redundancy(UserVolume volume, long directory) {
    return volume.call(() -> volume.fs().newFileRedundancy(directory));
  }

  static void markImplicit(UserVolume volume, Attributes directory) {
    volume.unless(
        () ->
            volume
                .fs()
                .setXattr(
                    directory.inode(), Xattrs.implicit(directory), new byte[0], XattrMode.SET),
        Errno.ENOENT,
        Errno.ESTALE);
  }

  boolean isObject(BooleanSupplier isEmpty) {
    return this == OBJECT || (this == PLAIN && isEmpty.getAsBoolean());
  }
}

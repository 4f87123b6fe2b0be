package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.mount.UnmountFlush;
import io.troupe.fuse.takeover.MountProcessId;
import io.troupe.fuse.takeover.RemountProtocol;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.fuse.transport.MountActivity;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Validates extended attribute names, and defines the special ones.
 *
 * <p>{@code user.troupe.info} is readable on every inode, but never listed. In {@code system.*},
 * only ACLs are stored, and the kernel enforces them.
 */
final class XattrNames {
  /** The attribute that {@code troupe info} prints. */
  static final Name INFO = Name.of("user.troupe.info");

  /** See {@link MountActivity}. */
  static final Name ACTIVITY = Name.of("user." + MountActivity.ATTRIBUTE);

  /** See {@link MountProcessId}. */
  static final Name SERVER = Name.of("user." + MountProcessId.ATTRIBUTE);

  /** See {@link MountProperties}. */
  static final Name MOUNT = Name.of("user." + MountProperties.ATTRIBUTE);

  /** See {@link UnmountFlush}. */
  static final Name FLUSH = Name.of(UnmountFlush.ATTRIBUTE);

  private static final String REMOUNT = "user." + RemountProtocol.ATTRIBUTE;
  private static final String TRUSTED = "trusted.";
  private static final List<String> NAMESPACES = List.of("user.", TRUSTED, "security.");
  private static final List<Name> ACLS =
      List.of(NegativeAclCache.ACL, Name.of("system.posix_acl_default"));

  private XattrNames() {}

  /**
   * Reads the name at an offset in the request body.
   *
   * @throws FsException EOPNOTSUPP for an unknown namespace, EINVAL for a namespace without a name
   */
  static Name read(FuseRequest r, int offset) {
    Name name = FuseRequestArguments.name(r, offset);
    for (String namespace : NAMESPACES) {
      if (isIn(name, namespace)) {
        if (name.length() == namespace.length()) {
          throw new FsException(Errno.EINVAL, "");
        }
        return name;
      }
    }
    if (ACLS.contains(name) || name.equals(FLUSH)) {
      return name;
    }
    throw new FsException(Errno.EOPNOTSUPP, "");
  }

  /** See {@link RemountProtocol}. */
  static boolean isRemount(Name name) {
    return name.length() > REMOUNT.length() && isIn(name, REMOUNT);
  }

  static String remountRequest(Name name) {
    return new String(name.bytes(), StandardCharsets.UTF_8).substring(REMOUNT.length());
  }

  /** Only root sees the names of trusted attributes. */
  static boolean isVisibleTo(int uid, Name name) {
    return uid == 0 || !isIn(name, TRUSTED);
  }

  /**
   * Like {@link #read}, for an attribute that is to be set or removed.
   *
   * @throws FsException EPERM for a virtual attribute
   */
  static Name readForChange(FuseRequest r, int offset) {
    Name name = read(r, offset);
    if (name.equals(INFO)
        || name.equals(ACTIVITY)
        || name.equals(SERVER)
        || name.equals(FLUSH)
        || isRemount(name)) {
      throw new FsException(Errno.EPERM, "");
    }
    return name;
  }

  private static boolean isIn(Name name, String namespace) {
    byte[] bytes = name.bytes();
    if (bytes.length < namespace.length()) {
      return false;
    }
    for (int i = 0; i < namespace.length(); i++) {
      if (bytes[i] != namespace.charAt(i)) {
        return false;
      }
    }
    return true;
  }
}

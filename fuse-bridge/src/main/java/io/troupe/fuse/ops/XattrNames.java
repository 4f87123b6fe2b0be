package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.estate.RemountRequests;
import io.troupe.fuse.estate.Server;
import io.troupe.fuse.transport.Request;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Names of extended attributes with a meaning here.
 *
 * <p>{@code user.troupe.info} can be read of every inode and shows in no list. Of {@code system.*}
 * there are access control lists alone, which the kernel goes by.
 */
final class XattrNames {
  /** What {@code troupe info} prints. */
  static final Name INFO = Name.of("user.troupe.info");

  /** See {@link Server}. */
  static final Name SERVER = Name.of("user." + Server.ATTRIBUTE);

  private static final String REMOUNT = "user." + RemountRequests.ATTRIBUTE;
  private static final String TRUSTED = "trusted.";
  private static final List<String> NAMESPACES = List.of("user.", TRUSTED, "security.");
  private static final List<Name> ACLS =
      List.of(PlainInodes.ACL, Name.of("system.posix_acl_default"));

  private XattrNames() {}

  /**
   * The name at an offset behind the request's header.
   *
   * @throws FsException EOPNOTSUPP for names without a namespace that is known, EINVAL for a
   *     namespace alone
   */
  static Name read(Request r, int offset) {
    Name name = Arguments.name(r, offset);
    for (String namespace : NAMESPACES) {
      if (isIn(name, namespace)) {
        if (name.length() == namespace.length()) {
          throw new FsException(Errno.EINVAL, "");
        }
        return name;
      }
    }
    if (ACLS.contains(name)) {
      return name;
    }
    throw new FsException(Errno.EOPNOTSUPP, "");
  }

  /** See {@link RemountRequests}. */
  static boolean isRemount(Name name) {
    return name.length() > REMOUNT.length() && isIn(name, REMOUNT);
  }

  static String remountRequest(Name name) {
    return new String(name.bytes(), StandardCharsets.UTF_8).substring(REMOUNT.length());
  }

  /** Trusted attributes are root's, and others do not see their names. */
  static boolean isShownTo(int uid, Name name) {
    return uid == 0 || !isIn(name, TRUSTED);
  }

  /**
   * The same for a name that is to be changed.
   *
   * @throws FsException EPERM for what is made up here
   */
  static Name readForChange(Request r, int offset) {
    Name name = read(r, offset);
    if (name.equals(INFO) || name.equals(SERVER) || isRemount(name)) {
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

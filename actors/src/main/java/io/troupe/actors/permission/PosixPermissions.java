package io.troupe.actors.permission;

import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;

/**
 * Permission checks according to POSIX and acl(5). Two rules are more lenient than the kernel's,
 * because a dishonest client could bypass them anyway: an owner may do whatever a chmod would
 * allow, and every user has at least the permissions of "others".
 */
public final class PosixPermissions {
  private static final int SET_UID = 04000;
  private static final int SET_GID = 02000;
  private static final int STICKY = 01000;
  private static final int GROUP_EXECUTE = 010;
  private static final Name FILE_CAPABILITIES = Name.of("security.capability");

  private PosixPermissions() {}

  /**
   * Whether the user has the given access to an inode.
   *
   * @param wanted bits of {@link PermissionBits}
   */
  public static boolean may(UserIdentity identity, InodePermissions to, int wanted) {
    Attributes a = to.attributes();
    if (identity.owns(a) || (a.mode() & wanted) == wanted) {
      return true;
    }
    return Acl.decode(to.acl())
        .map(acl -> acl.grants(wanted, identity.users(), identity.groups(), a.gid()))
        .orElse(identity.isInGroup(a.gid()) && (a.mode() >> 3 & wanted) == wanted);
  }

  /** Checks an open. Execute permission also allows reading, since a program is read to run it. */
  public static boolean mayOpen(UserIdentity identity, InodePermissions to, int rights) {
    return may(identity, to, rights)
        || (rights == PermissionBits.READ
            && to.attributes().isRegular()
            && may(identity, to, PermissionBits.SEARCH));
  }

  /**
   * Whether the file is another user's setuid or setgid file. A write must clear those bits first.
   */
  public static boolean isPrivilegedFor(UserIdentity identity, Attributes a) {
    return !identity.owns(a)
        && ((a.mode() & SET_UID) != 0
            || (a.mode() & (SET_GID | GROUP_EXECUTE)) == (SET_GID | GROUP_EXECUTE));
  }

  /** Whether the sticky bit limits the user to removing their own entries from the directory. */
  public static boolean isStickyFor(UserIdentity identity, Attributes directory) {
    return (directory.mode() & STICKY) != 0 && !identity.owns(directory);
  }

  /**
   * Returns the mode for a non-directory, without setgid unless the user is in the file's group.
   */
  public static int modeFor(UserIdentity identity, int mode, int group) {
    return identity.isInGroup(group) ? mode : mode & ~SET_GID;
  }

  public static boolean mayChange(
      UserIdentity identity, InodePermissions to, AttributeChange change) {
    Attributes a = to.attributes();
    if (change.isOfReader()) {
      return mayOpen(identity, to, PermissionBits.READ);
    }
    int group = change.gid().orElse(a.gid());
    if ((change.uid().orElse(a.uid()) != a.uid() && !identity.isRoot())
        || (group != a.gid() && !identity.isInGroup(group))) {
      return false;
    }
    boolean needsOwner =
        change.mode().isPresent()
            || change.uid().isPresent()
            || change.gid().isPresent()
            || change.newFileReplicas() != 0;
    return needsOwner ? identity.owns(a) : may(identity, to, PermissionBits.WRITE);
  }

  public static boolean mayReadXattr(UserIdentity identity, InodePermissions to, Name name) {
    return hasPrefix(name, "trusted.")
        ? identity.isRoot()
        : hasPrefix(name, "system.")
            || hasPrefix(name, "security.")
            || may(identity, to, PermissionBits.READ);
  }

  /**
   * Whether the user may set or remove an extended attribute.
   *
   * @param removes whether it is a removal. Writers may remove file capabilities, since a write
   *     does so
   */
  public static boolean mayChangeXattr(
      UserIdentity identity, InodePermissions to, Name name, boolean removes) {
    if (Acl.isAclXattr(name)) {
      return identity.owns(to.attributes());
    }
    boolean needsWriteAccess =
        hasPrefix(name, "user.") || (removes && name.equals(FILE_CAPABILITIES));
    return needsWriteAccess ? may(identity, to, PermissionBits.WRITE) : identity.isRoot();
  }

  private static boolean hasPrefix(Name name, String prefix) {
    return name.toString().startsWith(prefix);
  }
}

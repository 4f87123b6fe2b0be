package io.troupe.actors.access;

import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;

/**
 * Permission checks according to POSIX and acl(5). Two rules are more lenient than the kernel's,
 * because a dishonest client could bypass them anyway: an owner may do whatever a chmod would
 * allow, and every user has at least the permissions of "others".
 */
public final class Permissions {
  private static final int SET_UID = 04000;
  private static final int SET_GID = 02000;
  private static final int STICKY = 01000;
  private static final int GROUP_EXECUTE = 010;
  private static final Name FILE_CAPABILITIES = Name.of("security.capability");

  private Permissions() {}

  /**
   * Whether the user has the given access to an inode.
   *
   * @param wanted bits of {@link Rights}
   */
  public static boolean may(Identity who, Protection to, int wanted) {
    Attributes a = to.attributes();
    if (who.owns(a) || (a.mode() & wanted) == wanted) {
      return true;
    }
    return Acl.decode(to.acl())
        .map(acl -> acl.grants(wanted, who.users(), who.groups(), a.gid()))
        .orElse(who.isIn(a.gid()) && (a.mode() >> 3 & wanted) == wanted);
  }

  /** Checks an open. Execute permission also allows reading, since a program is read to run it. */
  public static boolean mayOpen(Identity who, Protection to, int rights) {
    return may(who, to, rights)
        || (rights == Rights.READ && to.attributes().isRegular() && may(who, to, Rights.SEARCH));
  }

  /**
   * Whether the file is another user's setuid or setgid file. A write must clear those bits first.
   */
  public static boolean isPrivilegedFor(Identity who, Attributes a) {
    return !who.owns(a)
        && ((a.mode() & SET_UID) != 0
            || (a.mode() & (SET_GID | GROUP_EXECUTE)) == (SET_GID | GROUP_EXECUTE));
  }

  /** Whether the sticky bit limits the user to removing their own entries from the directory. */
  public static boolean isStickyFor(Identity who, Attributes directory) {
    return (directory.mode() & STICKY) != 0 && !who.owns(directory);
  }

  /**
   * Returns the mode for a non-directory, without setgid unless the user is in the file's group.
   */
  public static int modeFor(Identity who, int mode, int group) {
    return who.isIn(group) ? mode : mode & ~SET_GID;
  }

  public static boolean mayChange(Identity who, Protection to, AttributeChange change) {
    Attributes a = to.attributes();
    if (change.isOfReader()) {
      return mayOpen(who, to, Rights.READ);
    }
    int group = change.gid().orElse(a.gid());
    if ((change.uid().orElse(a.uid()) != a.uid() && !who.isRoot())
        || (group != a.gid() && !who.isIn(group))) {
      return false;
    }
    boolean isOfOwner =
        change.mode().isPresent()
            || change.uid().isPresent()
            || change.gid().isPresent()
            || change.newFileReplicas() != 0;
    return isOfOwner ? who.owns(a) : may(who, to, Rights.WRITE);
  }

  public static boolean mayReadXattr(Identity who, Protection to, Name name) {
    return isIn(name, "trusted.")
        ? who.isRoot()
        : isIn(name, "system.") || isIn(name, "security.") || may(who, to, Rights.READ);
  }

  /**
   * Whether the user may set or remove an extended attribute.
   *
   * @param removes whether it is a removal. Writers may remove file capabilities, since a write
   *     does so
   */
  public static boolean mayChangeXattr(Identity who, Protection to, Name name, boolean removes) {
    if (Acl.isName(name)) {
      return who.owns(to.attributes());
    }
    boolean isOfWriters = isIn(name, "user.") || (removes && name.equals(FILE_CAPABILITIES));
    return isOfWriters ? may(who, to, Rights.WRITE) : who.isRoot();
  }

  private static boolean isIn(Name name, String space) {
    return name.toString().startsWith(space);
  }
}

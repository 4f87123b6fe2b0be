package io.troupe.actors.permission;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.fs.Attributes;
import java.util.OptionalInt;
import java.util.function.IntPredicate;

/**
 * The user on whose behalf a request is made, in cluster ids. An untrusted client can claim any
 * user that its key allows, so a request that names no user gets the permissions of all of them.
 *
 * @param name distinguishes the identities of one key
 */
public record UserIdentity(String name, IntPredicate users, IntPredicate groups) {
  private static final UserIdentity ROOT = new UserIdentity("root", uid -> true, gid -> true);
  private static final UserIdentity NOBODY =
      new UserIdentity("nobody", uid -> uid == UidGidMap.NOBODY, gid -> gid == UidGidMap.NOBODY);

  /**
   * Returns the identity of a user of a key.
   *
   * @param uid the client-side uid
   */
  public static UserIdentity of(ClientKeyPermissions grant, OptionalInt uid) {
    if (grant.users().isEmpty()) {
      return ROOT;
    }
    ClientKeyPermissions.Users all = grant.users().get();
    if (uid.isEmpty()) {
      return new UserIdentity("any", all.uids()::reaches, all.gids()::reaches);
    }
    int user = all.uids().toCluster(uid.getAsInt());
    return all.uids().find(uid.getAsInt()).isEmpty()
        ? NOBODY
        : new UserIdentity(Integer.toString(user), other -> other == user, all.gids()::reaches);
  }

  /** Whether the key maps no such user. */
  public boolean isNobody() {
    return name.equals(NOBODY.name);
  }

  public boolean isRoot() {
    return users.test(0);
  }

  /** Whether this user owns the inode. Root counts as the owner of every inode. */
  public boolean owns(Attributes a) {
    return isRoot() || users.test(a.uid());
  }

  public boolean isInGroup(int group) {
    return isRoot() || groups.test(group);
  }
}

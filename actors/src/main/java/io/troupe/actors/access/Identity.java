package io.troupe.actors.access;

import io.troupe.actors.fs.Attributes;
import java.util.OptionalInt;
import java.util.function.IntPredicate;

/**
 * As whom a request is made, in the cluster's numbers. A guest that lies can name any user that its
 * key allows, so where it names none, what one of them may do is allowed.
 *
 * @param name tells those of one key apart
 */
public record Identity(String name, IntPredicate users, IntPredicate groups) {
  private static final Identity ROOT = new Identity("root", uid -> true, gid -> true);
  private static final Identity NOBODY =
      new Identity("nobody", uid -> uid == IdMap.NOBODY, gid -> gid == IdMap.NOBODY);

  /**
   * @param uid as the guest numbers it
   */
  public static Identity of(Grant grant, OptionalInt uid) {
    if (grant.users().isEmpty()) {
      return ROOT;
    }
    Grant.Users all = grant.users().get();
    if (uid.isEmpty()) {
      return new Identity("any", all.uids()::reaches, all.gids()::reaches);
    }
    int user = all.uids().toCluster(uid.getAsInt());
    return all.uids().find(uid.getAsInt()).isEmpty()
        ? NOBODY
        : new Identity(Integer.toString(user), other -> other == user, all.gids()::reaches);
  }

  /** Whether the key maps no such user. */
  public boolean isNobody() {
    return name.equals(NOBODY.name);
  }

  public boolean isRoot() {
    return users.test(0);
  }

  /** As root does everything. */
  public boolean owns(Attributes a) {
    return isRoot() || users.test(a.uid());
  }

  public boolean isIn(int group) {
    return isRoot() || groups.test(group);
  }
}

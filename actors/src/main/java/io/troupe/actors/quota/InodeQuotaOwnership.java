package io.troupe.actors.quota;

import io.troupe.actors.fs.Attributes;
import java.util.List;

/**
 * The attributes that determine the accounts to which an inode is charged.
 *
 * @param uid a cluster id, like {@code gid}
 */
public record InodeQuotaOwnership(int uid, int gid, List<Long> trees) {
  public InodeQuotaOwnership {
    trees = List.copyOf(trees);
  }

  public static InodeQuotaOwnership of(Attributes a) {
    return new InodeQuotaOwnership(a.uid(), a.gid(), a.trees());
  }

  public List<Account> accounts() {
    return Account.of(uid, gid, trees);
  }
}

package io.troupe.actors.quota;

import io.troupe.actors.fs.Attributes;
import java.util.List;

/**
 * The attributes that determine the accounts to which an inode is charged.
 *
 * @param uid a cluster id, like {@code gid}
 */
public record QuotaScope(int uid, int gid, List<Long> trees) {
  public QuotaScope {
    trees = List.copyOf(trees);
  }

  public static QuotaScope of(Attributes a) {
    return new QuotaScope(a.uid(), a.gid(), a.trees());
  }

  public List<Account> accounts() {
    return Account.of(uid, gid, trees);
  }
}

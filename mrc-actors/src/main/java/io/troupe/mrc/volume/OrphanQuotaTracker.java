package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.mrc.namespace.NamespaceReader;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Files that were just unlinked while open. Mounts report a close with a delay, so the quota of
 * such a file is probably about to be freed, and a request that lacks it should wait.
 */
final class OrphanQuotaTracker {

  /** A file that stays open for longer is really in use, and no longer delays EDQUOT. */
  private static final long RECENT_MILLIS = 5_000;

  private static final int MAX_FILES = 1_024;

  private record Orphan(long inode, long unlinkedMillis) {}

  private final Deque<Orphan> orphans = new ArrayDeque<>();
  private final NamespaceReader namespace;
  private final Clock clock;

  OrphanQuotaTracker(NamespaceReader namespace, Clock clock) {
    this.namespace = namespace;
    this.clock = clock;
  }

  void add(long inode) {
    if (orphans.size() == MAX_FILES) {
      orphans.removeFirst();
    }
    orphans.add(new Orphan(inode, clock.millis()));
  }

  /** How much of an account these files still use. */
  Amount usage(Account account) {
    long oldest = clock.millis() - RECENT_MILLIS;
    orphans.removeIf(orphan -> orphan.unlinkedMillis() < oldest);
    Amount sum = Amount.NONE;
    for (Orphan orphan : orphans) {
      if (namespace.attributes(orphan.inode()) instanceof Result.Ok<Attributes>(Attributes a)
          && Account.of(a).contains(account)) {
        sum = sum.plus(new Amount(namespace.quotas().chargedBytes(a), 1));
      }
    }
    return sum;
  }
}

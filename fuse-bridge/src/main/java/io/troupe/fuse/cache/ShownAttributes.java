package io.troupe.fuse.cache;

import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.fs.Attributes;
import io.troupe.fuse.protocol.Validity;
import io.troupe.fuse.transport.Notifier;
import io.troupe.fuse.transport.PageDrops;
import io.troupe.gateway.delegation.Delegations;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;

/**
 * Tracks and invalidates the attributes in the kernel's cache. The kernel discards a GETATTR reply
 * that races with an invalidation, and then reads with the old size. So only cached attributes are
 * invalidated, and the first reply after a recall has a zero timeout. Thread-safe.
 */
public final class ShownAttributes {
  private static final int RECALLED_BITS = 12;

  /** How long after a reply the kernel may still be instantiating the inode. */
  private static final long COMING_NANOS = Duration.ofMillis(250).toNanos();

  /**
   * Doubles with each attempt, because the kernel may have evicted the inode, which then never
   * appears.
   */
  private static final long FIRST_RETRY_NANOS = Duration.ofMillis(1).toNanos();

  private static final class Shown {
    long untilNanos;
    long comingNanos;
    boolean hasAcl;

    Shown(long now) {
      untilNanos = now;
      comingNanos = now;
    }
  }

  private final Delegations delegations;
  private final Notifier notifier;
  private final PageDrops drops;
  private final Validity longest;

  /** An entry stays until its delegation is recalled, as every delegation eventually is. */
  private final Map<Long, Shown> shown = new HashMap<>();

  private final long[] justRecalled = new long[1 << RECALLED_BITS];

  ShownAttributes(Delegations delegations, Notifier notifier, PageDrops drops, Validity longest) {
    this.delegations = delegations;
    this.notifier = notifier;
    this.drops = drops;
    this.longest = longest;
  }

  /**
   * Returns the cache timeout for a reply with these attributes. It is zero while the kernel has
   * stale pages, so that each read revalidates.
   *
   * @param isNamed whether the reply may instantiate the kernel's inode
   */
  public Validity give(Attributes a, boolean isNamed) {
    if (!delegations.areTaken()) {
      return longest;
    }
    long nanos = Math.min(longest.toNanos(), delegations.validNanos(a));
    if (isFirst(a.inode()) || nanos == 0 || drops.isDropping(a.inode())) {
      return Validity.NONE;
    }
    note(a.inode(), nanos, isNamed);
    return delegations.validNanos(a) > 0 ? Validity.ofNanos(nanos) : Validity.NONE;
  }

  private synchronized boolean isFirst(long inode) {
    int slot = Subjects.slot(inode, RECALLED_BITS);
    boolean isFirst = justRecalled[slot] == inode;
    if (isFirst) {
      justRecalled[slot] = 0;
    }
    return isFirst;
  }

  private synchronized void note(long inode, long nanos, boolean isNamed) {
    long now = System.nanoTime();
    Shown s = shown.computeIfAbsent(inode, i -> new Shown(now));
    s.untilNanos = now + Math.max(s.untilNanos - now, nanos + KernelCache.SLACK_NANOS);
    if (isNamed) {
      s.comingNanos = now + COMING_NANOS;
    }
  }

  /**
   * Must be called before fetching an ACL, which the kernel caches beyond the attribute timeout.
   */
  public synchronized void givesAcl(long inode) {
    shown.computeIfAbsent(inode, i -> new Shown(System.nanoTime())).hasAcl = true;
  }

  /** Whether the kernel may have unexpired attributes of the inode. */
  public synchronized boolean areValid(long inode) {
    Shown s = shown.get(inode);
    return s != null && s.untilNanos - System.nanoTime() > 0;
  }

  synchronized List<Long> inodes(LongPredicate which) {
    return shown.keySet().stream().filter(which::test).toList();
  }

  /** Invalidates the attributes. Returns empty if there is nothing left to wait for. */
  Optional<CompletableFuture<Void>> recalled(long inode) {
    Shown s;
    synchronized (this) {
      s = shown.remove(inode);
      justRecalled[Subjects.slot(inode, RECALLED_BITS)] = inode;
    }
    if (s == null || (s.untilNanos - System.nanoTime() <= 0 && !s.hasAcl) || isDropped(inode, s)) {
      return Optional.empty();
    }
    CompletableFuture<Void> dropped = new CompletableFuture<>();
    dropAfter(FIRST_RETRY_NANOS, inode, s, dropped);
    return Optional.of(dropped);
  }

  private boolean isDropped(long inode, Shown s) {
    boolean mayCome = s.comingNanos - System.nanoTime() > 0;
    return notifier.attributes(inode) || !mayCome;
  }

  private void dropAfter(long nanos, long inode, Shown s, CompletableFuture<Void> dropped) {
    CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS)
        .execute(
            () -> {
              if (isDropped(inode, s)) {
                dropped.complete(null);
              } else {
                dropAfter(
                    Math.min(2 * nanos, s.comingNanos - System.nanoTime()), inode, s, dropped);
              }
            });
  }
}

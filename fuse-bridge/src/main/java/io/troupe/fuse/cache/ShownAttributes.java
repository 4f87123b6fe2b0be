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
 * The attributes that the kernel may use. It passes over a reply to GETATTR where it was told to
 * drop them meanwhile, and reads by the size that it had before. So it is told only where it has
 * something, and the first reply behind that gives it nothing to keep. Thread-safe.
 */
public final class ShownAttributes {
  private static final int RECALLED_BITS = 12;

  /** So long after a reply the kernel may not have made the inode of it yet. */
  private static final long COMING_NANOS = Duration.ofMillis(250).toNanos();

  /** Doubles with each attempt: the kernel may also have evicted the inode, and never makes it. */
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

  /** Until it is recalled, as all delegations are in the end. */
  private final Map<Long, Shown> shown = new HashMap<>();

  private final long[] justRecalled = new long[1 << RECALLED_BITS];

  ShownAttributes(Delegations delegations, Notifier notifier, PageDrops drops, Validity longest) {
    this.delegations = delegations;
    this.notifier = notifier;
    this.drops = drops;
    this.longest = longest;
  }

  /**
   * For a reply with these. While it has old pages it has to come back before each read.
   *
   * @param isNamed the reply may make the kernel's inode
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

  /** Before an access control list is asked for, which the kernel keeps beyond the attributes. */
  public synchronized void givesAcl(long inode) {
    shown.computeIfAbsent(inode, i -> new Shown(System.nanoTime())).hasAcl = true;
  }

  /** Whether it may use some now. */
  public synchronized boolean areValid(long inode) {
    Shown s = shown.get(inode);
    return s != null && s.untilNanos - System.nanoTime() > 0;
  }

  synchronized List<Long> inodes(LongPredicate which) {
    return shown.keySet().stream().filter(which::test).toList();
  }

  /** Empty where they are gone by now. */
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

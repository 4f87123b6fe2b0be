package io.troupe.lsm;

import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.version.LsmTreeVersion;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A reference-counted set of the active memtable, the frozen memtables (newest first) and the
 * tables. Files are deleted only when no view in use references them.
 *
 * <p>The count is striped across cache lines, because a single counter would bounce between
 * processors on every read. It is summed only after {@link #retire}, which stops new readers. Each
 * admitted reader incremented before it saw the view as not retired, and therefore before any
 * summing. A sum can thus miss a decrement but never an increment, and the last reader to leave
 * misses neither.
 */
final class StoreReadView {

  private static final int STRIPE_STRIDE = 16; // longs: two cache lines, which are fetched in pairs
  private static final int MAX_STRIPES = 64;
  private static final int STRIPES =
      Math.min(
          MAX_STRIPES, Integer.highestOneBit(2 * Runtime.getRuntime().availableProcessors() - 1));

  private final Memtable active;
  private final List<Memtable> frozen;
  private final LsmTreeVersion version;
  private final AtomicLongArray referenceCounts =
      new AtomicLongArray((STRIPES + 1) * STRIPE_STRIDE);
  private final AtomicBoolean disposed = new AtomicBoolean();
  private volatile boolean retired;

  StoreReadView(Memtable active, List<Memtable> frozen, LsmTreeVersion version) {
    this.active = active;
    this.frozen = frozen;
    this.version = version;
  }

  Memtable active() {
    return active;
  }

  List<Memtable> frozen() {
    return frozen;
  }

  LsmTreeVersion version() {
    return version;
  }

  /**
   * Adds a reference. Returns false if the view is retired; the caller must then not use it, but
   * must still call {@link #leave}.
   */
  boolean enter() {
    referenceCounts.getAndIncrement(stripe());
    return !retired;
  }

  /**
   * Drops a reference, from any thread. Returns true exactly once, for a retired view's last
   * reference.
   */
  boolean leave() {
    referenceCounts.getAndDecrement(stripe());
    return retired && isLast();
  }

  /** Stops admitting readers. Returns true, at most once, if no references remain. */
  boolean retire() {
    retired = true;
    return isLast();
  }

  private boolean isLast() {
    long sum = 0;
    for (int i = 1; i <= STRIPES; i++) {
      sum += referenceCounts.get(i * STRIPE_STRIDE);
    }
    return sum == 0 && disposed.compareAndSet(false, true);
  }

  private static int stripe() {
    return (1 + ((int) Thread.currentThread().threadId() & (STRIPES - 1))) * STRIPE_STRIDE;
  }
}

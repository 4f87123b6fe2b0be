package io.troupe.lsm;

import io.troupe.lsm.compaction.CompactionRateLimiter;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Delays compactions according to a {@link CompactionRateLimiter}. Thread-safe. */
final class CompactionThrottle {

  /** Interval at which a pause checks whether the store is closing. */
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final LsmEngineContext core;
  private final CompactionRateLimiter limit;

  CompactionThrottle(LsmEngineContext core) {
    this.core = core;
    this.limit = new CompactionRateLimiter(core.nanoClock().getAsLong());
  }

  /** Records bytes written by a flush. Flushes are never delayed. */
  synchronized void flushed(long bytes) {
    limit.flushed(bytes, core.nanoClock().getAsLong());
  }

  /** Records bytes written by a compaction, and pauses if it exceeds the rate. */
  void merged(long bytes) {
    long pause;
    synchronized (this) {
      pause = limit.merged(bytes, core.pendingCompactionBytes(), core.nanoClock().getAsLong());
    }
    long end = core.nanoClock().getAsLong() + pause;
    for (long left = pause;
        left > 0 && !core.isClosed();
        left = end - core.nanoClock().getAsLong()) {
      LockSupport.parkNanos(this, Math.min(left, MAX_PAUSE_NANOS));
    }
  }
}

package io.troupe.lsm.memory;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Accounts for a store's native memory: memtables and read-ahead buffers. Optional allocations must
 * fit the budget. Memtables may overdraw it, which stalls writers. Thread-safe.
 */
public final class LsmNativeMemoryBudget {

  private final long bytes;
  private final AtomicLong used = new AtomicLong();
  private volatile Runnable reclaimer = () -> {};

  public LsmNativeMemoryBudget(long bytes) {
    this.bytes = bytes;
  }

  /** Returns a budget without a limit. */
  public static LsmNativeMemoryBudget unlimited() {
    return new LsmNativeMemoryBudget(Long.MAX_VALUE);
  }

  /**
   * Sets the callback that frees pooled memory when the budget is overdrawn.
   *
   * @param releaseSpare may be called on any thread
   */
  public void keepsSpare(Runnable releaseSpare) {
    reclaimer = releaseSpare;
  }

  /** Charges a mandatory allocation, even beyond the budget. */
  public void take(long wanted) {
    used.addAndGet(wanted);
  }

  /** Charges an optional allocation if it fits the budget. */
  public boolean tryTake(long wanted) {
    if (used.addAndGet(wanted) <= bytes) {
      return true;
    }
    used.addAndGet(-wanted);
    return false;
  }

  public void giveBack(long taken) {
    used.addAndGet(-taken);
  }

  /** Whether usage exceeds the budget, even after freeing pooled memory. */
  public boolean isOverdrawn() {
    if (used.get() <= bytes) {
      return false;
    }
    reclaimer.run();
    return used.get() > bytes;
  }

  /** Returns the bytes charged. */
  public long used() {
    return used.get();
  }
}

package io.troupe.node.runtime;

import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Returns heap memory to the system after a burst of work. By itself, the serial collector grows
 * the heap to its limit before it collects the old generation. Confined to one thread.
 */
public final class HeapTrimmer {
  /** Set by {@code bin/troupe}, with the JVM flags that make a collection shrink the heap. */
  private static final String PROPERTY = "io.troupe.trim-heap";

  private static final long CHECK_MILLIS = 400;

  /** A process that allocates less between two checks is idle. */
  private static final long IDLE_BYTES = 1L << 20;

  /** A young collection can hide the allocations from one check. */
  private static final int IDLE_CHECKS = 2;

  /**
   * A collection pauses all requests for some tenths of a second, so a busy process postpones it
   * for a minute.
   */
  static final int MAX_BUSY_CHECKS = 150;

  /** A heap of this size is collected at once, because it would soon be too large for that. */
  private static final long URGENT_HEAP_BYTES = 208L << 20;

  private static final long MIN_SURPLUS_BYTES = 48L << 20;

  /** A larger heap may have so much live data that the pause would cost leases. */
  private static final long MAX_HEAP_BYTES = 256L << 20;

  private final LongSupplier heapBytes;
  private final LongSupplier freeBytes;
  private final Runnable collect;
  private long trimmedBytes;
  private long lastFreeBytes;
  private int idleChecks;
  private int dueChecks;

  HeapTrimmer(LongSupplier heapBytes, LongSupplier freeBytes, Runnable collect) {
    this.heapBytes = heapBytes;
    this.freeBytes = freeBytes;
    this.collect = collect;
    this.trimmedBytes = heapBytes.getAsLong();
  }

  /** Starts a daemon thread that trims this JVM's heap, if the launcher has asked for it. */
  public static void startIfEnabled() {
    if (Boolean.getBoolean(PROPERTY)) {
      Runtime jvm = Runtime.getRuntime();
      HeapTrimmer trimmer = new HeapTrimmer(jvm::totalMemory, jvm::freeMemory, System::gc);
      var unused =
          Executors.newSingleThreadScheduledExecutor(
                  Thread.ofPlatform().daemon().name("trim-heap").factory())
              .scheduleWithFixedDelay(
                  trimmer::check, CHECK_MILLIS, CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  void check() {
    long bytes = heapBytes.getAsLong();
    trimmedBytes = Math.min(trimmedBytes, bytes);
    long free = freeBytes.getAsLong();
    boolean isDue = bytes - trimmedBytes >= MIN_SURPLUS_BYTES && bytes <= MAX_HEAP_BYTES;
    dueChecks = isDue ? dueChecks + 1 : 0;
    idleChecks = isDue && Math.abs(lastFreeBytes - free) < IDLE_BYTES ? idleChecks + 1 : 0;
    lastFreeBytes = free;
    if (idleChecks >= IDLE_CHECKS
        || dueChecks > MAX_BUSY_CHECKS
        || (isDue && bytes >= URGENT_HEAP_BYTES)) {
      collect.run();
      trimmedBytes = heapBytes.getAsLong();
    }
  }
}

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

  private static final long CHECK_SECONDS = 3;

  /** A heap that grows by less between two checks has finished its burst. */
  private static final long QUIET_GROWTH_BYTES = 4L << 20;

  private static final long MIN_SURPLUS_BYTES = 48L << 20;

  /** A larger heap may have so much live data that the pause would cost leases. */
  private static final long MAX_HEAP_BYTES = 256L << 20;

  private final LongSupplier heapBytes;
  private final Runnable collect;
  private long trimmedBytes;
  private long lastBytes;

  HeapTrimmer(LongSupplier heapBytes, Runnable collect) {
    this.heapBytes = heapBytes;
    this.collect = collect;
    this.trimmedBytes = heapBytes.getAsLong();
    this.lastBytes = trimmedBytes;
  }

  /** Starts a daemon thread that trims this JVM's heap, if the launcher has asked for it. */
  public static void startIfEnabled() {
    if (Boolean.getBoolean(PROPERTY)) {
      HeapTrimmer trimmer = new HeapTrimmer(Runtime.getRuntime()::totalMemory, System::gc);
      var unused =
          Executors.newSingleThreadScheduledExecutor(
                  Thread.ofPlatform().daemon().name("trim-heap").factory())
              .scheduleWithFixedDelay(
                  trimmer::check, CHECK_SECONDS, CHECK_SECONDS, TimeUnit.SECONDS);
    }
  }

  void check() {
    long bytes = heapBytes.getAsLong();
    trimmedBytes = Math.min(trimmedBytes, bytes);
    if (bytes - lastBytes < QUIET_GROWTH_BYTES
        && bytes - trimmedBytes >= MIN_SURPLUS_BYTES
        && bytes <= MAX_HEAP_BYTES) {
      collect.run();
      trimmedBytes = heapBytes.getAsLong();
    }
    lastBytes = heapBytes.getAsLong();
  }
}

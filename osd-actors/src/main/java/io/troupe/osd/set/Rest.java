package io.troupe.osd.set;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** A while in which a thread that copies does nothing. */
final class Rest {
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private Rest() {}

  /**
   * Returns after that time.
   *
   * @param goesOn asked now and then: false ends it
   */
  static void take(Duration time, BooleanSupplier goesOn) throws IOException {
    long end = System.nanoTime() + time.toNanos();
    try {
      for (long left = time.toNanos();
          left > 0 && goesOn.getAsBoolean();
          left = end - System.nanoTime()) {
        TimeUnit.NANOSECONDS.sleep(Math.min(left, LOOK_NANOS));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }
}

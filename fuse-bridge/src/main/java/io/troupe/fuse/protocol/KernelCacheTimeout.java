package io.troupe.fuse.protocol;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The time for which the kernel may cache a reply.
 *
 * @param seconds not negative
 * @param nanos 0..999,999,999
 */
public record KernelCacheTimeout(long seconds, int nanos) {
  public static final KernelCacheTimeout NONE = new KernelCacheTimeout(0, 0);

  public static KernelCacheTimeout of(Duration duration) {
    return new KernelCacheTimeout(duration.toSeconds(), duration.toNanosPart());
  }

  public static KernelCacheTimeout ofNanos(long nanos) {
    return of(Duration.ofNanos(nanos));
  }

  public long toNanos() {
    return TimeUnit.SECONDS.toNanos(Math.min(seconds, Integer.MAX_VALUE)) + nanos;
  }

  public boolean isNone() {
    return seconds == 0 && nanos == 0;
  }
}

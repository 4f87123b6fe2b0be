package io.troupe.backup.destination;

import io.troupe.backup.Futures;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * How long an {@link S3Destination} waits for a server that has trouble.
 *
 * @param limit how long a request is repeated
 * @param stallTimeout ends an attempt that has neither sent nor received data for this long
 * @param notices receives a line for the user when a request keeps failing, or an object is
 *     archived
 * @param pause waits between two attempts, on {@code nanoClock}
 */
public record S3RetryPolicy(
    Duration limit,
    Duration stallTimeout,
    Consumer<String> notices,
    LongSupplier nanoClock,
    Consumer<Duration> pause) {
  /** Outlasts the restart or upgrade of a server. A repository's locks live longer than this. */
  public static final Duration JOB_LIMIT = Duration.ofMinutes(10);

  public S3RetryPolicy(Duration limit, Consumer<String> notices) {
    this(limit, Duration.ofSeconds(60), notices, System::nanoTime, Futures::pause);
  }
}

package io.troupe.gateway.data;

import io.troupe.actors.errors.Done;
import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Lets reads wait for data that an OSD has lost, since its writer replays it within seconds if it
 * is alive. The reads of a volume share one period, so that a scan of many lost files waits only
 * once. Confined to the gateway actor.
 */
public final class ReplayGracePeriod {
  /** An idle writer checks for a loss every five seconds. */
  private static final Duration LENGTH = Duration.ofSeconds(10);

  /** After a period has expired, a new one begins if no read has missed data for this long. */
  private static final Duration REST = Duration.ofSeconds(30);

  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  private final Timer timer;
  private long begunNanos;
  private long lastMissNanos;
  private int pendingRetries;
  private boolean hasExpired;

  public ReplayGracePeriod(Timer timer) {
    this.timer = timer;
    this.lastMissNanos = timer.nanos() - REST.toNanos();
  }

  /** Repeats a read that has missed data, after a pause; empty once the period is over. */
  <T> Optional<CompletionStage<T>> retry(Supplier<CompletionStage<T>> read) {
    long now = timer.nanos();
    boolean haveAllRecovered = pendingRetries == 0 && !hasExpired;
    if (haveAllRecovered || now - lastMissNanos >= REST.toNanos()) {
      begunNanos = now;
    }
    lastMissNanos = now;
    hasExpired = now - begunNanos >= LENGTH.toNanos();
    if (hasExpired) {
      return Optional.empty();
    }
    CompletionStage<T> repeated =
        timer.delayed(RETRY_DELAY, Done.DONE).thenCompose(unused -> read.get());
    pendingRetries++;
    return Optional.of(repeated.whenComplete((result, failure) -> pendingRetries--));
  }
}

package io.troupe.transport;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Shares an exhausted buffer pool fairly. Refused clients retry after a pause, while clients that
 * were just served send at once and would always win. Refused clients therefore get priority, in
 * the order of their refusal. Thread-safe.
 */
final class FairBufferAllocator {
  /**
   * A client loses its priority if it does not retry within this time, which exceeds any backoff.
   */
  private static final long PRIORITY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final BufferPool pool;

  /** The time of each refused client's last attempt, ordered by first refusal. */
  private final Map<Long, Long> refused = new LinkedHashMap<>();

  FairBufferAllocator(BufferPool pool) {
    this.pool = pool;
  }

  /** Allocates a buffer; empty if no memory is free or other clients have priority. */
  synchronized Optional<PooledNativeBuffer> take(long client, int bytes, long now) {
    Optional<PooledNativeBuffer> taken =
        bytes == 0 || mayAllocate(client, now) ? pool.take(bytes) : Optional.empty();
    if (taken.isEmpty()) {
      refused.put(client, now);
    } else if (bytes > 0) {
      refused.remove(client);
    }
    return taken;
  }

  private boolean mayAllocate(long client, long now) {
    if (refused.isEmpty()) {
      return true;
    }
    refused.values().removeIf(asked -> now - asked > PRIORITY_TIMEOUT_NANOS);
    int before = 0;
    for (long other : refused.keySet()) {
      if (other == client) {
        break;
      }
      before++;
    }
    return before == 0 || before < pool.freeSlabs();
  }
}

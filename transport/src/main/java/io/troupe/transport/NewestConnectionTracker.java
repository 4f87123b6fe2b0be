package io.troupe.transport;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the highest connection number that an OSD has recently seen from each client. Not
 * thread-safe.
 */
final class NewestConnectionTracker {
  /** Much longer than a driver retransmits lost packets. */
  private static final long RETENTION_NANOS = TimeUnit.MINUTES.toNanos(10);

  private static final int MAX_CLIENTS = 1 << 16;

  private record LastSeen(long number, long nanos) {}

  private final Map<Long, LastSeen> byClient =
      new LinkedHashMap<>(16, .75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, LastSeen> eldest) {
          return size() > MAX_CLIENTS;
        }
      };

  boolean hasNewerThan(OsdPerClientState.ConnectionId connection) {
    LastSeen newest = byClient.get(connection.client());
    return newest != null && newest.number - connection.number() > 0;
  }

  /** Records that this is the client's newest connection, and that it is active now. */
  void recordSeen(OsdPerClientState.ConnectionId connection, long now) {
    byClient.put(connection.client(), new LastSeen(connection.number(), now));
  }

  void expire(long now) {
    byClient.values().removeIf(seen -> now - seen.nanos > RETENTION_NANOS);
  }
}

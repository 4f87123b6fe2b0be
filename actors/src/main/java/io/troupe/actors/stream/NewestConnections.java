package io.troupe.actors.stream;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the highest connection number that an OSD has recently seen from each client. Not
 * thread-safe.
 */
final class NewestConnections {
  /** Much longer than a driver retransmits lost packets. */
  private static final long REMEMBER_NANOS = TimeUnit.MINUTES.toNanos(10);

  private static final int MAX_REMEMBERED = 1 << 16;

  private record Seen(long number, long nanos) {}

  private final Map<Long, Seen> byClient =
      new LinkedHashMap<>(16, .75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Seen> eldest) {
          return size() > MAX_REMEMBERED;
        }
      };

  boolean hasNewerThan(Peer.Identity connection) {
    Seen newest = byClient.get(connection.client());
    return newest != null && newest.number - connection.number() > 0;
  }

  /** Records that this is the client's newest connection, and that it is active now. */
  void saw(Peer.Identity connection, long now) {
    byClient.put(connection.client(), new Seen(connection.number(), now));
  }

  void forgetOld(long now) {
    byClient.values().removeIf(seen -> now - seen.nanos > REMEMBER_NANOS);
  }
}

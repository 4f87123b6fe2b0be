package io.troupe.gateway.gate;

import io.troupe.actors.id.FileId;
import java.util.LinkedHashMap;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Caches the directories that an identity may search, along with all their ancestors. Thread-safe.
 */
final class OpenWays {
  /** Together with a capability's lifetime, this stays below a minute. */
  private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final int MOST = 50_000;

  /**
   * The cache key.
   *
   * @param bearer the id of the client's key
   * @param identity see {@link Identity#name}
   */
  record Way(String bearer, String identity, FileId directory) {}

  private final LongSupplier nanoClock;
  private final SequencedMap<Way, Long> foundAt = new LinkedHashMap<>();

  OpenWays(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Returns when the whole path was verified, unless that has expired. */
  synchronized OptionalLong since(Way way) {
    Long at = foundAt.get(way);
    return at != null && now() - at < KEPT_NANOS ? OptionalLong.of(at) : OptionalLong.empty();
  }

  long now() {
    return nanoClock.getAsLong();
  }

  synchronized void add(Way way, long since) {
    foundAt.putLast(way, since);
    if (foundAt.size() > MOST) {
      foundAt.pollFirstEntry();
    }
  }
}

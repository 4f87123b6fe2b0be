package io.troupe.gateway.gate;

import io.troupe.actors.id.FileId;
import java.util.LinkedHashMap;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Directories that somebody was lately found to get through, with all above them. Thread-safe. */
final class OpenWays {
  /** With the validity of a capability, less than a minute. */
  private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final int MOST = 50_000;

  /**
   * @param bearer the id of a key
   * @param identity see {@link Identity#name}
   */
  record Way(String bearer, String identity, FileId directory) {}

  private final LongSupplier nanoClock;
  private final SequencedMap<Way, Long> foundAt = new LinkedHashMap<>();

  OpenWays(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** When all of it was seen to be open, if lately. */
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

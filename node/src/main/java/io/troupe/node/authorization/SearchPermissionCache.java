package io.troupe.node.authorization;

import io.troupe.actors.id.FileId;
import java.util.LinkedHashMap;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Caches the directories that an identity may search, along with all their ancestors. Thread-safe.
 */
final class SearchPermissionCache {
  /** Together with a capability's lifetime, this stays below a minute. */
  private static final long TTL_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final int MAX_ENTRIES = 50_000;

  /**
   * The cache key.
   *
   * @param keyId the id of the client's key
   * @param identity see {@link io.troupe.actors.permission.UserIdentity#name}
   * @param snapshot 0 for the live directory
   */
  record Key(String keyId, String identity, FileId directory, int snapshot) {}

  private final LongSupplier nanoClock;
  private final SequencedMap<Key, Long> entries = new LinkedHashMap<>();

  SearchPermissionCache(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Returns when the whole path was verified, unless that has expired. */
  synchronized OptionalLong verifiedAt(Key key) {
    Long at = entries.get(key);
    return at != null && now() - at < TTL_NANOS ? OptionalLong.of(at) : OptionalLong.empty();
  }

  long now() {
    return nanoClock.getAsLong();
  }

  synchronized void add(Key key, long verifiedAt) {
    entries.putLast(key, verifiedAt);
    if (entries.size() > MAX_ENTRIES) {
      entries.pollFirstEntry();
    }
  }
}

package io.troupe.lsm.pekko;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * An LRU cache of each persistence id's latest sequence number or revision, which saves a read
 * before each write. Thread-safe.
 */
final class LatestRevisionCache<T> {
  /** About 2 MiB. A miss costs a point lookup. */
  private static final int CAPACITY = 10_000;

  private final Map<String, T> recent =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, T> eldest) {
          return size() > CAPACITY;
        }
      };

  synchronized Optional<T> get(String id) {
    return Optional.ofNullable(recent.get(id));
  }

  synchronized void put(String id, T head) {
    recent.put(id, head);
  }

  synchronized void invalidate(String id) {
    recent.remove(id);
  }
}

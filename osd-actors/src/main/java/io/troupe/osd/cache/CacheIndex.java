package io.troupe.osd.cache;

import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.id.FileId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * The entries of a cache and the space that they take. It evicts the least recently used unpinned
 * entries, and pinned ones only if the limit shrinks.
 */
final class CacheIndex {
  private final CacheDisk disk;
  private final int maxEntries;
  private final SequencedMap<CacheKey, CachedObject> unpinned = new LinkedHashMap<>();
  private final SequencedMap<CacheKey, CachedObject> pinned = new LinkedHashMap<>();
  private final Map<FileId, Integer> pinsByFile = new HashMap<>();
  private long limitBytes;
  private long unpinnedBytes;
  private long pinnedBytes;

  /** The space of the files that are being written. */
  private long reservedBytes;

  /** No pin expires before this time. */
  private long nextExpiryMillis = Long.MAX_VALUE;

  /** Creates an empty index, which has no room before {@link #setLimit}. */
  CacheIndex(CacheDisk disk, int maxEntries) {
    this.disk = disk;
    this.maxEntries = maxEntries;
  }

  long pinnedBytes() {
    return pinnedBytes;
  }

  long unpinnedBytes() {
    return unpinnedBytes;
  }

  boolean hasPins(FileId file) {
    return pinsByFile.containsKey(file);
  }

  List<CachedObject> pinnedEntries() {
    return List.copyOf(pinned.values());
  }

  Optional<CachedObject> get(CacheKey key) {
    return Optional.ofNullable(unpinned.getOrDefault(key, pinned.get(key)));
  }

  Optional<CachedObject> get(CacheKey key, ObjectVersion version) {
    return get(key).filter(entry -> entry.version().equals(version));
  }

  /** Marks an entry as the most recently used. */
  void touch(CachedObject entry) {
    if (!entry.isPinned()) {
      unpinned.putLast(entry.key(), entry);
    }
  }

  /** Whether the object would fit after evicting all unpinned entries and its own other version. */
  boolean hasRoomFor(CachedObject entry) {
    CachedObject replaced = pinned.get(entry.key());
    return pinnedBytes
                - (replaced == null ? 0 : replaced.diskBytes())
                + reservedBytes
                + entry.diskBytes()
            <= limitBytes
        && (replaced != null || pinned.size() < maxEntries);
  }

  /** Makes room for a file that is about to be written; {@link #release} follows. */
  void reserve(CachedObject entry) {
    get(entry.key()).ifPresent(this::discard);
    reservedBytes += entry.diskBytes();
    evict();
  }

  void release(CachedObject entry) {
    reservedBytes -= entry.diskBytes();
  }

  /** Adds an entry whose file exists, in place of any other version. */
  void add(CachedObject entry) {
    get(entry.key()).ifPresent(this::discard);
    insert(entry);
  }

  private void insert(CachedObject entry) {
    if (entry.isPinned()) {
      pinned.put(entry.key(), entry);
      pinnedBytes += entry.diskBytes();
      pinsByFile.merge(entry.key().file(), 1, Integer::sum);
      nextExpiryMillis = Math.min(nextExpiryMillis, entry.pinnedUntilMillis());
    } else {
      unpinned.put(entry.key(), entry);
      unpinnedBytes += entry.diskBytes();
    }
  }

  private void remove(CachedObject entry) {
    if (entry.isPinned()) {
      pinned.remove(entry.key());
      pinsByFile.computeIfPresent(entry.key().file(), (file, pins) -> pins == 1 ? null : pins - 1);
      pinnedBytes -= entry.diskBytes();
    } else {
      unpinned.remove(entry.key());
      unpinnedBytes -= entry.diskBytes();
    }
  }

  /** Removes a current entry, and deletes its file. */
  void discard(CachedObject entry) {
    remove(entry);
    disk.delete(entry);
  }

  /** Changes the pin of a current entry; 0 removes it. */
  void setPin(CachedObject entry, long untilMillis) {
    if (entry.pinnedUntilMillis() != untilMillis) {
      CachedObject changed = entry.pinnedUntil(untilMillis);
      remove(entry);
      insert(changed);
      disk.writePin(changed);
    }
  }

  void expirePins(long nowMillis) {
    if (nowMillis >= nextExpiryMillis) {
      pinned.values().stream()
          .filter(entry -> entry.pinnedUntilMillis() <= nowMillis)
          .toList()
          .forEach(entry -> setPin(entry, 0));
      nextExpiryMillis =
          pinned.values().stream()
              .mapToLong(CachedObject::pinnedUntilMillis)
              .min()
              .orElse(Long.MAX_VALUE);
    }
  }

  /**
   * Sets the space that the cache may take, and returns the number of pinned entries that had to
   * go.
   */
  int setLimit(long bytes) {
    limitBytes = bytes;
    evict();
    int lost = 0;
    for (; pinnedBytes > limitBytes && !pinned.isEmpty(); lost++) {
      discard(pinned.sequencedValues().getFirst());
    }
    return lost;
  }

  private void evict() {
    while (!unpinned.isEmpty()
        && (unpinnedBytes + pinnedBytes + reservedBytes > limitBytes
            || unpinned.size() + pinned.size() > maxEntries)) {
      discard(unpinned.sequencedValues().getFirst());
    }
  }
}

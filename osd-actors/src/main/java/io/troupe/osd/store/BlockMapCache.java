package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of the clean block maps of all files of a store, bounded in bytes. A map must be
 * removed before it is changed, because cached maps are taken for the durable state. Only a file's
 * single writer requests its maps. Thread-safe; the lock is held for one lookup or one {@link
 * #drop}.
 */
final class BlockMapCache {
  /** The estimated overhead of an entry: its keys and nodes, and the file's set. */
  static final int ENTRY_BYTES = 384;

  private record Key(FileId file, long object) {}

  private record Entry(BlockMap map, long bytes) {}

  private long maxBytes;
  private final LinkedHashMap<Key, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<FileId, Set<Long>> objects = new HashMap<>();
  private long bytes;

  BlockMapCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  synchronized @Nullable BlockMap get(FileId file, long object) {
    Entry e = entries.get(new Key(file, object));
    return e == null ? null : e.map();
  }

  /**
   * Adds a map, which must not change while it is cached. A map larger than the cache is not kept.
   */
  synchronized void put(FileId file, long object, BlockMap map) {
    remove(file, object);
    Entry added = new Entry(map, ENTRY_BYTES + map.memoryBytes());
    entries.put(new Key(file, object), added);
    objects.computeIfAbsent(file, f -> new HashSet<>()).add(object);
    bytes += added.bytes();
    evict();
  }

  synchronized void resize(long newMaxBytes) {
    maxBytes = newMaxBytes;
    evict();
  }

  private void evict() {
    while (bytes > maxBytes) {
      Map.Entry<Key, Entry> eldest = Objects.requireNonNull(entries.pollFirstEntry());
      onRemoved(eldest.getKey(), eldest.getValue());
    }
  }

  synchronized void remove(FileId file, long object) {
    Key key = new Key(file, object);
    Entry removed = entries.remove(key);
    if (removed != null) {
      onRemoved(key, removed);
    }
  }

  private void onRemoved(Key key, Entry entry) {
    bytes -= entry.bytes();
    Set<Long> ofFile = Objects.requireNonNull(objects.get(key.file()));
    ofFile.remove(key.object());
    if (ofFile.isEmpty()) {
      objects.remove(key.file());
    }
  }

  /** Removes all maps of a file. */
  synchronized void drop(FileId file) {
    Set<Long> dropped = objects.remove(file);
    if (dropped != null) {
      for (long object : dropped) {
        bytes -= Objects.requireNonNull(entries.remove(new Key(file, object))).bytes();
      }
    }
  }

  /** Visits a file's maps without changing the eviction order. */
  synchronized void forEach(FileId file, BiConsumer<Long, BlockMap> visitor) {
    entries.forEach(
        (key, entry) -> {
          if (key.file().equals(file)) {
            visitor.accept(key.object(), entry.map());
          }
        });
  }

  synchronized long bytes() {
    return bytes;
  }
}

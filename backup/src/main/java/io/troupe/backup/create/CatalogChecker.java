package io.troupe.backup.create;

import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.CatalogKey;
import io.troupe.backup.catalog.Leaf;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.PackId;
import io.troupe.backup.repository.Repository;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the parts of a catalog that the destination does not hold. It reads the leaves, and
 * compares their chunks with a listing of the packs. Not thread-safe.
 */
final class CatalogChecker {
  /** Bounds the heap for lost chunks at about 20 MB. Beyond it, the whole volume is read again. */
  static final int MAX_LOST_CHUNKS = 1 << 18;

  /** What a list of leaves lacks. */
  static final class Damage {
    final Set<Leaf> leaves = new HashSet<>();

    /** The chunks without a blob, including unreadable ones; at most {@link #MAX_LOST_CHUNKS}. */
    final NavigableSet<CatalogKey> chunks = new TreeSet<>();

    /** The files with a chunk that the volume could not read. */
    final Set<Long> unreadableFiles = new TreeSet<>();

    /** The first chunk whose pack is missing or short. */
    private CatalogKey firstLost = CatalogKey.END;

    /** Whether the destination holds all leaves, and all that was stored before the key. */
    boolean isIntactBefore(CatalogKey key) {
      return leaves.isEmpty() && !firstLost.isBefore(key);
    }

    /** Whether reading {@link #chunks} again makes the catalog whole. */
    boolean isRepairable() {
      return leaves.isEmpty() && chunks.size() < MAX_LOST_CHUNKS;
    }
  }

  private final Repository repository;
  private final LeafCache cache;
  private final Set<BlobRef> wholeLeaves = new HashSet<>();
  private Map<PackId, Long> packBytes = Map.of();

  CatalogChecker(Repository repository, LeafCache cache) {
    this.repository = repository;
    this.cache = cache;
  }

  /** Lists the packs. The leaves to check must have been written before this call. */
  void listPacks() {
    Map<PackId, Long> listed = new HashMap<>();
    repository
        .destination()
        .list(PackId.FOLDER)
        .forEach(
            file -> PackId.ofFile(file.name()).ifPresent(id -> listed.put(id, file.sizeBytes())));
    if (!listed.entrySet().containsAll(packBytes.entrySet())) {
      wholeLeaves.clear();
    }
    packBytes = listed;
  }

  /** Whether the blob's pack is listed, and long enough. */
  boolean isStored(BlobRef blob) {
    return packBytes.getOrDefault(blob.pack(), 0L) >= blob.end();
  }

  Damage check(List<Leaf> leaves) {
    Damage damage = new Damage();
    for (Leaf leaf : leaves) {
      if (!wholeLeaves.contains(leaf.blob()) && check(leaf, damage)) {
        wholeLeaves.add(leaf.blob());
      }
    }
    return damage;
  }

  /** Returns whether the leaf and all its chunks are stored. */
  private boolean check(Leaf leaf, Damage damage) {
    if (!isStored(leaf.blob())) {
      damage.leaves.add(leaf);
      return false;
    }
    boolean isWhole = true;
    try {
      for (CatalogItem item : cache.items(leaf)) {
        if (item.isChunk() && !isStored(item.asChunk())) {
          addLost(item, damage);
          isWhole = false;
        }
      }
    } catch (DamagedFileException e) {
      damage.leaves.add(leaf);
      return false;
    }
    return isWhole;
  }

  private static void addLost(CatalogItem chunk, Damage damage) {
    if (damage.chunks.size() < MAX_LOST_CHUNKS) {
      damage.chunks.add(chunk.key());
    }
    if (chunk.asChunk().isUnreadable()) {
      damage.unreadableFiles.add(chunk.key().inode());
    } else if (chunk.key().isBefore(damage.firstLost)) {
      damage.firstLost = chunk.key();
    }
  }
}

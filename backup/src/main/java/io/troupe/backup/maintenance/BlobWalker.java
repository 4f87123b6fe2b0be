package io.troupe.backup.maintenance;

import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.Leaf;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.DamagedFileException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the blobs that consecutive backups use, without keeping a set of all blobs. Backups share a
 * blob only under the same key, so a blob is new unless the preceding backup has it there. Every
 * blob is visited, and almost all only once.
 */
final class BlobWalker {
  private final LeafCache cache;
  private final BiConsumer<BlobRef, DamagedFileException> onDamagedLeaf;
  private Set<BlobRef> previousLeaves = Set.of();
  private Catalog previous;

  /** Creates a walker that throws at a damaged leaf. */
  BlobWalker(LeafCache cache) {
    this(
        cache,
        (_, e) -> {
          throw e;
        });
  }

  /**
   * Creates a walker.
   *
   * @param onDamagedLeaf throws, or returns to skip the leaf's chunks
   */
  BlobWalker(LeafCache cache, BiConsumer<BlobRef, DamagedFileException> onDamagedLeaf) {
    this.cache = cache;
    this.onDamagedLeaf = onDamagedLeaf;
    this.previous = Catalog.empty(cache);
  }

  /** Visits the leaves and chunks of the next backup that the preceding one does not have. */
  void visitNew(Manifest manifest, Consumer<BlobRef> visitor) {
    for (Leaf leaf : manifest.leaves()) {
      if (previousLeaves.contains(leaf.blob())) {
        continue;
      }
      visitor.accept(leaf.blob());
      visitNewChunks(leaf, new BitSet(), visitor);
    }
    skip(manifest);
  }

  /** Visits, once each, the chunks of a backup that at least one of the others does not have. */
  void visitNotInAll(Manifest manifest, Stream<Manifest> others, Consumer<BlobRef> visitor) {
    Map<BlobRef, BitSet> visitedByLeaf = new HashMap<>();
    others.forEachOrdered(
        other -> {
          skip(other);
          for (Leaf leaf : manifest.leaves()) {
            if (!previousLeaves.contains(leaf.blob())) {
              visitNewChunks(
                  leaf, visitedByLeaf.computeIfAbsent(leaf.blob(), _ -> new BitSet()), visitor);
            }
          }
        });
  }

  private void visitNewChunks(Leaf leaf, BitSet visited, Consumer<BlobRef> visitor) {
    List<CatalogItem> items = itemsOf(leaf);
    boolean isPreviousReadable = true;
    for (int i = 0; i < items.size(); i++) {
      CatalogItem item = items.get(i);
      if (!item.isChunk() || visited.get(i)) {
        continue;
      }
      try {
        if (isPreviousReadable && isInPrevious(item)) {
          continue;
        }
      } catch (DamagedFileException e) {
        isPreviousReadable = false; // each further lookup would repeat the failed read
      }
      visited.set(i);
      visitor.accept(item.asChunk());
    }
  }

  /** Makes a backup the preceding one, without visiting its blobs. */
  private void skip(Manifest manifest) {
    previousLeaves = manifest.leaves().stream().map(Leaf::blob).collect(Collectors.toSet());
    previous = new Catalog(manifest.shares(), cache);
  }

  private List<CatalogItem> itemsOf(Leaf leaf) {
    try {
      return cache.items(leaf);
    } catch (DamagedFileException e) {
      onDamagedLeaf.accept(leaf.blob(), e);
      return List.of();
    }
  }

  private boolean isInPrevious(CatalogItem chunk) {
    return previous
        .get(chunk.key())
        .filter(old -> Arrays.equals(old.value(), chunk.value()))
        .isPresent();
  }
}

package io.troupe.backup.catalog;

import io.troupe.actors.id.FileId;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;

/** Finds the inodes of a damaged catalog that no readable directory entry refers to. */
record OrphanFinder(List<Leaf> leaves, Function<Leaf, List<CatalogItem>> reader) {
  /** One pass over the catalog decides about the inodes of this many leaves: about 50 MB. */
  private static final int LEAVES_PER_PASS = 2048;

  void forEach(LongConsumer consumer) {
    long previous = 0;
    for (int from = 0; from < leaves.size(); from += LEAVES_PER_PASS) {
      LongStream.Builder candidates = LongStream.builder();
      for (Leaf leaf : leaves.subList(from, Math.min(leaves.size(), from + LEAVES_PER_PASS))) {
        for (CatalogItem item : reader.apply(leaf)) {
          long inode = item.key().inode();
          if (inode != previous && inode != FileId.ROOT_INODE && needsName(item)) {
            candidates.add(inode);
          }
          previous = inode;
        }
      }
      forEachUnnamed(candidates.build().sorted().toArray(), consumer);
    }
  }

  /** Decides by an inode's first readable item. Chunks are useless without their inode. */
  private static boolean needsName(CatalogItem first) {
    return switch (first.key().kind()) {
      case INODE -> first.asInode().attributes().nlink() > 0;
      case CHUNK -> false;
      case ENTRY -> true;
    };
  }

  private void forEachUnnamed(long[] sorted, LongConsumer consumer) {
    BitSet unnamed = new BitSet();
    unnamed.set(0, sorted.length);
    for (Leaf leaf : leaves) {
      for (CatalogItem item : reader.apply(leaf)) {
        if (item.key().kind() == CatalogKey.Kind.ENTRY) {
          int index = Arrays.binarySearch(sorted, item.asEntry().inode());
          if (index >= 0) {
            unnamed.clear(index);
          }
        }
      }
    }
    unnamed.stream().forEach(index -> consumer.accept(sorted[index]));
  }
}

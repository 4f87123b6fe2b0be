package io.troupe.backup.catalog;

import io.troupe.backup.repository.PackWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Merges changes into one share's leaves, copy-on-write: leaves without changes are shared, and are
 * not even read. Changes must come in ascending order of their keys. Not thread-safe.
 */
public final class CatalogEditor {
  public static final int LEAF_BYTES = 64 << 10;

  /** An estimate of an encoded key with its value's length. */
  private static final int KEY_BYTES = 12;

  private final LeafCache cache;
  private final PackWriter packs;
  private final int leafBytes;

  /**
   * The result is {@code finished}, {@code merged}, {@code unmerged} and {@code untouched}, in this
   * order.
   */
  private final List<Leaf> finished = new ArrayList<>();

  private final Deque<CatalogItem> merged = new ArrayDeque<>();
  private final Deque<CatalogItem> unmerged = new ArrayDeque<>();
  private final Deque<Leaf> untouched;
  private long mergedBytes;
  private CatalogKey position = CatalogKey.FIRST;

  public CatalogEditor(List<Leaf> base, LeafCache cache, PackWriter packs, int leafBytes) {
    this.untouched = new ArrayDeque<>(base);
    this.cache = cache;
    this.packs = packs;
    this.leafBytes = leafBytes;
  }

  /** Adds or replaces an item. */
  public void put(CatalogItem item) {
    delete(item.key(), item.key().next());
    append(item);
  }

  /** Deletes the keys from {@code from} up to, but not including, {@code to}. */
  public void delete(CatalogKey from, CatalogKey to) {
    if (from.isBefore(position)) {
      throw new IllegalArgumentException("change of " + from + " after " + position);
    }
    position = to;
    keepBefore(from);
    while (true) {
      while (!unmerged.isEmpty() && unmerged.getFirst().key().isBefore(to)) {
        unmerged.removeFirst();
      }
      if (!unmerged.isEmpty()
          || untouched.isEmpty()
          || !untouched.getFirst().firstKey().isBefore(to)) {
        return;
      }
      unmerged.addAll(cache.items(untouched.removeFirst()));
    }
  }

  private void keepBefore(CatalogKey key) {
    while (true) {
      while (!unmerged.isEmpty() && unmerged.getFirst().key().isBefore(key)) {
        append(unmerged.removeFirst());
      }
      if (!unmerged.isEmpty()
          || untouched.isEmpty()
          || !untouched.getFirst().firstKey().isBefore(key)) {
        return;
      }
      Leaf leaf = untouched.removeFirst();
      boolean isAffected =
          untouched.isEmpty()
              ? !key.equals(CatalogKey.END)
              : key.isBefore(untouched.getFirst().firstKey());
      // A small remainder joins the next leaf, so that deletions do not leave ever smaller leaves.
      if (isAffected || (!merged.isEmpty() && mergedBytes < leafBytes / 4)) {
        unmerged.addAll(cache.items(leaf));
      } else {
        writeLeaf(Long.MAX_VALUE);
        finished.add(leaf);
      }
    }
  }

  private void append(CatalogItem item) {
    merged.add(item);
    mergedBytes += KEY_BYTES + item.value().length;
    if (mergedBytes > leafBytes * 3L / 2) {
      writeLeaf(leafBytes);
    }
  }

  private void writeLeaf(long maxBytes) {
    List<CatalogItem> items = new ArrayList<>();
    long bytes = 0;
    while (!merged.isEmpty() && bytes < maxBytes) {
      items.add(merged.removeFirst());
      bytes += KEY_BYTES + items.getLast().value().length;
    }
    mergedBytes -= bytes;
    if (!items.isEmpty()) {
      finished.add(Leaf.write(items, packs));
    }
  }

  /** Returns the key before which all changes have been made. */
  public CatalogKey position() {
    return position;
  }

  /** Makes the catalog durable as it is now, and returns its leaves. Further changes may follow. */
  public List<Leaf> commit() {
    keepBefore(CatalogKey.END);
    writeLeaf(Long.MAX_VALUE);
    packs.flush();
    List<Leaf> leaves = List.copyOf(finished);
    finished.clear();
    untouched.addAll(leaves);
    return leaves;
  }
}

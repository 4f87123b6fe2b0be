package io.troupe.lsm.table;

import io.troupe.lsm.entry.InternalKeyOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Locates a key in an index block, usually without reading the block. A node stores its keys'
 * common prefix and each key's next eight bytes. Keys that share all eight get a child node; other
 * ties are resolved in the block itself.
 *
 * <p>Immutable. Lives on the heap while its block is in memory, and uses about ten bytes per entry.
 */
final class IndexBlockPrefixTrie {

  /** Entry numbers are stored in 16 bits, so larger blocks get no trie. */
  private static final int MAX_ENTRIES = Character.MAX_VALUE;

  private final byte[] common;
  private final int comparedBytes; // prefix bytes already compared by parent nodes
  private final long[] prefixes; // ascending and distinct
  private final char[] first; // first entry per prefix, plus an end marker
  private final @Nullable IndexBlockPrefixTrie @Nullable [] children;

  private IndexBlockPrefixTrie(byte[][] keys, int from, int to, int comparedBytes, int depth) {
    this.common = Arrays.copyOf(keys[from], depth);
    this.comparedBytes = comparedBytes;
    long[] distinct = new long[to - from];
    char[] starts = new char[to - from + 1];
    @Nullable IndexBlockPrefixTrie @Nullable [] below = null;
    int count = 0;
    for (int i = from; i < to; ) {
      long prefix = prefix(keys[i], depth);
      int end = i + 1;
      while (end < to && prefix(keys[end], depth) == prefix) {
        end++;
      }
      int shared = shared(keys[i], keys[end - 1]);
      if (end - i > 1 && shared >= depth + Long.BYTES) {
        if (below == null) {
          below = new IndexBlockPrefixTrie[to - from];
        }
        below[count] = new IndexBlockPrefixTrie(keys, i, end, depth + Long.BYTES, shared);
      }
      distinct[count] = prefix;
      starts[count++] = (char) i;
      i = end;
    }
    starts[count] = (char) to;
    this.prefixes = Arrays.copyOf(distinct, count);
    this.first = Arrays.copyOf(starts, count + 1);
    this.children = below == null ? null : Arrays.copyOf(below, count);
  }

  /** Builds the trie of a filled block, or returns null if the block has too many entries. */
  static @Nullable IndexBlockPrefixTrie of(SstableBlock block) {
    int count = block.count();
    if (count > MAX_ENTRIES) {
      return null;
    }
    byte[][] keys = new byte[count][];
    var walk = new SstableBlockIterator();
    walk.attach(block); // the caller keeps its pin
    for (int i = 0; i < count; i++) {
      walk.next();
      keys[i] = Arrays.copyOf(walk.key(), walk.keyLength());
    }
    return new IndexBlockPrefixTrie(keys, 0, count, 0, shared(keys[0], keys[count - 1]));
  }

  /** Implements {@link SstableBlock#firstFrom} for this trie's block. */
  int firstFrom(SstableBlock block, byte[] key, long sequence) {
    IndexBlockPrefixTrie indexBlockPrefixTrie = this;
    while (true) {
      int depth = indexBlockPrefixTrie.common.length;
      int order =
          Arrays.compareUnsigned(
              key,
              Math.min(indexBlockPrefixTrie.comparedBytes, key.length),
              Math.min(depth, key.length),
              indexBlockPrefixTrie.common,
              indexBlockPrefixTrie.comparedBytes,
              depth);
      if (order != 0) {
        return order < 0
            ? indexBlockPrefixTrie.first[0]
            : indexBlockPrefixTrie.first[indexBlockPrefixTrie.prefixes.length];
      }
      long prefix = prefix(key, depth);
      int at = indexBlockPrefixTrie.lowerBound(prefix);
      if (at == indexBlockPrefixTrie.prefixes.length
          || indexBlockPrefixTrie.prefixes[at] != prefix) {
        return indexBlockPrefixTrie.first[at];
      }
      @Nullable IndexBlockPrefixTrie @Nullable [] below = indexBlockPrefixTrie.children;
      IndexBlockPrefixTrie next = below == null ? null : below[at];
      if (next == null) {
        return block.firstFrom(
            indexBlockPrefixTrie.first[at], indexBlockPrefixTrie.first[at + 1], key, sequence);
      }
      indexBlockPrefixTrie = next;
    }
  }

  /** Returns the index of the first stored prefix at or above the given one. */
  private int lowerBound(long prefix) {
    long[] all = prefixes;
    int low = 0;
    int count = all.length;
    while (count > 0) { // branch-free, because the comparison is unpredictable
      int half = count >>> 1;
      boolean below = Long.compareUnsigned(all[low + half], prefix) < 0;
      low = below ? low + half + 1 : low;
      count = below ? count - half - 1 : half;
    }
    return low;
  }

  private static int shared(byte[] a, byte[] b) {
    int mismatch = Arrays.mismatch(a, b);
    return mismatch < 0 ? a.length : mismatch;
  }

  private static long prefix(byte[] key, int from) {
    return InternalKeyOrder.prefix(key, from, key.length - from);
  }
}

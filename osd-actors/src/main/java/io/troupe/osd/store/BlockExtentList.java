package io.troupe.osd.store;

import java.util.Arrays;
import java.util.Comparator;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * A list of segment blocks, stored as contiguous runs so that thousands cost as little as one. Not
 * thread-safe.
 */
final class BlockExtentList {
  interface Visitor {
    /**
     * Receives one run.
     *
     * @param location the location of its first block
     */
    void run(long location, int blocks);
  }

  private long[] locations = new long[2];
  private int[] lengths = new int[2];
  private int size;
  private long total;

  BlockExtentList add(long location, int blocks) {
    total += blocks;
    if (size > 0 && locations[size - 1] + lengths[size - 1] == location) {
      lengths[size - 1] += blocks;
    } else {
      if (size == locations.length) {
        locations = Arrays.copyOf(locations, 2 * size);
        lengths = Arrays.copyOf(lengths, 2 * size);
      }
      locations[size] = location;
      lengths[size++] = blocks;
    }
    // Large files are purged from the end, so each object precedes the previous one.
    if (size > 1 && locations[size - 1] + lengths[size - 1] == locations[size - 2]) {
      size--;
      locations[size - 1] = locations[size];
      lengths[size - 1] += lengths[size];
    }
    return this;
  }

  BlockExtentList addAll(BlockExtentList others) {
    others.forEach(this::add);
    return this;
  }

  /** Returns the blocks of both lists, and changes neither. */
  BlockExtentList plus(BlockExtentList others) {
    return others.isEmpty() ? this : new BlockExtentList().addAll(this).addAll(others);
  }

  /** The same blocks in ascending order, with all neighbours joined. */
  BlockExtentList joined() {
    BlockExtentList joined = new BlockExtentList();
    IntStream.range(0, size)
        .boxed()
        .sorted(Comparator.comparingLong(i -> locations[i]))
        .forEach(i -> joined.add(locations[i], lengths[i]));
    return joined;
  }

  /** Returns these blocks without the ones at the given locations. */
  BlockExtentList without(Set<Long> excluded) {
    if (excluded.isEmpty()) {
      return this;
    }
    BlockExtentList rest = new BlockExtentList();
    forEach(
        (first, blocks) -> {
          for (long location = first; location < first + blocks; location++) {
            if (!excluded.contains(location)) {
              rest.add(location, 1);
            }
          }
        });
    return rest;
  }

  boolean isEmpty() {
    return size == 0;
  }

  int size() {
    return size;
  }

  void forEach(Visitor visitor) {
    for (int i = 0; i < size; i++) {
      visitor.run(locations[i], lengths[i]);
    }
  }

  long blocks() {
    return total;
  }
}

package io.troupe.osd.store;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;

/**
 * Merges the back references of some segments, so that each object is read once and in key order.
 * It holds no snapshot, and a call that has failed can be repeated. Not thread-safe.
 */
final class BackReferenceCursor {
  private static final int BUFFERED_KEYS = 32;

  /**
   * An object with its preserved versions.
   *
   * @param segments those of the cursor's segments that have a back reference to it
   */
  record Referrer(byte[] key, List<ReferencedBlockIndex.Entry> records, Set<Integer> segments) {}

  private static final class Source {
    final int segment;
    final Deque<byte[]> keys = new ArrayDeque<>();

    Source(int segment) {
      this.segment = segment;
    }
  }

  private final ReferencedBlockIndex index;
  private final Deque<Source> drained = new ArrayDeque<>();
  private final PriorityQueue<Source> filled =
      new PriorityQueue<>((a, b) -> Arrays.compareUnsigned(a.keys.getFirst(), b.keys.getFirst()));
  private byte[] from = new byte[0];

  BackReferenceCursor(ReferencedBlockIndex index, Collection<Integer> segments) {
    this.index = index;
    segments.forEach(id -> drained.add(new Source(id)));
  }

  Optional<Referrer> next() {
    for (; !drained.isEmpty(); drained.removeFirst()) {
      Source source = drained.getFirst();
      if (source.keys.addAll(index.segments().objectsOf(source.segment, from, BUFFERED_KEYS))) {
        filled.add(source);
      }
    }
    if (filled.isEmpty()) {
      return Optional.empty();
    }
    byte[] key = filled.element().keys.getFirst();
    Referrer found = new Referrer(key, index.withAllVersions(key), new HashSet<>());
    while (!filled.isEmpty() && Arrays.equals(filled.element().keys.getFirst(), key)) {
      Source source = filled.remove();
      source.keys.removeFirst();
      found.segments().add(source.segment);
      (source.keys.isEmpty() ? drained : filled).add(source);
    }
    from = ObjectIndexKeys.successor(key);
    return Optional.of(found);
  }
}

package io.troupe.osd.replicaset;

import io.troupe.osd.store.ReferencedBlockIndex;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The objects that refer to blocks above some location. It is fed with the records that the log
 * applies, and saves the {@link ReplicaHealer} from scanning the index. Thread-safe.
 */
final class RecentlyChangedObjects {
  private final int capacity;

  /** For each key, the location after its highest block. */
  private final Map<ByteBuffer, Long> ends = new HashMap<>();

  /** Objects whose blocks all lie below this location are forgotten. */
  private long floor;

  RecentlyChangedObjects(int capacity) {
    this.capacity = capacity;
  }

  /** Returns an instance for an index whose changes are not observed. */
  static RecentlyChangedObjects none() {
    RecentlyChangedObjects none = new RecentlyChangedObjects(0);
    none.forgetBelow(Long.MAX_VALUE);
    return none;
  }

  synchronized void add(ReferencedBlockIndex.Entry object) {
    long end = object.end();
    if (end > floor) {
      ends.merge(ByteBuffer.wrap(object.key()), end, Math::max);
      if (ends.size() > capacity) {
        forgetBelow(Collections.max(ends.values()));
      }
    }
  }

  synchronized void forgetBelow(long location) {
    floor = Math.max(floor, location);
    ends.values().removeIf(end -> end <= floor);
  }

  /** The keys of all added objects with blocks from a location on; empty if some are forgotten. */
  synchronized Optional<List<byte[]>> from(long location) {
    return location < floor
        ? Optional.empty()
        : Optional.of(ends.keySet().stream().map(ByteBuffer::array).toList());
  }
}

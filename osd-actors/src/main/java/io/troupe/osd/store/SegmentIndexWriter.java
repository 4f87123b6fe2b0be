package io.troupe.osd.store;

import io.troupe.lsm.WriteBatch;
import io.troupe.osd.store.ObjectStoreGroupCommitter.CommitRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/** Adds the records of the {@link SegmentIndex} to a store's commits. Thread-safe. */
final class SegmentIndexWriter {
  private static final long RECORD_BYTES = 64;

  private final SegmentIndex index;
  private final AtomicLong lastStamp;
  private volatile boolean isEnabled;

  /**
   * Creates the writer of one start of a store.
   *
   * @param firstSegment differs for each start, and so keeps the stamps apart
   */
  SegmentIndexWriter(SegmentIndex index, int firstSegment) {
    this.index = index;
    this.lastStamp = new AtomicLong(BlockMap.location(firstSegment, 0));
    this.isEnabled = index.exists();
  }

  boolean isEnabled() {
    return isEnabled;
  }

  void enable() {
    isEnabled = true;
  }

  long lastStamp() {
    return lastStamp.get();
  }

  long nextStamp() {
    return lastStamp.incrementAndGet();
  }

  /** Estimates what a request adds to a batch. */
  long bytesOf(CommitRequest request) {
    long maps = 1L + request.change().puts().size() + request.change().versions().size();
    int stamps = Math.min(SegmentIndex.GROUP_SEGMENTS, request.removedBlocks().size());
    return isEnabled ? RECORD_BYTES * (maps * request.segments().size() + stamps) : 0;
  }

  void addTo(WriteBatch batch, List<CommitRequest> requests) {
    if (!isEnabled) {
      return;
    }
    Set<Integer> grown = new HashSet<>();
    Set<Integer> shrunk = new HashSet<>();
    for (CommitRequest request : requests) {
      request
          .removedBlocks()
          .forEach((location, blocks) -> shrunk.add(BlockMap.segmentOf(location)));
      if (!request.segments().isEmpty()) {
        grown.addAll(request.segments());
        request.change().puts().forEach((object, map) -> add(batch, request, object, map));
        for (VersionIndex.Update version : request.change().versions()) {
          version.value().ifPresent(map -> add(batch, request, version.id().object(), map));
        }
      }
    }
    if (!grown.isEmpty() || !shrunk.isEmpty()) {
      long stamp = nextStamp();
      shrunk.removeAll(grown);
      index.putStamps(batch, grown, stamp);
      index.invalidate(batch, shrunk, stamp);
    }
  }

  private void add(WriteBatch batch, CommitRequest request, long object, byte[] map) {
    byte[] key = ObjectIndexKeys.object(request.change().file(), object);
    var unused = index.putReferences(batch, key, map, request.segments()::contains);
  }
}

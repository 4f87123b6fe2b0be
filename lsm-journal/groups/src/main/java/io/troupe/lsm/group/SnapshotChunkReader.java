package io.troupe.lsm.group;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Snapshot;
import java.io.ByteArrayOutputStream;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the group's ranges out of a pinned snapshot, chunk by chunk. Thread-safe; blocks. */
final class SnapshotChunkReader implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotChunkReader.class);

  /** The position and size of the snapshot. */
  record SnapshotInfo(LogPositionWithMembership at, long bytes) {}

  record Part(byte[] bytes, boolean last) {}

  private final Snapshot pinned;
  private final ReplicatedLogStore log;
  private final LocalGroupKeyRanges ranges;
  private final int chunkBytes;
  private @Nullable Cursor cursor;
  private int range;
  private boolean ahead; // the entry under the cursor is in no chunk yet
  private boolean closed;

  SnapshotChunkReader(
      Snapshot pinned, ReplicatedLogStore log, LocalGroupKeyRanges ranges, int chunkBytes) {
    this.pinned = pinned;
    this.log = log;
    this.ranges = ranges;
    this.chunkBytes = chunkBytes;
  }

  /** Determines the snapshot's position and size; empty if it cannot be sent. */
  synchronized Optional<SnapshotInfo> open() {
    if (closed) {
      return Optional.empty();
    }
    Optional<LogPositionWithMembership> at = log.applied(pinned);
    long bytes = 0;
    for (int i = 0; at.isPresent() && i < ranges.count(); i++) {
      try (Cursor all = pinned.cursor(ranges.index(i), ranges.range(i))) {
        while (all.next()) {
          long size = SnapshotChunkFormat.bytes(all);
          if (size > ReplicationGroupSettings.MAX_MESSAGE_BYTES) {
            LOG.error(
                "cannot send a snapshot to a replica: an entry of index {} is too large ({} bytes)",
                ranges.index(i).name(),
                size);
            return Optional.empty();
          }
          bytes += size;
        }
      }
    }
    long total = bytes;
    return at.map(place -> new SnapshotInfo(place, total));
  }

  /** Reads the next chunk; empty once closed. */
  synchronized Optional<Part> next() {
    if (closed) {
      return Optional.empty();
    }
    var chunk = new ByteArrayOutputStream();
    while (range < ranges.count()) {
      Cursor current = cursor;
      if (current == null) {
        current = pinned.cursor(ranges.index(range), ranges.range(range));
        cursor = current;
      }
      while (ahead || current.next()) {
        ahead = chunk.size() > 0 && chunk.size() + SnapshotChunkFormat.bytes(current) > chunkBytes;
        if (ahead) {
          return Optional.of(new Part(chunk.toByteArray(), false));
        }
        SnapshotChunkFormat.add(chunk, range, current);
      }
      current.close();
      cursor = null;
      range++;
    }
    return Optional.of(new Part(chunk.toByteArray(), true));
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      if (cursor != null) {
        cursor.close();
      }
      pinned.close();
    }
  }
}

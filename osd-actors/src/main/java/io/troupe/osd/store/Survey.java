package io.troupe.osd.store;

import io.troupe.actors.replica.ReplicaDescription;
import java.util.ArrayList;
import java.util.List;

/**
 * Counts a file's objects and blocks on this OSD in steps, synced or not. Concurrent changes may be
 * missed. Only for the thread of the file's owner.
 */
public final class Survey {
  private final FileObjects file;
  private final List<Long> first = new ArrayList<>();
  private long objects;
  private long blocks;
  private long next;

  public Survey(FileObjects file) {
    this.file = file;
  }

  /**
   * Scans for a few milliseconds.
   *
   * @return whether objects remain
   * @throws StoreFailure EIO if the index cannot be read
   */
  public boolean step() throws StoreFailure {
    Content.Part part = file.content().objectsFrom(next);
    part.objects()
        .forEach(
            (object, map) -> {
              if (first.size() < ReplicaDescription.MAX_LISTED) {
                first.add(object);
              }
              blocks += map.allocatedBlocks();
            });
    objects += part.objects().size();
    next = part.next();
    return next != Long.MAX_VALUE;
  }

  /** Returns the totals so far. */
  public ReplicaDescription found() {
    return new ReplicaDescription(
        file.truncateEpoch(), objects, first, blocks * BlockMap.BLOCK_BYTES);
  }
}

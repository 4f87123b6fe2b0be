package io.troupe.osd.store;

import io.troupe.actors.replica.ReplicaObjectSummary;
import java.util.ArrayList;
import java.util.List;

/**
 * Counts a file's objects and blocks on this OSD in steps, synced or not. Concurrent changes may be
 * missed. Only for the thread of the file's owner.
 */
public final class FileSpaceUsageScan {
  private final FileDataHandle file;
  private final List<Long> first = new ArrayList<>();
  private long objects;
  private long blocks;
  private long next;

  public FileSpaceUsageScan(FileDataHandle file) {
    this.file = file;
  }

  /**
   * Scans for a few milliseconds.
   *
   * @return whether objects remain
   * @throws ObjectStoreException EIO if the index cannot be read
   */
  public boolean step() throws ObjectStoreException {
    FileDataReader.BlockMapPage blockMapPage = file.content().objectsFrom(next);
    blockMapPage
        .objects()
        .forEach(
            (object, map) -> {
              if (first.size() < ReplicaObjectSummary.MAX_LISTED) {
                first.add(object);
              }
              blocks += map.allocatedBlocks();
            });
    objects += blockMapPage.objects().size();
    next = blockMapPage.next();
    return next != Long.MAX_VALUE;
  }

  /** Returns the totals so far. */
  public ReplicaObjectSummary result() {
    return new ReplicaObjectSummary(
        file.truncateEpoch(), objects, first, blocks * BlockMap.BLOCK_BYTES);
  }
}

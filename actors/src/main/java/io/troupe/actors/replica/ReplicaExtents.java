package io.troupe.actors.replica;

import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;

/**
 * The allocated extents of a file on one OSD, or a scrub result. Gaps between extents are holes,
 * which read as zeros.
 *
 * @param extents ascending by object and offset
 * @param nextObject the first object not yet examined; {@link Long#MAX_VALUE} if there is none
 * @param checked whether the examined objects were scrubbed on all replicas; there are no extents
 *     then
 * @param bytes the size of the scrubbed objects
 * @param mended ranges that had a bad replica and were repaired
 * @param damaged the number of unreadable objects
 * @param notCompared ranges with a replica that could not be read or repaired
 */
public record ReplicaExtents(
    List<Extent> extents,
    long nextObject,
    @AddedInLaterRelease boolean checked,
    @AddedInLaterRelease long bytes,
    @AddedInLaterRelease long mended,
    @AddedInLaterRelease int damaged,
    @AddedInLaterRelease long notCompared) {
  public ReplicaExtents(List<Extent> extents, long nextObject) {
    this(extents, nextObject, false, 0, 0, 0, 0);
  }

  /**
   * A part of an object, in whole blocks of 4 KiB: the last one may reach beyond the file's end.
   *
   * @param offset in bytes from the object's start
   */
  public record Extent(long object, int offset, int lengthBytes) {}

  public ReplicaExtents {
    extents = List.copyOf(extents);
  }

  /** Cuts the page at an object from which another part continues the listing. */
  public ReplicaExtents below(long endObject) {
    return new ReplicaExtents(
        extents.stream().filter(e -> e.object() < endObject).toList(),
        Math.min(nextObject, endObject),
        checked,
        bytes,
        mended,
        damaged,
        notCompared);
  }
}

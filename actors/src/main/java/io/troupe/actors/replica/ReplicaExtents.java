package io.troupe.actors.replica;

import io.troupe.actors.serialization.Added;
import java.util.List;

/**
 * Parts of objects that take space on one OSD; between them are holes, which read as zeros.
 *
 * @param extents ascending by object and offset
 * @param nextObject objects from this one on were not looked at; {@link Long#MAX_VALUE} if there
 *     are none
 * @param checked whether the objects before that were read, with all copies; there are no extents
 *     then
 * @param bytes that these have
 * @param mended places of which a copy was bad meanwhile, and is right again
 * @param damaged how many cannot be read
 * @param notCompared places of which a copy could not be read, or not be mended
 */
public record ReplicaExtents(
    List<Extent> extents,
    long nextObject,
    @Added boolean checked,
    @Added long bytes,
    @Added long mended,
    @Added int damaged,
    @Added long notCompared) {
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
}

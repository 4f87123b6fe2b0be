package io.troupe.gateway.data;

import io.troupe.actors.fs.ReplicaLocationList;

/**
 * A client's copy of an open file's layout, and the ranges for which it may be used. A newer
 * version can move only objects beyond the file's size and data. The OSDs reject writes to their
 * old places, but a reader must keep to the objects that cannot have moved.
 */
final class CachedLayout {
  private ReplicaLocationList xlocs;

  /** A size that the file had in this truncate epoch before the MRC returned the layout. */
  private long locatedBytes;

  /** The end of this client's data in this truncate epoch. */
  private long writtenBytes;

  /** Writes beyond this offset wait for a newer version. */
  private long fencedFromBytes = Long.MAX_VALUE;

  CachedLayout(ReplicaLocationList xlocs, long sizeBytes) {
    this.xlocs = xlocs;
    this.locatedBytes = sizeBytes;
  }

  ReplicaLocationList xlocs() {
    return xlocs;
  }

  /** Returns the offset up to which this client may write without asking for a newer version. */
  long writableBytes() {
    return Math.min(fencedFromBytes, Math.max(locatedBytes, xlocs.placedBytes()));
  }

  /** Returns the offset up to which newer versions have the objects in the same parts. */
  long readableBytes() {
    return toObjectEnd(Math.max(xlocs.permanentBytes(), Math.max(locatedBytes, writtenBytes)));
  }

  /** Whether a file that grows between these sizes begins to use a further part. */
  boolean addsPart(long fromBytes, long toBytes) {
    return toObjectEnd(fromBytes) < toBytes
        && xlocs.osdsInUse(fromBytes).size() < xlocs.osdsInUse(toBytes).size();
  }

  void update(ReplicaLocationList layout) {
    if (layout.version() > xlocs.version()) {
      xlocs = layout;
      fencedFromBytes = Long.MAX_VALUE;
    }
  }

  void located(long sizeBytes) {
    locatedBytes = Math.max(locatedBytes, sizeBytes);
  }

  void written(long endOffset) {
    writtenBytes = Math.max(writtenBytes, endOffset);
  }

  void forgetWrites() {
    writtenBytes = 0;
  }

  void truncated() {
    locatedBytes = 0;
    writtenBytes = 0;
  }

  /** Records that OSDs may reject a version's writes to the objects beyond an offset. */
  void fenced(int version, long fromBytes) {
    if (version == xlocs.version()) {
      fencedFromBytes = Math.min(fencedFromBytes, toObjectEnd(fromBytes));
    }
  }

  private long toObjectEnd(long bytes) {
    long objectBytes = xlocs.striping().objectSizeBytes();
    return Math.ceilDiv(bytes, objectBytes) * objectBytes;
  }
}

package io.troupe.mrc.namespace;

import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.volume.VolumePolicy;
import java.nio.ByteBuffer;

/**
 * A partition's header, the value of {@link MetadataTableId#HEAD}.
 *
 * <pre>
 *   | format (u8) | object size (i32) | width (u16) | root mode, uid, gid (i32 each) |
 *   | next serial (i64) | inodes (i64) | used bytes (i64) | removing (u8) |
 * </pre>
 *
 * <p>Format 2 has the same layout, and means that a power failure may lose acknowledged changes.
 *
 * @param nextSerial lower 48 bits of the next inode number; numbers are never reused
 * @param usedBytes sum of the file sizes
 * @param removing whether the volume is being removed
 * @param mayLoseCommits whether the next serial may belong to a file that was lost in a power
 *     failure
 */
record MetadataPartitionHeader(
    VolumePolicy policy,
    long nextSerial,
    long inodes,
    long usedBytes,
    boolean removing,
    boolean mayLoseCommits) {
  private static final byte FORMAT = 1;
  private static final byte FORMAT_MAY_LOSE = 2;

  byte[] encode() {
    return ByteBuffer.allocate(44)
        .put(mayLoseCommits ? FORMAT_MAY_LOSE : FORMAT)
        .putInt(policy.striping().objectSizeBytes())
        .putShort((short) policy.striping().width())
        .putInt(policy.rootMode())
        .putInt(policy.rootUid())
        .putInt(policy.rootGid())
        .putLong(nextSerial)
        .putLong(inodes)
        .putLong(usedBytes)
        .put((byte) (removing ? 1 : 0))
        .array();
  }

  static MetadataPartitionHeader decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    if (format != FORMAT && format != FORMAT_MAY_LOSE) {
      throw new IllegalStateException("partition header has unsupported format " + format);
    }
    StripingPolicy striping = new StripingPolicy(in.getInt(), Short.toUnsignedInt(in.getShort()));
    VolumePolicy policy = new VolumePolicy(striping, in.getInt(), in.getInt(), in.getInt());
    return new MetadataPartitionHeader(
        policy, in.getLong(), in.getLong(), in.getLong(), in.get() != 0, format == FORMAT_MAY_LOSE);
  }

  MetadataPartitionHeader plusUsage(long inodeChange, long byteChange) {
    return new MetadataPartitionHeader(
        policy,
        nextSerial,
        inodes + inodeChange,
        Math.max(0, usedBytes + byteChange),
        removing,
        mayLoseCommits);
  }

  MetadataPartitionHeader serialTaken() {
    return new MetadataPartitionHeader(
        policy, nextSerial + 1, inodes, usedBytes, removing, mayLoseCommits);
  }

  MetadataPartitionHeader skipSerials(long serials, boolean laterMayLose) {
    return new MetadataPartitionHeader(
        policy, nextSerial + serials, inodes, usedBytes, removing, laterMayLose);
  }

  MetadataPartitionHeader markRemoving() {
    return new MetadataPartitionHeader(policy, nextSerial, inodes, usedBytes, true, mayLoseCommits);
  }
}

package io.troupe.mrc.namespace;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.PartitionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The files whose OSDs may have a newer size and modification time than their inodes, because the
 * writer's fsyncs bypass the MRC. Stored in {@link MetadataTableId#HOLDER}, big endian:
 *
 * <pre>
 *   key:   | volume uuid (16) | partition (2) | 1 (u8) | inode (8) |
 *   value: | format 1 (u8) | holder (i64) | since (i64, ns) |
 * </pre>
 */
public final class DirtyFileSizeRecords {
  private static final byte KIND = 1;
  private static final byte FORMAT = 1;
  private static final int VALUE_BYTES = 17;

  /**
   * The mark of one file.
   *
   * @param holder the writer
   * @param since the modification time when it was set, which also identifies it
   */
  public record Mark(long inode, long holder, FileTime since) {}

  private DirtyFileSizeRecords() {}

  /** The mark of a file, if it has one. */
  static Optional<Mark> find(PartitionId partition, MetadataKeyValueReader records, long inode) {
    return records
        .get(MetadataTableId.HOLDER, key(partition, inode))
        .map(value -> decode(inode, value));
  }

  static List<Mark> all(PartitionId partition, MetadataKeyValueReader records) {
    List<Mark> marks = new ArrayList<>();
    byte[] first = key(partition, 0);
    records.scan(
        MetadataTableId.HOLDER,
        first,
        key(partition, -1),
        (key, value) ->
            key.length != first.length // a holder
                || marks.add(decode(ByteBuffer.wrap(key).getLong(key.length - Long.BYTES), value)));
    return marks;
  }

  static void put(PartitionId partition, UncommittedRecordOverlay overlay, Mark mark) {
    ByteBuffer value = ByteBuffer.allocate(VALUE_BYTES).put(FORMAT).putLong(mark.holder());
    overlay.put(
        MetadataTableId.HOLDER,
        key(partition, mark.inode()),
        value.putLong(mark.since().toNanos()).array());
  }

  static void delete(PartitionId partition, UncommittedRecordOverlay overlay, long inode) {
    overlay.delete(MetadataTableId.HOLDER, key(partition, inode));
  }

  private static byte[] key(PartitionId partition, long inode) {
    return new NamespaceKeys(partition.volume())
        .partitionPrefix(partition, 1 + Long.BYTES)
        .put(KIND)
        .putLong(inode)
        .array();
  }

  private static Mark decode(long inode, byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    if (in.get() != FORMAT) {
      throw new IllegalStateException(
          "the record of an unreported file size has unsupported format " + value[0]);
    }
    return new Mark(inode, in.getLong(), FileTime.ofNanos(in.getLong()));
  }
}

package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * For each partition, the highest inode that may have been written. Inode numbers ascend, so this
 * bounds the files with data. Not thread-safe.
 *
 * <pre>
 *   | partitions (i32) | each: volume uuid (16) | highest inode (i64) |
 * </pre>
 */
final class InodeHighWaterMarks {
  private static final int ENTRY_BYTES = 24;

  private final Map<PartitionId, Long> highest = new HashMap<>();

  boolean covers(FileId file) {
    Long up = highest.get(file.partition());
    return up != null && file.inode() <= up;
  }

  void raise(PartitionId partition, long inode) {
    highest.merge(partition, inode, Math::max);
  }

  void raise(InodeHighWaterMarks others) {
    others.highest.forEach(this::raise);
  }

  /** Returns a copy with each mark raised by the given number. */
  InodeHighWaterMarks ahead(int inodes) {
    InodeHighWaterMarks further = new InodeHighWaterMarks();
    highest.forEach((partition, inode) -> further.raise(partition, inode + inodes));
    return further;
  }

  /** Whether these marks cover a file that the others do not. */
  boolean exceeds(InodeHighWaterMarks others) {
    return highest.entrySet().stream()
        .anyMatch(e -> e.getValue() > others.highest.getOrDefault(e.getKey(), Long.MIN_VALUE));
  }

  InodeHighWaterMarks copy() {
    InodeHighWaterMarks copy = new InodeHighWaterMarks();
    copy.raise(this);
    return copy;
  }

  int bytes() {
    return Integer.BYTES + highest.size() * ENTRY_BYTES;
  }

  void encode(ByteBuffer out) {
    out.putInt(highest.size());
    highest.forEach(
        (partition, inode) -> {
          UUID volume = partition.volume().uuid();
          out.putLong(volume.getMostSignificantBits());
          out.putLong(volume.getLeastSignificantBits()).putLong(inode);
        });
  }

  static InodeHighWaterMarks decode(ByteBuffer in) {
    InodeHighWaterMarks marks = new InodeHighWaterMarks();
    for (int left = in.getInt(); left > 0; left--) {
      VolumeId volume = new VolumeId(new UUID(in.getLong(), in.getLong()));
      long inode = in.getLong();
      marks.raise(PartitionId.ofInode(volume, inode), inode);
    }
    return marks;
  }
}

package io.troupe.lsm.group;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.ReplicatedLogEntry.Barrier;
import io.troupe.lsm.replicated.ReplicatedLogEntry.Batch;
import io.troupe.lsm.replicated.ReplicatedLogEntry.Members;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;

/**
 * The stored format of a log entry, whose key holds its index.
 *
 * <pre>
 *   0           8         9
 *   | epoch u64 | kind u8 | content |
 * </pre>
 *
 * <p>The content is the proposed bytes for a batch, as in {@link ReplicatedLogMetadataFormat} for a
 * membership, and empty for a barrier.
 */
final class LogEntryFormat {

  /** Per-entry overhead in the log, and approximately in a message. */
  static final int OVERHEAD_BYTES = 32;

  private static final int BATCH = 1;
  private static final int BARRIER = 2;
  private static final int MEMBERS = 3;
  private static final byte[] EMPTY = new byte[0];
  private static final Batch NO_CONTENT = new Batch(EMPTY);
  private static final ValueLayout.OfLong EPOCH =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

  private LogEntryFormat() {}

  static byte[] encode(ReplicatedLogEntry entry) {
    int kind;
    byte[] content;
    switch (entry.content()) {
      case Batch(byte[] bytes) -> {
        kind = BATCH;
        content = bytes;
      }
      case Barrier() -> {
        kind = BARRIER;
        content = EMPTY;
      }
      case Members(var membership) -> {
        kind = MEMBERS;
        content = ReplicatedLogMetadataFormat.membership(membership);
      }
    }
    return ByteBuffer.allocate(Long.BYTES + 1 + content.length)
        .putLong(entry.epoch())
        .put((byte) kind)
        .put(content)
        .array();
  }

  static ReplicatedLogEntry decode(long index, byte[] value) {
    var checkedByteReader = new CheckedByteReader("entry " + index, value);
    long epoch = checkedByteReader.number();
    int kind = checkedByteReader.u8();
    ReplicatedLogEntry.Content content =
        switch (kind) {
          case BATCH -> new Batch(checkedByteReader.bytes(checkedByteReader.remaining()));
          case BARRIER -> {
            checkedByteReader.expectEnd();
            yield new Barrier();
          }
          case MEMBERS -> new Members(ReplicatedLogMetadataFormat.membership(checkedByteReader));
          default -> throw checkedByteReader.malformed("log entry of unknown kind " + kind);
        };
    return new ReplicatedLogEntry(epoch, index, content);
  }

  /**
   * Decodes an entry without its batch content, which is enough for an {@link
   * io.troupe.lsm.replicated.LogEpochIndex}.
   */
  static ReplicatedLogEntry decodeHeader(long index, MemorySegment value) {
    boolean batch = value.byteSize() > Long.BYTES && value.get(JAVA_BYTE, Long.BYTES) == BATCH;
    return batch
        ? new ReplicatedLogEntry(value.get(EPOCH, 0), index, NO_CONTENT)
        : decode(index, value.toArray(JAVA_BYTE));
  }

  /** About how many bytes an entry takes, in memory and in a message. */
  static long bytes(ReplicatedLogEntry entry) {
    return OVERHEAD_BYTES
        + switch (entry.content()) {
          case Batch(byte[] bytes) -> (long) bytes.length;
          case Barrier() -> 0L;
          case Members(var membership) ->
              (long) ReplicatedLogMetadataFormat.membership(membership).length;
        };
  }

  static long bytes(List<ReplicatedLogEntry> entries) {
    long bytes = 0;
    for (ReplicatedLogEntry entry : entries) {
      bytes += bytes(entry);
    }
    return bytes;
  }
}

package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Records, in the object index itself, that the index has lost entries.
 *
 * <pre>
 *   | format (u8) | kind (u8) | segments (i32) | from: length (u16), key | through: length (u16), key | marks | cause, UTF-8 |
 * </pre>
 *
 * @param from the first object key that may be affected; empty for no bound
 * @param through the last such key; empty for no bound
 * @param kind the effect on the remaining records
 * @param segments segments with lower numbers may hold the lost data, and are kept
 * @param marks the inodes that existed before the loss
 * @param cause a readable description
 */
record ObjectIndexLossRecord(
    byte[] from, byte[] through, Kind kind, int segments, InodeHighWaterMarks marks, String cause) {
  private static final byte FORMAT = 1;

  /** How far the remaining records can be trusted. */
  enum Kind {
    /** The remaining records are correct. */
    RIGHT(0),
    /** The remaining records may be stale versions of lost ones. */
    OLDER(1),
    /** The records may miss truncates that happened while another index was in use. */
    NOT_TRUNCATED(2),
    /** The index was rolled back, so records may be stale and miss truncates. */
    ROLLED_BACK(3),
    /** Only truncates may be missing. */
    CUTS(4),
    /** Only records about snapshots may be missing. */
    SNAPSHOTS(5);

    private final byte code;

    Kind(int code) {
      this.code = (byte) code;
    }

    boolean mayBeStale() {
      return this == OLDER || this == ROLLED_BACK;
    }

    boolean mayMissObjects() {
      return this != CUTS && this != SNAPSHOTS;
    }

    boolean mayMissTruncates() {
      return this == NOT_TRUNCATED || this == ROLLED_BACK || this == CUTS;
    }

    private static Kind of(byte code) {
      for (Kind k : values()) {
        if (k.code == code) {
          return k;
        }
      }
      throw new IllegalStateException("the record of lost index entries has unknown kind " + code);
    }
  }

  /** Returns a loss that affects all objects. */
  static ObjectIndexLossRecord ofAll(
      Kind kind, int segments, InodeHighWaterMarks marks, String cause) {
    return new ObjectIndexLossRecord(new byte[0], new byte[0], kind, segments, marks, cause);
  }

  boolean affects(FileId file, long object) {
    return affects(file, object, object);
  }

  /** Whether any object of the file may be affected. */
  boolean affects(FileId file) {
    return affects(file, 0, Long.MAX_VALUE);
  }

  /** Whether any object of the file, or any preserved version of one, may be affected. */
  boolean affectsSnapshotsOf(FileId file) {
    return affects(file, 0, -1); // keys are unsigned
  }

  private boolean affects(FileId file, long first, long last) {
    return marks.covers(file)
        && Arrays.compareUnsigned(from, ObjectIndexKeys.object(file, last)) <= 0
        && (through.length == 0
            || Arrays.compareUnsigned(ObjectIndexKeys.object(file, first), through) <= 0);
  }

  byte[] encode() {
    byte[] text = cause.getBytes(StandardCharsets.UTF_8);
    ByteBuffer out =
        ByteBuffer.allocate(10 + from.length + through.length + marks.bytes() + text.length);
    out.put(FORMAT).put(kind.code).putInt(segments);
    out.putShort((short) from.length).put(from).putShort((short) through.length).put(through);
    marks.encode(out);
    return out.put(text).array();
  }

  static ObjectIndexLossRecord decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException(
          "the record of lost index entries has unsupported format " + format);
    }
    Kind kind = Kind.of(in.get());
    int segments = in.getInt();
    byte[] from = new byte[Short.toUnsignedInt(in.getShort())];
    in.get(from);
    byte[] through = new byte[Short.toUnsignedInt(in.getShort())];
    in.get(through);
    InodeHighWaterMarks marks = InodeHighWaterMarks.decode(in);
    byte[] text = new byte[in.remaining()];
    in.get(text);
    return new ObjectIndexLossRecord(
        from, through, kind, segments, marks, new String(text, StandardCharsets.UTF_8));
  }
}

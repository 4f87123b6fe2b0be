package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;

/**
 * The tombstones of deleted files with nearby inode numbers, at one bit or two bytes each. The
 * record's key is {@link ObjectIndexKeys#tombstoneGroup}.
 *
 * <pre>
 *   | format 1 (u8) | last deletion (i64, s since 1970) | each: inode % 4096 (u16) |
 *   | format 2 (u8) | last deletion (i64, s since 1970) | a bit each, lowest first |
 * </pre>
 *
 * @param lastSecond the time of the latest deletion, from which the whole record expires
 */
record DeletedFileBitmap(long lastSecond, BitSet inodes) {
  /** A record has half a KiB at most. */
  static final int INODES_PER_RECORD = 4096;

  private static final byte LIST = 1;
  private static final byte BITS = 2;
  private static final int HEADER_BYTES = 9;

  static DeletedFileBitmap none() {
    return new DeletedFileBitmap(0, new BitSet());
  }

  /** Returns the first file of the record that covers the given one. */
  static FileId firstInGroup(FileId file) {
    return new FileId(file.volume(), file.inode() - numberOf(file));
  }

  private static int numberOf(FileId file) {
    return (int) (file.inode() & (INODES_PER_RECORD - 1));
  }

  boolean has(FileId file) {
    return inodes.get(numberOf(file));
  }

  DeletedFileBitmap plus(FileId file, long second) {
    BitSet more = (BitSet) inodes.clone();
    more.set(numberOf(file));
    return new DeletedFileBitmap(Math.max(lastSecond, second), more);
  }

  byte[] encode() {
    byte[] bits = inodes.toByteArray();
    boolean asList = inodes.cardinality() * Short.BYTES < bits.length;
    int length = asList ? inodes.cardinality() * Short.BYTES : bits.length;
    ByteBuffer out =
        ByteBuffer.allocate(HEADER_BYTES + length).put(asList ? LIST : BITS).putLong(lastSecond);
    if (asList) {
      inodes.stream().forEach(i -> out.putShort((short) i));
    } else {
      out.put(bits);
    }
    return out.array();
  }

  static DeletedFileBitmap decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    long last = in.getLong();
    if (format == BITS) {
      return new DeletedFileBitmap(
          last, BitSet.valueOf(Arrays.copyOfRange(value, HEADER_BYTES, value.length)));
    }
    if (format != LIST) {
      throw new IllegalStateException(
          "a tombstone record of deleted files has unsupported format " + format);
    }
    BitSet inodes = new BitSet();
    while (in.hasRemaining()) {
      inodes.set(in.getShort());
    }
    return new DeletedFileBitmap(last, inodes);
  }
}

package io.troupe.osd.store;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The progress of a scrub, stored in a file next to the segments.
 *
 * <pre>
 *   | format (u8) = 1 | begun (i64) | bytes (i64) | before (i64) | next (key) | objects (u16) | each: key |
 *   key: | length (u16) | bytes |, with length 0xFFFF for none
 * </pre>
 *
 * @param begun when the round began, in milliseconds since 1970
 * @param next key of the next object to read; empty when the round is complete
 * @param bytes bytes read in this round
 * @param before bytes read in the previous round, or 0
 * @param damaged keys of unreadable objects
 */
record ScrubProgress(
    long begun, Optional<byte[]> next, long bytes, long before, List<byte[]> damaged) {
  static final String NAME = "scrub";
  private static final byte FORMAT = 1;
  private static final int NONE = 0xFFFF;

  ScrubProgress {
    damaged = List.copyOf(damaged);
  }

  byte[] encode() {
    int size = 1 + 3 * Long.BYTES + 2 + next.map(n -> n.length).orElse(0) + 2;
    for (byte[] d : damaged) {
      size += 2 + d.length;
    }
    ByteBuffer out =
        ByteBuffer.allocate(size).put(FORMAT).putLong(begun).putLong(bytes).putLong(before);
    next.ifPresentOrElse(n -> put(out, n), () -> out.putShort((short) NONE));
    out.putShort((short) damaged.size());
    damaged.forEach(d -> put(out, d));
    return out.array();
  }

  private static void put(ByteBuffer out, byte[] key) {
    out.putShort((short) key.length).put(key);
  }

  /** Returns empty for the format of a newer release, which restarts the scrub. */
  static Optional<ScrubProgress> decode(byte[] note) {
    ByteBuffer in = ByteBuffer.wrap(note);
    if (in.get() != FORMAT) {
      return Optional.empty();
    }
    long begun = in.getLong();
    long bytes = in.getLong();
    long before = in.getLong();
    Optional<byte[]> next = key(in);
    List<byte[]> damaged = new ArrayList<>();
    for (int left = Short.toUnsignedInt(in.getShort()); left > 0; left--) {
      damaged.add(key(in).orElseThrow());
    }
    return Optional.of(new ScrubProgress(begun, next, bytes, before, damaged));
  }

  private static Optional<byte[]> key(ByteBuffer in) {
    int length = Short.toUnsignedInt(in.getShort());
    if (length == NONE) {
      return Optional.empty();
    }
    byte[] key = new byte[length];
    in.get(key);
    return Optional.of(key);
  }
}

package io.troupe.lsm.group;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Reads untrusted bytes sequentially, with bounds checks. */
final class CheckedByteReader {

  private final String what;
  private final ByteBuffer bytes;

  /**
   * Creates a reader for an array.
   *
   * @param what the name of the data in error messages
   */
  CheckedByteReader(String what, byte[] bytes) {
    this.what = what;
    this.bytes = ByteBuffer.wrap(bytes);
  }

  int u8() {
    need(1);
    return bytes.get() & 0xff;
  }

  int u16() {
    need(2);
    return bytes.getShort() & 0xffff;
  }

  int i32() {
    need(4);
    return bytes.getInt();
  }

  /** Reads a length or count, and rejects it if it exceeds the remaining bytes. */
  int length() {
    need(4);
    int length = bytes.getInt();
    if (length < 0 || length > bytes.remaining()) {
      throw malformed("invalid length " + Integer.toUnsignedLong(length));
    }
    return length;
  }

  /** A number that is not negative. */
  long number() {
    need(8);
    long number = bytes.getLong();
    if (number < 0) {
      throw malformed("negative number " + number);
    }
    return number;
  }

  long i64() {
    need(8);
    return bytes.getLong();
  }

  byte[] bytes(int length) {
    need(length);
    byte[] taken = new byte[length];
    bytes.get(taken);
    return taken;
  }

  /** Skips bytes, and returns their position in {@link #array}. */
  int skip(int length) {
    need(length);
    int from = bytes.position();
    bytes.position(from + length);
    return from;
  }

  byte[] array() {
    return bytes.array();
  }

  String text(int length) {
    need(length);
    byte[] encoded = new byte[length];
    bytes.get(encoded);
    String text = new String(encoded, StandardCharsets.UTF_8);
    // Decoding replaces malformed input, so only valid input survives the round trip.
    if (!Arrays.equals(text.getBytes(StandardCharsets.UTF_8), encoded)) {
      throw malformed("text that is not UTF-8");
    }
    return text;
  }

  int remaining() {
    return bytes.remaining();
  }

  void expectEnd() {
    if (bytes.hasRemaining()) {
      throw malformed(bytes.remaining() + " unexpected trailing bytes");
    }
  }

  MalformedGroupDataException malformed(String why) {
    return new MalformedGroupDataException(what + ": " + why + " at byte " + bytes.position());
  }

  private void need(int length) {
    if (bytes.remaining() < length) {
      throw malformed("truncated, " + length + " bytes were expected");
    }
  }
}

package io.troupe.osd.store;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;

/**
 * Encodes the blocks of an object that are stored in the index instead of a segment. They have
 * their own record; the block map lists them and has their checksums.
 *
 * <pre>
 *   | format (u8) | each: block (u16) | length (u16) | bytes |
 * </pre>
 *
 * <p>Trailing zeros of a block are not stored.
 */
final class InlineBlockCodec {
  private static final byte FORMAT = 1;
  private static final int BLOCK_HEADER_BYTES = 4;

  private InlineBlockCodec() {}

  static byte[] trimTrailingZeros(byte[] bytes, int length) {
    int n = length;
    while (n > 0 && bytes[n - 1] == 0) {
      n--;
    }
    return java.util.Arrays.copyOf(bytes, n);
  }

  static byte[] encode(Map<Integer, byte[]> blocks) {
    int size = 1;
    for (byte[] b : blocks.values()) {
      size += BLOCK_HEADER_BYTES + b.length;
    }
    ByteBuffer out = ByteBuffer.allocate(size).put(FORMAT);
    blocks.forEach(
        (block, b) -> out.putShort((short) (int) block).putShort((short) b.length).put(b));
    return out.array();
  }

  static Map<Integer, byte[]> decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException("an inline data record has unsupported format " + format);
    }
    Map<Integer, byte[]> blocks = new TreeMap<>();
    while (in.hasRemaining()) {
      int block = Short.toUnsignedInt(in.getShort());
      byte[] bytes = new byte[Short.toUnsignedInt(in.getShort())];
      in.get(bytes);
      blocks.put(block, bytes);
    }
    return blocks;
  }
}

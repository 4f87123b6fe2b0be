package io.troupe.bench.age;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.stream.Stream;

/** The expected bytes of a file. Later extents cover earlier ones, and the rest is zeros. */
record FileContent(long size, List<Extent> extents) {
  static final FileContent EMPTY = new FileContent(0, List.of());

  /** A range of incompressible bytes, each of which depends on the seed and on its position. */
  record Extent(long start, long end, long seed) {
    /** The finalizer of SplitMix64. */
    private long word(long index) {
      long z = seed + index * 0x9e3779b97f4a7c15L;
      z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
      z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
      return z ^ (z >>> 31);
    }

    private void copyTo(ByteBuffer buffer, long bufferStart) {
      long to = Math.min(end, bufferStart + buffer.capacity());
      for (long at = Math.max(start, bufferStart); at < to; ) {
        long word = word(at >> 3);
        if ((at & 7) == 0 && at + Long.BYTES <= to) {
          buffer.putLong((int) (at - bufferStart), word);
          at += Long.BYTES;
        } else {
          buffer.put((int) (at - bufferStart), (byte) (word >>> ((at & 7) * Byte.SIZE)));
          at++;
        }
      }
    }
  }

  FileContent written(Extent extent) {
    return new FileContent(
        Math.max(size, extent.end()), Stream.concat(extents.stream(), Stream.of(extent)).toList());
  }

  FileContent truncated(long newSize) {
    return new FileContent(
        newSize,
        extents.stream()
            .filter(e -> e.start() < newSize)
            .map(e -> new Extent(e.start(), Math.min(e.end(), newSize), e.seed()))
            .toList());
  }

  byte[] bytes(long from, long to) {
    byte[] bytes = new byte[Math.toIntExact(to - from)];
    ByteBuffer buffer = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    extents.forEach(extent -> extent.copyTo(buffer, from));
    return bytes;
  }
}

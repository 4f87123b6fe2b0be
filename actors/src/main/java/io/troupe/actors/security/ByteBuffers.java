package io.troupe.actors.security;

import java.nio.ByteBuffer;

/** Buffer operations for reassembling a byte stream that arrives in chunks of any size. */
public final class ByteBuffers {
  private ByteBuffers() {}

  /** Moves as many bytes as are available and fit, and returns their number. */
  public static int move(ByteBuffer from, ByteBuffer to) {
    int bytes = Math.min(from.remaining(), to.remaining());
    to.put(to.position(), from, from.position(), bytes).position(to.position() + bytes);
    from.position(from.position() + bytes);
    return bytes;
  }

  /** Consumes the remaining bytes of a borrowed buffer, and returns a copy. */
  public static ByteBuffer copyRemaining(ByteBuffer source) {
    return ByteBuffer.allocate(source.remaining()).put(source).flip();
  }

  /** Like {@link ByteBuffer#compact}, but does not recopy a long message after every chunk. */
  public static void compact(ByteBuffer gathered) {
    if (gathered.position() > 0) {
      gathered.compact();
    } else {
      gathered.position(gathered.limit()).limit(gathered.capacity());
    }
  }
}

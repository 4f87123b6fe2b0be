package io.troupe.actors.security;

import java.nio.ByteBuffer;

/** For who gathers a stream of bytes that comes in pieces of any size. */
public final class Pieces {
  private Pieces() {}

  /** As many as there are, and fit; how many. */
  public static int move(ByteBuffer from, ByteBuffer to) {
    int bytes = Math.min(from.remaining(), to.remaining());
    to.put(to.position(), from, from.position(), bytes).position(to.position() + bytes);
    from.position(from.position() + bytes);
    return bytes;
  }

  /** Takes all that is left of a buffer which is another's again soon. */
  public static ByteBuffer keep(ByteBuffer lent) {
    return ByteBuffer.allocate(lent.remaining()).put(lent).flip();
  }

  /** As {@link ByteBuffer#compact}; what is long is not copied for each of its pieces. */
  public static void compact(ByteBuffer gathered) {
    if (gathered.position() > 0) {
      gathered.compact();
    } else {
      gathered.position(gathered.limit()).limit(gathered.capacity());
    }
  }
}

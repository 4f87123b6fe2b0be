package io.troupe.fuse.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.libc.CallState;
import io.troupe.fuse.protocol.ReplyHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.function.ObjLongConsumer;

/**
 * The reply that is still to be given to a request whose memory is in use for others: that of a
 * lock that may be free in a second or in a year.
 *
 * @param unique names the request, also to who takes it back
 */
public record Later(Channel channel, long unique) {
  /** False if nobody waits for it any more. */
  public boolean done() {
    return reply(0, 0, (m, at) -> {});
  }

  /** Success, with a body that is written to where it is told. */
  public void reply(int bodyBytes, ObjLongConsumer<MemorySegment> body) {
    boolean unused = reply(0, bodyBytes, body);
  }

  public void fail(Errno errno) {
    boolean unused = reply(-errno.code(), 0, (m, at) -> {});
  }

  private boolean reply(int error, int bodyBytes, ObjLongConsumer<MemorySegment> body) {
    try (Arena arena = Arena.ofConfined()) {
      int bytes = ReplyHeader.BYTES + bodyBytes;
      MemorySegment m = arena.allocate(bytes, Long.BYTES);
      ReplyHeader.write(m, 0, bytes, error, unique);
      body.accept(m, ReplyHeader.BYTES);
      CallState state = CallState.in(arena.allocate(CallState.BYTES, Long.BYTES));
      return channel.sendLate(m.address(), bytes, state) == 0;
    }
  }
}

package io.troupe.fuse.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.libc.CallState;
import io.troupe.fuse.protocol.ReplyHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.function.ObjLongConsumer;

/**
 * A pending reply that holds no request buffer, such as that of a lock request, which may wait
 * indefinitely.
 *
 * @param unique the request id, which INTERRUPT also uses
 */
public record Later(Channel channel, long unique) {
  /** Sends an empty success reply. Returns false if the request has been aborted. */
  public boolean done() {
    return reply(0, 0, (m, at) -> {});
  }

  /** Sends a success reply. The callback writes the body at the given offset. */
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

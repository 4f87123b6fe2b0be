package io.troupe.fuse.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.libc.ErrnoBuffer;
import io.troupe.fuse.protocol.FuseReplyHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.function.ObjLongConsumer;

/**
 * A pending reply that holds no request buffer, such as that of a lock request, which may wait
 * indefinitely.
 *
 * @param unique the request id, which INTERRUPT also uses
 */
public record DeferredFuseReply(FuseChannel channel, long unique) {
  /** Sends an empty success reply. Returns false if the request has been aborted. */
  public boolean succeed() {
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
      int bytes = FuseReplyHeader.BYTES + bodyBytes;
      MemorySegment m = arena.allocate(bytes, Long.BYTES);
      FuseReplyHeader.write(m, 0, bytes, error, unique);
      body.accept(m, FuseReplyHeader.BYTES);
      ErrnoBuffer state = ErrnoBuffer.in(arena.allocate(ErrnoBuffer.BYTES, Long.BYTES));
      return channel.sendIfOpen(m.address(), bytes, state) == 0;
    }
  }
}

package io.troupe.fuse.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.libc.CallState;
import io.troupe.fuse.protocol.ReplyHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * The reply that is still to be given to a request whose memory is in use for others: that of a
 * lock that may be free in a second or in a year.
 *
 * @param unique names the request, also to who takes it back
 */
public record Later(Channel channel, long unique) {
  /** False if nobody waits for it any more. */
  public boolean done() {
    return reply(0);
  }

  public void fail(Errno errno) {
    boolean unused = reply(-errno.code());
  }

  private boolean reply(int error) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment m = arena.allocate(ReplyHeader.BYTES, Long.BYTES);
      ReplyHeader.write(m, 0, ReplyHeader.BYTES, error, unique);
      CallState state = CallState.in(arena.allocate(CallState.BYTES, Long.BYTES));
      return channel.send(m.address(), ReplyHeader.BYTES, state) == 0;
    }
  }
}

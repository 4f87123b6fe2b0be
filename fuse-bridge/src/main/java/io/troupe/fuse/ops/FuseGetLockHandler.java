package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.locks.Lock;
import io.troupe.fuse.protocol.FuseLockRequest;
import io.troupe.fuse.transport.FuseRequest;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/** GETLK: finds a lock that conflicts with the given one. */
final class FuseGetLockHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseGetLockHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    MemorySegment m = r.memory();
    if (!FuseSetLockHandler.isValid(m, r.body())) {
      r.fail(Errno.EINVAL);
      return;
    }
    Lock requested = FuseSetLockHandler.lock(m, r.body());
    r.replyWhenDone(
        session.fs().locks().conflict(r.nodeId(), requested),
        (request, held) -> reply(request, requested, held));
  }

  private static void reply(FuseRequest r, Lock requested, Optional<Lock> held) {
    MemorySegment m = r.memory();
    Lock reported = held.orElse(requested);
    int type =
        held.isEmpty()
            ? FuseLockRequest.UNLOCK
            : reported.exclusive() ? FuseLockRequest.WRITE : FuseLockRequest.READ;
    FuseLockRequest.writeReply(
        m, FuseRequest.REPLY_BODY, reported.start(), reported.end(), type, reported.pid());
    r.reply(FuseLockRequest.REPLY_BYTES);
  }
}

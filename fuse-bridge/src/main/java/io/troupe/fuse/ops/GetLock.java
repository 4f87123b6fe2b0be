package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.locks.Lock;
import io.troupe.fuse.protocol.LockIn;
import io.troupe.fuse.transport.FuseRequest;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/** GETLK: finds a lock that conflicts with the given one. */
final class GetLock implements FuseOperation {
  private final FuseSession session;

  GetLock(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    MemorySegment m = r.memory();
    if (!SetLock.isValid(m, r.body())) {
      r.fail(Errno.EINVAL);
      return;
    }
    Lock wanted = SetLock.lock(m, r.body());
    r.replyWhenDone(
        session.fs().locks().conflict(r.nodeId(), wanted),
        (request, held) -> reply(request, wanted, held));
  }

  private static void reply(FuseRequest r, Lock wanted, Optional<Lock> held) {
    MemorySegment m = r.memory();
    Lock shown = held.orElse(wanted);
    int type = held.isEmpty() ? LockIn.UNLOCK : shown.exclusive() ? LockIn.WRITE : LockIn.READ;
    LockIn.writeReply(m, FuseRequest.REPLY_BODY, shown.start(), shown.end(), type, shown.pid());
    r.reply(LockIn.REPLY_BYTES);
  }
}

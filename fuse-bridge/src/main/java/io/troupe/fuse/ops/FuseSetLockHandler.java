package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.fuse.protocol.FuseLockRequest;
import io.troupe.fuse.transport.FuseRequest;
import java.lang.foreign.MemorySegment;

/** SETLK and SETLKW: acquires or releases a lock. SETLKW blocks while there is a conflict. */
final class FuseSetLockHandler implements FuseOpcodeHandler {
  private final FuseSession session;
  private final boolean waits;

  FuseSetLockHandler(FuseSession session, boolean waits) {
    this.session = session;
    this.waits = waits;
  }

  /** Decodes the lock in a request. */
  static Lock lock(MemorySegment m, long body) {
    return new Lock(
        new LockOwner(0, FuseLockRequest.owner(m, body), FuseLockRequest.isFlock(m, body)),
        FuseLockRequest.handle(m, body),
        FuseLockRequest.type(m, body) == FuseLockRequest.WRITE,
        FuseLockRequest.start(m, body),
        FuseLockRequest.end(m, body),
        FuseLockRequest.pid(m, body));
  }

  static boolean isValid(MemorySegment m, long body) {
    return FuseLockRequest.start(m, body) >= 0
        && FuseLockRequest.end(m, body) >= FuseLockRequest.start(m, body)
        && FuseLockRequest.type(m, body) >= FuseLockRequest.READ
        && FuseLockRequest.type(m, body) <= FuseLockRequest.UNLOCK;
  }

  @Override
  public void handle(FuseRequest r) {
    MemorySegment m = r.memory();
    if (!isValid(m, r.body())) {
      r.fail(Errno.EINVAL);
      return;
    }
    Lock lock = lock(m, r.body());
    if (FuseLockRequest.type(m, r.body()) == FuseLockRequest.UNLOCK) {
      r.replyWhenDone(
          session.handover().unlock(r.nodeId(), lock.owner(), lock.start(), lock.end()),
          FuseReplyWriter.DONE);
    } else {
      session.locking().set(r, lock, waits);
    }
  }
}

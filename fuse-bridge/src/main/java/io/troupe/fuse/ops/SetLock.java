package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.fuse.protocol.LockIn;
import io.troupe.fuse.transport.FuseRequest;
import java.lang.foreign.MemorySegment;

/** SETLK and SETLKW: acquires or releases a lock. SETLKW blocks while there is a conflict. */
final class SetLock implements FuseOperation {
  private final FuseSession session;
  private final boolean waits;

  SetLock(FuseSession session, boolean waits) {
    this.session = session;
    this.waits = waits;
  }

  /** Decodes the lock in a request. */
  static Lock lock(MemorySegment m, long body) {
    return new Lock(
        new LockOwner(0, LockIn.owner(m, body), LockIn.isFlock(m, body)),
        LockIn.handle(m, body),
        LockIn.type(m, body) == LockIn.WRITE,
        LockIn.start(m, body),
        LockIn.end(m, body),
        LockIn.pid(m, body));
  }

  static boolean isValid(MemorySegment m, long body) {
    return LockIn.start(m, body) >= 0
        && LockIn.end(m, body) >= LockIn.start(m, body)
        && LockIn.type(m, body) >= LockIn.READ
        && LockIn.type(m, body) <= LockIn.UNLOCK;
  }

  @Override
  public void handle(FuseRequest r) {
    MemorySegment m = r.memory();
    if (!isValid(m, r.body())) {
      r.fail(Errno.EINVAL);
      return;
    }
    Lock lock = lock(m, r.body());
    if (LockIn.type(m, r.body()) == LockIn.UNLOCK) {
      r.replyWhenDone(
          session.handover().unlock(r.nodeId(), lock.owner(), lock.start(), lock.end()),
          FuseReplyWriter.DONE);
    } else {
      session.locking().set(r, lock, waits);
    }
  }
}

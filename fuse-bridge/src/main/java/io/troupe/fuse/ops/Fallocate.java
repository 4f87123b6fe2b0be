package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.protocol.FallocateIn;
import io.troupe.fuse.transport.Request;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * FALLOCATE: fallocate(2), except for the flags that shift data. Without this operation, libc would
 * write a byte to each block, one request at a time. No space is reserved, so a zeroed range is a
 * hole.
 */
final class Fallocate implements Operation {
  private static final int ROOT = 0;
  private static final int TAKES_CONTENT = FallocateIn.PUNCH_HOLE | FallocateIn.ZERO_RANGE;

  private final Session session;

  Fallocate(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    MemorySegment m = r.memory();
    long body = r.body();
    int mode = FallocateIn.mode(m, body);
    int takes = mode & TAKES_CONTENT;
    if ((mode & ~(TAKES_CONTENT | FallocateIn.KEEP_SIZE)) != 0 || takes == TAKES_CONTENT) {
      r.fail(Errno.EOPNOTSUPP);
      return;
    }
    long inode = r.nodeId();
    long handle = FallocateIn.handle(m, body);
    long offset = FallocateIn.offset(m, body);
    long length = FallocateIn.length(m, body);
    boolean keepsSize = (mode & FallocateIn.KEEP_SIZE) != 0 || takes == FallocateIn.PUNCH_HOLE;
    boolean kills = r.uid() != ROOT; // like WRITE, which has a flag for this
    CompletionStage<Result<Done>> reached =
        takes != 0 && keepsSize
            ? CompletableFuture.completedFuture(Result.ok(Done.DONE))
            : session.fs().allocate(handle, offset, length, keepsSize, kills);
    r.answer(
        takes == 0
            ? reached
            : reached.thenCompose(
                done ->
                    done instanceof Result.Failed<Done>
                        ? CompletableFuture.completedFuture(done)
                        : session.fs().punch(handle, offset, length, kills)),
        (request, done) -> {
          session.bequest().written(handle);
          if (!keepsSize) {
            session.attributes().written(inode, offset + length);
            session.kernel().sizes().written(inode, request.pid(), offset, offset + length, false);
          }
          if (kills && session.attributes().withoutPrivileges(inode, false)) {
            request.invalidateAttributes(inode);
          }
          request.replyDone();
        });
  }
}

package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.protocol.FuseFallocateRequest;
import io.troupe.fuse.transport.FuseRequest;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * FALLOCATE: fallocate(2), except for the flags that shift data. Without this operation, libc would
 * write a byte to each block, one request at a time. No space is reserved, so a zeroed range is a
 * hole.
 */
final class FuseFallocateHandler implements FuseOpcodeHandler {
  private static final int ROOT = 0;
  private static final int ZEROING_FLAGS =
      FuseFallocateRequest.PUNCH_HOLE | FuseFallocateRequest.ZERO_RANGE;

  private final FuseSession session;

  FuseFallocateHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    MemorySegment m = r.memory();
    long body = r.body();
    int mode = FuseFallocateRequest.mode(m, body);
    int zeroing = mode & ZEROING_FLAGS;
    if ((mode & ~(ZEROING_FLAGS | FuseFallocateRequest.KEEP_SIZE)) != 0
        || zeroing == ZEROING_FLAGS) {
      r.fail(Errno.EOPNOTSUPP);
      return;
    }
    long inode = r.nodeId();
    long handle = FuseFallocateRequest.handle(m, body);
    long offset = FuseFallocateRequest.offset(m, body);
    long length = FuseFallocateRequest.length(m, body);
    boolean keepsSize =
        (mode & FuseFallocateRequest.KEEP_SIZE) != 0 || zeroing == FuseFallocateRequest.PUNCH_HOLE;
    boolean killsPrivileges = r.uid() != ROOT; // like WRITE, which has a flag for this
    CompletionStage<Result<Done>> allocated =
        zeroing != 0 && keepsSize
            ? CompletableFuture.completedFuture(Result.ok(Done.DONE))
            : session.fs().allocate(handle, offset, length, keepsSize, killsPrivileges);
    r.replyWhenDone(
        zeroing == 0
            ? allocated
            : allocated.thenCompose(
                done ->
                    done instanceof Result.Failed<Done>
                        ? CompletableFuture.completedFuture(done)
                        : session.fs().punch(handle, offset, length, killsPrivileges)),
        (request, done) -> {
          session.handover().written(handle);
          if (!keepsSize) {
            session.attributes().written(inode, offset + length);
            session.kernel().sizes().written(inode, request.pid(), offset, offset + length, false);
          }
          if (killsPrivileges && session.attributes().clearPrivileges(inode, false)) {
            request.invalidateAttributes(inode);
          }
          request.replyDone();
        });
  }
}

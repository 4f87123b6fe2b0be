package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.LockOwner;
import io.troupe.fuse.protocol.FuseFileHandleRequest;
import io.troupe.fuse.transport.FuseRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** FLUSH: close(2) of a descriptor; its data is synced as the volume's durability requires. */
final class FuseFlushHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseFlushHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    long inode = r.nodeId();
    LockOwner owner =
        new LockOwner(0, FuseFileHandleRequest.lockOwner(r.memory(), r.body()), false);
    long handle = FuseFileHandleRequest.handle(r.memory(), r.body());
    CompletionStage<Result<Done>> flushed = session.fs().flush(handle);
    // On a coherent mount, reads wait for the page drop themselves, so it need not tie up this
    // request's buffer.
    CompletionStage<Void> dropped =
        session.kernel().isCoherent()
            ? CompletableFuture.completedFuture(null)
            : session.pageInvalidator().whenDropped(inode);
    // Unlock after the flush, so that the next lock holder sees the data.
    r.replyWhenDone(
        flushed
            .thenCombine(
                dropped, (result, none) -> session.syncErrors().peek(handle).orElse(result))
            .thenCompose(
                result ->
                    session
                        .handover()
                        .unlock(inode, owner, 0, Long.MAX_VALUE)
                        .thenApply(x -> result)),
        FuseReplyWriter.DONE);
  }
}

package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.protocol.FuseSeekRequest;
import io.troupe.fuse.transport.FuseRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** LSEEK: finds the next hole or data, which lets cp(1) and others skip holes. */
final class FuseSeekHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseSeekHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    int whence = FuseSeekRequest.whence(r.memory(), r.body());
    if (whence != FuseSeekRequest.DATA && whence != FuseSeekRequest.HOLE) {
      r.fail(Errno.EINVAL);
      return;
    }
    long handle = FuseSeekRequest.handle(r.memory(), r.body());
    long offset = FuseSeekRequest.offset(r.memory(), r.body());
    r.replyWhenDone(
        flushMappedPages(r, offset)
            .thenCompose(none -> session.fs().seek(handle, offset, whence == FuseSeekRequest.HOLE)),
        (request, found) -> {
          FuseSeekRequest.writeReply(request.memory(), FuseRequest.REPLY_BODY, found);
          request.reply(FuseSeekRequest.REPLY_BYTES);
        });
  }

  /**
   * Makes the kernel write back dirty mapped pages by invalidating them. It does not do so before
   * LSEEK, so they would look like holes.
   */
  private CompletionStage<Void> flushMappedPages(FuseRequest r, long offset) {
    long inode = r.nodeId();
    if (!session.handles().mayBeMapped(inode)) {
      return CompletableFuture.completedFuture(null);
    }
    session.pageInvalidator().drop(inode, Math.max(0, offset));
    return session.pageInvalidator().whenDropped(inode);
  }
}

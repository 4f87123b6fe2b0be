package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.protocol.SeekIn;
import io.troupe.fuse.transport.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** LSEEK: the next hole or the next content; cp(1) and others copy no holes then. */
final class Seek implements Operation {
  private final Session session;

  Seek(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    int whence = SeekIn.whence(r.memory(), r.body());
    if (whence != SeekIn.DATA && whence != SeekIn.HOLE) {
      r.fail(Errno.EINVAL);
      return;
    }
    long handle = SeekIn.handle(r.memory(), r.body());
    long offset = SeekIn.offset(r.memory(), r.body());
    r.answer(
        written(r, offset)
            .thenCompose(none -> session.fs().seek(handle, offset, whence == SeekIn.HOLE)),
        (request, found) -> {
          SeekIn.writeReply(request.memory(), Request.REPLY_BODY, found);
          request.reply(SeekIn.REPLY_BYTES);
        });
  }

  /**
   * The kernel asks without writing what programs have changed in mappings, which would be taken
   * for a hole. It writes that before it drops pages.
   */
  private CompletionStage<Void> written(Request r, long offset) {
    long inode = r.nodeId();
    if (!session.openFiles().mayBeMapped(inode)) {
      return CompletableFuture.completedFuture(null);
    }
    session.pageDrops().drop(inode, Math.max(0, offset));
    return session.pageDrops().dropped(inode);
  }
}

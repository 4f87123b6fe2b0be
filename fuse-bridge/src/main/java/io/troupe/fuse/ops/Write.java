package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.protocol.WriteIn;
import io.troupe.fuse.transport.Request;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** WRITE: straight from the request. */
final class Write implements Operation {
  private final Session session;

  Write(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    MemorySegment m = r.memory();
    long payload = r.body() + WriteIn.BYTES;
    long offset = WriteIn.offset(m, r.body());
    int size = WriteIn.size(m, r.body());
    if (size < 0 || payload + size > r.end()) {
      r.fail(Errno.EINVAL);
      return;
    }
    long handle = WriteIn.handle(m, r.body());
    MemorySegment source = m.asSlice(payload, size);
    boolean kills = WriteIn.killsPrivileges(m, r.body());
    long inode = r.nodeId();
    boolean takesSetGid =
        kills && session.attributes().last(inode).filter(a -> takesSetGid(r, a)).isPresent();
    if (WriteIn.appends(m, r.body())) {
      r.answer(
          session
              .kernel()
              .pages()
              .writing(
                  inode,
                  () ->
                      withoutSetGid(
                          inode, takesSetGid, () -> session.fs().append(handle, source, kills))),
          (request, at) -> replyAppended(request, handle, offset, at, size, kills, takesSetGid));
    } else {
      boolean isSynchronous = WriteIn.isSynchronous(m, r.body());
      r.answer(
          session
              .kernel()
              .pages()
              .writing(
                  inode,
                  () ->
                      withoutSetGid(
                          inode,
                          takesSetGid,
                          () ->
                              isSynchronous
                                  ? session.fs().writeThrough(handle, offset, source, kills)
                                  : session.fs().write(handle, offset, source, kills))),
          (request, written) -> reply(request, handle, offset, written, kills, takesSetGid));
    }
  }

  private static boolean takesSetGid(Request r, Attributes a) {
    return Arguments.hasSetGidAlone(a.mode()) && Stranger.of(r).takesSetGid(a);
  }

  /** What the file system takes away by itself does not depend on who writes; this does. */
  private <T> CompletionStage<Result<T>> withoutSetGid(
      long inode, boolean takesSetGid, Supplier<CompletionStage<Result<T>>> write) {
    if (!takesSetGid) {
      return write.get();
    }
    return session
        .fs()
        .setAttributes(inode, AttributeChange.NONE.withClearSetGid())
        .thenCompose(
            taken ->
                taken instanceof Result.Failed<Attributes> f
                    ? CompletableFuture.completedFuture(f.as())
                    : write.get());
  }

  /**
   * Where another client has changed the size, the kernel has the bytes in the wrong place, and
   * will have until it is told: it asks for no size before it appends. A close waits until it
   * knows.
   */
  private void replyAppended(
      Request r, long handle, long offset, long at, int size, boolean kills, boolean takesSetGid) {
    if (at != offset) {
      session.pageDrops().drop(r.nodeId(), Math.min(at, offset));
    }
    reply(r, handle, at, size, kills, takesSetGid);
  }

  private void reply(
      Request r, long handle, long offset, int written, boolean kills, boolean takesSetGid) {
    long inode = r.nodeId();
    session.bequest().written(handle);
    session.attributes().written(inode, offset + written);
    if (kills && session.attributes().withoutPrivileges(inode, takesSetGid)) {
      r.invalidateAttributes(inode);
    }
    WriteIn.writeReply(r.memory(), Request.REPLY_BODY, written);
    r.reply(WriteIn.REPLY_BYTES);
  }
}

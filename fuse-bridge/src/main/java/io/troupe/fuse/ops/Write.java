package io.troupe.fuse.ops;

import io.troupe.actors.access.Steps;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.protocol.WriteIn;
import io.troupe.fuse.transport.Request;
import io.troupe.gateway.succession.Memo;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** WRITE: writes directly from the request buffer. */
final class Write implements Operation {
  private final Session session;
  private final DirectWrites direct;

  Write(Session session) {
    this.session = session;
    direct = new DirectWrites(session);
  }

  @Override
  public void handle(Request r) {
    MemorySegment m = r.memory();
    long payload = r.body() + WriteIn.BYTES;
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
    Memo memo = Memo.ofCall();
    Supplier<CompletionStage<Result<Long>>> write =
        () -> withoutSetGid(r, memo, takesSetGid, () -> store(r, memo, source, kills));
    boolean isDirect = WriteIn.bypassesCache(m, r.body()) && session.openFiles().isDirect(handle);
    r.answer(
        isDirect ? direct.run(r, write) : session.kernel().pages().writing(inode, write),
        (request, at) -> reply(request, at, isDirect, takesSetGid));
  }

  /** Yields the offset at which the data was written. */
  private CompletionStage<Result<Long>> store(
      Request r, Memo memo, MemorySegment source, boolean kills) {
    MemorySegment m = r.memory();
    long handle = WriteIn.handle(m, r.body());
    long offset = WriteIn.offset(m, r.body());
    if (!WriteIn.appends(m, r.body())) {
      CompletionStage<Result<Integer>> written =
          WriteIn.isSynchronous(m, r.body())
              ? session.fs().writeThrough(handle, offset, source, kills)
              : session.fs().write(handle, offset, source, kills);
      return written.thenApply(
          result -> result instanceof Result.Failed<Integer> f ? f.<Long>as() : Result.ok(offset));
    }
    Supplier<CompletionStage<Result<Long>>> append =
        () -> memo.during(() -> session.fs().append(handle, source, kills));
    if (!WriteIn.hasDirectFlag(m, r.body())) {
      return append.get();
    }
    return Steps.then(
        Memo.NONE.during(() -> session.fs().getAttributes(r.nodeId())),
        file -> session.appends().inOrder(handle, file, offset, (int) source.byteSize(), append));
  }

  private static boolean takesSetGid(Request r, Attributes a) {
    return Arguments.hasSetGidAlone(a.mode()) && Stranger.of(r).takesSetGid(a);
  }

  /**
   * Clears setgid first if that depends on the caller. The file system handles the other cases
   * itself.
   */
  private <T> CompletionStage<Result<T>> withoutSetGid(
      Request r, Memo memo, boolean takesSetGid, Supplier<CompletionStage<Result<T>>> write) {
    if (!takesSetGid) {
      return write.get();
    }
    // The request's idempotency record belongs to the append.
    AttributeChange change = AttributeChange.NONE.withClearSetGid();
    return Steps.then(
        memo.blank().during(() -> session.fs().setAttributes(r.nodeId(), change)),
        a -> write.get());
  }

  private void reply(Request r, long at, boolean isDirect, boolean takesSetGid) {
    MemorySegment m = r.memory();
    long inode = r.nodeId();
    long offset = WriteIn.offset(m, r.body());
    int written = WriteIn.size(m, r.body());
    boolean kills = WriteIn.killsPrivileges(m, r.body());
    if (at != offset && !isDirect) {
      // Another client has changed the size, so the kernel has cached the data in the wrong place.
      session.pageDrops().drop(inode, Math.min(at, offset));
    }
    session.bequest().written(WriteIn.handle(m, r.body()));
    session.attributes().written(inode, Math.min(at, offset) + written);
    session
        .kernel()
        .sizes()
        .written(inode, r.pid(), offset, offset + written, at == offset && !isDirect);
    if (kills && session.attributes().withoutPrivileges(inode, takesSetGid)) {
      r.invalidateAttributes(inode);
    }
    WriteIn.writeReply(r.memory(), Request.REPLY_BODY, written);
    r.reply(WriteIn.REPLY_BYTES);
  }
}

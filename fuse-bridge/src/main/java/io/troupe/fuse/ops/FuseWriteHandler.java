package io.troupe.fuse.ops;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.cache.FileAccess;
import io.troupe.fuse.cache.KernelPageCacheTracker;
import io.troupe.fuse.protocol.FuseWriteRequest;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.fs.WriteMode;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** WRITE: writes directly from the request buffer. */
final class FuseWriteHandler implements FuseOpcodeHandler {
  private final FuseSession session;
  private final DirectIoWriteSideEffects direct;

  FuseWriteHandler(FuseSession session) {
    this.session = session;
    direct = new DirectIoWriteSideEffects(session);
  }

  @Override
  public void handle(FuseRequest r) {
    MemorySegment m = r.memory();
    long payload = r.body() + FuseWriteRequest.BYTES;
    int size = FuseWriteRequest.size(m, r.body());
    if (size < 0 || payload + size > r.end()) {
      r.fail(Errno.EINVAL);
      return;
    }
    long handle = FuseWriteRequest.handle(m, r.body());
    MemorySegment source = m.asSlice(payload, size);
    boolean killsPrivileges = FuseWriteRequest.killsPrivileges(m, r.body());
    long inode = r.nodeId();
    boolean clearsSetGid =
        killsPrivileges
            && session.attributes().last(inode).filter(a -> clearsSetGid(r, a)).isPresent();
    IdempotencyRecord idempotency = IdempotencyRecord.ofCall();
    Supplier<CompletionStage<Result<Long>>> write =
        () -> withoutSetGid(r, clearsSetGid, () -> store(r, idempotency, source, killsPrivileges));
    boolean isDirect =
        FuseWriteRequest.bypassesCache(m, r.body()) && session.handles().isDirect(handle);
    r.replyWhenDone(
        isDirect ? direct.run(r, write) : throughPageCache(r, write),
        (request, at) -> reply(request, at, isDirect, clearsSetGid));
  }

  private <T> CompletionStage<T> throughPageCache(
      FuseRequest r, Supplier<CompletionStage<T>> write) {
    MemorySegment m = r.memory();
    KernelPageCacheTracker pages = session.kernel().pages();
    if (FuseWriteRequest.bypassesCache(m, r.body()) || FuseWriteRequest.isWriteBack(m, r.body())) {
      return pages.trackWrite(r.nodeId(), write);
    }
    long offset = FuseWriteRequest.offset(m, r.body());
    FileAccess access =
        new FileAccess(r.pid(), offset, offset + FuseWriteRequest.size(m, r.body()));
    // Where a new mtime makes the kernel drop the pages, evicting them earlier costs nothing.
    boolean evicts = session.cachePolicy().dropChangedPages();
    // A file of unknown size may end in the last page.
    long oldSize =
        session.attributes().last(r.nodeId()).map(Attributes::sizeBytes).orElse(access.end() - 1);
    return pages.trackCachedWrite(r.nodeId(), access, oldSize, evicts, write);
  }

  /** Yields the offset at which the data was written. */
  private CompletionStage<Result<Long>> store(
      FuseRequest r, IdempotencyRecord idempotency, MemorySegment source, boolean killsPrivileges) {
    MemorySegment m = r.memory();
    long handle = FuseWriteRequest.handle(m, r.body());
    long offset = FuseWriteRequest.offset(m, r.body());
    if (!FuseWriteRequest.appends(m, r.body())) {
      return writeAtOffset(r, source, killsPrivileges)
          .thenApply(
              result ->
                  result instanceof Result.Failed<Integer> f ? f.<Long>as() : Result.ok(offset));
    }
    Supplier<CompletionStage<Result<Long>>> append =
        () ->
            idempotency.during(
                () -> session.fs().append(handle, source, killsPrivileges, modeOf(r)));
    if (!FuseWriteRequest.hasDirectFlag(m, r.body())) {
      return append.get();
    }
    return AsyncResultCombinators.then(
        IdempotencyRecord.NONE.during(() -> session.fs().getAttributes(r.nodeId())),
        file -> session.appends().inOrder(handle, file, offset, (int) source.byteSize(), append));
  }

  private CompletionStage<Result<Integer>> writeAtOffset(
      FuseRequest r, MemorySegment source, boolean killsPrivileges) {
    MemorySegment m = r.memory();
    long handle = FuseWriteRequest.handle(m, r.body());
    long offset = FuseWriteRequest.offset(m, r.body());
    return switch (modeOf(r)) {
      case THROUGH -> session.fs().writeThrough(handle, offset, source, killsPrivileges);
      case BEFORE_SYNC -> session.fs().writeBeforeSync(handle, offset, source, killsPrivileges);
      case BACK -> session.fs().write(handle, offset, source, killsPrivileges);
    };
  }

  private static WriteMode modeOf(FuseRequest r) {
    if (FuseWriteRequest.syncsData(r.memory(), r.body())) {
      return WriteMode.BEFORE_SYNC;
    }
    return FuseWriteRequest.hasDirectFlag(r.memory(), r.body())
        ? WriteMode.THROUGH
        : WriteMode.BACK;
  }

  private static boolean clearsSetGid(FuseRequest r, Attributes a) {
    return FuseRequestArguments.isSetGidWithoutGroupExecute(a.mode())
        && SetGidClearingPolicy.of(r).clearsSetGid(a);
  }

  /**
   * Clears setgid first if that depends on the caller. The file system handles the other cases
   * itself.
   */
  private <T> CompletionStage<Result<T>> withoutSetGid(
      FuseRequest r, boolean clearsSetGid, Supplier<CompletionStage<Result<T>>> write) {
    if (!clearsSetGid) {
      return write.get();
    }
    AttributeChange change = AttributeChange.NONE.withClearSetGid();
    return AsyncResultCombinators.then(
        session.setAttributesAs(r.uid(), r.nodeId(), change), a -> write.get());
  }

  private void reply(FuseRequest r, long at, boolean isDirect, boolean clearsSetGid) {
    MemorySegment m = r.memory();
    long inode = r.nodeId();
    long offset = FuseWriteRequest.offset(m, r.body());
    int written = FuseWriteRequest.size(m, r.body());
    boolean killsPrivileges = FuseWriteRequest.killsPrivileges(m, r.body());
    if (at != offset && !isDirect) {
      // Another client has changed the size, so the kernel has cached the data in the wrong place.
      session.pageInvalidator().drop(inode, Math.min(at, offset));
    }
    session.handover().written(FuseWriteRequest.handle(m, r.body()));
    session.attributes().written(inode, Math.min(at, offset) + written);
    session
        .kernel()
        .sizes()
        .written(inode, r.pid(), offset, offset + written, at == offset && !isDirect);
    if (killsPrivileges && session.attributes().clearPrivileges(inode, clearsSetGid)) {
      r.invalidateAttributes(inode);
    }
    FuseWriteRequest.writeReply(r.memory(), FuseRequest.REPLY_BODY, written);
    r.reply(FuseWriteRequest.REPLY_BYTES);
  }
}

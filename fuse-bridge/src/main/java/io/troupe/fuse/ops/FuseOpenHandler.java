package io.troupe.fuse.ops;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.protocol.FuseOpenReply;
import io.troupe.fuse.protocol.FuseOpenRequest;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** OPEN: opens a regular file, and truncates it in the same request for O_TRUNC. */
final class FuseOpenHandler implements FuseOpcodeHandler {
  private final FuseSession session;
  private final FuseOpenCreateSteps fileOpenSupport;

  FuseOpenHandler(FuseSession session) {
    this.session = session;
    fileOpenSupport = new FuseOpenCreateSteps(session);
  }

  @Override
  public void handle(FuseRequest r) {
    int flags = FuseOpenRequest.flags(r.memory(), r.body());
    boolean truncates = FuseOpenRequest.truncates(flags);
    int thread = r.pid();
    long inode = r.nodeId();
    CompletionStage<Result<Done>> allowed = session.fs().mayOpen(inode, r.uid(), rights(flags));
    CompletionStage<Result<OpenedFile>> opened =
        allowed.thenCompose(
            authorization ->
                authorization instanceof Result.Failed<Done> f
                    ? CompletableFuture.completedFuture(f.<OpenedFile>as())
                    : open(inode, thread));
    if (truncates) {
      IdempotencyRecord idempotency = IdempotencyRecord.ofCall();
      opened = opened.thenCompose(file -> idempotency.during(() -> truncated(file)));
    }
    if (truncates && FuseOpenRequest.killsPrivileges(r.memory(), r.body())) {
      SetGidClearingPolicy caller = SetGidClearingPolicy.of(r);
      opened = opened.thenCompose(file -> fileOpenSupport.clearPrivileges(file, caller));
    }
    r.replyWhenDone(opened, (request, file) -> reply(request, file, flags));
  }

  private static int rights(int flags) {
    int read =
        FuseOpenRequest.isReadOnly(flags) || FuseOpenRequest.isReadWrite(flags)
            ? PermissionBits.READ
            : 0;
    return FuseOpenRequest.isReadOnly(flags) && !FuseOpenRequest.truncates(flags)
        ? read
        : read | PermissionBits.WRITE;
  }

  private CompletionStage<Result<OpenedFile>> open(long inode, int thread) {
    Optional<OpenedFile> held = session.preopener().take(thread, inode);
    return held.isPresent()
        ? fileOpenSupport.refreshAttributes(held.get())
        : session.fs().open(inode, false).thenCompose(file -> unlessStale(file, thread));
  }

  private CompletionStage<Result<OpenedFile>> unlessStale(Result<OpenedFile> opened, int thread) {
    return opened instanceof Result.Ok<OpenedFile>(OpenedFile file)
            && session.isStale(file.attributes(), thread)
        ? fileOpenSupport.releaseAndFail(file, Errno.ESTALE, "")
        : CompletableFuture.completedFuture(opened);
  }

  /** Truncates the file. This must follow the check that the inode is not stale. */
  private CompletionStage<Result<OpenedFile>> truncated(Result<OpenedFile> opened) {
    return opened instanceof Result.Ok<OpenedFile>(OpenedFile file)
        ? fileOpenSupport.truncated(file)
        : CompletableFuture.completedFuture(opened);
  }

  private void reply(FuseRequest r, OpenedFile file, int flags) {
    boolean isRead =
        FuseOpenRequest.updatesAccessTime(flags) && session.accessTimes().onRead(file.attributes());
    boolean hasStaleAttributes =
        session.kernel().isCoherent()
            ? isRead && session.kernel().attributes().areValid(r.nodeId())
            : isRead || !session.attributes().matchesReported(file.attributes());
    if (hasStaleAttributes) {
      r.invalidateAttributes(r.nodeId());
    }
    int granted = fileOpenSupport.register(r, file, flags);
    if ((granted & FuseOpenReply.KEEP_CACHE) == 0
        && FuseOpenRequest.isReadOnly(flags)
        && fillPages(r, file)) {
      granted |= FuseOpenReply.KEEP_CACHE;
    }
    FuseOpenReply.write(r.memory(), FuseRequest.REPLY_BODY, file.handle(), granted);
    if (!r.reply(FuseOpenReply.BYTES)) {
      fileOpenSupport.releaseUndelivered(file);
    }
  }

  /**
   * Gives prefetched content to the kernel, which saves the READ. The kernel must know the current
   * size, or old pages beyond the end of the file would stay.
   */
  private boolean fillPages(FuseRequest r, OpenedFile file) {
    long inode = file.attributes().inode();
    return session.cachePolicy().keepPages()
        && session.cachePolicy().dropChangedPages()
        && session.init().storesPagesSafely()
        && session.kernel().attributes().areValid(inode)
        && session.attributes().matchesReported(file.attributes())
        && session
            .kernel()
            .pages()
            .fill(
                file.attributes(),
                () ->
                    session
                        .fs()
                        .prefetched(file.handle())
                        .map(content -> r.storePages(inode, content))
                        .orElse(false));
  }
}

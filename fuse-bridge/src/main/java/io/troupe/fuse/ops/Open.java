package io.troupe.fuse.ops;

import io.troupe.actors.access.AccessBits;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.protocol.OpenIn;
import io.troupe.fuse.protocol.OpenOut;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.succession.Memo;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** OPEN: opens a regular file, and truncates it in the same request for O_TRUNC. */
final class Open implements FuseOperation {
  private final FuseSession session;
  private final FileOpenSupport fileOpenSupport;

  Open(FuseSession session) {
    this.session = session;
    fileOpenSupport = new FileOpenSupport(session);
  }

  @Override
  public void handle(FuseRequest r) {
    int flags = OpenIn.flags(r.memory(), r.body());
    boolean truncates = OpenIn.truncates(flags);
    int thread = r.pid();
    long inode = r.nodeId();
    CompletionStage<Result<Done>> allowed = session.fs().mayOpen(inode, r.uid(), rights(flags));
    CompletionStage<Result<OpenedFile>> opened =
        allowed.thenCompose(
            may ->
                may instanceof Result.Failed<Done> f
                    ? CompletableFuture.completedFuture(f.<OpenedFile>as())
                    : open(inode, thread));
    if (truncates) {
      Memo memo = Memo.ofCall();
      opened = opened.thenCompose(file -> memo.during(() -> truncated(file)));
    }
    if (truncates && OpenIn.killsPrivileges(r.memory(), r.body())) {
      SetGidClearingPolicy caller = SetGidClearingPolicy.of(r);
      opened = opened.thenCompose(file -> fileOpenSupport.clearPrivileges(file, caller));
    }
    r.replyWhenDone(opened, (request, file) -> reply(request, file, flags));
  }

  private static int rights(int flags) {
    int read = OpenIn.isReadOnly(flags) || OpenIn.isReadWrite(flags) ? AccessBits.READ : 0;
    return OpenIn.isReadOnly(flags) && !OpenIn.truncates(flags) ? read : read | AccessBits.WRITE;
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
        OpenIn.updatesAccessTime(flags) && session.accessTimes().onRead(file.attributes());
    boolean hasStaleAttributes =
        session.kernel().isCoherent()
            ? isRead && session.kernel().attributes().areValid(r.nodeId())
            : isRead || !session.attributes().matchesReported(file.attributes());
    if (hasStaleAttributes) {
      r.invalidateAttributes(r.nodeId());
    }
    int granted = fileOpenSupport.register(r, file, flags);
    if ((granted & OpenOut.KEEP_CACHE) == 0 && OpenIn.isReadOnly(flags) && fillPages(r, file)) {
      granted |= OpenOut.KEEP_CACHE;
    }
    OpenOut.write(r.memory(), FuseRequest.REPLY_BODY, file.handle(), granted);
    if (!r.reply(OpenOut.BYTES)) {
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

package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.FuseEntryReply;
import io.troupe.fuse.protocol.FuseInitFlags;
import io.troupe.fuse.protocol.FuseOpenReply;
import io.troupe.fuse.protocol.FuseOpenRequest;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.fs.OpenedFile;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The steps that {@link FuseOpenHandler} and {@link FuseCreateHandler} share. */
final class FuseOpenCreateSteps {
  private final FuseSession session;

  FuseOpenCreateSteps(FuseSession session) {
    this.session = session;
  }

  /**
   * Clears setuid and setgid after a truncating open. Sends a second request only if they are set.
   */
  CompletionStage<Result<OpenedFile>> clearPrivileges(
      Result<OpenedFile> opened, SetGidClearingPolicy caller) {
    return switch (opened) {
      case Result.Ok<OpenedFile>(OpenedFile f)
          when FuseRequestArguments.isPrivileged(f.attributes().mode()) ->
          session
              .setAttributesAs(
                  caller.uid(), f.attributes().inode(), caller.privilegeChange(f.attributes()))
              .thenCompose(changed -> openedAs(f, changed));
      case Result.Ok<OpenedFile> done -> CompletableFuture.completedFuture(done);
      case Result.Failed<OpenedFile> failed -> CompletableFuture.completedFuture(failed);
    };
  }

  /**
   * Refreshes the attributes of a pre-opened file, so that this open sees other clients' later
   * writes.
   */
  CompletionStage<Result<OpenedFile>> refreshAttributes(OpenedFile file) {
    return session
        .fs()
        .getAttributes(file.attributes().inode())
        .thenCompose(now -> openedAs(file, now));
  }

  /** Truncates the file to zero length. */
  CompletionStage<Result<OpenedFile>> truncated(OpenedFile file) {
    return session
        .changed(session.fs().truncate(file.attributes().inode(), 0))
        .thenCompose(result -> openedAs(file, result));
  }

  /** Returns the file with the new attributes, or releases the handle if they are a failure. */
  private CompletionStage<Result<OpenedFile>> openedAs(
      OpenedFile opened, Result<Attributes> changed) {
    return switch (changed) {
      case Result.Ok<Attributes>(Attributes a) ->
          CompletableFuture.completedFuture(Result.ok(new OpenedFile(opened.handle(), a)));
      case Result.Failed<Attributes>(Errno errno, String detail) ->
          releaseAndFail(opened, errno, detail);
    };
  }

  CompletionStage<Result<OpenedFile>> releaseAndFail(
      OpenedFile opened, Errno errno, String detail) {
    return session
        .fs()
        .release(opened.handle())
        .thenApply(released -> Result.failed(errno, detail));
  }

  /** Registers the handle before the kernel gets it, and returns the open flags for the reply. */
  int register(FuseRequest r, OpenedFile opened, int openFlags) {
    session
        .handover()
        .opened(
            opened.handle(),
            opened.attributes().inode(),
            FuseOpenRequest.isReadWrite(openFlags),
            r.id());
    session
        .handles()
        .opened(
            opened.handle(), opened.attributes().inode(), FuseOpenRequest.isReadWrite(openFlags));
    Attributes a = opened.attributes();
    Attributes cached =
        FuseOpenRequest.truncates(openFlags) ? a : session.attributes().last(a.inode()).orElse(a);
    session.kernel().sizes().opened(a.inode(), Optional.of(cached));
    int flags = 0;
    if (FuseOpenRequest.appends(openFlags)
        && (!FuseOpenRequest.isReadWrite(openFlags)
            || session.init().hasNegotiated(FuseInitFlags.DIRECT_IO_ALLOW_MMAP))) {
      // The page cache would split a write, and another mount could append between the parts.
      flags |= FuseOpenReply.DIRECT_IO;
      session.handles().markDirect(opened.handle());
    }
    if (FuseOpenRequest.isReadOnly(openFlags)) {
      // There is nothing to wait for at close. Without FLUSH, such a close releases no fcntl(2)
      // locks before the descriptor's last copy is closed; with it, grep -r takes a fifth longer.
      flags |= FuseOpenReply.NO_FLUSH;
    }
    boolean isUnchanged =
        session.cachePolicy().keepPages()
            && session.pages().opened(opened.attributes(), opened.handle());
    if (session.kernel().pages().opened(opened.attributes(), isUnchanged)) {
      flags |= FuseOpenReply.KEEP_CACHE;
    }
    return flags;
  }

  /** Sends the reply to CREATE or TMPFILE. */
  void reply(FuseRequest r, Name name, OpenedFile file, int flags) {
    FuseReplyWriter.entry(session, r, FuseRequest.REPLY_BODY, name, file.attributes());
    FuseOpenReply.write(
        r.memory(),
        FuseRequest.REPLY_BODY + FuseEntryReply.BYTES,
        file.handle(),
        register(r, file, flags));
    if (!r.reply(FuseEntryReply.BYTES + FuseOpenReply.BYTES)) {
      releaseUndelivered(file);
    }
  }

  /** Releases a handle whose caller was killed before the reply. */
  void releaseUndelivered(OpenedFile opened) {
    var unused = session.release(opened.attributes().inode(), opened.handle());
  }
}

package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.FuseCreateRequest;
import io.troupe.fuse.protocol.FuseOpenRequest;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** CREATE: atomically opens a regular file, creating it if it does not exist. */
final class FuseCreateHandler implements FuseOpcodeHandler {
  private static final int ROOT = 0;

  private final FuseSession session;
  private final FuseOpenCreateSteps fileOpenSupport;

  FuseCreateHandler(FuseSession session) {
    this.session = session;
    fileOpenSupport = new FuseOpenCreateSteps(session);
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = FuseRequestArguments.name(r, FuseCreateRequest.BYTES);
    int flags = FuseCreateRequest.flags(r.memory(), r.body());
    int requestedMode = FuseCreateRequest.mode(r.memory(), r.body());
    int umask = FuseCreateRequest.umask(r.memory(), r.body());
    int permissions = FuseRequestArguments.permissions(requestedMode & ~umask);
    boolean truncates = FuseOpenRequest.truncates(flags);
    // If the key maps the caller to another owner, the file's owner does not identify its creator.
    boolean mustBeNew = r.uid() != ROOT && !session.fs().ownsCreatedFiles(r.uid());
    CompletionStage<Result<OpenedFile>> opened =
        session
            .fs()
            .create(
                r.nodeId(),
                name,
                permissions,
                FuseRequestArguments.creator(r, requestedMode, umask),
                FuseOpenRequest.isExclusive(flags) || mustBeNew,
                false);
    if (!FuseOpenRequest.isExclusive(flags)) {
      int caller = r.uid();
      opened =
          mustBeNew
              ? opened.thenApply(FuseCreateHandler::staleIfExists)
              : opened.thenCompose(file -> staleIfOwnedByOther(file, caller));
    }
    if (truncates) {
      opened =
          opened.thenCompose(
              // the idempotency record belongs to the create
              file -> IdempotencyRecord.NONE.by(r.uid()).during(() -> truncated(file)));
    }
    // A new file keeps the requested mode, including setuid and setgid.
    if (truncates
        && !FuseOpenRequest.isExclusive(flags)
        && FuseCreateRequest.killsPrivileges(r.memory(), r.body())
        && !FuseRequestArguments.isPrivileged(permissions)) {
      SetGidClearingPolicy setGidClearingPolicy = SetGidClearingPolicy.of(r);
      opened =
          opened.thenCompose(file -> fileOpenSupport.clearPrivileges(file, setGidClearingPolicy));
    }
    r.replyWhenDone(opened, (request, file) -> reply(request, name, file, flags));
  }

  /**
   * Fails with ESTALE if another user has created the file meanwhile. The kernel assumes that the
   * file is new and checks no permissions, so it must look the name up again and open it normally.
   */
  private CompletionStage<Result<OpenedFile>> staleIfOwnedByOther(
      Result<OpenedFile> opened, int caller) {
    return opened instanceof Result.Ok<OpenedFile>(OpenedFile file)
            && caller != ROOT
            && file.attributes().uid() != caller
        ? fileOpenSupport.releaseAndFail(
            file, Errno.ESTALE, "the file was created concurrently by another user")
        : CompletableFuture.completedFuture(opened);
  }

  /** ESTALE makes the kernel look the name up again, and check the permissions. */
  private static Result<OpenedFile> staleIfExists(Result<OpenedFile> created) {
    return created instanceof Result.Failed<OpenedFile> f && f.errno() == Errno.EEXIST
        ? Result.failed(Errno.ESTALE, "the file was created concurrently by another client")
        : created;
  }

  /** Truncates the file unless it is empty, as a new file is. */
  private CompletionStage<Result<OpenedFile>> truncated(Result<OpenedFile> opened) {
    return opened instanceof Result.Ok<OpenedFile>(OpenedFile file)
            && file.attributes().sizeBytes() > 0
        ? fileOpenSupport.truncated(file)
        : CompletableFuture.completedFuture(opened);
  }

  private void reply(FuseRequest r, Name name, OpenedFile file, int flags) {
    session.names().reported(r.nodeId(), name, file.attributes());
    if (FuseOpenRequest.isExclusive(flags)) {
      session.createdFiles().created(file.attributes().inode());
    }
    fileOpenSupport.reply(r, name, file, flags);
  }
}

package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.transport.FuseRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The steps for removing a name that {@link FuseUnlinkHandler}, {@link FuseRmDirHandler} and {@link
 * FuseRenameHandler} share.
 */
final class DentryRemovalSteps {
  private final FuseSession session;

  DentryRemovalSteps(FuseSession session) {
    this.session = session;
  }

  /** Returns the cached attributes of a name's inode. Must be called before the removal. */
  Optional<Attributes> target(long directory, Name name) {
    return session
        .names()
        .last(directory, name)
        .map(a -> session.attributes().last(a.inode()).orElse(a));
  }

  /** Replies when the name is gone. */
  void answer(FuseRequest r, Name name, Supplier<CompletionStage<Result<Done>>> removal) {
    Optional<Attributes> target = target(r.nodeId(), name);
    r.replyWhenDone(
        staleIfDirectoryGone(r.nodeId(), removal.get()),
        (request, done) -> {
          target.ifPresent(this::removed);
          session.kernel().names().removed(request.nodeId(), name);
          request.replyDone();
        });
  }

  void removed(Attributes target) {
    if (!target.isDirectory() && target.nlink() > 1) {
      // The kernel may remove the next link without fetching the attributes again.
      session.attributes().reported(target.withLinks(target.nlink() - 1));
      return;
    }
    session.removed().removed(target, FileTime.of(session.clock().instant()));
  }

  /**
   * Turns ENOENT into ESTALE if the directory itself is gone, so that the kernel looks up its
   * replacement.
   */
  CompletionStage<Result<Done>> staleIfDirectoryGone(
      long directory, CompletionStage<Result<Done>> outcome) {
    return outcome.thenCompose(
        result ->
            result instanceof Result.Failed<Done> f && f.errno() == Errno.ENOENT
                ? session
                    .fs()
                    .getAttributes(directory)
                    .thenApply(found -> isGone(found) ? Result.failed(Errno.ESTALE) : result)
                : CompletableFuture.completedFuture(result));
  }

  private static boolean isGone(Result<Attributes> directory) {
    return directory instanceof Result.Failed<Attributes> f
        && (f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE);
  }
}

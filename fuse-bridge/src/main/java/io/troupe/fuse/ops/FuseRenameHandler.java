package io.troupe.fuse.ops;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;
import io.troupe.fuse.cache.KernelDentryCacheTracker;
import io.troupe.fuse.protocol.FuseRenameRequest;
import io.troupe.fuse.transport.FuseRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** RENAME: without flags. */
final class FuseRenameHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseRenameHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    execute(session, r, FuseRenameRequest.BYTES, RenameMode.REPLACE);
  }

  static void execute(FuseSession session, FuseRequest r, int namesAt, RenameMode mode) {
    long newParent = r.inodeOf(FuseRenameRequest.newDirectory(r.memory(), r.body()));
    Name name = FuseRequestArguments.name(r, namesAt);
    Name newName = FuseRequestArguments.secondName(r, namesAt, name);
    DentryRemovalSteps entryRemovalSupport = new DentryRemovalSteps(session);
    Optional<Attributes> moved = entryRemovalSupport.target(r.nodeId(), name);
    Optional<Attributes> target = entryRemovalSupport.target(newParent, newName);
    KernelDentryCacheTracker dentries = session.kernel().names();
    var forward = dentries.beforeRename(r.nodeId(), name, newParent, newName);
    Supplier<CompletableFuture<Void>> reverse =
        mode == RenameMode.EXCHANGE
            ? dentries.beforeRename(newParent, newName, r.nodeId(), name)
            : () -> {
              dentries.removed(r.nodeId(), name);
              return CompletableFuture.completedFuture(null);
            };
    CompletionStage<Result<Done>> renamed =
        AsyncResultCombinators.then(
            entryRemovalSupport.staleIfDirectoryGone(
                r.nodeId(), session.fs().rename(r.nodeId(), name, newParent, newName, mode)),
            done -> forward.get().thenCombine(reverse.get(), (first, second) -> Result.ok(done)));
    r.replyWhenDone(
        newParent == r.nodeId()
            ? renamed
            : entryRemovalSupport.staleIfDirectoryGone(newParent, renamed),
        (request, done) -> {
          // The kernel does not look up the new name after its own rename.
          moved.ifPresent(a -> session.names().reported(newParent, newName, a));
          if (mode == RenameMode.EXCHANGE) {
            target.ifPresent(a -> session.names().reported(request.nodeId(), name, a));
          } else if (moved.isPresent() && target.isPresent()) {
            if (moved.get().inode() != target.get().inode()) {
              entryRemovalSupport.removed(target.get());
            }
          }
          request.replyDone();
        });
  }
}

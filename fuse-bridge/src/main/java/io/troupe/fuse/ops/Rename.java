package io.troupe.fuse.ops;

import io.troupe.actors.access.Steps;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;
import io.troupe.fuse.cache.ShownNames;
import io.troupe.fuse.protocol.RenameIn;
import io.troupe.fuse.transport.Request;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** RENAME: without flags. */
final class Rename implements Operation {
  private final Session session;

  Rename(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    carryOut(session, r, RenameIn.BYTES, RenameMode.REPLACE);
  }

  static void carryOut(Session session, Request r, int namesAt, RenameMode mode) {
    long newParent = r.inodeOf(RenameIn.newDirectory(r.memory(), r.body()));
    Name name = Arguments.name(r, namesAt);
    Name newName = Arguments.secondName(r, namesAt, name);
    Removing removing = new Removing(session);
    Optional<Attributes> moved = removing.target(r.nodeId(), name);
    Optional<Attributes> there = removing.target(newParent, newName);
    ShownNames shown = session.kernel().names();
    var forth = shown.moves(r.nodeId(), name, newParent, newName);
    Supplier<CompletableFuture<Void>> back =
        mode == RenameMode.EXCHANGE
            ? shown.moves(newParent, newName, r.nodeId(), name)
            : () -> {
              shown.gone(r.nodeId(), name);
              return CompletableFuture.completedFuture(null);
            };
    CompletionStage<Result<Done>> renamed =
        Steps.then(
            removing.inDirectory(
                r.nodeId(), session.fs().rename(r.nodeId(), name, newParent, newName, mode)),
            done -> forth.get().thenCombine(back.get(), (first, second) -> Result.ok(done)));
    r.answer(
        newParent == r.nodeId() ? renamed : removing.inDirectory(newParent, renamed),
        (request, done) -> {
          // The kernel does not look up the new name after its own rename.
          moved.ifPresent(a -> session.names().given(newParent, newName, a));
          if (mode == RenameMode.EXCHANGE) {
            there.ifPresent(a -> session.names().given(request.nodeId(), name, a));
          } else if (moved.isPresent() && there.isPresent()) {
            if (moved.get().inode() != there.get().inode()) {
              removing.removed(there.get());
            }
          }
          request.replyDone();
        });
  }
}

package io.troupe.gateway.opens;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.FileDescription;
import io.troupe.gateway.content.Drain;
import io.troupe.gateway.content.OpenInode;
import io.troupe.gateway.ports.Mrc;
import io.troupe.gateway.ports.MrcClock;
import io.troupe.gateway.succession.Memo;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Truncates files, open or not. Thread-safe.
 *
 * @param opens supplies the session that owns the opens
 */
record Truncates(Mrc mrc, MrcClock clock, Handles handles, OpensAtMrc opens) {
  CompletionStage<Result<FileDescription>> ask(FileId file, long sizeBytes, Memo memo) {
    OpenInode open = handles.ofInode(file.inode());
    if (open == null) {
      return ask(file, sizeBytes, Optional.empty(), 0, memo);
    }
    long writtenBytes = open.content().truncateBegins();
    return open.afterDrain(
            Drain.CHANGE,
            () -> {
              open.bypassJournal();
              return ask(file, sizeBytes, Optional.of(opens.session()), writtenBytes, memo);
            })
        .whenComplete((result, failure) -> open.content().truncateEnds());
  }

  private CompletionStage<Result<FileDescription>> ask(
      FileId file,
      long sizeBytes,
      Optional<ActorRef<SessionEvent>> writer,
      long writtenBytes,
      Memo memo) {
    Instant asked = clock.ownInstant();
    CompletionStage<Result<FileDescription>> cut =
        mrc.once(
            file,
            memo,
            (attempt, r) -> new FileCommand.Truncate(attempt, sizeBytes, writer, writtenBytes, r));
    return cut.thenApply(
        result -> {
          if (result instanceof Result.Ok<FileDescription>(FileDescription d)) {
            clock.answered(asked, d.attributes().ctime());
          }
          return result;
        });
  }
}

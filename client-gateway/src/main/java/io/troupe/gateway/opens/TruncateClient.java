package io.troupe.gateway.opens;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.FileDescription;
import io.troupe.gateway.content.OpenInode;
import io.troupe.gateway.content.WriteDrainReason;
import io.troupe.gateway.ports.Mrc;
import io.troupe.gateway.ports.MrcSyncedClock;
import io.troupe.gateway.succession.Memo;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Truncates files, open or not. Confined to the gateway actor.
 *
 * @param opens supplies the session that owns the opens
 */
record TruncateClient(
    Mrc mrc, MrcSyncedClock clock, OpenFileTable openFileTable, OpenCountReporter opens) {
  CompletionStage<Result<FileDescription>> truncate(FileId file, long sizeBytes, Memo memo) {
    OpenInode open = openFileTable.ofInode(file.inode());
    if (open == null) {
      return truncate(file, sizeBytes, Optional.empty(), 0, memo);
    }
    long writtenBytes = open.content().beginTruncate();
    return open.afterDrain(
            WriteDrainReason.CHANGE,
            () -> {
              open.bypassJournal();
              return truncate(file, sizeBytes, Optional.of(opens.session()), writtenBytes, memo);
            })
        .whenComplete((result, failure) -> open.content().endTruncate());
  }

  private CompletionStage<Result<FileDescription>> truncate(
      FileId file,
      long sizeBytes,
      Optional<ActorRef<SessionEvent>> writer,
      long writtenBytes,
      Memo memo) {
    Instant asked = clock.localInstant();
    CompletionStage<Result<FileDescription>> reply =
        mrc.once(
            file,
            memo,
            (attempt, r) -> new FileCommand.Truncate(attempt, sizeBytes, writer, writtenBytes, r));
    return reply.thenApply(
        result -> {
          if (result instanceof Result.Ok<FileDescription>(FileDescription d)) {
            clock.onReply(asked, d.attributes().ctime());
          }
          return result;
        });
  }
}

package io.troupe.gateway.opens;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.data.PendingTruncateCheck;
import io.troupe.gateway.data.WriteDrainReason;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.MrcSyncedClock;
import io.troupe.gateway.succession.IdempotencyRecord;
import io.troupe.gateway.succession.Succession.Written;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Truncates files, open or not. Confined to the gateway actor.
 *
 * @param opens supplies the session that owns the opens
 */
record TruncateClient(
    MetadataRpcClient mrc,
    MrcSyncedClock clock,
    Timer timer,
    OpenFileTable openFileTable,
    OpenCountReporter opens) {
  CompletionStage<Result<AttributesAndLayout>> truncate(
      FileId file, long sizeBytes, IdempotencyRecord idempotency) {
    OpenInode open = openFileTable.ofInode(file.inode());
    if (open == null) {
      return truncate(file, sizeBytes, Optional.empty(), 0, Optional.empty(), idempotency);
    }
    long writtenBytes = open.content().beginTruncate();
    return open.afterDrain(
            WriteDrainReason.CHANGE,
            () -> {
              open.bypassJournal();
              // Taken after the drain, which may discard buffered writes.
              Written kept = open.content().writtenUpTo(Math.min(sizeBytes, writtenBytes));
              return truncate(
                  file,
                  sizeBytes,
                  Optional.of(opens.session()),
                  writtenBytes,
                  mrc.recordsGaplessBytes() ? Optional.of(kept) : Optional.empty(),
                  idempotency);
            })
        .whenComplete((result, failure) -> open.content().endTruncate());
  }

  private CompletionStage<Result<AttributesAndLayout>> truncate(
      FileId file,
      long sizeBytes,
      Optional<ActorRef<SessionEvent>> writer,
      long writtenBytes,
      Optional<Written> kept,
      IdempotencyRecord idempotency) {
    Instant requestedAt = clock.localInstant();
    CompletionStage<Result<AttributesAndLayout>> reply =
        mrc.once(
            file,
            idempotency,
            (attempt, r) ->
                new FileCommand.Truncate(
                    attempt,
                    sizeBytes,
                    writer,
                    writtenBytes,
                    r,
                    kept.flatMap(Written::gaplessFrom),
                    kept.map(Written::truncateEpoch).orElse(0),
                    true));
    CompletionStage<Result<AttributesAndLayout>> noted =
        reply.whenComplete(
            (result, failure) -> {
              if (result instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout d)) {
                clock.onReply(requestedAt, d.attributes().ctime());
              } else if (MetadataRpcClient.isOutcomeUnknown(result)) {
                // The truncate may be pending, and would discard writes with the old epoch.
                OpenInode open = openFileTable.ofInode(file.inode()); // perhaps opened meanwhile
                if (open != null) {
                  open.content().invalidateLocation();
                }
              }
            });
    return noted.thenCompose(this::afterAllWritersKnow);
  }

  /** Delays a failure until every write that begins after it learns of the pending truncate. */
  private CompletionStage<Result<AttributesAndLayout>> afterAllWritersKnow(
      Result<AttributesAndLayout> result) {
    return MetadataRpcClient.isOutcomeUnknown(result)
        ? timer.delayed(PendingTruncateCheck.INTERVAL, result)
        : CompletableFuture.completedFuture(result);
  }
}

package io.troupe.gateway.backlog;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.PredictedMetadataChange;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * The quota that one partition has reserved for this mount's buffered changes; see {@link
 * VolumeCommand.Allow}. Files and bytes have separate allowances, since they run out at different
 * times. Confined to the gateway actor.
 */
final class QuotaAllowancePool {
  /**
   * The size of an allowance. Each costs a round trip and a sync, and is granted while four times
   * as much quota is left.
   */
  private static final Amount WANTED = new Amount(8 << 20, 256);

  private static final long VALID_NANOS = VolumeCommand.ALLOWANCE_VALIDITY.toNanos();

  private record Key(InodeQuotaOwnership scope, Amount wanted) {
    static Key of(PredictedMetadataChange.Cost cost) {
      return new Key(cost.scope(), WANTED.within(cost.amount()));
    }
  }

  /** One request to the MRC. */
  private static final class Allowance {
    final long number;
    final long requestedNanos;
    final CompletableFuture<Boolean> isGranted = new CompletableFuture<>();
    Amount left = Amount.NONE;

    Allowance(long number, long requestedNanos) {
      this.number = number;
      this.requestedNanos = requestedNanos;
    }
  }

  private final MetadataWriteBack.WriteBackContext context;
  private final PartitionId partition;
  private final MetadataWriteBackFlusher flusher;
  private final Map<Key, Allowance> latest = new HashMap<>();
  private long lastNumber;

  QuotaAllowancePool(
      MetadataWriteBack.WriteBackContext context,
      PartitionId partition,
      MetadataWriteBackFlusher flusher) {
    this.context = context;
    this.partition = partition;
    this.flusher = flusher;
  }

  private Optional<Allowance> valid(Key key) {
    return Optional.ofNullable(latest.get(key))
        .filter(a -> context.timer().nanos() - a.requestedNanos < VALID_NANOS);
  }

  private static boolean covers(Amount available, Amount wanted) {
    return wanted.atMost(available).equals(wanted);
  }

  /** Whether an allowance covers the cost now. */
  boolean covers(PredictedMetadataChange.Cost cost) {
    return valid(Key.of(cost)).filter(a -> covers(a.left, cost.amount())).isPresent();
  }

  /**
   * Draws the cost of a change, and adds the change to the write-back queue in the same step: an
   * allowance is returned only after all changes that used it were flushed.
   */
  boolean draw(PredictedMetadataChange.Cost cost, BooleanSupplier add) {
    Optional<Allowance> found = valid(Key.of(cost)).filter(a -> covers(a.left, cost.amount()));
    if (found.isEmpty() || !add.getAsBoolean()) {
      return false;
    }
    found.get().left = found.get().left.minus(cost.amount());
    return true;
  }

  /**
   * Requests an allowance, unless a request is in flight or was refused in the last second.
   * Completes with whether the change should be retried.
   */
  CompletionStage<Boolean> requestMore(PredictedMetadataChange.Cost cost) {
    Key key = Key.of(cost);
    if (!cost.hasKnownScope() || !covers(key.wanted(), cost.amount())) {
      return CompletableFuture.completedFuture(false);
    }
    Optional<Allowance> last =
        valid(key).filter(a -> !a.isGranted.getNow(false) || covers(a.left, cost.amount()));
    if (last.isPresent()) {
      return last.get().isGranted;
    }
    Allowance pending = new Allowance(++lastNumber, context.timer().nanos());
    latest.put(key, pending);
    // The gate checks permissions on the inode, so its buffered changes must reach the MRC first.
    CompletionStage<?> ready =
        context.cluster().isLimited() && context.holder().isDeferred(cost.inode())
            ? flusher.flush()
            : CompletableFuture.completedFuture(Done.DONE);
    var unused =
        ready
            .thenCompose(done -> ask(pending.number, cost.inode(), key))
            .whenComplete(
                (result, failure) ->
                    onReply(
                        pending,
                        result instanceof Result.Ok<Amount>(Amount granted)
                            ? granted
                            : Amount.NONE));
    return pending.isGranted;
  }

  private CompletionStage<Result<Amount>> ask(long number, long inode, Key key) {
    return context
        .cluster()
        .askVolume(
            partition,
            r ->
                new VolumeCommand.Allow(
                    context.holder().id(), number, inode, key.scope(), key.wanted(), r));
  }

  /** An allowance is also returned if the answer was lost. */
  private void onReply(Allowance pending, Amount granted) {
    pending.left = granted;
    context.timer().after(VolumeCommand.ALLOWANCE_VALIDITY, () -> returnUpTo(pending.number));
    pending.isGranted.complete(!granted.isNone());
  }

  private void returnUpTo(long upTo) {
    latest.values().removeIf(a -> a.number <= upTo);
    var unused =
        flusher
            .flush()
            .thenAccept(
                flushed -> {
                  // Otherwise the next return covers this one, or the MRC ends it after ten
                  // minutes.
                  if (flushed instanceof Result.Ok<Done>) {
                    CompletionStage<Result<Done>> unusedAnswer =
                        context
                            .mrc()
                            .ask(
                                partition,
                                r ->
                                    new VolumeCommand.ReturnAllowances(
                                        context.holder().id(), upTo, r));
                  }
                });
  }
}

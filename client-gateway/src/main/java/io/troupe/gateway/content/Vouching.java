package io.troupe.gateway.content;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.quota.Voucher;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.backlog.Backlogs;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.ports.Mrc;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Requests vouchers before files of a volume with quotas grow, and returns the unused quota.
 *
 * @param backlogs issues vouchers without a round trip, for files whose changes are buffered
 */
public record Vouching(
    BooleanSupplier hasQuotas, Mrc mrc, Timer timer, Optional<Backlogs> backlogs) {
  /** Other writers return their spare quota within two seconds. */
  private static final Duration PATIENCE = Duration.ofSeconds(4);

  private static final Duration PAUSE = Duration.ofMillis(100);

  public Vouching(BooleanSupplier hasQuotas, Mrc mrc, Timer timer) {
    this(hasQuotas, mrc, timer, Optional.empty());
  }

  /** Whether a write may end at that offset without a larger voucher. */
  boolean admits(OpenInode open, int truncateEpoch, long end) {
    return !hasQuotas.getAsBoolean()
        || end <= open.content().sizeBytes()
        || open.voucher().admits(truncateEpoch, end);
  }

  /**
   * Requests a larger voucher, or fails with EDQUOT. The caller then checks {@link #admits} again.
   */
  CompletionStage<Result<Done>> extend(OpenInode open, int truncateEpoch, long end) {
    return whileBusy(
        timer.awakeNanos() + PATIENCE.toNanos(),
        () ->
            open.voucher()
                .extend(
                    truncateEpoch,
                    open.content().sizeBytes(),
                    end,
                    wish -> obtain(open.file(), truncateEpoch, wish),
                    wish -> giveBack(open.file(), wish),
                    timer::nanos));
  }

  /** Reserves quota for a file to grow to this length, also after its close; EDQUOT. */
  public CompletionStage<Result<Done>> preallocate(OpenInode open, long end) {
    if (!hasQuotas.getAsBoolean() || end <= open.content().sizeBytes()) {
      return CompletableFuture.completedFuture(Result.ok(Done.DONE));
    }
    // An older MRC issues a voucher, which must not replace that of the writes.
    VolumeCommand.Writer writer =
        new VolumeCommand.Writer(open.file().inode(), ThreadLocalRandom.current().nextLong(), 1);
    return whileBusy(
        timer.awakeNanos() + PATIENCE.toNanos(),
        () ->
            mrc.across()
                .<Voucher>ask(
                    open.file().partition(), r -> new VolumeCommand.Vouch(writer, end, 0, r, true))
                .thenApply(answer -> answer.map(voucher -> Done.DONE)));
  }

  private CompletionStage<Result<Done>> whileBusy(
      long until, Supplier<CompletionStage<Result<Done>>> request) {
    return request
        .get()
        .thenCompose(
            answer -> {
              if (!(answer instanceof Result.Failed<Done> f) || !HeldVoucher.isBusy(f)) {
                return CompletableFuture.completedFuture(answer);
              }
              if (timer.awakeNanos() - until > 0) {
                return CompletableFuture.completedFuture(Result.failed(Errno.EDQUOT, f.detail()));
              }

              CompletableFuture<Done> paused = new CompletableFuture<>();
              timer.after(PAUSE, () -> paused.complete(Done.DONE));
              return paused.thenCompose(done -> whileBusy(until, request));
            });
  }

  private CompletionStage<Result<Voucher>> obtain(FileId file, int epoch, HeldVoucher.Wish wish) {
    long reach = wish.reachBytes() + wish.spareBytes();
    return deferred(b -> b.vouch(wish.writer(), epoch, wish.heldBytes(), reach))
        .thenCompose(
            isIssued ->
                isIssued
                    ? CompletableFuture.completedFuture(Result.ok(new Voucher(epoch, reach)))
                    : ask(file, wish));
  }

  private CompletionStage<Boolean> deferred(Function<Backlogs, CompletionStage<Boolean>> attempt) {
    return backlogs.map(attempt).orElseGet(() -> CompletableFuture.completedFuture(false));
  }

  /** Sends the request after all buffered changes, since removals among them free quota. */
  private CompletionStage<Result<Voucher>> ask(FileId file, HeldVoucher.Wish wish) {
    return mrc.across()
        .ask(
            file.partition(),
            r -> new VolumeCommand.Vouch(wish.writer(), wish.reachBytes(), wish.spareBytes(), r));
  }

  /**
   * Returns unused quota in the background. Called about once a second, and when a file is closed.
   */
  public void giveBack(OpenInode open, boolean isClosed) {
    open.voucher().giveBack(timer.nanos(), isClosed).ifPresent(wish -> giveBack(open.file(), wish));
  }

  private void giveBack(FileId file, HeldVoucher.Wish wish) {
    var unused =
        deferred(b -> b.returnVoucher(wish.writer(), wish.reachBytes()))
            .thenAccept(
                isDeferred -> {
                  if (!isDeferred) {
                    tellReturn(file, wish);
                  }
                });
  }

  private void tellReturn(FileId file, HeldVoucher.Wish wish) {
    CompletionStage<Result<Done>> unused =
        mrc.about(file.inode())
            .ask(
                file.partition(),
                r -> new VolumeCommand.ReturnVoucher(wish.writer(), wish.reachBytes(), r));
  }
}

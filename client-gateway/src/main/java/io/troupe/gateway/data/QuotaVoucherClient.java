package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.recover;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.quota.WriteQuotaVoucher;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.backlog.MetadataWriteBack;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.metadata.MetadataRpcClient;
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
public record QuotaVoucherClient(
    BooleanSupplier hasQuotas,
    MetadataRpcClient mrc,
    Timer timer,
    Optional<MetadataWriteBack> backlogs) {
  /** Other writers return their spare quota within two seconds. */
  private static final Duration BUSY_TIMEOUT = Duration.ofSeconds(4);

  private static final Duration PAUSE = Duration.ofMillis(100);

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
    return retryWhileBusy(
        timer.awakeNanos() + BUSY_TIMEOUT.toNanos(),
        () ->
            open.voucher()
                .extend(
                    truncateEpoch,
                    open.content().sizeBytes(),
                    end,
                    request -> obtain(open.file(), truncateEpoch, request),
                    request -> returnSpare(open.file(), request),
                    timer::nanos));
  }

  /** Reserves quota for a file to grow to this length, also after its close; EDQUOT. */
  public CompletionStage<Result<Done>> preallocate(OpenInode open, long end) {
    if (!hasQuotas.getAsBoolean() || end <= open.content().sizeBytes()) {
      return done();
    }
    // An older MRC issues a voucher, which must not replace that of the writes.
    VolumeCommand.Writer writer =
        new VolumeCommand.Writer(open.file().inode(), ThreadLocalRandom.current().nextLong(), 1);
    return retryWhileBusy(
        timer.awakeNanos() + BUSY_TIMEOUT.toNanos(),
        () ->
            map(
                mrc.across()
                    .<WriteQuotaVoucher>ask(
                        open.file().partition(),
                        r -> new VolumeCommand.Vouch(writer, end, 0, r, true)),
                voucher -> Done.DONE));
  }

  private CompletionStage<Result<Done>> retryWhileBusy(
      long until, Supplier<CompletionStage<Result<Done>>> request) {
    return recover(
        request.get(),
        Errno.EBUSY,
        f -> {
          if (timer.awakeNanos() - until > 0) {
            return failed(Errno.EDQUOT, f.detail());
          }

          return timer
              .delayed(PAUSE, Done.DONE)
              .thenCompose(done -> retryWhileBusy(until, request));
        });
  }

  private CompletionStage<Result<WriteQuotaVoucher>> obtain(
      FileId file, int epoch, FileQuotaVoucher.VoucherRequest request) {
    long endOffset = request.reachBytes() + request.spareBytes();
    return tryBuffered(b -> b.issueVoucher(request.writer(), epoch, request.heldBytes(), endOffset))
        .thenCompose(
            isIssued ->
                isIssued
                    ? ok(new WriteQuotaVoucher(epoch, endOffset))
                    : requestFromMrc(file, request));
  }

  private CompletionStage<Boolean> tryBuffered(
      Function<MetadataWriteBack, CompletionStage<Boolean>> attempt) {
    return backlogs.map(attempt).orElseGet(() -> CompletableFuture.completedFuture(false));
  }

  /** Sends the request after all buffered changes, since removals among them free quota. */
  private CompletionStage<Result<WriteQuotaVoucher>> requestFromMrc(
      FileId file, FileQuotaVoucher.VoucherRequest request) {
    return mrc.across()
        .ask(
            file.partition(),
            r ->
                new VolumeCommand.Vouch(
                    request.writer(), request.reachBytes(), request.spareBytes(), r, false));
  }

  /**
   * Returns unused quota in the background. Called about once a second, and when a file is closed.
   */
  public void returnSpare(OpenInode open, boolean isClosed) {
    open.voucher()
        .releaseSpare(timer.nanos(), isClosed)
        .ifPresent(request -> returnSpare(open.file(), request));
  }

  private void returnSpare(FileId file, FileQuotaVoucher.VoucherRequest request) {
    var unused =
        tryBuffered(b -> b.returnVoucher(request.writer(), request.reachBytes()))
            .thenAccept(
                isDeferred -> {
                  if (!isDeferred) {
                    sendReturn(file, request);
                  }
                });
  }

  private void sendReturn(FileId file, FileQuotaVoucher.VoucherRequest request) {
    CompletionStage<Result<Done>> unused =
        mrc.about(file.inode())
            .ask(
                file.partition(),
                r -> new VolumeCommand.ReturnVoucher(request.writer(), request.reachBytes(), r));
  }
}

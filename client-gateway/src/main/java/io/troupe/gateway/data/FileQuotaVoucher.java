package io.troupe.gateway.data;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.quota.WriteQuotaVoucher;
import io.troupe.actors.volume.VolumeCommand;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Tracks the offset up to which this client may write to one file of a volume with quotas. Confined
 * to the gateway actor.
 */
final class FileQuotaVoucher {
  /** Unused quota is returned after this time, because another writer may need it. */
  private static final long SPARE_RETENTION_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long MAX_SPARE_BYTES = 64 << 20;

  private final long inode;
  private final long writer = ThreadLocalRandom.current().nextLong();
  private long number;
  private int epoch = -1;
  private long limitBytes;

  /** The highest end offset of the admitted writes. */
  private long used;

  /** The offset at which writing resumed after quota was last returned. */
  private long runBegin = -1;

  private long grantedAtNanos;
  private Optional<CompletableFuture<Result<Done>>> pendingRequest = Optional.empty();

  FileQuotaVoucher(long inode) {
    this.inode = inode;
  }

  /** Whether a write may end at that offset. If so, the range counts as used. */
  boolean admits(int truncateEpoch, long end) {
    boolean fits = truncateEpoch == epoch && end <= limitBytes;
    if (fits) {
      used = Math.max(used, end);
    }
    return fits;
  }

  /**
   * A request to resize the voucher. A continuing writer gets as much spare quota as it has
   * written.
   */
  record VoucherRequest(
      VolumeCommand.Writer writer, long heldBytes, long reachBytes, long spareBytes) {}

  /**
   * Requests a larger voucher, or waits for the request in flight. Fails with EBUSY if other
   * writers hold the remaining quota as spare.
   *
   * @param returns returns this writer's spare quota on EBUSY, so that two writers do not wait for
   *     each other
   */
  CompletionStage<Result<Done>> extend(
      int truncateEpoch,
      long sizeBytes,
      long end,
      Function<VoucherRequest, CompletionStage<Result<WriteQuotaVoucher>>> ask,
      Consumer<VoucherRequest> returns,
      LongSupplier nanoClock) {
    if (pendingRequest.isPresent()) {
      return pendingRequest.get().thenApply(other -> isBusy(other) ? other : Result.ok(Done.DONE));
    }
    CompletableFuture<Result<Done>> completion = new CompletableFuture<>();
    pendingRequest = Optional.of(completion);
    if (truncateEpoch != epoch) {
      limitBytes = 0;
      used = 0;
    }
    runBegin = runBegin < 0 || runBegin > sizeBytes ? sizeBytes : runBegin;
    VoucherRequest request =
        new VoucherRequest(
            next(),
            limitBytes,
            Math.max(end, limitBytes),
            Math.min(MAX_SPARE_BYTES, sizeBytes - runBegin));
    var unused =
        ask.apply(request)
            .exceptionally(e -> Result.failed(Errno.EIO, e.toString()))
            .thenAccept(
                answer -> {
                  onReply(answer, nanoClock.getAsLong()).ifPresent(returns);
                  completion.complete(answer.map(voucher -> Done.DONE));
                });
    return completion;
  }

  static boolean isBusy(Result<?> answer) {
    return answer instanceof Result.Failed<?> f && f.errno() == Errno.EBUSY;
  }

  private Optional<VoucherRequest> onReply(Result<WriteQuotaVoucher> answer, long now) {
    pendingRequest = Optional.empty();
    if (answer instanceof Result.Ok<WriteQuotaVoucher>(WriteQuotaVoucher given)) {
      used = given.truncateEpoch() == epoch ? used : 0;
      epoch = given.truncateEpoch();
      limitBytes = given.reachBytes();
      grantedAtNanos = now;
    }
    return isBusy(answer) ? releaseSpare(now, true) : Optional.empty();
  }

  /** Whether the MRC granted the voucher for a different truncate epoch. */
  boolean isForOtherEpoch(int truncateEpoch) {
    return epoch >= 0 && epoch != truncateEpoch;
  }

  private VolumeCommand.Writer next() {
    return new VolumeCommand.Writer(inode, writer, ++number);
  }

  /** Shrinks the voucher to its used part if that is due, and returns the request for the MRC. */
  Optional<VoucherRequest> releaseSpare(long now, boolean immediately) {
    if (pendingRequest.isPresent()
        || limitBytes <= used
        || !(immediately || now - grantedAtNanos > SPARE_RETENTION_NANOS)) {
      return Optional.empty();
    }
    limitBytes = used;
    runBegin = -1;
    return Optional.of(new VoucherRequest(next(), used, used, 0));
  }
}

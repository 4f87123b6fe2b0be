package io.troupe.gateway.content;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.quota.Voucher;
import io.troupe.actors.volume.VolumeCommand;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** How far this client may write into one file of a volume with quotas. Thread-safe. */
final class HeldVoucher {
  /** Then what is not used goes back: somebody else may lack it. */
  private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long MOST_SPARE_BYTES = 64 << 20;

  private final long inode;
  private final long writer = ThreadLocalRandom.current().nextLong();
  private long number;
  private int epoch = -1;
  private long reach;

  /** Of the writes that it has let through. */
  private long used;

  /** From where they went on since room was last given back. */
  private long runBegin = -1;

  private long givenAt;
  private Optional<CompletableFuture<Result<Done>>> asking = Optional.empty();

  HeldVoucher(long inode) {
    this.inode = inode;
  }

  /** Whether a write may reach so far; then that counts as used. */
  synchronized boolean admits(int truncateEpoch, long end) {
    boolean fits = truncateEpoch == epoch && end <= reach;
    if (fits) {
      used = Math.max(used, end);
    }
    return fits;
  }

  /** What is asked for: who goes on writing gets as much to spare as it has written. */
  record Wish(VolumeCommand.Writer writer, long heldBytes, long reachBytes, long spareBytes) {}

  /**
   * Asks for more, unless somebody does: then that answer is waited for. EBUSY where writers have
   * the room to spare.
   *
   * @param returns what this one has to spare then: else two would wait for each other
   */
  CompletionStage<Result<Done>> extend(
      int truncateEpoch,
      long sizeBytes,
      long end,
      Function<Wish, CompletionStage<Result<Voucher>>> ask,
      Consumer<Wish> returns,
      LongSupplier nanoClock) {
    CompletableFuture<Result<Done>> mine = new CompletableFuture<>();
    Wish wish;
    synchronized (this) {
      if (asking.isPresent()) {
        return asking.get().thenApply(other -> isBusy(other) ? other : Result.ok(Done.DONE));
      }
      asking = Optional.of(mine);
      if (truncateEpoch != epoch) {
        reach = 0;
        used = 0;
      }
      runBegin = runBegin < 0 || runBegin > sizeBytes ? sizeBytes : runBegin;
      wish =
          new Wish(
              next(),
              reach,
              Math.max(end, reach),
              Math.min(MOST_SPARE_BYTES, sizeBytes - runBegin));
    }
    var unused =
        ask.apply(wish)
            .exceptionally(e -> Result.failed(Errno.EIO, e.toString()))
            .thenAccept(
                answer -> {
                  answered(answer, nanoClock.getAsLong()).ifPresent(returns);
                  mine.complete(answer.map(voucher -> Done.DONE));
                });
    return mine;
  }

  static boolean isBusy(Result<?> answer) {
    return answer instanceof Result.Failed<?> f && f.errno() == Errno.EBUSY;
  }

  private synchronized Optional<Wish> answered(Result<Voucher> answer, long now) {
    asking = Optional.empty();
    if (answer instanceof Result.Ok<Voucher>(Voucher given)) {
      used = given.truncateEpoch() == epoch ? used : 0;
      epoch = given.truncateEpoch();
      reach = given.reachBytes();
      givenAt = now;
    }
    return isBusy(answer) ? giveBack(now, true) : Optional.empty();
  }

  /** Whether the MRC has answered for another truncate than that. */
  synchronized boolean isForOther(int truncateEpoch) {
    return epoch >= 0 && epoch != truncateEpoch;
  }

  private VolumeCommand.Writer next() {
    return new VolumeCommand.Writer(inode, writer, ++number);
  }

  /** What is left of it, where that is to go back now. */
  synchronized Optional<Wish> giveBack(long now, boolean atOnce) {
    if (asking.isPresent() || reach <= used || !(atOnce || now - givenAt > KEPT_NANOS)) {
      return Optional.empty();
    }
    reach = used;
    runBegin = -1;
    return Optional.of(new Wish(next(), used, used, 0));
  }
}

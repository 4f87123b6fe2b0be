package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.QuotaGrantReply;
import io.troupe.actors.quota.WriteQuotaVoucher;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.QuotaRecordReader;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Handles a Volume's quota requests: sets limits, counts existing inodes, and issues vouchers and
 * allowances.
 */
final class MrcQuotaService {
  /** Inodes per batch, which take a few milliseconds. */
  private static final int STEP = 2_000;

  private static final Duration PAUSE = Duration.ofSeconds(1);

  private static final Duration ALLOWANCE_SWEEP = Duration.ofSeconds(20);

  private final PartitionId partition;
  private final QuotaRecordReader records;
  private final QuotaRebalancer quotaRebalancer;
  private final LongPredicate mayBeOpen;
  private final PartitionRuntimeServices context;
  private final Consumer<QueuedMetadataChange<?>> changes;

  /** Files that may have vouchers, least recently swept first. */
  private final SequencedSet<Long> filesWithVouchers = new LinkedHashSet<>();

  private boolean isCounting;
  private boolean isSweeping;
  private boolean isSweepingAllowances;
  private boolean isEnabled;

  MrcQuotaService(
      PartitionId partition,
      QuotaRecordReader records,
      QuotaRebalancer quotaRebalancer,
      LongPredicate mayBeOpen,
      PartitionRuntimeServices context,
      Consumer<QueuedMetadataChange<?>> changes) {
    this.partition = partition;
    this.records = records;
    this.quotaRebalancer = quotaRebalancer;
    this.mayBeOpen = mayBeOpen;
    this.context = context;
    this.changes = changes;
  }

  /** Whether the volume has the feature, according to the DIR. */
  boolean isEnabled() {
    return isEnabled;
  }

  void setEnabled(boolean isOn) {
    isEnabled = isOn;
  }

  /** Loads the state after the first recovery. */
  void begin() {
    if (records.isEnabled()) {
      filesWithVouchers.addAll(records.filesWithVouchers());
      sweepLater();
      sweepAllowancesLater();
      count();
      records.overdrawn().forEach(quotaRebalancer::settle);
    }
  }

  void set(VolumeCommand.SetQuota c) {
    if (c.limit().bytes() < 0 || c.limit().files() < 0) {
      c.refuse(Errno.EINVAL, "a quota limit must not be negative");
      return;
    }
    changes.accept(
        QueuedMetadataChange.<Boolean>reclaiming(
                n -> {
                  if (!n.isLive()) {
                    return Result.failed(Errno.ENOENT, "the volume is being removed");
                  }
                  n.accounts().setLimit(c.account(), c.limit());
                  return Result.ok(n.accounts().countMore(STEP));
                },
                result -> onLimitSet(c, result))
            .synced());
  }

  /** Collects what other partitions borrowed under an earlier limit, or used without one. */
  private void onLimitSet(VolumeCommand.SetQuota c, Result<Boolean> result) {
    if (result.equals(Result.ok(true)) && partition.number() == 0) {
      quotaRebalancer.collect(
          c.account(),
          Amount.NONE,
          verdict -> c.replyTo().tell(Result.ok(verdict != QuotaGrantReply.Verdict.UNKNOWN)));
    } else {
      c.replyTo().tell(result);
      count();
    }
  }

  private void count() {
    if (!isCounting && !records.areComplete()) {
      isCounting = true;
      step();
    }
  }

  private void step() {
    changes.accept(
        QueuedMetadataChange.<Boolean>reclaiming(
                n -> Result.ok(!n.isLive() || n.accounts().countMore(STEP)),
                result -> {
                  if (result.equals(Result.ok(true))) {
                    isCounting = false;
                  } else {
                    context.schedule(
                        result instanceof Result.Ok<Boolean> ? Duration.ZERO : PAUSE, this::step);
                  }
                })
            .unordered());
  }

  void issueVoucher(VolumeCommand.Vouch c) {
    changes.accept(
        QueuedMetadataChange.<WriteQuotaVoucher>growing(
                n -> n.vouchers().issue(c.writer(), c.reachBytes(), c.spareBytes()),
                result -> {
                  if (result instanceof Result.Ok<WriteQuotaVoucher>) {
                    trackVoucher(c.writer().inode());
                  }
                  c.replyTo().tell(result);
                })
            .unordered()
            .waitingForVouchers());
  }

  /** Synced, because a later fsync of the unchanged file does not reach the MRC. */
  void preallocate(VolumeCommand.Vouch c) {
    changes.accept(
        QueuedMetadataChange.<WriteQuotaVoucher>growing(
                n -> n.vouchers().preallocate(c.writer().inode(), c.reachBytes()),
                c.replyTo()::tell)
            .unordered()
            .waitingForVouchers()
            .synced());
  }

  /** Tracks a file's voucher, so that it expires if its writer dies. */
  void trackVoucher(long inode) {
    filesWithVouchers.add(inode);
    sweepLater();
  }

  /** Synced: if a power failure lost the allowance, its holder would exceed the limit. */
  void grantAllowance(VolumeCommand.Allow c) {
    changes.accept(
        QueuedMetadataChange.<Amount>growing(
                n ->
                    !n.isLive() || c.scope().accounts().stream().anyMatch(quotaRebalancer::isScarce)
                        ? Result.ok(Amount.NONE)
                        : n.allowances().grant(c),
                result -> {
                  sweepAllowancesLater();
                  c.replyTo().tell(result);
                })
            .waitingForVouchers()
            .synced());
  }

  void release(long holder, long upTo, Consumer<Result<Done>> answer) {
    changes.accept(
        QueuedMetadataChange.reclaiming(n -> n.allowances().release(holder, upTo), answer));
  }

  private void sweepAllowancesLater() {
    if (!isSweepingAllowances) {
      isSweepingAllowances = true;
      context.schedule(ALLOWANCE_SWEEP, this::sweepAllowances);
    }
  }

  private void sweepAllowances() {
    changes.accept(
        QueuedMetadataChange.<Boolean>reclaiming(
            n -> Result.ok(n.allowances().sweep()),
            anyLeft -> {
              isSweepingAllowances = false;
              if (!anyLeft.equals(Result.ok(false))) {
                sweepAllowancesLater();
              }
            }));
  }

  void returnVoucher(VolumeCommand.ReturnVoucher c) {
    changes.accept(
        QueuedMetadataChange.reclaiming(
                n -> n.vouchers().release(c.writer(), c.reachBytes()), c.replyTo()::tell)
            .unordered());
  }

  private void sweepLater() {
    if (!isSweeping && !filesWithVouchers.isEmpty()) {
      isSweeping = true;
      context.schedule(PAUSE, () -> sweep(filesWithVouchers.size()));
    }
  }

  /** Sweeps this many files, a page per batch. */
  private void sweep(int files) {
    List<Long> inodeBatch =
        Stream.generate(filesWithVouchers::removeFirst)
            .limit(Math.min(Math.min(files, STEP), filesWithVouchers.size()))
            .toList();
    changes.accept(
        QueuedMetadataChange.<List<Long>>reclaiming(
                n ->
                    Result.ok(
                        inodeBatch.stream()
                            .filter(inode -> n.vouchers().sweep(inode, mayBeOpen.test(inode)))
                            .toList()),
                result -> {
                  filesWithVouchers.addAll(
                      result instanceof Result.Ok<List<Long>>(List<Long> left) ? left : inodeBatch);
                  if (files > STEP) {
                    context.schedule(Duration.ZERO, () -> sweep(files - STEP));
                  } else {
                    isSweeping = false;
                    sweepLater();
                  }
                })
            .unordered());
  }
}

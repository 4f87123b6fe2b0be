package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.mrc.delegation.DelegationTable;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.SnapshotRecords;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Keeps clients' changes out of a partition while a snapshot is taken, and waits until no change is
 * partly applied.
 */
final class PartitionFreeze {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(5);
  private static final int MAX_LISTED = 16;

  /** After this many checks a pending truncate is not just waiting for its last commit. */
  private static final int CHECKS_BEFORE_FINISHING = 4;

  /** The parts of the partition that a freeze involves. */
  record Parts(
      NamespaceReader namespace,
      SnapshotRecords records,
      MetadataChangeBatcher batches,
      DelegationTable delegations,
      FileSizeRecovery sizes,
      LongConsumer finishTruncate) {}

  private final Parts parts;
  private final PartitionRuntimeServices context;
  private final Consumer<Runnable> guarded;
  private final Predicate<SnapshotSafetyRule> follows;
  private int lastAttempt;
  private boolean isFrozen;

  /** Whether the coordinator, and not the time limit, has ended the last freeze. */
  private boolean wasThawed;

  PartitionFreeze(
      Parts parts,
      PartitionRuntimeServices context,
      Consumer<Runnable> guarded,
      Predicate<SnapshotSafetyRule> follows) {
    this.parts = parts;
    this.context = context;
    this.guarded = guarded;
    this.follows = follows;
  }

  void freeze(SnapshotRequest.Freeze request) {
    if (request.attempt() <= lastAttempt) {
      request.refuse(Errno.EAGAIN, "the attempt to take a snapshot is outdated");
      return;
    }
    lastAttempt = request.attempt();
    isFrozen = true;
    wasThawed = false;
    parts.batches().setFrozen(follows.test(SnapshotSafetyRule.FREEZE_PARTITIONS));
    context.schedule(
        Duration.ofMillis(request.holdMillis()),
        () -> {
          if (isFrozenFor(request.attempt())) {
            resume();
          }
        });
    long deadline = context.nanos() + TimeUnit.MILLISECONDS.toNanos(request.waitMillis());
    Set<Long> sizes =
        follows.test(SnapshotSafetyRule.SETTLE_FILES)
            ? parts.sizes().refreshExcept(request.flushed())
            : Set.of();
    // An empty change ends after the batch in flight.
    parts
        .batches()
        .add(
            QueuedMetadataChange.<Done>reclaiming(
                n -> Result.ok(Done.DONE),
                result -> {
                  if (result instanceof Result.Failed<Done> f) {
                    request.refuse(Errno.EAGAIN, f.detail());
                  } else {
                    awaitSettled(request, sizes, deadline, 0);
                  }
                }));
  }

  private boolean isFrozenFor(int attempt) {
    return isFrozen && lastAttempt == attempt;
  }

  private void awaitSettled(
      SnapshotRequest.Freeze request, Set<Long> unknownSizes, long deadline, int checks) {
    if (!isFrozenFor(request.attempt()) || !parts.batches().isRecovered()) {
      request.refuse(Errno.EAGAIN, "its disk is too slow");
      return;
    }
    List<Long> truncates =
        follows.test(SnapshotSafetyRule.SETTLE_FILES)
            ? parts.records().pendingTruncates(MAX_LISTED)
            : List.of();
    boolean hasTransactions =
        follows.test(SnapshotSafetyRule.FREEZE_PARTITIONS)
            && !parts.namespace().decisions(1).isEmpty();
    if (checks == CHECKS_BEFORE_FINISHING) {
      truncates.forEach(parts.finishTruncate()::accept);
    }
    if ((hasTransactions || !truncates.isEmpty() || !unknownSizes.isEmpty())
        && context.nanos() - deadline < 0) {
      context.schedule(
          CHECK_INTERVAL,
          () -> guarded.accept(() -> awaitSettled(request, unknownSizes, deadline, checks + 1)));
    } else if (hasTransactions) {
      request.refuse(Errno.EAGAIN, "a change that spans partitions has not finished");
    } else {
      request
          .replyTo()
          .tell(
              Result.ok(
                  new SnapshotRequest.Frozen(
                      parts.delegations().writersExcept(request.flushed()),
                      Stream.concat(truncates.stream(), unknownSizes.stream())
                          .limit(MAX_LISTED)
                          .toList(),
                      context.stores())));
    }
  }

  Result<Done> thaw(int attempt) {
    if (attempt > lastAttempt) {
      lastAttempt = attempt;
      wasThawed = false;
      resume();
    } else if (isFrozenFor(attempt)) {
      wasThawed = true;
      resume();
    }
    return (attempt == lastAttempt && wasThawed) || !follows.test(SnapshotSafetyRule.CONFIRM_HOLDS)
        ? Result.ok(Done.DONE)
        : Result.failed(Errno.ETIMEDOUT, "it has resumed before the snapshot was complete");
  }

  private void resume() {
    isFrozen = false;
    parts.batches().setFrozen(false);
  }
}

package io.troupe.mrc.namespace;

import io.troupe.actors.access.WriteBackAuthorizationContext;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.WriteBackChangePipeline.Step;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongPredicate;

/**
 * Replays one batch of a holder's backlog, each change once and with its own time. Nothing is
 * merged: the batch is refused as a whole if the holder was evicted. If a change fails, for example
 * its authorization, it is refused with all later ones, which may depend on it.
 */
final class WriteBackBatchReplay {
  /** Combined with a holder's id, identifies the record of its replay progress. */
  private static final long PROGRESS_ID_SUFFIX = 0x6465666572726564L;

  /**
   * The tolerated skew of a mount's clock. Changes that other clients make after the mount's lease
   * has expired are later than this margin.
   */
  private static final Duration CLOCK_SKEW = Duration.ofMillis(100);

  /** How far a restricted key may date a change ahead; MRCs may have different clocks. */
  private static final Duration CLOCK_ERROR = Duration.ofHours(1);

  /**
   * The holder sends the rest again. A proposal has 1 MiB and carries each record twice, and
   * preserved versions can be much larger than the changes that cause them.
   */
  private static final long MAX_BYTES = 320 << 10;

  private final PartitionMetadataWriter tables;
  private final WriteBackChangePipeline pipeline;
  private final UnlinkOperations unlinkOperations;
  private final ChangeFeedLog feed;
  private final FileTime now;
  private final WriteBackClientContext owner;
  private boolean isRestricted;

  /** Why the remaining changes are refused. */
  private Optional<String> refusal = Optional.empty();

  /** A directory entry as the holder saw it. */
  private record ExpectedEntry(long directory, Name name, long inode) {}

  WriteBackBatchReplay(
      PartitionMetadataWriter tables,
      WriteBackChangePipeline pipeline,
      UnlinkOperations unlinkOperations,
      ChangeFeedLog feed,
      FileTime now,
      WriteBackClientContext owner) {
    this.tables = tables;
    this.pipeline = pipeline;
    this.unlinkOperations = unlinkOperations;
    this.feed = feed;
    this.now = now;
    this.owner = owner;
  }

  /** Stops before a change that has to wait for a transaction, or for quota. */
  Result<WriteBackBatchAck> replay(VolumeCommand.HandOver c) {
    if (tables.head().isEmpty()) {
      return Result.failed(Errno.ESTALE, "the volume was removed");
    }
    OperationId progress = new OperationId(new UUID(c.holder(), PROGRESS_ID_SUFFIX), 0, 1);
    OperationId refused = new OperationId(progress.client(), 1, 1);
    long before = tables.outcome(progress).map(ReplyCacheEntry::number).orElse(0L);
    Optional<ReplyCacheEntry> lastRefusal = tables.outcome(refused);
    long refusedUpTo = lastRefusal.map(ReplyCacheEntry::number).orElse(0L);
    // Older MRCs stored a time in place of the first refused number.
    long refusedFrom =
        lastRefusal.map(o -> o.reply().orThrow().inode()).filter(n -> n <= refusedUpTo).orElse(0L);
    if (refusedUpTo >= c.first()) {
      refusal = Optional.of("an earlier attempt of this write-back flush was refused");
    }
    isRestricted = c.restriction().isPresent();
    long skipped = Math.max(c.first(), before + 1) - c.first();
    // The gate has to check the inodes that a repeated part names: they exist by now.
    if (skipped < 0 || skipped >= c.changes().size() || (isRestricted && skipped > 0)) {
      return reply(before, refusedFrom);
    }
    List<BufferedMetadataChange> changes = c.changes().subList((int) skipped, c.changes().size());
    refusal = refusal.or(() -> refusalReason(changes, c.restriction()));
    boolean isRefusedWhole = refusal.isPresent();
    long first = c.first() + skipped;
    int processed = 0;
    int applied = 0;
    long maxBytes = tables.changedBytes() + MAX_BYTES;
    while (processed < changes.size()
        && tables.changedBytes() < maxBytes
        && replay(changes.get(processed))) {
      processed++;
      applied += refusal.isEmpty() ? 1 : 0;
    }
    pipeline.flush();
    if (isRefusedWhole) {
      var unused = tables.footprint().takeReadInodes(); // a refusal need not wait for other holders
    }
    if (processed == 0) {
      return reply(before, refusedFrom);
    }
    long upTo = first + processed - 1;
    storeProgress(progress, upTo, 0);
    if (applied < processed) {
      boolean continues = refusedFrom != 0 && refusedUpTo + 1 == first + applied;
      refusedFrom = continues ? refusedFrom : first + applied;
      storeProgress(refused, upTo, refusedFrom);
      owner.evict();
    }
    return reply(upTo, refusedFrom);
  }

  private Result<WriteBackBatchAck> reply(long upTo, long refusedFrom) {
    return Result.ok(
        new WriteBackBatchAck(
            upTo, refusal.stream().toList(), true, refusal.isPresent() ? refusedFrom : 0));
  }

  /** Stores a postdated outcome. Outcomes expire by age, and this one must outlive all backlogs. */
  private void storeProgress(OperationId id, long upTo, long value) {
    tables.put(
        id,
        new ReplyCacheEntry(
            upTo,
            now.seconds() + BufferedMetadataChange.KEPT.toSeconds(),
            Result.ok(new ReplyCacheEntry.Value(value, false))));
  }

  /** False if the batch has to stop before this change. */
  private boolean replay(BufferedMetadataChange change) {
    boolean isProcessed =
        switch (change) {
          case BufferedMetadataChange.Mutation c -> mutate(c);
          case BufferedMetadataChange.Vouch _ when refusal.isPresent() -> true;
          case BufferedMetadataChange.Vouch c -> {
            // A refused voucher is no conflict: the size that is reported later counts anyway.
            owner.applied(c);
            yield !mustWait(pipeline.recordVoucher(c));
          }
          case BufferedMetadataChange.ReturnVoucher c ->
              !mustWait(pipeline.returnVoucher(c)) || refusal.isPresent();
        };
    tables.footprint().publish(tables, change.at(), feed);
    return isProcessed;
  }

  /** Whether the change must wait for a transaction, or for quota from another partition. */
  private boolean mustWait(Result<?> result) {
    return result instanceof Result.Failed<?> f
        && (f.errno() == Errno.EBUSY
            || (f.errno() == Errno.EAGAIN && tables.accounts().mayBorrow()));
  }

  private boolean mutate(BufferedMetadataChange.Mutation change) {
    if (change instanceof BufferedMetadataChange.Make c && !pipeline.mayUseNumber(c)) {
      finish(
          c,
          pipeline.refuse(
              c,
              Errno.EEXIST,
              "inode " + c.inode() + " is not reserved for this client's new files"));
      return true;
    }
    Step step = run(change);
    if (refusal.isEmpty() && mustWait(step.result())) {
      return false;
    }
    if (change instanceof BufferedMetadataChange.Make c) {
      pipeline.useNumber(c);
      if (step.result() instanceof Result.Failed<?>) {
        c.xlocs().ifPresent(xlocs -> unlinkOperations.discardData(c.inode(), xlocs));
      }
    }
    finish(change, step);
    return true;
  }

  private Step run(BufferedMetadataChange.Mutation change) {
    if (refusal.isPresent()) {
      return pipeline.refuse(
          change, Errno.EIO, "the MRC has rejected this mount's buffered metadata changes");
    }
    if (isRestricted && !isPlausible(change.at())) {
      return pipeline.refuse(
          change,
          Errno.EINVAL,
          "the change has an implausible timestamp; check the client's clock");
    }
    for (ExpectedEntry expectedEntry : expectedEntries(change)) {
      if (!isCurrent(expectedEntry)) {
        return pipeline.refuse(
            change,
            Errno.ESTALE,
            "the directory entry has changed since the client buffered its change");
      }
    }
    return pipeline.run(change);
  }

  private void finish(BufferedMetadataChange.Mutation change, Step step) {
    pipeline.audit(change, step);
    if (!(step.result() instanceof Result.Failed<?> f)) {
      owner.applied(change);
    } else if (refusal.isEmpty()) {
      refusal =
          Optional.of((change.describe() + " failed: " + f.errno() + " " + f.detail()).strip());
    }
  }

  private boolean isPlausible(FileTime at) {
    return at.seconds() >= 0
        && at.seconds() <= now.seconds() + CLOCK_ERROR.toSeconds()
        && at.nanos() >= 0
        && at.nanos() <= 999_999_999;
  }

  /** The existing entries that a change removes or moves. */
  private static List<ExpectedEntry> expectedEntries(BufferedMetadataChange.Mutation change) {
    return switch (change) {
      case BufferedMetadataChange.Unlink c ->
          List.of(new ExpectedEntry(c.parent(), c.name(), c.inode()));
      case BufferedMetadataChange.RemoveDirectory c ->
          List.of(new ExpectedEntry(c.parent(), c.name(), c.inode()));
      case BufferedMetadataChange.Rename c when c.replaced() == 0 ->
          List.of(new ExpectedEntry(c.parent(), c.name(), c.inode()));
      case BufferedMetadataChange.Rename c ->
          List.of(
              new ExpectedEntry(c.parent(), c.name(), c.inode()),
              new ExpectedEntry(c.newParent(), c.newName(), c.replaced()));
      case BufferedMetadataChange.Make _,
          BufferedMetadataChange.Link _,
          BufferedMetadataChange.SetAttributes _,
          BufferedMetadataChange.ReportSize _ ->
          List.of();
    };
  }

  private boolean isCurrent(ExpectedEntry b) {
    tables.footprint().inodeRead(b.directory());
    return b.name().isValidEntry()
        && tables.dentry(b.directory(), b.name()).filter(d -> d.inode() == b.inode()).isPresent();
  }

  /**
   * Checks a batch before any of it is applied. A claim can be missing without an eviction, if an
   * older MRC granted it or a crash lost its record. The inode's ctime then shows whether another
   * client has changed it. Size reports commute with such changes.
   */
  private Optional<String> refusalReason(
      List<BufferedMetadataChange> changes, Optional<WriteBackAuthorizationContext> restriction) {
    Optional<String> byPolicy =
        restriction.map(WriteBackAuthorizationContext::refusal).filter(reason -> !reason.isEmpty());
    if (byPolicy.isPresent()) {
      return byPolicy;
    }
    if (owner.isEvicted()) {
      return Optional.of("the mount was evicted: it did not flush in time, or a change failed");
    }
    // A restricted key must learn nothing about inodes that it cannot reach.
    LongPredicate isVisible = i -> restriction.map(r -> r.reachable().contains(i)).orElse(true);
    Set<Long> seen = new HashSet<>();
    LongPredicate isUnclaimed = inode -> seen.add(inode) && !owner.hasClaim(inode);
    for (BufferedMetadataChange change : changes) {
      if (!(change instanceof BufferedMetadataChange.Mutation c)
          || c instanceof BufferedMetadataChange.ReportSize) {
        continue;
      }
      boolean hasConflict = false;
      for (long inode : c.guardedBy()) {
        hasConflict |= isUnclaimed.test(inode) && isVisible.test(inode) && changedAfter(inode, c);
      }
      for (ExpectedEntry b : expectedEntries(c)) {
        hasConflict |=
            isUnclaimed.test(b.inode())
                && isVisible.test(b.directory())
                && isCurrent(b)
                && changedAfter(b.inode(), c);
      }
      if (hasConflict) {
        return Optional.of(c.describe() + " conflicts with a later change by another client");
      }
      if (c instanceof BufferedMetadataChange.Make) {
        seen.add(c.inode());
      }
    }
    return Optional.empty();
  }

  private boolean changedAfter(long inode, BufferedMetadataChange change) {
    return tables
        .inode(inode)
        .map(r -> FileTime.of(r.attributes().ctime().toInstant().minus(CLOCK_SKEW)))
        .filter(ctime -> ctime.compareTo(change.at()) > 0)
        .isPresent();
  }
}

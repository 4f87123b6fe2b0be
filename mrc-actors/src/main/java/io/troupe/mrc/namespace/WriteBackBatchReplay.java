package io.troupe.mrc.namespace;

import io.troupe.actors.access.WriteBackAuthorizationContext;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.WriteBackChangePipeline.Step;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Replays one batch of a holder's backlog, each change once and with its own time, whether or not
 * the holder still has its claims. A change that conflicts with the current state is not applied,
 * and the file that it would have named is set aside in {@link LostAndFound}. The batch ends with
 * its first conflict, which the reply names, and the holder sends the rest again.
 */
final class WriteBackBatchReplay {
  /** Combined with a holder's id, identifies the records of its replay. */
  private static final long RECORD_ID_SUFFIX = 0x6465666572726564L;

  /** The slot of the record with the number of the last processed change. */
  private static final int PROGRESS = 0;

  /** The slot of the last conflict: the first refused number, and whether it was set aside. */
  private static final int LAST_CONFLICT = 1;

  /** The slot with the second at which a file of the holder could last not be set aside. */
  private static final int LAST_LOSS = 2;

  /** How far a restricted key may date a change ahead; MRCs may have different clocks. */
  private static final Duration CLOCK_ERROR = Duration.ofHours(1);

  /**
   * The holder sends the rest again. A proposal has 1 MiB and carries each record twice, and
   * preserved versions can be much larger than the changes that cause them.
   */
  private static final long MAX_BYTES = 320 << 10;

  private final PartitionMetadataWriter tables;
  private final WriteBackChangePipeline pipeline;
  private final WriteBackConflictCheck check;
  private final LostAndFound lostAndFound;
  private final UnlinkOperations unlinkOperations;
  private final ChangeFeedLog feed;
  private final FileTime now;
  private final WriteBackClientContext owner;
  private final VolumeCommand.HandOver batch;

  /** Why the volume's authorization policy refuses the first change. */
  private final Optional<String> policyRefusal;

  private Optional<Conflict> conflict = Optional.empty();

  private record Conflict(String reason, boolean isSetAside) {}

  WriteBackBatchReplay(
      PartitionMetadataWriter tables,
      WriteBackChangePipeline pipeline,
      LostAndFound lostAndFound,
      UnlinkOperations unlinkOperations,
      ChangeFeedLog feed,
      FileTime now,
      WriteBackClientContext owner,
      VolumeCommand.HandOver batch) {
    this.tables = tables;
    this.pipeline = pipeline;
    this.check = new WriteBackConflictCheck(tables, now, owner, pipeline::mayReach);
    this.lostAndFound = lostAndFound;
    this.unlinkOperations = unlinkOperations;
    this.feed = feed;
    this.now = now;
    this.owner = owner;
    this.batch = batch;
    this.policyRefusal =
        batch.restriction().map(WriteBackAuthorizationContext::refusal).filter(r -> !r.isEmpty());
  }

  /** Stops before a change that has to wait for a transaction, for quota or for lost+found. */
  Result<WriteBackBatchAck> replay() {
    if (tables.head().isEmpty()) {
      return Result.failed(Errno.ESTALE, "the volume was removed");
    }
    Optional<ReplyCacheEntry> lastConflict = stored(LAST_CONFLICT);
    if (lastConflict.isPresent() && lastConflict.get().number() >= batch.first()) {
      return Result.ok(repeatConflict(lastConflict.get()));
    }
    long before = stored(PROGRESS).map(ReplyCacheEntry::number).orElse(0L);
    long first = Math.max(batch.first(), before + 1);
    long skipped = first - batch.first();
    List<BufferedMetadataChange> changes = batch.changes();
    // The gate has to check the inodes that a repeated part names: they exist by now.
    if (skipped < 0 || skipped >= changes.size() || (isRestricted() && skipped > 0)) {
      return Result.ok(new WriteBackBatchAck(before, List.of(), true, 0, false));
    }
    int end = policyRefusal.isPresent() ? 1 : changes.size();
    int next = (int) skipped;
    long maxBytes = tables.changedBytes() + MAX_BYTES;
    while (next < end
        && conflict.isEmpty()
        && !pipeline.needsPathCheck()
        && tables.changedBytes() < maxBytes
        && replay(changes.get(next), lastConflict.isPresent())) {
      next++;
    }
    pipeline.flush();
    if (next == skipped) {
      return Result.ok(new WriteBackBatchAck(before, List.of(), true, 0, false));
    }
    long upTo = batch.first() + next - 1;
    store(PROGRESS, upTo, ReplyCacheEntry.Value.DONE);
    if (conflict.isEmpty()) {
      return Result.ok(new WriteBackBatchAck(upTo, List.of(), true, 0, false));
    }
    boolean isSetAside = conflict.get().isSetAside();
    store(LAST_CONFLICT, upTo, new ReplyCacheEntry.Value(upTo, isSetAside));
    return Result.ok(
        new WriteBackBatchAck(upTo, List.of(conflict.get().reason()), true, upTo, isSetAside));
  }

  private static WriteBackBatchAck repeatConflict(ReplyCacheEntry last) {
    ReplyCacheEntry.Value value = last.reply().orThrow();
    // Older MRCs stored a time in place of the first refused number.
    long refusedFrom = value.inode() <= last.number() ? value.inode() : 0;
    return new WriteBackBatchAck(
        last.number(),
        List.of("an earlier attempt of this write-back flush found a conflict"),
        true,
        refusedFrom,
        value.created());
  }

  private boolean isRestricted() {
    return batch.restriction().isPresent();
  }

  private OperationId recordId(int slot) {
    return new OperationId(new UUID(batch.holder(), RECORD_ID_SUFFIX), slot, 1);
  }

  private Optional<ReplyCacheEntry> stored(int slot) {
    return tables.outcome(recordId(slot));
  }

  /** Stores a postdated outcome. Outcomes expire by age, and this one must outlive all backlogs. */
  private void store(int slot, long number, ReplyCacheEntry.Value value) {
    long second = now.seconds() + BufferedMetadataChange.KEPT.toSeconds();
    tables.put(recordId(slot), new ReplyCacheEntry(number, second, Result.ok(value)));
  }

  /** False if the batch has to stop before this change. */
  private boolean replay(BufferedMetadataChange change, boolean hadConflicts) {
    boolean isProcessed =
        switch (change) {
          case BufferedMetadataChange.Mutation c ->
              mutate(hadConflicts ? lostAndFound.follow(c) : c);
          case BufferedMetadataChange.Vouch _ when policyRefusal.isPresent() -> true;
          case BufferedMetadataChange.Vouch c -> {
            // A refused voucher is no conflict: the size that is reported later counts anyway.
            owner.applied(c);
            yield !mustWait(pipeline.recordVoucher(c));
          }
          case BufferedMetadataChange.ReturnVoucher c -> !mustWait(pipeline.returnVoucher(c));
        };
    tables.footprint().publish(tables, change.at(), feed);
    return isProcessed;
  }

  /** Whether the change must wait for a transaction, or for another partition. */
  private boolean mustWait(Result<?> result) {
    return result instanceof Result.Failed<?> f
        && (f.errno() == Errno.EBUSY
            || (f.errno() == Errno.EAGAIN && tables.accounts().mayBorrow()));
  }

  private boolean mutate(BufferedMetadataChange.Mutation change) {
    if (change instanceof BufferedMetadataChange.Make c && !pipeline.mayUseNumber(c)) {
      String detail = "inode " + c.inode() + " is not reserved for this client's new files";
      finish(c, pipeline.refuse(c, Errno.EEXIST, detail), false);
      return true;
    }
    Step step = run(change);
    if (mustWait(step.result())) {
      return false;
    }
    boolean isSetAside = false;
    if (step.result() instanceof Result.Failed<?> && maySetAside(change)) {
      Result<?> moved = check.keepingLaterTimes(change, () -> pipeline.setAside(change));
      if (mustWait(moved)) {
        return false;
      }
      isSetAside = moved instanceof Result.Ok<?>;
    }
    if (change instanceof BufferedMetadataChange.Make c) {
      pipeline.useNumber(c);
      if (step.result() instanceof Result.Failed<?> && !isSetAside) {
        c.xlocs().ifPresent(xlocs -> unlinkOperations.discardData(c.inode(), xlocs));
      }
    }
    finish(change, step, isSetAside);
    return true;
  }

  private Step run(BufferedMetadataChange.Mutation change) {
    if (!owner.mayReplay()) {
      return pipeline.refuse(change, Errno.EIO, "the mount was evicted");
    }
    if (policyRefusal.isPresent()) {
      return pipeline.refuse(change, Errno.EACCES, policyRefusal.get());
    }
    if (!isPlausible(change.at())) {
      return pipeline.refuse(
          change,
          Errno.EINVAL,
          "the change has an implausible timestamp; check the client's clock");
    }
    if (check.isAlreadyDone(change)) {
      return pipeline.skip(change);
    }
    return check
        .conflictOf(change)
        .or(() -> mayRemoveOriginal(change))
        .map(reason -> pipeline.refuse(change, Errno.ESTALE, reason))
        .orElseGet(() -> check.keepingLaterTimes(change, () -> pipeline.run(change)));
  }

  /** After a file was lost, a removal from the same backlog may be that of its original. */
  private Optional<String> mayRemoveOriginal(BufferedMetadataChange.Mutation change) {
    boolean removes =
        change instanceof BufferedMetadataChange.Unlink
            || (change instanceof BufferedMetadataChange.Rename c && c.replaced() != 0);
    return (removes ? stored(LAST_LOSS) : Optional.<ReplyCacheEntry>empty())
        .filter(loss -> change.at().seconds() <= loss.number())
        .map(loss -> "the file is kept, because an earlier change may have failed to copy it");
  }

  /** A file that has a name is only moved if nobody else can object. */
  private boolean maySetAside(BufferedMetadataChange.Mutation change) {
    return owner.mayReplay()
        && owner.setsConflictsAside()
        && isPlausible(change.at())
        && switch (change) {
          case BufferedMetadataChange.Make _ -> true;
          case BufferedMetadataChange.Link _ -> policyRefusal.isEmpty();
          case BufferedMetadataChange.Rename c ->
              policyRefusal.isEmpty() && check.hasUnchangedSource(c);
          case BufferedMetadataChange.Unlink _,
              BufferedMetadataChange.RemoveDirectory _,
              BufferedMetadataChange.SetAttributes _,
              BufferedMetadataChange.AddXattr _,
              BufferedMetadataChange.SetSizeMark _,
              BufferedMetadataChange.ReportSize _ ->
              false;
        };
  }

  private void finish(BufferedMetadataChange.Mutation change, Step step, boolean isSetAside) {
    pipeline.audit(change, step, isSetAside);
    if (!(step.result() instanceof Result.Failed<?> f)) {
      owner.applied(change);
      return;
    }
    if (isSetAside) {
      owner.applied(change);
    } else if (losesData(change, f.errno())) {
      store(LAST_LOSS, now.seconds(), ReplyCacheEntry.Value.DONE);
    }
    String reason =
        policyRefusal.orElseGet(
            () -> (change.describe() + " failed: " + f.errno() + " " + f.detail()).strip());
    conflict = Optional.of(new Conflict(reason, isSetAside));
  }

  private static boolean losesData(BufferedMetadataChange.Mutation change, Errno errno) {
    return change instanceof BufferedMetadataChange.Make
        || change instanceof BufferedMetadataChange.Link
        || (change instanceof BufferedMetadataChange.ReportSize && errno == Errno.EACCES);
  }

  private boolean isPlausible(FileTime at) {
    return !isRestricted()
        || (at.seconds() >= 0
            && at.seconds() <= now.seconds() + CLOCK_ERROR.toSeconds()
            && at.nanos() >= 0
            && at.nanos() <= 999_999_999);
  }
}

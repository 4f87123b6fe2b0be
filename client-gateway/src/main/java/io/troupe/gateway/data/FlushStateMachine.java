package io.troupe.gateway.data;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides, for the flushes of one file, which servers to contact, what their replies mean, and
 * which callers wait for which flush. It has no futures, clock or I/O. Each call returns the next
 * steps, and the caller must deliver exactly one reply or failure for each request. Confined to the
 * gateway actor.
 *
 * <p>Flushes run one at a time. A caller that arrives during a flush must not succeed at once,
 * because that flush may still fail. A queued flush covers everything done before it starts, so
 * later callers that need no higher level share it. No caller waits for more than three flushes.
 *
 * <p>A close need not wait for an OSD's disk. Its writes then have a <i>pending sync</i>: their
 * copies stay until a later flush has synced them, or has replayed them after a power failure.
 *
 * <p>The size is reported once the OSDs have acknowledged the data, and both are made durable in
 * parallel, on different disks. If only the size survives a crash, the data is missing until it is
 * replayed. Truncated data never reappears, because a size is valid only with the epoch of its
 * writes.
 */
final class FlushStateMachine {
  private static final Result<Done> OK = Result.ok(Done.DONE);

  /** The client's current view of the file and its volume. */
  interface Environment {
    /** Whether closes do not wait for disks. */
    boolean syncsLater();

    /** See {@link io.troupe.gateway.delegation.DelegationClient#aloneSince}. */
    long soleWriterSince();

    /** See {@link io.troupe.gateway.metadata.MetadataRpcClient#heldForSizeMark}. */
    Optional<Attributes> heldForSizeMark();

    /** See {@link io.troupe.gateway.delegation.DelegationClient#changes}. */
    long changes();
  }

  private sealed interface Task {
    record Flush(FlushDurabilityLevel level, List<Consumer<Result<Done>>> waiting) implements Task {
      /** Whether a caller that needs the given level can share this queued flush. */
      boolean covers(FlushDurabilityLevel requestedLevel) {
        return level.syncsData() && requestedLevel.syncsData() && requestedLevel.isCoveredBy(level);
      }
    }

    /** An action that must not run concurrently with a flush. */
    record Exclusive(Runnable begin) implements Task {}
  }

  /**
   * A sync request that was sent to an OSD.
   *
   * @param ownWrites this client's unsynced writes on the OSD
   * @param until see {@link UncommittedWrites#synced}
   */
  private record SyncRequest(Optional<UnsyncedWriteSummary> ownWrites, boolean soon, long until) {}

  /**
   * Writes that an OSD has committed, but that may not be on its disk yet.
   *
   * @param boot the boot id of the OSD's machine, which decides about writes that cannot be
   *     replayed
   * @param until see {@link UncommittedWrites#synced}
   */
  private record PendingSync(UnsyncedWriteSummary writes, long boot, long until) {}

  /**
   * The state of the file when a durable flush began.
   *
   * @param soleWriterSince see {@link io.troupe.gateway.delegation.DelegationClient#aloneSince}
   */
  private record SyncPoint(long soleWriterSince, int truncateEpoch, long sizeBytes) {
    static final SyncPoint NONE = new SyncPoint(0, 0, 0);

    /** Whether no other client can have written to the file between the two points. */
    boolean continues(SyncPoint earlier) {
      return soleWriterSince != 0 && soleWriterSince == earlier.soleWriterSince;
    }
  }

  private final FileId file;
  private final FileWriteState content;
  private final ClosedFileLossTracker closedFileLosses;
  private final Environment state;
  private final FlushSafetyRules rules;
  private final Map<OsdId, PendingSync> pendingSyncs = new LinkedHashMap<>(0);

  /** The state at the last successful durable flush. */
  private SyncPoint lastSync = SyncPoint.NONE;

  /** Counts the namespace changes before the latest fsync call; later ones need not be durable. */
  private long changesToSync;

  /** The task at the head is running. */
  private final Deque<Task> tasks = new ArrayDeque<>(1);

  // State of the running flush.
  private final Map<OsdId, SyncRequest> syncRequests = new HashMap<>(0);
  private FileWriteState.@Nullable SizeReport report;
  private long reportSoleWriterSince;
  private long reportChanges;
  private long lastLoggedWrite;
  private SyncPoint thisSync = SyncPoint.NONE;

  /** The flush is checking which size is durable at the MRC, and may have to report it again. */
  private boolean isVerifyingMrc;

  /** The file's ctime before the flush asked the MRC to sync; empty once it has asked again. */
  private Optional<FileTime> ctimeBeforeSync = Optional.empty();

  private boolean isDraining;
  private boolean reportsAfterDrain;

  /** The flush is an fsync of the kind that a size mark would make faster. */
  private boolean wantsMark;

  private Result<Done> outcome = OK;
  private int pendingReplies;

  /**
   * A report outside the flush is in flight. The flush may end first, but the next task waits for
   * it.
   */
  private boolean hasConcurrentReport;

  FlushStateMachine(
      FileId file,
      FileWriteState content,
      ClosedFileLossTracker closedFileLosses,
      Environment state,
      FlushSafetyRules rules) {
    this.file = file;
    this.content = content;
    this.closedFileLosses = closedFileLosses;
    this.state = state;
    this.rules = rules;
    if (content.sizeBytes() == 0) { // no other client has left data to sync, but no size is durable
      lastSync = new SyncPoint(state.soleWriterSince(), content.truncateEpoch(), -1);
    }
  }

  boolean isIdle() {
    return tasks.isEmpty() && !hasConcurrentReport;
  }

  /** Whether nothing is left to flush or report. */
  boolean isClean() {
    return isIdle() && content.isClean();
  }

  /** Whether a close has left writes that a power failure of their OSD could lose. */
  boolean hasPendingSyncs() {
    return !pendingSyncs.isEmpty();
  }

  /** Takes over a pending sync from a dead process, which had no journal entries for the writes. */
  void inheritPendingSync(OsdId osd, long boot) {
    pendingSyncs.put(osd, new PendingSync(UnsyncedWriteSummary.OF_UNKNOWN_INCARNATION, boot, 0));
    content.logged().inheritCommitted(osd, boot);
  }

  /** Flushes for a call that began when {@link Environment#changes} had the given value. */
  List<FlushAction> flush(
      FlushDurabilityLevel level, long changes, Consumer<Result<Done>> callback) {
    if (level.isDurable()) {
      changesToSync = Math.max(changesToSync, changes);
    }
    if (tasks.size() > 1 && tasks.getLast() instanceof Task.Flush last && last.covers(level)) {
      last.waiting().add(callback);
      if (!level.isDurable() && last.level() == FlushDurabilityLevel.DATASYNC) {
        // An fdatasync may skip the report that a close waits for. An fsync does the work of both.
        tasks.removeLast();
        tasks.add(new Task.Flush(FlushDurabilityLevel.FSYNC, last.waiting()));
      }
      return List.of();
    }
    if (!tasks.isEmpty() && !rules.isEnabled(FlushSafetyRules.Rule.FLUSH_IN_TURN)) {
      return List.of(new FlushAction.Complete(callback, OK));
    }
    List<Consumer<Result<Done>>> waiting = new ArrayList<>(1);
    waiting.add(callback);
    return queue(new Task.Flush(level, waiting));
  }

  /** Queues an action. No flush runs from its start until {@link #endExclusive}. */
  List<FlushAction> runExclusively(Runnable begin) {
    return queue(new Task.Exclusive(begin));
  }

  private List<FlushAction> queue(Task task) {
    tasks.add(task);
    List<FlushAction> steps = new ArrayList<>(3);
    if (tasks.size() == 1) {
      begin(steps);
    }
    return steps;
  }

  List<FlushAction> endExclusive() {
    List<FlushAction> steps = new ArrayList<>(3);
    tasks.remove();
    begin(steps);
    return steps;
  }

  /** Starts the next task. Loops because a flush may have nothing to do. */
  private void begin(List<FlushAction> steps) {
    while (!tasks.isEmpty() && !hasConcurrentReport) {
      switch (tasks.getFirst()) {
        case Task.Exclusive(Runnable begin) -> {
          steps.add(new FlushAction.RunExclusive(begin));
          return;
        }
        case Task.Flush f -> {
          start(f.level(), steps);
          if (pendingReplies > 0 || continueOrFinish(f, steps)) {
            return;
          }
        }
      }
    }
  }

  /** The MRC need not wait for buffered writes that do not hold its report back. */
  private void start(FlushDurabilityLevel level, List<FlushAction> steps) {
    isDraining = level.syncsData() && content.hasBufferedWrites();
    boolean hasAttachedSync = level.isDurable() && content.takeAttachedSync();
    boolean lacksMark =
        (isDraining || hasAttachedSync)
            && level.isDurable()
            && !content.hasValidMark(leaseAfter(changesToSync));
    reportsAfterDrain = isDraining && !(lacksMark && content.isSizeReportable());
    wantsMark = (hasAttachedSync || !reportsAfterDrain) && lacksMark;
    if (!reportsAfterDrain) {
      markSyncPoint(level);
    }
    if (isDraining) {
      send(new FlushAction.AwaitBufferedWrites(), steps);
    } else {
      syncOsds(level, steps);
    }
    if (!reportsAfterDrain) {
      updateMrc(level, steps);
    }
  }

  Optional<DirtyFileSizeFlag.Lease> lease() {
    return leaseAfter(state.changes());
  }

  private Optional<DirtyFileSizeFlag.Lease> leaseAfter(long changes) {
    return state
        .heldForSizeMark()
        .map(held -> new DirtyFileSizeFlag.Lease(state.soleWriterSince(), changes, held));
  }

  private void markSyncPoint(FlushDurabilityLevel level) {
    if (level.isDurable()) {
      thisSync =
          new SyncPoint(
              state.soleWriterSince(), content.truncateEpoch(), content.reportableBytes());
    }
  }

  private void syncOsds(FlushDurabilityLevel level, List<FlushAction> steps) {
    if (level.syncsData()) {
      boolean soon = level == FlushDurabilityLevel.CLOSE && state.syncsLater();
      lastLoggedWrite = content.logged().lastWrite();
      // A write without a copy is safe only on the OSD's disk.
      content
          .takeUnsynced()
          .forEach(
              (osd, ownWrites) ->
                  send(
                      osd,
                      Optional.of(ownWrites),
                      soon && !content.uncommitted().lacksCopies(osd),
                      steps));
      for (OsdId osd : pendingSyncs.keySet()) {
        if (level != FlushDurabilityLevel.CLOSE && !syncRequests.containsKey(osd)) {
          send(osd, Optional.empty(), false, steps);
        }
      }
    }
    if (level.isDurable()) {
      syncOtherOsds(steps);
    }
  }

  private void updateMrc(FlushDurabilityLevel level, List<FlushAction> steps) {
    if ((level == FlushDurabilityLevel.DATASYNC && isSizeDurable())
        || (level.isDurable() && content.isCoveredByMark(leaseAfter(changesToSync)))) {
      return; // the next periodic report updates the MRC
    }
    if (content.hasReport()) {
      report(level, steps);
    } else if (level.isDurable()) {
      // Earlier reports may not be durable at the MRC yet, or may have been lost in a crash.
      isVerifyingMrc = true;
      ctimeBeforeSync = Optional.of(content.changedAt());
      send(new FlushAction.SyncMetadata(), steps);
    }
  }

  private boolean isSizeDurable() {
    return thisSync.continues(lastSync) && thisSync.equals(lastSync);
  }

  /**
   * Another client may have written to the file and closed it without waiting for the disks, so
   * every OSD with data is asked to sync, unless this client has been the sole writer since its
   * last sync.
   */
  private void syncOtherOsds(List<FlushAction> steps) {
    if (rules.isEnabled(FlushSafetyRules.Rule.SYNC_FOR_OTHERS) && !thisSync.continues(lastSync)) {
      for (OsdId osd : content.osdsWithData()) {
        if (!syncRequests.containsKey(osd)) {
          send(osd, Optional.empty(), false, steps);
        }
      }
    }
  }

  private void send(
      OsdId osd, Optional<UnsyncedWriteSummary> ownWrites, boolean soon, List<FlushAction> steps) {
    syncRequests.put(osd, new SyncRequest(ownWrites, soon, content.uncommitted().lastNumber()));
    send(new FlushAction.Sync(osd, soon), steps);
  }

  private void report(FlushDurabilityLevel level, List<FlushAction> steps) {
    send(takeReport(level), steps);
  }

  private FlushAction takeReport(FlushDurabilityLevel level) {
    reportSoleWriterSince = state.soleWriterSince();
    reportChanges = state.changes();
    report = content.takeReport(shouldSetMark(level));
    return new FlushAction.Report(report, level.isDurable() || report.setsMark().isPresent());
  }

  /**
   * A sole writer sets a size mark from its second fsync of a small write on, and periodic reports
   * keep the mark for as long as fsyncs use it.
   */
  private boolean shouldSetMark(FlushDurabilityLevel level) {
    return level == FlushDurabilityLevel.REPORT
        ? content.isMarkInUse(lease())
        : wantsMark
            && thisSync.continues(lastSync)
            && lastSync.sizeBytes() >= 0
            && lease().isPresent();
  }

  private void send(FlushAction request, List<FlushAction> steps) {
    steps.add(request);
    pendingReplies++;
  }

  // ---- replies

  /** The writes that were buffered when the flush began are at their OSDs, or are lost. */
  List<FlushAction> onDrained(Result<Done> reply) {
    isDraining = false;
    List<FlushAction> steps = new ArrayList<>(3);
    if (reply instanceof Result.Ok<Done> && tasks.getFirst() instanceof Task.Flush f) {
      if (reportsAfterDrain) {
        markSyncPoint(f.level());
      }
      syncOsds(f.level(), steps);
      if (reportsAfterDrain) {
        updateMrc(f.level(), steps);
      }
    }
    return onReply(reply, steps);
  }

  /** Handles an OSD's reply to a sync. */
  List<FlushAction> onSynced(OsdId osd, Result<DataSyncReply> reply) {
    SyncRequest q = syncRequests.get(osd);
    List<FlushAction> steps = new ArrayList<>(3);
    if (q == null) {
      throw new IllegalStateException("unexpected sync reply: no sync was sent to OSD " + osd);
    }
    if (!(reply instanceof Result.Ok<DataSyncReply>(DataSyncReply s))) {
      if (rules.isEnabled(FlushSafetyRules.Rule.SYNC_AGAIN)) {
        q.ownWrites().ifPresent(ownWrites -> content.markUnsynced(osd, ownWrites));
      }
      return onReply(reply, steps);
    }
    q = withPendingSync(osd, q, s);
    syncRequests.put(osd, q);
    boolean lost =
        q.ownWrites().isPresent()
            && q.ownWrites().get().isMissedBy(s.incarnation())
            && rules.isEnabled(FlushSafetyRules.Rule.COMPARE_INCARNATIONS);
    if (content.uncommitted().takeLoss(osd)) {
      // the OSD may still have other writes
      q.ownWrites().ifPresent(ownWrites -> content.markUnsynced(osd, ownWrites));
      return onReply(recordLoss("OSD " + osd, steps), steps);
    }
    if (!lost) {
      onCommitted(osd, q, s);
      return onReply(OK, steps);
    }
    boolean isAllRetained =
        !content.uncommitted().takeEvicted(osd) && q.ownWrites().get().replayable();
    // An OSD from which the file was migrated accepts no replay, but may have received all writes.
    boolean canReplay =
        s.takesRewrites()
            || (isAllRetained && !content.uncommitted().needsReplay(osd, s.incarnation()));
    Result<Done> result = OK;
    if (!canReplay || !isAllRetained) {
      result = recordLoss("OSD " + osd, steps); // logs the loss before its evidence is removed
      content.logged().settled(osd, lastLoggedWrite);
    }
    if (canReplay) {
      send(new FlushAction.Replay(osd, s.incarnation()), steps);
    } else {
      content.uncommitted().discardLost(osd, s.incarnation());
    }
    return onReply(result, steps);
  }

  /** Adds the writes of the OSD's pending sync to those that its reply has to account for. */
  private SyncRequest withPendingSync(OsdId osd, SyncRequest q, DataSyncReply reply) {
    PendingSync pending = pendingSyncs.remove(osd);
    if (pending == null || !rules.isEnabled(FlushSafetyRules.Rule.REMEMBER_WHAT_IS_LEFT)) {
      return q;
    }
    UnsyncedWriteSummary writes = pending.writes();
    if (writes.isMissedBy(reply.incarnation())
        && !(writes.replayable() && reply.takesRewrites())
        && pending.boot() == reply.boot()) {
      // No replay can verify the writes, but only the OSD's process has restarted.
      content.uncommitted().survived(osd, pending.until());
      writes = UnsyncedWriteSummary.acknowledgedBy(reply.incarnation());
    }
    return new SyncRequest(
        Optional.of(q.ownWrites().map(writes::merge).orElse(writes)), q.soon(), q.until());
  }

  /** The OSD has all writes of the request. A replica set replies only when they are durable. */
  private void onCommitted(OsdId osd, SyncRequest q, DataSyncReply reply) {
    boolean isPending = q.soon() && !osd.isSet();
    boolean keepsCopies = isPending && rules.isEnabled(FlushSafetyRules.Rule.KEEP_UNTIL_DURABLE);
    if (isPending) {
      boolean isReplayable = keepsCopies && q.ownWrites().orElseThrow().replayable();
      var writes = UnsyncedWriteSummary.acknowledgedBy(reply.incarnation(), isReplayable);
      pendingSyncs.put(osd, new PendingSync(writes, reply.boot(), q.until()));
      content.logged().committed(osd, lastLoggedWrite, reply.boot());
    } else {
      content.logged().settled(osd, lastLoggedWrite);
    }
    if (!keepsCopies) {
      content.uncommitted().synced(osd, q.until(), reply.incarnation());
    }
  }

  /**
   * Handles the result of a write replay.
   *
   * @param reply the incarnation that now has the writes, or EEXIST if some cannot be replayed
   */
  List<FlushAction> onReplayed(OsdId osd, Result<Long> reply) {
    SyncRequest q = Objects.requireNonNull(syncRequests.get(osd), "no sync was sent to the OSD");
    List<FlushAction> steps = new ArrayList<>(3);
    boolean lost = content.uncommitted().takeLoss(osd);
    if (!lost && reply instanceof Result.Ok<Long>(Long incarnation)) {
      if (rules.isEnabled(FlushSafetyRules.Rule.SYNC_REWRITES)) {
        send(
            osd,
            Optional.of(UnsyncedWriteSummary.acknowledgedBy(incarnation, true)),
            q.soon(),
            steps);
      }
      return onReply(OK, steps);
    }
    // Other writes may still be missing. The sync has reported the loss of those without a copy.
    q.ownWrites().ifPresent(ownWrites -> content.markUnsynced(osd, ownWrites.afterLossReported()));
    return lost || (reply instanceof Result.Failed<Long> f && f.errno() == Errno.EEXIST)
        ? onReply(recordLoss("OSD " + osd, steps), steps)
        : onReply(reply, steps);
  }

  /**
   * Handles the MRC's reply to a size report. An accepted report stands even if the flush fails.
   */
  List<FlushAction> onReported(Result<Attributes> reply) {
    FileWriteState.SizeReport sentReport =
        Objects.requireNonNull(report, "no file size report was sent to the MRC");
    report = null;
    if (reply instanceof Result.Ok<Attributes>(Attributes a)) {
      content.applyAttributes(a);
      content.onReported(
          sentReport, new DirtyFileSizeFlag.Lease(reportSoleWriterSince, reportChanges, a));
    } else {
      content.onReportFailed(sentReport);
    }
    List<FlushAction> steps = new ArrayList<>(3);
    if (!hasConcurrentReport) {
      return onReply(reply, steps);
    }
    hasConcurrentReport = false;
    if (pendingReplies == 0) {
      begin(steps);
    }
    return steps;
  }

  /**
   * Reports the size while a flush still waits for OSDs, so that slow OSDs do not hide it from
   * other clients.
   */
  List<FlushAction> reportDuringFlush() {
    if (!(tasks.peek() instanceof Task.Flush)
        || report != null
        || isVerifyingMrc
        || isDraining
        || !content.hasReport()) {
      return List.of();
    }
    hasConcurrentReport = true;
    return List.of(takeReport(FlushDurabilityLevel.REPORT));
  }

  /** Handles the MRC's reply to a sync, which covers all changes that preceded the request. */
  List<FlushAction> onMetadataSynced(Result<Done> reply) {
    List<FlushAction> steps = new ArrayList<>(3);
    if (reply instanceof Result.Ok<Done> && !isSizeDurable()) {
      send(new FlushAction.GetAttributes(), steps);
    } else {
      isVerifyingMrc = false;
    }
    return onReply(reply, steps);
  }

  /**
   * Checks the MRC's attributes after a sync, and repeats the size report if the MRC has lost it.
   */
  List<FlushAction> onAttributes(Result<Attributes> reply) {
    isVerifyingMrc = false;
    List<FlushAction> steps = new ArrayList<>(3);
    if (reply instanceof Result.Ok<Attributes>(Attributes a)) {
      content.applyAttributes(a);
      if (content.detectLostSize(a)) {
        if (a.sizeBytes() < thisSync.sizeBytes()) { // or else a later write has grown the file
          steps.add(new FlushAction.LogRepeatedReport(content.sizeBytes()));
        }
        report(FlushDurabilityLevel.FSYNC, steps);
      } else if (mayShowUnsyncedSize(a)) {
        isVerifyingMrc = true;
        ctimeBeforeSync = Optional.empty();
        send(new FlushAction.SyncMetadata(), steps);
      }
    }
    return onReply(reply, steps);
  }

  /**
   * If the file has changed, its size may come from a report that followed the sync, and hide that
   * the MRC had lost this client's report. The flush syncs again only once, because other clients
   * may never stop writing.
   */
  private boolean mayShowUnsyncedSize(Attributes a) {
    boolean hasGrown =
        thisSync.truncateEpoch() != lastSync.truncateEpoch()
            || thisSync.sizeBytes() > lastSync.sizeBytes();
    return hasGrown && ctimeBeforeSync.filter(before -> !before.equals(a.ctime())).isPresent();
  }

  /** Counts a reply. The outcome of the flush is the first failure, unless data was lost. */
  private List<FlushAction> onReply(Result<?> reply, List<FlushAction> steps) {
    if (reply instanceof Result.Failed<?> f && outcome instanceof Result.Ok<Done>) {
      outcome = f.as();
    }
    pendingReplies--;
    if (pendingReplies == 0
        && tasks.getFirst() instanceof Task.Flush f
        && !continueOrFinish(f, steps)) {
      begin(steps);
    }
    return steps;
  }

  /**
   * Runs after the last reply. Returns true if it sends more requests, and otherwise ends the
   * flush.
   */
  private boolean continueOrFinish(Task.Flush flush, List<FlushAction> steps) {
    if (flush.level().isDurable()) {
      if (outcome instanceof Result.Ok<Done>) {
        syncOtherOsds(steps); // the MRC may have returned a larger size
        if (pendingReplies > 0) {
          return true;
        }
      }
      if (closedFileLosses.hasLoss(file)
          && rules.isEnabled(FlushSafetyRules.Rule.REMEMBER_WHAT_IS_LEFT)) {
        recordLoss("an OSD", steps);
        boolean unused = closedFileLosses.takeLoss(file);
      }
      lastSync = outcome instanceof Result.Ok<Done> ? thisSync : SyncPoint.NONE;
    }
    for (Consumer<Result<Done>> waiting : flush.waiting()) {
      steps.add(new FlushAction.Complete(waiting, outcome));
    }
    syncRequests.clear();
    outcome = OK;
    tasks.remove();
    return false;
  }

  /**
   * Fails the flush with a data loss. This overrides other failures, because a retry cannot help.
   */
  private Result<Done> recordLoss(String osdLabel, List<FlushAction> steps) {
    content.recordLoss();
    steps.add(new FlushAction.LogLoss(osdLabel));
    outcome = Result.failed(Errno.EIO, osdLabel + " restarted and lost writes to file " + file);
    return outcome;
  }
}

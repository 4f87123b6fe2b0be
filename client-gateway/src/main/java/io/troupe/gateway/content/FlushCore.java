package io.troupe.gateway.content;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.Synced;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides, for the flushes of one file, which servers to contact, what their replies mean, and
 * which callers wait for which flush. It has no futures, clock or I/O. Each call returns the next
 * steps, and the caller must deliver exactly one reply or failure for each request. Thread-safe.
 *
 * <p>Flushes run one at a time. A caller that arrives during a flush must not succeed at once,
 * because that flush may still fail. A queued flush covers everything done before it starts, so
 * later callers that need no higher level share it. No caller waits for more than three flushes.
 *
 * <p>Data and size are made durable in parallel, on different disks. If only the size survives a
 * crash or an OSD failure, the file is longer and the missing bytes read as zeros. That is safe:
 * those bytes were never confirmed as durable, and truncated data never reappears, because a size
 * is valid only with the epoch of its writes. A size report without a flush can have the same
 * result.
 */
final class FlushCore {
  private static final Result<Done> OK = Result.ok(Done.DONE);

  /** The client's current view of the file and its volume. */
  interface Environment {
    /** Whether closes do not wait for disks. */
    boolean syncsLater();

    /** See {@link io.troupe.gateway.delegation.Holder#aloneSince}. */
    long aloneSince();

    /** See {@link io.troupe.gateway.ports.Mrc#heldForSizeMark}. */
    Optional<Attributes> heldForSizeMark();

    /** See {@link io.troupe.gateway.delegation.Holder#changes}. */
    long changes();
  }

  private sealed interface Turn {
    record Flush(Flushing how, List<Consumer<Result<Done>>> waiting) implements Turn {
      /** Whether a caller that needs the given level can share this queued flush. */
      boolean serves(Flushing wanted) {
        return how.syncsBytes() && wanted.syncsBytes() && wanted.isIn(how);
      }
    }

    /** An action that must not run concurrently with a flush. */
    record Other(Runnable begin) implements Turn {}
  }

  /**
   * A sync request that was sent to an OSD.
   *
   * @param mine this client's unsynced writes on the OSD
   * @param left the pending syncs of earlier closes on the OSD
   * @param until see {@link KeptWrites#synced}
   */
  private record Question(
      Optional<Unsynced> mine, boolean soon, Map<FileId, Leftovers.Left> left, long until) {}

  /**
   * The state of the file when a durable flush began.
   *
   * @param aloneSince see {@link io.troupe.gateway.delegation.Holder#aloneSince}
   */
  private record SyncPoint(long aloneSince, int truncateEpoch, long sizeBytes) {
    static final SyncPoint NONE = new SyncPoint(0, 0, 0);

    /** Whether no other client can have written to the file between the two points. */
    boolean continues(SyncPoint earlier) {
      return aloneSince != 0 && aloneSince == earlier.aloneSince;
    }
  }

  private final FileId file;
  private final KnownContent content;
  private final Leftovers leftovers;
  private final Environment state;
  private final Rules rules;

  /** The state at the last successful durable flush. */
  private SyncPoint lastSync = SyncPoint.NONE;

  /** The task at the head is running. */
  private final Deque<Turn> turns = new ArrayDeque<>(1);

  // State of the running flush.
  private final Map<OsdId, Question> asked = new HashMap<>(0);
  private KnownContent.@Nullable Report report;
  private long reportAloneSince;
  private long reportChanges;
  private long lastLoggedWrite;
  private SyncPoint thisSync = SyncPoint.NONE;

  /** The flush is checking which size is durable at the MRC, and may have to report it again. */
  private boolean asksMrc;

  private boolean isDraining;
  private boolean reportsAfterDrain;
  private Result<Done> outcome = OK;
  private int unanswered;

  /**
   * A report outside the flush is in flight. The flush may end first, but the next task waits for
   * it.
   */
  private boolean reportsBeside;

  /**
   * Creates the state machine of a file.
   *
   * @param leftovers the pending syncs of this client's closes
   */
  FlushCore(
      FileId file, KnownContent content, Leftovers leftovers, Environment state, Rules rules) {
    this.file = file;
    this.content = content;
    this.leftovers = leftovers;
    this.state = state;
    this.rules = rules;
    if (content.sizeBytes() == 0) { // no other client has left data to sync, but no size is durable
      lastSync = new SyncPoint(state.aloneSince(), content.truncateEpoch(), -1);
    }
  }

  synchronized boolean isIdle() {
    return turns.isEmpty() && !reportsBeside;
  }

  /**
   * Whether nothing is left to flush or report. The check is atomic, since a flush may fail at any
   * time.
   */
  synchronized boolean isClean() {
    return isIdle() && content.isClean();
  }

  synchronized List<FlushStep> flush(Flushing how, Consumer<Result<Done>> answer) {
    if (turns.size() > 1 && turns.getLast() instanceof Turn.Flush last && last.serves(how)) {
      last.waiting().add(answer);
      if (how == Flushing.CLOSE && last.how() == Flushing.DATASYNC) {
        // An fdatasync may skip the report that a close waits for. An fsync does the work of both.
        turns.removeLast();
        turns.add(new Turn.Flush(Flushing.FSYNC, last.waiting()));
      }
      return List.of();
    }
    if (!turns.isEmpty() && !rules.keep(Rules.Rule.FLUSH_IN_TURN)) {
      return List.of(new FlushStep.Answer(answer, OK));
    }
    List<Consumer<Result<Done>>> waiting = new ArrayList<>(1);
    waiting.add(answer);
    return queue(new Turn.Flush(how, waiting));
  }

  /** Queues an action. No flush runs from its start until {@link #turnEnds}. */
  synchronized List<FlushStep> inTurn(Runnable begin) {
    return queue(new Turn.Other(begin));
  }

  private List<FlushStep> queue(Turn turn) {
    turns.add(turn);
    List<FlushStep> steps = new ArrayList<>(3);
    if (turns.size() == 1) {
      begin(steps);
    }
    return steps;
  }

  synchronized List<FlushStep> turnEnds() {
    List<FlushStep> steps = new ArrayList<>(3);
    turns.remove();
    begin(steps);
    return steps;
  }

  /** Starts the next task. Loops because a flush may have nothing to do. */
  private void begin(List<FlushStep> steps) {
    while (!turns.isEmpty() && !reportsBeside) {
      switch (turns.getFirst()) {
        case Turn.Other(Runnable begin) -> {
          steps.add(new FlushStep.Begin(begin));
          return;
        }
        case Turn.Flush f -> {
          start(f.how(), steps);
          if (unanswered > 0 || goesOn(f, steps)) {
            return;
          }
        }
      }
    }
  }

  /** The MRC need not wait for buffered writes that do not hold its report back. */
  private void start(Flushing how, List<FlushStep> steps) {
    isDraining = how.syncsBytes() && content.hasBufferedWrites();
    reportsAfterDrain =
        isDraining
            && !(how.isDurable() && content.isSizeReportable() && !content.hasValidMark(lease()));
    if (!reportsAfterDrain) {
      markSyncPoint(how);
    }
    if (isDraining) {
      ask(new FlushStep.AwaitBufferedWrites(), steps);
    } else {
      askOsds(how, steps);
    }
    if (!reportsAfterDrain) {
      askMrc(how, steps);
    }
  }

  private Optional<SizeMark.Lease> lease() {
    return state
        .heldForSizeMark()
        .map(held -> new SizeMark.Lease(state.aloneSince(), state.changes(), held));
  }

  private void markSyncPoint(Flushing how) {
    if (how.isDurable()) {
      thisSync =
          new SyncPoint(state.aloneSince(), content.truncateEpoch(), content.reportableBytes());
    }
  }

  private void askOsds(Flushing how, List<FlushStep> steps) {
    if (how.syncsBytes()) {
      boolean soon = !how.isDurable() && state.syncsLater();
      lastLoggedWrite = content.logged().lastWrite();
      content.takeUnsynced().forEach((osd, mine) -> ask(osd, Optional.of(mine), soon, steps));
    }
    if (how.isDurable()) {
      askOthers(steps);
    }
  }

  private void askMrc(Flushing how, List<FlushStep> steps) {
    if ((how == Flushing.DATASYNC && isSizeDurable())
        || (how.isDurable() && content.isCoveredByMark(lease()))) {
      return; // the next periodic report updates the MRC
    }
    if (content.hasReport()) {
      report(how, steps);
    } else if (how.isDurable()) {
      // Earlier reports may not be durable at the MRC yet, or may have been lost in a crash.
      asksMrc = true;
      ask(new FlushStep.SyncMetadata(), steps);
    }
  }

  private boolean isSizeDurable() {
    return thisSync.continues(lastSync) && thisSync.equals(lastSync);
  }

  /**
   * Another client may have written to the file and closed it without waiting for the disks, so
   * every OSD with data is asked to sync. A client that has been the sole writer since its last
   * sync asks only the OSDs on which its own closes left unsynced data.
   */
  private void askOthers(List<FlushStep> steps) {
    if (rules.keep(Rules.Rule.SYNC_FOR_OTHERS)) {
      boolean isSoleWriter = thisSync.continues(lastSync);
      for (OsdId osd : content.osdsWithContent()) {
        if (!asked.containsKey(osd) && !(isSoleWriter && leftovers.of(file, osd).isEmpty())) {
          ask(osd, Optional.empty(), false, steps);
        }
      }
    }
  }

  private void ask(OsdId osd, Optional<Unsynced> mine, boolean soon, List<FlushStep> steps) {
    Map<FileId, Leftovers.Left> left = soon ? Map.of() : leftovers.of(file, osd);
    asked.put(osd, new Question(mine, soon, left, content.kept().last()));
    ask(new FlushStep.Sync(osd, soon), steps);
  }

  private void report(Flushing how, List<FlushStep> steps) {
    ask(takeReport(how), steps);
  }

  private FlushStep takeReport(Flushing how) {
    reportAloneSince = state.aloneSince();
    reportChanges = state.changes();
    report = content.takeReport(marks(how));
    return new FlushStep.Report(report, how.isDurable() || report.setsMark().isPresent());
  }

  /**
   * A sole writer sets a size mark from its second fsync of a small write on, and periodic reports
   * keep the mark for as long as fsyncs use it.
   */
  private boolean marks(Flushing how) {
    return how == Flushing.REPORT
        ? content.isMarkInUse(lease())
        : how.isDurable()
            && isDraining
            && thisSync.continues(lastSync)
            && lastSync.sizeBytes() >= 0
            && lease().isPresent();
  }

  private void ask(FlushStep question, List<FlushStep> steps) {
    steps.add(question);
    unanswered++;
  }

  // ---- replies

  /** The writes that were buffered when the flush began are at their OSDs, or are lost. */
  synchronized List<FlushStep> drained(Result<Done> answer) {
    isDraining = false;
    List<FlushStep> steps = new ArrayList<>(3);
    if (answer instanceof Result.Ok<Done> && turns.getFirst() instanceof Turn.Flush f) {
      if (reportsAfterDrain) {
        markSyncPoint(f.how());
      }
      askOsds(f.how(), steps);
      if (reportsAfterDrain) {
        askMrc(f.how(), steps);
      }
    }
    return answered(answer, steps);
  }

  /** Handles an OSD's reply to a sync. */
  synchronized List<FlushStep> synced(OsdId osd, Result<Synced> answer) {
    Question q = asked.get(osd);
    List<FlushStep> steps = new ArrayList<>(3);
    if (q == null) {
      throw new IllegalStateException("OSD " + osd + " was not asked");
    }
    if (!(answer instanceof Result.Ok<Synced>(Synced s))) {
      if (rules.keep(Rules.Rule.SYNC_AGAIN)) {
        q.mine().ifPresent(mine -> content.unsynced(osd, mine));
      }
      return answered(answer, steps);
    }
    if (q.soon()) {
      leftovers.add(file, osd, s.boot());
    } else if (!q.left().isEmpty()) {
      leftovers.synced(osd, q.left(), s.boot());
    }
    boolean lost =
        q.mine().isPresent()
            && q.mine().get().isLostTo(s.incarnation())
            && rules.keep(Rules.Rule.COMPARE_INCARNATIONS);
    if (content.kept().takeLoss(osd)) {
      // the OSD may still have other writes
      q.mine().ifPresent(mine -> content.unsynced(osd, mine));
      return answered(lost("OSD " + osd, steps), steps);
    }
    if (!lost) {
      content.kept().synced(osd, q.until(), s.incarnation());
      content.logged().settled(osd, lastLoggedWrite);
      return answered(OK, steps);
    }
    boolean isAllKept = !content.kept().takeDropped(osd) && q.mine().get().kept();
    // An OSD from which the file was migrated accepts no replay, but may have received all writes.
    boolean isMade =
        s.takesRewrites() || (isAllKept && !content.kept().isBehind(osd, s.incarnation()));
    Result<Done> result = OK;
    if (!isMade || !isAllKept) {
      result = lost("OSD " + osd, steps); // logs the loss before its evidence is removed
      content.logged().settled(osd, lastLoggedWrite);
    }
    if (isMade) {
      ask(new FlushStep.Rewrite(osd, s.incarnation()), steps);
    } else {
      content.kept().lost(osd, s.incarnation());
    }
    return answered(result, steps);
  }

  /**
   * Handles the result of a write replay.
   *
   * @param answer the incarnation that now has the writes, or EEXIST if some cannot be replayed
   */
  synchronized List<FlushStep> rewritten(OsdId osd, Result<Long> answer) {
    Question q = Objects.requireNonNull(asked.get(osd), "no sync was sent to the OSD");
    List<FlushStep> steps = new ArrayList<>(3);
    boolean lost = content.kept().takeLoss(osd);
    if (!lost && answer instanceof Result.Ok<Long>(Long incarnation)) {
      if (rules.keep(Rules.Rule.SYNC_REWRITES)) {
        ask(osd, Optional.of(Unsynced.acknowledgedBy(incarnation, true)), q.soon(), steps);
      }
      return answered(OK, steps);
    }
    // Other writes may still be missing. The sync has reported the loss of those without a copy.
    q.mine().ifPresent(mine -> content.unsynced(osd, mine.told()));
    return lost || (answer instanceof Result.Failed<Long> f && f.errno() == Errno.EEXIST)
        ? answered(lost("OSD " + osd, steps), steps)
        : answered(answer, steps);
  }

  /**
   * Handles the MRC's reply to a size report. An accepted report stands even if the flush fails.
   */
  synchronized List<FlushStep> reported(Result<Attributes> answer) {
    KnownContent.Report made = Objects.requireNonNull(report, "nothing was reported");
    report = null;
    if (answer instanceof Result.Ok<Attributes>(Attributes a)) {
      content.reaches(a);
      content.reported(made, new SizeMark.Lease(reportAloneSince, reportChanges, a));
    } else {
      content.notReported(made);
    }
    List<FlushStep> steps = new ArrayList<>(3);
    if (!reportsBeside) {
      return answered(answer, steps);
    }
    reportsBeside = false;
    if (unanswered == 0) {
      begin(steps);
    }
    return steps;
  }

  /**
   * Reports the size while a flush still waits for OSDs, so that slow OSDs do not hide it from
   * other clients.
   */
  synchronized List<FlushStep> reportBeside() {
    if (!(turns.peek() instanceof Turn.Flush)
        || report != null
        || asksMrc
        || isDraining
        || !content.hasReport()) {
      return List.of();
    }
    reportsBeside = true;
    return List.of(takeReport(Flushing.REPORT));
  }

  /** Handles the MRC's reply to a sync, which covers all changes that preceded the request. */
  synchronized List<FlushStep> metadataSynced(Result<Done> answer) {
    List<FlushStep> steps = new ArrayList<>(3);
    if (answer instanceof Result.Ok<Done> && !isSizeDurable()) {
      ask(new FlushStep.GetAttributes(), steps);
    } else {
      asksMrc = false;
    }
    return answered(answer, steps);
  }

  /**
   * Checks the MRC's attributes after a sync, and repeats the size report if the MRC has lost it.
   */
  synchronized List<FlushStep> attributes(Result<Attributes> answer) {
    asksMrc = false;
    List<FlushStep> steps = new ArrayList<>(3);
    if (answer instanceof Result.Ok<Attributes>(Attributes a)) {
      content.reaches(a);
      if (content.isForgottenBy(a)) {
        steps.add(new FlushStep.TellForgotten(content.sizeBytes()));
        report(Flushing.FSYNC, steps);
      }
    }
    return answered(answer, steps);
  }

  /** Counts a reply. The outcome of the flush is the first failure, unless data was lost. */
  private List<FlushStep> answered(Result<?> answer, List<FlushStep> steps) {
    if (answer instanceof Result.Failed<?> f && outcome instanceof Result.Ok<Done>) {
      outcome = f.as();
    }
    unanswered--;
    if (unanswered == 0 && turns.getFirst() instanceof Turn.Flush f && !goesOn(f, steps)) {
      begin(steps);
    }
    return steps;
  }

  /**
   * Runs after the last reply. Returns true if it sends more requests, and otherwise ends the
   * flush.
   */
  private boolean goesOn(Turn.Flush flush, List<FlushStep> steps) {
    if (flush.how().isDurable()) {
      if (outcome instanceof Result.Ok<Done>) {
        askOthers(steps); // the MRC may have returned a larger size
        if (unanswered > 0) {
          return true;
        }
      }
      if (leftovers.hasLoss(file) && rules.keep(Rules.Rule.REMEMBER_WHAT_IS_LEFT)) {
        lost("an OSD", steps);
        boolean unused = leftovers.takeLoss(file);
      }
      lastSync = outcome instanceof Result.Ok<Done> ? thisSync : SyncPoint.NONE;
    }
    for (Consumer<Result<Done>> waiting : flush.waiting()) {
      steps.add(new FlushStep.Answer(waiting, outcome));
    }
    asked.clear();
    outcome = OK;
    turns.remove();
    return false;
  }

  /**
   * Fails the flush with a data loss. This overrides other failures, because a retry cannot help.
   */
  private Result<Done> lost(String by, List<FlushStep> steps) {
    content.lossTold();
    steps.add(new FlushStep.TellLoss(by));
    outcome = Result.failed(Errno.EIO, by + " restarted and lost writes to file " + file);
    return outcome;
  }
}

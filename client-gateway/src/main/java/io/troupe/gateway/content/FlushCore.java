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
 * The flushes of one file: whom they ask, what the answers come to, who waits for which. It follows
 * from what it is told alone: no future, clock or I/O. Each call returns what is to be done next;
 * of each question it has to hear the answer, once, or that there is none. Its callers come from
 * many threads, one at a time.
 *
 * <p>Flushes follow each other: who asks while one is under way must not be told that there is
 * nothing to do, for that one may still fail. One that has not begun covers all that was done
 * before it begins, so that who asks for no more in the meantime gets the same: nobody waits for
 * more than three.
 *
 * <p>Bytes and size are made durable at the same time: each has its disk to wait for. Where only
 * the size arrives, by a crash or because an OSD fails, the file is longer and reads as zeros where
 * bytes are missing: nobody was told that they are there, and what was cut before never comes back,
 * since the size counts only with the epoch of its writes. It is what a report of sizes without a
 * flush may leave behind, too.
 */
final class FlushCore {
  private static final Result<Done> OK = Result.ok(Done.DONE);

  /** What the rest of the client knows about the file and its volume at this moment. */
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
      /** Others may wait for this one, which has not begun, instead of one of their own. */
      boolean serves(Flushing wanted) {
        return how.syncsBytes() && wanted.syncsBytes() && wanted.isIn(how);
      }
    }

    /** What must not happen beside a flush. */
    record Other(Runnable begin) implements Turn {}
  }

  /**
   * What an OSD was asked for.
   *
   * @param mine what this client has written there and nobody has synced
   * @param left what closes have left to it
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

  /** Of the last durable flush that succeeded. */
  private SyncPoint lastSync = SyncPoint.NONE;

  /** The first one is under way. */
  private final Deque<Turn> turns = new ArrayDeque<>(1);

  // Of the flush under way:
  private final Map<OsdId, Question> asked = new HashMap<>(0);
  private KnownContent.@Nullable Report report;
  private long reportAloneSince;
  private long reportChanges;
  private long lastLoggedWrite;
  private SyncPoint thisSync = SyncPoint.NONE;

  /** The MRC is asked what it has on its disk, and may have to be told again then. */
  private boolean asksMrc;

  private boolean isDraining;
  private boolean reportsAfterDrain;
  private Result<Done> outcome = OK;
  private int unanswered;

  /** The report is not of the flush, which may end before it; the next turn does not begin. */
  private boolean reportsBeside;

  /**
   * Makes one.
   *
   * @param leftovers of closes of this client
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

  /** Nothing is left to be flushed or reported: in one look, since a flush may just fail. */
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

  /** No flush runs from when it begins until {@link #turnEnds}. */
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

  /** Goes on with the queue; in a loop, since a flush may have nothing to do. */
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
      return; // the next periodic report tells the MRC
    }
    if (content.hasReport()) {
      report(how, steps);
    } else if (how.isDurable()) {
      // What was reported before may not be on the MRC's disk yet, or may have gone with it.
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

  // ---- answers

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

  /** Of an OSD. */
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
      q.mine().ifPresent(mine -> content.unsynced(osd, mine)); // others of them may be there
      return answered(lost("OSD " + osd, steps), steps);
    }
    if (!lost) {
      content.kept().synced(osd, q.until(), s.incarnation());
      content.logged().settled(osd, lastLoggedWrite);
      return answered(OK, steps);
    }
    boolean isAllKept = !content.kept().takeDropped(osd) && q.mine().get().kept();
    // One that has left the file to another takes nothing, but may have all by now.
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
   * Of an OSD that had lost writes: EEXIST where some cannot be made again.
   *
   * @param answer the incarnation that has them
   */
  synchronized List<FlushStep> rewritten(OsdId osd, Result<Long> answer) {
    Question q = Objects.requireNonNull(asked.get(osd), "it was not asked");
    List<FlushStep> steps = new ArrayList<>(3);
    boolean lost = content.kept().takeLoss(osd);
    if (!lost && answer instanceof Result.Ok<Long>(Long incarnation)) {
      if (rules.keep(Rules.Rule.SYNC_REWRITES)) {
        ask(osd, Optional.of(Unsynced.acknowledgedBy(incarnation, true)), q.soon(), steps);
      }
      return answered(OK, steps);
    }
    // Others of them may still be missing; what was not kept the sync has told of.
    q.mine().ifPresent(mine -> content.unsynced(osd, mine.told()));
    return lost || (answer instanceof Result.Failed<Long> f && f.errno() == Errno.EEXIST)
        ? answered(lost("OSD " + osd, steps), steps)
        : answered(answer, steps);
  }

  /** Of the MRC, to a report. What it has taken is reported, whatever becomes of the flush. */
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
   * Tells the MRC how far the file reaches while a flush still waits for OSDs, which may take their
   * time: others are to see it.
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

  /** Of the MRC, which has all on its disk that it knew when it was asked. */
  synchronized List<FlushStep> metadataSynced(Result<Done> answer) {
    List<FlushStep> steps = new ArrayList<>(3);
    if (answer instanceof Result.Ok<Done> && !isSizeDurable()) {
      ask(new FlushStep.GetAttributes(), steps);
    } else {
      asksMrc = false;
    }
    return answered(answer, steps);
  }

  /** Of the MRC, after a sync: what it has forgotten it is told again. */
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

  /** The first failure is the outcome, when all have answered, unless something is lost. */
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

  /** All have answered: whether others are to be asked, or it has ended. */
  private boolean goesOn(Turn.Flush flush, List<FlushStep> steps) {
    if (flush.how().isDurable()) {
      if (outcome instanceof Result.Ok<Done>) {
        askOthers(steps); // the MRC may have told that the file reaches further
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

  /** Counts more than other failures: to flush once more does not help. */
  private Result<Done> lost(String by, List<FlushStep> steps) {
    content.lossTold();
    steps.add(new FlushStep.TellLoss(by));
    outcome = Result.failed(Errno.EIO, by + " was started anew and lost writes to file " + file);
    return outcome;
  }
}

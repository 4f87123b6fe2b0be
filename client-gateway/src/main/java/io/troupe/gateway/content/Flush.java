package io.troupe.gateway.content;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.Synced;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.backlog.Backlogs;
import io.troupe.gateway.backlog.ChangeCalls;
import io.troupe.gateway.io.Retry;
import io.troupe.gateway.ports.ClusterPort;
import io.troupe.gateway.ports.Mrc;
import io.troupe.gateway.succession.UnsyncedLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs writes on their OSDs, detects lost writes, and reports file sizes to the MRC. Executes the
 * steps of each file's {@link FlushCore}, and the syncs in {@link Leftovers}. Thread-safe.
 */
public final class Flush {
  private static final Logger LOG = LoggerFactory.getLogger(Flush.class);

  private static final Result<Done> OK = Result.ok(Done.DONE);

  /** A sync is resent at this interval in case a message was lost. A later reply still counts. */
  private static final Duration ASK_AGAIN = Duration.ofSeconds(5);

  /** Most syncs are answered by then. */
  private static final Duration ASK_SET_FIRST = Duration.ofMillis(500);

  private static final Duration ASK_SET_AGAIN = Duration.ofMillis(100);

  /**
   * The resend interval is the time waited divided by this, which bounds an fsync's delay after a
   * failover.
   */
  private static final int PART_OF_WAIT = 16;

  private final ClusterPort cluster;
  private final Mrc mrc;
  private final Retry retry;
  private final Predicate<OsdId> isThere;
  private final Rules rules;
  private final Rewrites rewrites;
  private final FormerOsds former;
  private final Optional<Backlogs> backlogs;
  private final Leftovers leftovers = new Leftovers();
  private final Set<OsdId> confirming = ConcurrentHashMap.newKeySet();

  /**
   * Creates the flusher for all files of a volume.
   *
   * @param isThere whether an OSD has replied recently; a live OSD with a slow disk is waited for
   */
  public Flush(
      ClusterPort cluster,
      Mrc mrc,
      Retry retry,
      Predicate<OsdId> isThere,
      Rules rules,
      Rewrites rewrites) {
    this(cluster, mrc, retry, isThere, rules, rewrites, Optional.empty());
  }

  /** Creates the flusher of a client that may buffer its size reports. */
  public Flush(
      ClusterPort cluster,
      Mrc mrc,
      Retry retry,
      Predicate<OsdId> isThere,
      Rules rules,
      Rewrites rewrites,
      Optional<Backlogs> backlogs) {
    this.backlogs = backlogs;
    this.cluster = cluster;
    this.mrc = mrc;
    this.retry = retry;
    this.isThere = isThere;
    this.rules = rules;
    this.rewrites = rewrites;
    this.former = new FormerOsds(cluster, mrc, retry.timer());
  }

  /** See {@link io.troupe.gateway.succession.Succession#logUnsyncedIn}. */
  public void logUnsyncedIn(UnsyncedLog log, VolumeId volume, Set<Long> openInodes) {
    if (rules.keep(Rules.Rule.LOG_UNSYNCED_WRITES)) {
      leftovers.logIn(log, volume, openInodes);
    }
  }

  /** Makes the next fsync of the inode fail, also in the mount's next process. */
  public void addLoss(FileId inode) {
    leftovers.addLoss(inode);
  }

  /** Whether this fsync of a directory has to report an {@link #addLoss}. */
  public boolean takeLoss(FileId directory) {
    return leftovers.takeLoss(directory);
  }

  /** Creates the state for this client's first open of a regular file. */
  public OpenInode opened(FileId file, FileDescription d) {
    return new OpenInode(file, d, leftovers, new OfFile(mrc, file.inode()), rules);
  }

  private record OfFile(Mrc mrc, long inode) implements FlushCore.Environment {
    @Override
    public boolean syncsLater() {
      return mrc.syncsLater();
    }

    @Override
    public long aloneSince() {
      return mrc.aloneSince(inode);
    }

    @Override
    public long changes() {
      return mrc.changes();
    }

    @Override
    public Optional<Attributes> heldForSizeMark() {
      return mrc.heldForSizeMark(inode);
    }
  }

  public CompletionStage<Result<Done>> of(OpenInode open, Flushing how) {
    if (how.isDurable()) {
      open.sender().ifPresent(WriteSender::attachSync);
    }
    CompletableFuture<Result<Done>> done = new CompletableFuture<>();
    carryOut(open, open.flushes().flush(how, done::complete));
    return done;
  }

  /**
   * Makes the size of this client's writes visible to other clients, regardless of running flushes.
   */
  public CompletionStage<Result<Done>> publish(OpenInode open) {
    return open.afterDrain(Drain.SYNC, () -> told(open, open.content().toPublish(), false));
  }

  /** Publishes the size for a recall. Afterwards no earlier write remains to be reported. */
  public CompletionStage<Result<Done>> handBack(OpenInode open) {
    return open.drain(Drain.RECALL).thenCompose(drained -> handBackSize(open));
  }

  private CompletionStage<Result<Done>> handBackSize(OpenInode open) {
    long writes = open.content().writesDone();
    Optional<KnownContent.Report> report = open.content().toHandBack();
    return told(open, report, true)
        .thenApply(r -> r.map(done -> open.content().handedBack(writes, report)));
  }

  /**
   * Runs the flush that a close waits for. A small new file whose writes are all in the journal
   * only has its size put into the backlog; {@link #afterClose} does the rest.
   */
  public CompletionStage<Result<Done>> close(OpenInode open) {
    boolean isInBackground =
        mrc.syncsLater() && open.sender().filter(WriteSender::closesInBackground).isPresent();
    return of(open, isInBackground ? Flushing.REPORT : Flushing.CLOSE);
  }

  /** Finishes a close in the background, without hurrying the buffered writes. */
  public CompletionStage<Result<Done>> afterClose(OpenInode open) {
    return open.afterDrain(Drain.BACKGROUND, () -> of(open, Flushing.CLOSE));
  }

  private CompletionStage<Result<Done>> told(
      OpenInode open, Optional<KnownContent.Report> news, boolean handsBack) {
    return news.map(
            known ->
                report(open.file(), known, false, handsBack)
                    .thenApply(r -> r.map(attributes -> Done.DONE)))
        .orElseGet(() -> CompletableFuture.completedFuture(OK));
  }

  /** Reports the file size to the MRC while a flush is still waiting for OSDs. */
  public void reportBeside(OpenInode open) {
    carryOut(open, open.flushes().reportBeside());
  }

  /**
   * Runs the action when no flush of the file is in progress, and blocks flushes until it
   * completes.
   */
  public <T> CompletionStage<Result<T>> inTurn(
      OpenInode open, Supplier<CompletionStage<Result<T>>> action) {
    CompletableFuture<Result<T>> done = new CompletableFuture<>();
    Runnable begin =
        () ->
            ask(
                action,
                result -> {
                  done.complete(result);
                  carryOut(open, open.flushes().turnEnds());
                });
    carryOut(open, open.flushes().inTurn(begin));
    return done;
  }

  private void carryOut(OpenInode open, List<FlushStep> steps) {
    FlushCore core = open.flushes();
    for (FlushStep step : steps) {
      switch (step) {
        case FlushStep.AwaitBufferedWrites w ->
            ask(() -> open.drain(Drain.SYNC), answer -> carryOut(open, core.drained(answer)));
        case FlushStep.Sync(OsdId osd, boolean soon) ->
            ask(
                () -> syncJournaled(open, osd, soon),
                answer -> {
                  carryOut(open, core.synced(osd, answer));
                  if (answer instanceof Result.Ok<Synced>(Synced s) && !isAt(open, osd)) {
                    // The file was migrated and is durable on another OSD, so no sync is pending on
                    // this one.
                    int ignored = leftovers.synced(osd, leftovers.of(open.file(), osd), s.boot());
                  }
                });
        case FlushStep.Rewrite(OsdId osd, long incarnation) ->
            ask(
                () -> rewrites.make(open, osd, incarnation),
                answer -> carryOut(open, core.rewritten(osd, answer)));
        case FlushStep.Report(KnownContent.Report report, boolean durable) ->
            ask(
                () -> report(open.file(), report, durable, false),
                answer -> carryOut(open, core.reported(answer)));
        case FlushStep.SyncMetadata s ->
            ask(
                () -> mrc.sync(open.file().partition()),
                answer -> carryOut(open, core.metadataSynced(answer)));
        case FlushStep.GetAttributes g ->
            ask(() -> attributes(open.file()), answer -> carryOut(open, core.attributes(answer)));
        case FlushStep.Begin(Runnable turn) -> turn.run();
        case FlushStep.Answer(var to, Result<Done> outcome) -> to.accept(outcome);
        case FlushStep.TellLoss(String by) ->
            LOG.error("file={} by=\"{}\" event=unsynced-writes-lost", open.file(), by);
        case FlushStep.TellForgotten(long sizeBytes) ->
            LOG.warn("file={} size={} event=told-again", open.file(), sizeBytes);
      }
    }
  }

  /**
   * Sends a request and turns exceptions into EIO, because this flush and the queued ones need a
   * reply.
   */
  static <T> void ask(Supplier<CompletionStage<Result<T>>> question, Consumer<Result<T>> answer) {
    CompletionStage<Result<T>> asked;
    try {
      asked = question.get();
    } catch (RuntimeException e) { // the client was closed meanwhile, and has no timer any more
      asked = CompletableFuture.failedStage(e);
    }
    asked
        .exceptionally(failure -> Result.failed(Errno.EIO, "cannot send the request: " + failure))
        .thenAccept(answer);
  }

  private CompletionStage<Result<Synced>> sync(OsdId osd, FileId file, boolean soon) {
    return retry.untilOneIsAnswered(
        waited -> askAgain(osd, waited),
        () -> isThere.test(osd),
        left -> askSync(osd, file, soon, left));
  }

  /**
   * Resends sooner to a replica set: a request dies with the master, and a new master is elected
   * quickly.
   */
  private static Duration askAgain(OsdId osd, Duration waited) {
    if (!osd.isSet()) {
      return ASK_AGAIN;
    }
    Duration least = waited.compareTo(ASK_SET_FIRST) < 0 ? ASK_SET_FIRST : ASK_SET_AGAIN;
    return Duration.ofNanos(
        Math.clamp(waited.toNanos() / PART_OF_WAIT, least.toNanos(), ASK_AGAIN.toNanos()));
  }

  private CompletionStage<Result<Synced>> askSync(
      OsdId osd, FileId file, boolean soon, Duration left) {
    return cluster.askReplica(osd, file, r -> new ReplicaCommand.Sync(soon, r), left);
  }

  private static boolean isAt(OpenInode open, OsdId osd) {
    return open.content().target().xlocs().has(osd);
  }

  private CompletionStage<Result<Synced>> syncJournaled(OpenInode open, OsdId osd, boolean soon) {
    Optional<Runnable> freeJournal = open.sender().map(sender -> sender.syncBegins(osd));
    return sync(open, osd, soon)
        .thenApply(
            answer -> {
              if (answer instanceof Result.Ok<Synced>) {
                freeJournal.ifPresent(Runnable::run);
              }
              return answer;
            });
  }

  /** Syncs the file on an OSD. If the OSD does not reply, checks whether the file was migrated. */
  private CompletionStage<Result<Synced>> sync(OpenInode open, OsdId osd, boolean soon) {
    AtomicBoolean isFirst = new AtomicBoolean(isAt(open, osd));
    return retry.untilOneIsAnswered(
        waited -> askAgain(osd, waited),
        () -> isThere.test(osd),
        left -> {
          Supplier<CompletionStage<Result<Synced>>> still =
              () -> askSync(osd, open.file(), soon, left);
          return isFirst.getAndSet(false) || isThere.test(osd)
              ? still.get()
              : former.syncOf(open, osd, still);
        });
  }

  private CompletionStage<Result<Attributes>> report(
      FileId file, KnownContent.Report known, boolean durable, boolean handsBack) {
    if (!durable && !handsBack && known.removesMark().isEmpty()) {
      return new ChangeCalls(file.volume(), mrc, backlogs)
          .reportSize(
              file.inode(),
              known.truncateEpoch(),
              known.sizeBytes(),
              known.mtime(),
              known.clearPrivileges());
    }
    if (!durable
        || backlogs.isEmpty()
        || known.setsMark().isPresent()
        || known.removesMark().isPresent()) {
      return reportAtMrc(file, known, durable, handsBack);
    }
    return backlogs
        .get()
        .reportDurably(
            file.inode(),
            known.truncateEpoch(),
            known.sizeBytes(),
            known.mtime(),
            known.clearPrivileges())
        .thenCompose(
            result ->
                result instanceof Result.Ok<Optional<Attributes>>(var reported)
                        && reported.isEmpty()
                    ? reportAtMrc(file, known, true, handsBack)
                    : CompletableFuture.completedFuture(result.map(Optional::orElseThrow)));
  }

  private CompletionStage<Result<Attributes>> reportAtMrc(
      FileId file, KnownContent.Report known, boolean durable, boolean handsBack) {
    return (durable ? mrc : mrc.about(file.inode()))
        .once(
            file.partition(),
            r -> {
              var report =
                  new VolumeCommand.ReportSize(
                      file.inode(),
                      known.truncateEpoch(),
                      known.sizeBytes(),
                      known.mtime(),
                      known.clearPrivileges(),
                      r,
                      handsBack,
                      known.setsMark(),
                      known.removesMark(),
                      0);
              return durable ? new VolumeCommand.Durable(report) : report;
            });
  }

  private CompletionStage<Result<Attributes>> attributes(FileId file) {
    return mrc.ask(file.partition(), r -> new VolumeCommand.GetAttributes(file.inode(), r));
  }

  // ---- syncs that closes did not wait for

  /** Runs {@link #confirm()} in the background, except for OSDs where it is already running. */
  public void confirmLater() {
    for (Leftovers.Question q : leftovers.questions()) {
      if (confirming.add(q.osd())) {
        var unused = confirm(List.of(q)).whenComplete((r, failure) -> confirming.remove(q.osd()));
      }
    }
  }

  /**
   * Makes the OSDs sync the data that closes did not wait for, so that it need not be tracked any
   * more.
   *
   * @return EIO if data was lost
   */
  public CompletionStage<Result<Done>> confirm() {
    return confirm(leftovers.questions());
  }

  /**
   * Completes the pending syncs of one file. Also returns earlier losses, which the caller must
   * report.
   */
  public CompletionStage<Result<Done>> confirm(FileId file) {
    return confirm(leftovers.questions(file))
        .thenApply(
            r ->
                leftovers.takeLoss(file)
                    ? Result.failed(Errno.EIO, "an OSD has lost writes to file " + file)
                    : r);
  }

  /** Whether any data of closed files may not be durable yet, or is lost. */
  public boolean hasLeft() {
    return !leftovers.isEmpty() || leftovers.hasLosses();
  }

  private CompletionStage<Result<Done>> confirm(List<Leftovers.Question> questions) {
    List<CompletionStage<Result<Done>>> answers = new ArrayList<>();
    for (Leftovers.Question q : questions) {
      answers.add(sync(q.osd(), q.file(), false).thenApply(answer -> confirmed(q, answer)));
    }
    return together(answers);
  }

  private Result<Done> confirmed(Leftovers.Question q, Result<Synced> answer) {
    if (!(answer instanceof Result.Ok<Synced>(Synced s))) {
      return answer.map(x -> Done.DONE);
    }
    int missing = leftovers.synced(q.osd(), q.files(), s.boot());
    if (missing == 0) {
      return OK;
    }
    LOG.error("osd={} files={} event=unsynced-writes-lost", q.osd(), missing);
    return Result.failed(
        Errno.EIO, "OSD " + q.osd() + " lost unsynced data of " + missing + " files");
  }

  /** Completes when all stages have, with the first failure if there is one. */
  public static CompletionStage<Result<Done>> together(
      List<CompletionStage<Result<Done>>> answers) {
    CompletionStage<Result<Done>> all = CompletableFuture.completedFuture(OK);
    for (CompletionStage<Result<Done>> answer : answers) {
      all = all.thenCombine(answer, (a, b) -> a instanceof Result.Ok<Done> ? b : a);
    }
    return all;
  }
}

package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.both;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.backlog.MetadataChangeRouter;
import io.troupe.gateway.backlog.MetadataWriteBack;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.succession.UnsyncedLog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs writes on their OSDs, detects lost writes, and reports file sizes to the MRC. Executes the
 * steps of each file's {@link FlushStateMachine}. Confined to the gateway actor.
 */
public final class FileFlusher {
  private static final Logger LOG = LoggerFactory.getLogger(FileFlusher.class);

  /** A sync is resent at this interval in case a message was lost. A later reply still counts. */
  private static final Duration RESEND_INTERVAL = Duration.ofSeconds(5);

  /** Most syncs are answered by then. */
  private static final Duration SET_FIRST_RESEND = Duration.ofMillis(500);

  private static final Duration SET_MIN_RESEND = Duration.ofMillis(100);

  /**
   * The resend interval is the time waited divided by this, which bounds an fsync's delay after a
   * failover.
   */
  private static final int RESEND_DIVISOR = 16;

  private final ClusterRpcClient cluster;
  private final MetadataRpcClient mrc;
  private final RetryExecutor retry;
  private final Predicate<OsdId> isAlive;
  private final FlushSafetyRules rules;
  private final UncommittedWriteReplayer writeReplayer;
  private final PostMigrationWriteSyncer migratedFileSync;
  private final Optional<MetadataWriteBack> backlogs;
  private final ClosedFileLossTracker closedFileLosses = new ClosedFileLossTracker();

  /**
   * Creates the flusher for all files of a volume.
   *
   * @param isAlive whether an OSD has replied recently; a live OSD with a slow disk is waited for
   */
  public FileFlusher(
      ClusterRpcClient cluster,
      MetadataRpcClient mrc,
      RetryExecutor retry,
      Predicate<OsdId> isAlive,
      FlushSafetyRules rules,
      UncommittedWriteReplayer writeReplayer) {
    this(cluster, mrc, retry, isAlive, rules, writeReplayer, Optional.empty());
  }

  /** Creates the flusher of a client that may buffer its size reports. */
  public FileFlusher(
      ClusterRpcClient cluster,
      MetadataRpcClient mrc,
      RetryExecutor retry,
      Predicate<OsdId> isAlive,
      FlushSafetyRules rules,
      UncommittedWriteReplayer writeReplayer,
      Optional<MetadataWriteBack> backlogs) {
    this.backlogs = backlogs;
    this.cluster = cluster;
    this.mrc = mrc;
    this.retry = retry;
    this.isAlive = isAlive;
    this.rules = rules;
    this.writeReplayer = writeReplayer;
    this.migratedFileSync = new PostMigrationWriteSyncer(cluster, mrc, retry.timer());
  }

  /** See {@link io.troupe.gateway.succession.Succession#logUnsyncedIn}. */
  public void logUnsyncedIn(UnsyncedLog log, VolumeId volume, Set<Long> openInodes) {
    if (rules.isEnabled(FlushSafetyRules.Rule.LOG_UNSYNCED_WRITES)) {
      closedFileLosses.attachLog(log, volume, openInodes);
    }
  }

  /** Makes the next fsync of the inode fail, also in the mount's next process. */
  public void addLoss(FileId inode) {
    closedFileLosses.addLoss(inode, true);
  }

  /**
   * Returns and clears whether a closed file or a directory has a loss that no call has reported.
   */
  public boolean takeLoss(FileId inode) {
    return closedFileLosses.takeLoss(inode);
  }

  /** Whether {@link #takeLoss} would find any. */
  public boolean hasLosses() {
    return closedFileLosses.hasLosses();
  }

  /** Returns and clears whether such a loss is new since the last sync of the volume. */
  public boolean takeVolumeLoss() {
    return closedFileLosses.takeVolumeLoss();
  }

  /** The files that have to be reopened, so that the dead process's unsynced writes are checked. */
  public List<Long> inheritedInodes() {
    return closedFileLosses.inheritedInodes();
  }

  /** One of the {@link #inheritedInodes} no longer exists. */
  public void deleted(long inode) {
    closedFileLosses.dropInherited(inode);
  }

  /** Creates the state for this client's first open of a regular file. */
  public OpenInode opened(FileId file, AttributesAndLayout d) {
    return new OpenInode(file, d, closedFileLosses, new FileEnvironment(mrc, file.inode()), rules);
  }

  record FileEnvironment(MetadataRpcClient mrc, long inode)
      implements FlushStateMachine.Environment {
    @Override
    public boolean syncsLater() {
      return mrc.syncsLater();
    }

    @Override
    public long soleWriterSince() {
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

  public CompletionStage<Result<Done>> flush(OpenInode open, FlushDurabilityLevel level) {
    long changes = mrc.changes();
    if (level.isDurable()) {
      open.sender().ifPresent(sender -> sender.attachSync(level));
      if (tryMarkNewFile(open)) {
        return then(
            runExclusively(open, () -> syncNewFile(open)), _ -> queueFlush(open, level, changes));
      }
    }
    return queueFlush(open, level, changes);
  }

  private boolean tryMarkNewFile(OpenInode open) {
    if (backlogs.isEmpty()
        || !open.flushes().isIdle()
        || open.sender().filter(BufferedWriteSender::syncsWholeNewFile).isEmpty()) {
      return false;
    }
    Optional<DirtyFileSizeFlag.Lease> lease = open.flushes().lease();
    if (lease.isEmpty() || lease.get().soleWriterSince() == 0) {
      return false;
    }
    FileTime id = lease.get().attributes().mtime();
    boolean isQueued = backlogs.get().tryQueueSizeMark(open.file().inode(), id);
    if (isQueued) {
      open.content().mark().wasQueued(id);
    }
    return isQueued;
  }

  /**
   * Syncs the name and the data of a new file in parallel. The MRC stores a size mark instead of
   * the size, so a crash leaves no size without data. The flush that follows sends nothing if the
   * mark is still valid.
   */
  private CompletionStage<Result<Done>> syncNewFile(OpenInode open) {
    Optional<DirtyFileSizeFlag.Lease> lease = open.flushes().lease();
    open.sender().orElseThrow().releaseCreate();
    CompletionStage<Result<Done>> named =
        map(
            backlogs.orElseThrow().commit(open.file().inode()),
            isStored -> {
              lease
                  .filter(l -> isStored && l.soleWriterSince() != 0)
                  .ifPresent(open.content().mark()::wasSetWithCreate);
              return Done.DONE;
            });
    return both(named, open.drain(WriteDrainReason.SYNC));
  }

  private CompletionStage<Result<Done>> queueFlush(
      OpenInode open, FlushDurabilityLevel level, long changes) {
    CompletableFuture<Result<Done>> done = new CompletableFuture<>();
    Optional<OpenInode.UnsyncedReport> covered =
        open.unsyncedReport().filter(r -> level.isDurable());
    Consumer<Result<Done>> complete =
        outcome -> {
          covered.filter(r -> outcome instanceof Result.Ok<Done>).ifPresent(open::reportSynced);
          done.complete(outcome);
        };
    execute(open, open.flushes().flush(level, changes, complete));
    return done;
  }

  /**
   * Makes the size of this client's writes visible to other clients, regardless of running flushes.
   */
  public CompletionStage<Result<Done>> publish(OpenInode open) {
    return open.afterDrain(
        WriteDrainReason.SYNC,
        () -> reportIfPresent(open, open.content().reportForPublish(), false));
  }

  /** Reports the size of a file that has a size mark, which removes the mark. */
  public CompletionStage<Result<Done>> removeSizeMark(OpenInode open) {
    return open.content().mark().exists() ? reportAllWrites(open, false) : ok(Done.DONE);
  }

  /** Publishes the size for a recall. Afterwards no earlier write remains to be reported. */
  public CompletionStage<Result<Done>> flushForRecall(OpenInode open) {
    return open.drain(WriteDrainReason.RECALL).thenCompose(drained -> reportAllWrites(open, true));
  }

  private CompletionStage<Result<Done>> reportAllWrites(OpenInode open, boolean answersRecall) {
    long writes = open.content().writesDone();
    Optional<FileWriteState.SizeReport> report = open.content().reportOfAllWrites();
    return map(
        reportIfPresent(open, report, answersRecall),
        done -> open.content().onAllWritesReported(writes, report));
  }

  /**
   * Runs the flush that a close waits for. A small file whose create is unsent only has its size
   * put into the metadata write-back queue; {@link #afterClose} does the rest.
   */
  public CompletionStage<Result<Done>> close(OpenInode open) {
    boolean isInBackground =
        mrc.syncsLater()
            && open.sender().filter(BufferedWriteSender::closesInBackground).isPresent();
    return flush(open, isInBackground ? FlushDurabilityLevel.REPORT : FlushDurabilityLevel.CLOSE);
  }

  /** Finishes a close in the background, without sending the buffered writes early. */
  public CompletionStage<Result<Done>> afterClose(OpenInode open) {
    return open.afterDrain(
        WriteDrainReason.BACKGROUND, () -> flush(open, FlushDurabilityLevel.CLOSE));
  }

  private CompletionStage<Result<Done>> reportIfPresent(
      OpenInode open, Optional<FileWriteState.SizeReport> pending, boolean answersRecall) {
    return pending
        .map(
            sizeReport ->
                map(report(open, sizeReport, false, answersRecall), attributes -> Done.DONE))
        .orElseGet(AsyncResultCombinators::done);
  }

  /** Reports the file size to the MRC while a flush is still waiting for OSDs. */
  public void reportDuringFlush(OpenInode open) {
    execute(open, open.flushes().reportDuringFlush());
  }

  /**
   * Runs the action when no flush of the file is in progress, and blocks flushes until it
   * completes.
   */
  public <T> CompletionStage<Result<T>> runExclusively(
      OpenInode open, Supplier<CompletionStage<Result<T>>> action) {
    CompletableFuture<Result<T>> done = new CompletableFuture<>();
    Runnable begin =
        () ->
            call(
                action,
                result -> {
                  done.complete(result);
                  execute(open, open.flushes().endExclusive());
                });
    execute(open, open.flushes().runExclusively(begin));
    return done;
  }

  private void execute(OpenInode open, List<FlushAction> steps) {
    FlushStateMachine core = open.flushes();
    for (FlushAction step : steps) {
      switch (step) {
        case FlushAction.AwaitBufferedWrites w ->
            call(
                () -> open.drain(WriteDrainReason.SYNC),
                reply -> execute(open, core.onDrained(reply)));
        case FlushAction.Sync(OsdId osd, boolean soon) ->
            call(
                () -> syncJournaled(open, osd, soon),
                reply -> execute(open, core.onSynced(osd, reply)));
        case FlushAction.Replay(OsdId osd, long incarnation) ->
            call(
                () -> writeReplayer.replay(open, osd, incarnation),
                reply -> execute(open, core.onReplayed(osd, reply)));
        case FlushAction.Report(FileWriteState.SizeReport report, boolean durable) ->
            call(
                () -> report(open, report, durable, false),
                reply -> execute(open, core.onReported(reply)));
        case FlushAction.SyncMetadata s ->
            call(
                () -> mrc.sync(open.file().partition()),
                reply -> execute(open, core.onMetadataSynced(reply)));
        case FlushAction.GetAttributes g ->
            call(() -> attributes(open.file()), reply -> execute(open, core.onAttributes(reply)));
        case FlushAction.RunExclusive(Runnable turn) -> turn.run();
        case FlushAction.Complete(var to, Result<Done> outcome) -> to.accept(outcome);
        case FlushAction.LogLoss(String by) -> {
          LOG.error("file={} by=\"{}\" event=unsynced-writes-lost", open.file(), by);
          mrc.invalidateOuterCache(open.file().inode());
        }
        case FlushAction.LogRepeatedReport(long sizeBytes) ->
            LOG.warn(
                "file={} size={} event=told-again cause=\"the MRC has lost the file size that this client reported\"",
                open.file(),
                sizeBytes);
      }
    }
  }

  /**
   * Sends a request and turns exceptions into EIO, because this flush and the queued ones need a
   * reply.
   */
  static <T> void call(Supplier<CompletionStage<Result<T>>> request, Consumer<Result<T>> callback) {
    CompletionStage<Result<T>> pendingReply;
    try {
      pendingReply = request.get();
    } catch (RuntimeException e) { // the client was closed meanwhile, and has no timer any more
      pendingReply = CompletableFuture.failedStage(e);
    }
    pendingReply
        .exceptionally(failure -> Result.failed(Errno.EIO, "cannot send the request: " + failure))
        .thenAccept(callback);
  }

  /**
   * Resends sooner to a replica set: a request dies with the master, and a new master is elected
   * quickly.
   */
  private Duration resendInterval(OsdId osd, Duration waited) {
    if (!osd.isSet()) {
      return RESEND_INTERVAL;
    }
    Duration usual = cluster.distanceTo(ReplicaSet.log(osd.set())).extend(SET_FIRST_RESEND, 2);
    Duration least = waited.compareTo(usual) < 0 ? usual : SET_MIN_RESEND;
    return Duration.ofNanos(
        Math.clamp(waited.toNanos() / RESEND_DIVISOR, least.toNanos(), RESEND_INTERVAL.toNanos()));
  }

  private CompletionStage<Result<DataSyncReply>> sendSync(
      OsdId osd, FileId file, boolean soon, Duration remaining) {
    return cluster.askReplica(osd, file, r -> new ReplicaCommand.Sync(soon, r), remaining);
  }

  private static boolean isStoredOn(OpenInode open, OsdId osd) {
    return open.content().target().xlocs().has(osd);
  }

  private CompletionStage<Result<DataSyncReply>> syncJournaled(
      OpenInode open, OsdId osd, boolean soon) {
    Optional<Runnable> freeJournal = open.sender().map(sender -> sender.beginSync(osd));
    return sync(open, osd, soon)
        .thenApply(
            reply -> {
              if (reply instanceof Result.Ok<DataSyncReply>) {
                freeJournal.ifPresent(Runnable::run);
              }
              return reply;
            });
  }

  /** Syncs the file on an OSD. If the OSD does not reply, checks whether the file was migrated. */
  private CompletionStage<Result<DataSyncReply>> sync(OpenInode open, OsdId osd, boolean soon) {
    AtomicBoolean isFirst = new AtomicBoolean(isStoredOn(open, osd));
    return retry.untilOneIsAnswered(
        waited -> resendInterval(osd, waited),
        () -> isAlive.test(osd),
        remaining -> {
          Supplier<CompletionStage<Result<DataSyncReply>>> syncOriginal =
              () -> sendSync(osd, open.file(), soon, remaining);
          return isFirst.getAndSet(false) || isAlive.test(osd)
              ? syncOriginal.get()
              : migratedFileSync.syncOf(open, osd, syncOriginal);
        });
  }

  /** Sends a size report, and notes if only this client could repeat it after a power failure. */
  private CompletionStage<Result<Attributes>> report(
      OpenInode open,
      FileWriteState.SizeReport sizeReport,
      boolean durable,
      boolean answersRecall) {
    boolean mayBeLost =
        !durable && mrc.syncsLater() && rules.isEnabled(FlushSafetyRules.Rule.KEEP_UNTIL_DURABLE);
    long incarnation = mrc.lastIncarnation(open.file().partition());
    return map(
        sendReport(open.file(), sizeReport, durable, answersRecall),
        attributes -> {
          if (mayBeLost && !mrc.isDeferred(open.file().inode())) {
            open.reportedWithoutSync(
                incarnation,
                new UnsyncedLog.ReportedSize(
                    open.file().inode(),
                    sizeReport.truncateEpoch(),
                    sizeReport.sizeBytes(),
                    sizeReport.gaplessFrom(),
                    sizeReport.mtime()));
          }
          return attributes;
        });
  }

  private CompletionStage<Result<Attributes>> sendReport(
      FileId file, FileWriteState.SizeReport sizeReport, boolean durable, boolean answersRecall) {
    if (!durable
        && !answersRecall
        && (sizeReport.removesMark().isEmpty()
            || backlogs.filter(MetadataWriteBack::defersSizeMarks).isPresent())) {
      return new MetadataChangeRouter(file.volume(), mrc, backlogs)
          .reportSize(
              file.inode(),
              sizeReport.truncateEpoch(),
              sizeReport.sizeBytes(),
              sizeReport.mtime(),
              sizeReport.clearPrivileges(),
              gaplessFrom(sizeReport),
              sizeReport.removesMark());
    }
    if (!durable
        || backlogs.isEmpty()
        || sizeReport.setsMark().isPresent()
        || sizeReport.removesMark().isPresent()) {
      return reportAtMrc(file, sizeReport, durable, answersRecall);
    }
    var withBacklog =
        backlogs
            .get()
            .reportDurably(
                file.inode(),
                sizeReport.truncateEpoch(),
                sizeReport.sizeBytes(),
                sizeReport.mtime(),
                sizeReport.clearPrivileges(),
                gaplessFrom(sizeReport));
    return then(
        withBacklog,
        reported ->
            reported.isPresent()
                ? ok(reported.get())
                : reportAtMrc(file, sizeReport, true, answersRecall));
  }

  private CompletionStage<Result<Attributes>> reportAtMrc(
      FileId file, FileWriteState.SizeReport sizeReport, boolean durable, boolean answersRecall) {
    return (durable ? mrc : mrc.about(file.inode()))
        .once(
            file.partition(),
            r -> {
              var report =
                  new VolumeCommand.ReportSize(
                      file.inode(),
                      sizeReport.truncateEpoch(),
                      sizeReport.sizeBytes(),
                      sizeReport.mtime(),
                      sizeReport.clearPrivileges(),
                      r,
                      answersRecall,
                      sizeReport.setsMark(),
                      sizeReport.removesMark(),
                      0,
                      gaplessFrom(sizeReport));
              return durable ? new VolumeCommand.Durable(report) : report;
            });
  }

  /** Asks the MRC whether a file is deleted; false also if the MRC does not answer. */
  public CompletionStage<Boolean> isDeleted(FileId file) {
    return attributes(file).handle((reply, failure) -> failure == null && meansDeleted(reply));
  }

  /** Whether a request has failed because its file or volume no longer exists. */
  public static boolean meansDeleted(Result<?> result) {
    return result instanceof Result.Failed<?> f
        && (f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE);
  }

  private Optional<Long> gaplessFrom(FileWriteState.SizeReport sizeReport) {
    return mrc.recordsGaplessBytes() ? Optional.of(sizeReport.gaplessFrom()) : Optional.empty();
  }

  private CompletionStage<Result<Attributes>> attributes(FileId file) {
    return mrc.ask(file.partition(), r -> new VolumeCommand.GetAttributes(file.inode(), r));
  }
}

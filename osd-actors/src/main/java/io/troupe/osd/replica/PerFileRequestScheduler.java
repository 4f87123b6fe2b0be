package io.troupe.osd.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.ReplicaObjectSummary;
import io.troupe.actors.stream.AppendOffsetAllocator;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.FileSpaceUsageScan;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.transport.ObjectResponder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Orders the requests for one file on one OSD. {@link ReplicaWriteHandler} executes writes, {@link
 * ReplicaCommitScheduler} makes them durable, {@link ReplicaMigrationHandler} migrates the data,
 * and {@link FileDataHandle} locates it. The core has no thread, clock or actor: slow work goes to
 * {@link ReplicaEffects} and completes with a callback.
 *
 * <p>Requests run in arrival order. A write waits for earlier reads and blocks later requests, so
 * no request sees a partial write. At most one commit is in flight. Reads and writes run during a
 * sync; a truncate or delete waits for the sync and blocks all other requests. Truncated or deleted
 * objects are purged in steps between other requests; writes wait for a step, but reads do not.
 */
final class PerFileRequestScheduler {
  /** The effects that the core requests. No method calls back into the core before it returns. */
  interface ReplicaEffects {
    /**
     * Redirects the reader to another replica of the range, if possible.
     *
     * @return false if the range must be read locally
     */
    default boolean tryRedirect(
        ObjectReadPlan range, ReadRedirectRequestFields reader, ObjectResponder answer) {
      return false;
    }

    /** Reads and replies asynchronously; {@link #readDone} follows. */
    void read(ObjectReadPlan range, ObjectResponder answer);

    /** Calls {@link #commitDone} when the commit completes. */
    void watchCommit(CompletionStage<Void> commit);

    /** Schedules {@link #onTimer}, replacing any earlier timer. */
    void wakeAfter(Duration delay);

    /** Calls {@link #resume} after other pending work has run. */
    void scheduleResume();

    /** Reports that the core has failed and accepts no more requests; {@link #stop} must follow. */
    void failed(Throwable why);

    /** Reports that the core stops with unsynced data, because there is no space. */
    void unsyncedDataDropped(int objects);
  }

  private final FileDataHandle objects;
  private final OsdSettings settings;
  private final ReplicaEffects effects;
  private final MigrationTransport migrationTransport;
  private final ReplicaMigrationHandler replicaMigrationHandler;
  private final ReplicaRequestQueue replicaRequestQueue = new ReplicaRequestQueue();
  private final ReplicaWriteHandler replicaWriteHandler;
  private final ReplicaCommitScheduler replicaCommitScheduler;
  private final ObjectVersionHandler objectVersionHandler;
  private Optional<FileSpaceUsageScan> usageScan = Optional.empty();
  private final List<ReplicaRequest.Describe> describing = new ArrayList<>();

  PerFileRequestScheduler(
      FileDataHandle objects,
      OsdSettings settings,
      ReplicaEffects effects,
      Set<WriteSequenceTracker.ReplaySafetyRule> ranksRules,
      MigrationTransport migrationTransport,
      MigrationSafetyRules rules) {
    this.objects = objects;
    this.settings = settings;
    this.objectVersionHandler = new ObjectVersionHandler(objects);
    this.effects = effects;
    this.migrationTransport = migrationTransport;
    this.replicaMigrationHandler =
        new ReplicaMigrationHandler(
            objects,
            migrationTransport,
            rules,
            replicaRequestQueue,
            this::appendReservations,
            this::commits);
    this.replicaWriteHandler =
        new ReplicaWriteHandler(objects, replicaMigrationHandler, ranksRules);
    this.replicaCommitScheduler =
        new ReplicaCommitScheduler(
            objects,
            settings,
            effects,
            replicaRequestQueue,
            replicaMigrationHandler,
            replicaWriteHandler);
  }

  private ReplicaCommitScheduler commits() {
    return replicaCommitScheduler;
  }

  private AppendOffsetAllocator.Places appendReservations() {
    return replicaWriteHandler.appendReservations();
  }

  /** Resumes background work. Call it once at the start. */
  void begin() {
    replicaMigrationHandler.core().begin();
    proceed();
  }

  void submit(ReplicaRequest request) {
    if (request instanceof ReplicaRequest.Truncate t && t.nextEpoch() > 0) {
      objects.announceTruncate(t.nextEpoch());
    }
    if (replicaCommitScheduler.hasEnded()) {
      request.refuse(Errno.EBUSY, "the replica is restarting");
    } else if (request instanceof ReplicaRequest.Truncate t && t.epoch() <= 0) {
      t.answer().accept(Result.ok(Done.DONE)); // a liveness probe, which needs no disk access
    } else if (replicaCommitScheduler.isStopping() && !(request instanceof ReplicaRequest.Sync)) {
      // Otherwise a continuous writer would keep the replica from stopping.
      request.refuse(Errno.EBUSY, "the replica is stopped");
    } else if (replicaRequestQueue.waiting() >= settings.maxWaiting()) {
      request.refuse(Errno.EBUSY, "too many requests wait for this file");
    } else if (request instanceof ReplicaRequest.ObjectIo(ObjectRequestWithPayload task)
        && task.request() instanceof ObjectRequest.CopyVersions) {
      if (task.responder().begin()) {
        submit(replicaMigrationHandler.receiveVersions(task));
      }
    } else {
      replicaRequestQueue.add(request);
      proceed();
    }
  }

  void readDone() {
    replicaRequestQueue.readEnds();
    proceed();
  }

  void onTimer() {
    replicaCommitScheduler.onTimer();
    proceed();
  }

  void resume() {
    usageScan.ifPresent(this::step);
    proceed();
  }

  // ---- migration events

  void copyRead() {
    replicaMigrationHandler.copyRead();
    proceed();
  }

  void paced(long ticket) {
    replicaMigrationHandler.core().paced(ticket);
    proceed();
  }

  void copied(long ticket, long object, long bytes, Result<Long> result) {
    replicaMigrationHandler.core().copied(ticket, object, bytes, result);
    proceed();
  }

  void onMigrationReply(long ticket, Result<Long> result) {
    replicaMigrationHandler.core().onReply(ticket, result);
    proceed();
  }

  void onMigrationTimer(Duration elapsed) {
    replicaMigrationHandler.core().onTimer(elapsed);
    proceed();
  }

  /** Starts the final sync. The core {@linkplain #isIdle is idle} when the sync has ended. */
  void stop() {
    replicaCommitScheduler.stop();
    replicaMigrationHandler.stop(Errno.EBUSY, "the replica is stopped");
    proceed();
  }

  /** Whether no work is pending. After {@link #stop}, the entity may then terminate. */
  boolean isIdle() {
    return replicaCommitScheduler.isIdle()
        && replicaRequestQueue.waiting() == 0
        && replicaRequestQueue.reads() == 0;
  }

  private void proceed() {
    replicaRequestQueue.run(this::mayRun, this::run);
    replicaCommitScheduler.advance();
    if (replicaMigrationHandler.core().isCopying()) {
      replicaMigrationHandler.core().advance();
      // an aborted migration releases the requests that it held
      replicaRequestQueue.run(this::mayRun, this::run);
      replicaCommitScheduler.advance();
    }
  }

  // ---- the order of requests

  private boolean mayRun(ReplicaRequest next) {
    if (replicaMigrationHandler.blocksAllRequests() || replicaCommitScheduler.blocksAllRequests()) {
      return false;
    }
    return switch (next) {
      case ReplicaRequest.ObjectIo t when t.task().request().snapshot() != 0 ->
          mayRead(t.task().request().snapshot());
      case ReplicaRequest.FindSnapshotExtents f -> mayRead(f.snapshot());
      case ReplicaRequest.TrimVersions t -> mayCommitExclusively();
      case ReplicaRequest.ReceiveVersions r -> mayCommitExclusively();
      case ReplicaRequest.ObjectIo t when isRead(t.task()) || isMigrated() -> true;
      case ReplicaRequest.ObjectIo t when replicaMigrationHandler.core().holdsWrites() -> false;
      case ReplicaRequest.ObjectIo t ->
          replicaRequestQueue.reads() == 0 && replicaCommitScheduler.mayWrite() && !awaitsPurge();
      case ReplicaRequest.Truncate t when isMigrated() -> true;
      case ReplicaRequest.Truncate t when replicaMigrationHandler.core().holdsTruncates() -> false;
      case ReplicaRequest.Truncate t -> mayCommitExclusively() && !objects.mustPurgeFirst();
      case ReplicaRequest.Delete d -> mayCommitExclusively();
      case ReplicaRequest.PrepareTarget r -> mayCommitExclusively() && !objects.needsPurge();
      case ReplicaRequest.TakeOwnership k -> mayCommitExclusively();
      case ReplicaRequest.Discard d -> mayCommitExclusively();
      case ReplicaRequest.Fence _, ReplicaRequest.CommitFence _ -> mayCommitExclusively();
      case ReplicaRequest.Move m -> true;
      case ReplicaRequest.Sync s -> true;
      case ReplicaRequest.SyncOfFormerOsd s -> true;
      case ReplicaRequest.GetSyncedEnd g -> true;
      case ReplicaRequest.RuleOutTruncate r -> true;
      case ReplicaRequest.Describe d -> true;
      case ReplicaRequest.FindExtents f -> true;
    };
  }

  /**
   * A snapshot is read from several index records, which a commit would change one after the other.
   */
  private boolean mayRead(int snapshot) {
    return !replicaCommitScheduler.isCommitting()
        && !objects.versions().hasTruncateBefore(snapshot);
  }

  /** Whether a write would count as older than the newest snapshot. */
  private boolean awaitsPurge() {
    return !replicaMigrationHandler.isReceiving()
        && objects.versions().hasTruncateBefore(objects.versions().newestSnapshot());
  }

  /** Whether the data has migrated to another OSD. */
  private boolean isMigrated() {
    return objects.migrationState() instanceof MigrationState.Migrated;
  }

  private boolean mayCommitExclusively() {
    return replicaRequestQueue.reads() == 0 && replicaCommitScheduler.mayBegin();
  }

  private static boolean isRead(ObjectRequestWithPayload t) {
    return t.request().kind() == ObjectRequest.Kind.READ || isCacheRequest(t);
  }

  /** Newer clients read no moved object, and must pass a fence whose layout was never stored. */
  private boolean isFencedRead(ObjectRequestWithPayload t) {
    return !t.responder().knowsSpans() && isRead(t) && replicaWriteHandler.isFenced(t.request());
  }

  private static boolean isCacheRequest(ObjectRequestWithPayload t) {
    return t.request().kind() == ObjectRequest.Kind.CACHE;
  }

  private void run(ReplicaRequest request) {
    if (request instanceof ReplicaRequest.ObjectIo t && !isRead(t.task())) {
      objectVersionHandler.changed();
    }

    switch (request) {
      case ReplicaRequest.ObjectIo t when objects.isDeleted() -> refuseDeleted(t);
      case ReplicaRequest.ObjectIo t
          when replicaMigrationHandler.isIncoming()
              && !(t.task().request().target() instanceof ObjectTarget.Migration) ->
          refuseIncoming(t);
      case ReplicaRequest.ObjectIo t
          when isMigrated() && (!isRead(t.task()) || isCacheRequest(t.task())) ->
          // The client then fetches the new location and other changes.
          t.refuse(Errno.EAGAIN, "the data has migrated to another OSD");
      case ReplicaRequest.ObjectIo t when isFencedRead(t.task()) ->
          t.refuse(Errno.EAGAIN, LayoutFence.UPGRADE_NEEDED);
      // A forwarded read would pass the target's fences. The client retries after EBUSY, but
      // after EAGAIN only if the MRC has a newer layout.
      case ReplicaRequest.ObjectIo t
          when objects.migrationState() instanceof MigrationState.Migrated m
              && !t.task().responder().knowsSpans()
              && t.task().request().target() instanceof ObjectTarget.File ->
          t.refuse(
              m.isKnownToMrc() ? Errno.EAGAIN : Errno.EBUSY,
              "the data has migrated to another OSD");
      case ReplicaRequest.ObjectIo t when isMigrated() -> forwardIfTargetServes(t);
      case ReplicaRequest.ObjectIo t when isCacheRequest(t.task()) ->
          objectVersionHandler.handle(t.task()).ifPresent(range -> startRead(range, t.task()));
      case ReplicaRequest.ObjectIo t when isRead(t.task()) -> read(t.task());
      case ReplicaRequest.ObjectIo t when t.task().request() instanceof ObjectRequest.SyncedWrite ->
          writeAndSync(t.task());
      case ReplicaRequest.ObjectIo t -> {
        replicaWriteHandler.write(t.task(), replicaCommitScheduler.isFull());
        replicaCommitScheduler.written();
      }
      case ReplicaRequest.Sync s -> replicaCommitScheduler.sync(s);
      case ReplicaRequest.SyncOfFormerOsd s ->
          s.answer().accept(replicaCommitScheduler.syncedBy(s.former()));
      case ReplicaRequest.GetSyncedEnd g -> g.answer().accept(Result.ok(objects.syncedEnd()));
      case ReplicaRequest.RuleOutTruncate r ->
          r.answer().accept(Result.ok(objects.rulesOutTruncate(r.epoch(), r.age())));
      case ReplicaRequest.Truncate t when objects.isDeleted() -> refuseDeleted(t);
      // A target that is still receiving would preserve nothing of what the truncate removes.
      case ReplicaRequest.Truncate t
          when isMigrated() && objects.versions().newestSnapshot() != 0 ->
          forwardIfTargetServes(t);
      case ReplicaRequest.Truncate t when isMigrated() -> forward(t);
      case ReplicaRequest.Truncate t ->
          replicaCommitScheduler.beginExclusive(
              t,
              () -> {
                replicaWriteHandler.beforeTruncate(t);
                return objects.truncate(
                    t.epoch(),
                    t.sizeBytes(),
                    t.location().striping().objectSizeBytes(),
                    t.lastSnapshot());
              });
      case ReplicaRequest.TrimVersions t ->
          replicaCommitScheduler.beginExclusive(t, () -> objects.trimVersions(t.versions()));
      case ReplicaRequest.ReceiveVersions r
          when replicaMigrationHandler.isStaleMigrationWrite(r.task().request()) ->
          r.refuse(Errno.ESTALE, "the write is from a superseded migration attempt");
      case ReplicaRequest.ReceiveVersions r ->
          replicaCommitScheduler.beginExclusive(
              r, () -> objects.receiveVersions(r.task().payload()));
      case ReplicaRequest.FindSnapshotExtents f when objects.isDeleted() || isMigrated() ->
          f.refuse(Errno.ESTALE, "the file's data is no longer on this OSD");
      case ReplicaRequest.FindSnapshotExtents f when replicaMigrationHandler.isIncoming() ->
          refuseIncoming(f);
      case ReplicaRequest.FindSnapshotExtents f ->
          answer(f, () -> objects.versions().extents(f.snapshot(), f.since(), f.fromObject()));
      case ReplicaRequest.Delete d -> {
        if (replicaMigrationHandler.prepareDelete(d)) {
          replicaCommitScheduler.beginExclusive(d, objects::delete);
        }
      }
      case ReplicaRequest.Move m -> {
        m.to()
            .filter(to -> !objects.isDeleted())
            .ifPresent(to -> replicaMigrationHandler.core().move(to, m.splits()));
        m.answer().accept(replicaMigrationHandler.status());
      }
      case ReplicaRequest.Fence f -> fence(f);
      case ReplicaRequest.CommitFence c -> fence(c.request());
      case ReplicaRequest.PrepareTarget r -> receive(r);
      case ReplicaRequest.TakeOwnership k
          when replicaMigrationHandler.isCopyOf(k.number(), ReplicaMigrationHandler.sender(k)) ->
          takeOwnership(k);
      case ReplicaRequest.TakeOwnership k -> k.answer().accept(Result.ok(Done.DONE));
      case ReplicaRequest.Discard d when replicaMigrationHandler.isCopyOf(d.number(), d.from()) ->
          replicaCommitScheduler.beginExclusive(d, objects::delete);
      case ReplicaRequest.Discard d -> d.answer().accept(Result.ok(Done.DONE));
      case ReplicaRequest.Describe d when isMigrated() -> forward(d);
      case ReplicaRequest.FindExtents f when isMigrated() -> forwardIfTargetServes(f);
      case ReplicaRequest.FindExtents f when replicaMigrationHandler.isIncoming() ->
          refuseIncoming(f);
      // The file may have migrated, and a client would not read a range reported as a hole.
      case ReplicaRequest.FindExtents f when objects.isDeleted() -> refuseDeleted(f);
      case ReplicaRequest.Describe d -> {
        describing.add(d);
        if (usageScan.isEmpty()) {
          usageScan = Optional.of(new FileSpaceUsageScan(objects));
          step(usageScan.get());
        }
      }
      case ReplicaRequest.FindExtents f ->
          answer(f, () -> objects.content().extentsFrom(f.fromObject()));
    }
  }

  private void writeAndSync(ObjectRequestWithPayload task) {
    SyncedWriteResponder reply = new SyncedWriteResponder(task.responder());
    replicaWriteHandler.write(
        new ObjectRequestWithPayload(task.request(), task.payload(), reply),
        replicaCommitScheduler.isFull());
    reply.sync().ifPresent(replicaCommitScheduler::sync);
  }

  private void fence(ReplicaRequest.Fence request) {
    if (objects.isDeleted() || isMigrated() || replicaMigrationHandler.isReceiving()) {
      request.refuse(Errno.ESTALE, "this OSD does not own the file's data");
      return;
    }
    try {
      long from = objects.content().unusedFrom(request.fence().fromObject());
      replicaCommitScheduler.beginExclusive(
          new ReplicaRequest.CommitFence(request, from),
          () -> objects.commitFence(new LayoutFence(request.fence().layoutVersion(), from)));
    } catch (ObjectStoreException e) {
      request.refuse(e.errno(), e.detail());
    }
  }

  private void forward(ReplicaRequest request) {
    new MigratedRequestForwarder(
            migrationTransport, (MigrationState.Migrated) objects.migrationState())
        .forward(request);
  }

  /**
   * Forwards a request once the target owns the data. Until then the target refuses clients as
   * stale.
   */
  private void forwardIfTargetServes(ReplicaRequest request) {
    if (replicaMigrationHandler.core().hasMoved()) {
      forward(request);
    } else {
      request.refuse(
          Errno.EBUSY, "the file is migrating to another OSD, which does not serve it yet");
    }
  }

  /** Refuses a client that still uses this OSD from an earlier time when the file was here. */
  private static void refuseIncoming(ReplicaRequest request) {
    request.refuse(Errno.EAGAIN, "the migration to this OSD has not finished");
  }

  /** Prepares this OSD as the target of a migration. */
  private void receive(ReplicaRequest.PrepareTarget r) {
    try {
      objects.versions().requireKnown(r.newestSnapshot());
      objects.versions().requireIntact();
      switch (replicaMigrationHandler.checkPrepare(r)) {
        case AGAIN -> r.answer().accept(Result.ok(Done.DONE));
        case LATE -> r.refuse(Errno.ESTALE, "a later migration of the file supersedes this one");
        case TAKEN -> r.refuse(Errno.EEXIST, "this OSD still has data or clients of the file");
        case OF_ANOTHER ->
            r.refuse(Errno.EEXIST, "another stripe of the file is migrating to this OSD");
        case OVER_ANOTHER -> replicaCommitScheduler.discardOldCopy(r);
        case NEW -> {
          replicaWriteHandler.onMigrationStarted();
          replicaCommitScheduler.beginExclusive(
              r,
              () ->
                  objects.receive(
                      new MigrationState.Incoming(r.number(), r.from()), r.truncateEpoch()));
        }
      }
    } catch (ObjectStoreException e) {
      r.refuse(e.errno(), e.detail());
    }
  }

  /** Takes ownership after all data has arrived. */
  private void takeOwnership(ReplicaRequest.TakeOwnership k) {
    replicaWriteHandler.onOwnershipTaken(k);
    replicaCommitScheduler.beginExclusive(
        k,
        () ->
            objects.commitOwnership(
                new MigrationState.Local(k.number()),
                replicaMigrationHandler.former(k),
                k.fences()));
  }

  private void refuseDeleted(ReplicaRequest request) {
    request.refuse(Errno.ESTALE, "the file was deleted");
    replicaCommitScheduler.renewTombstone();
  }

  private void startRead(ObjectReadPlan range, ObjectRequestWithPayload task) {
    replicaRequestQueue.readBegins();
    effects.read(range, task.responder());
  }

  private void read(ObjectRequestWithPayload task) {
    ObjectRequest r = task.request();
    try {
      objects.requireKnownEpoch(r.truncateEpoch());
      ObjectReadPlan range = replicaWriteHandler.locate(r);
      if (r.redirect().isPresent()
          && effects.tryRedirect(range, r.redirect().get(), task.responder())) {
        return;
      }
      startRead(range, task);
    } catch (ObjectStoreException e) {
      task.responder().failed(e.errno(), e.detail());
    }
  }

  // ---- queries

  private void step(FileSpaceUsageScan running) {
    Result<ReplicaObjectSummary> found;
    try {
      boolean more = running.step();
      if (more && !replicaCommitScheduler.isStopping()) {
        effects.scheduleResume();
        return;
      }
      found =
          more ? Result.failed(Errno.EBUSY, "the replica is stopped") : Result.ok(running.result());
    } catch (ObjectStoreException e) {
      found = Result.failed(e.errno(), e.detail());
    }
    usageScan = Optional.empty();
    ReplicaRequest.answer(describing, found);
    describing.clear();
  }

  private interface ExtentQuery {
    ReplicaExtents run() throws ObjectStoreException;
  }

  private static void answer(ReplicaRequest.WithResult<ReplicaExtents> request, ExtentQuery query) {
    try {
      request.answer().accept(Result.ok(query.run()));
    } catch (ObjectStoreException e) {
      request.refuse(e.errno(), e.detail());
    }
  }

  // ---- completion and shutdown

  /**
   * Handles the end of the commit in flight.
   *
   * @param failure the cause, or null on success
   */
  void commitDone(@Nullable Throwable failure) {
    objectVersionHandler.changed();
    replicaCommitScheduler.onCommitDone(failure);
    if (replicaCommitScheduler.hasEnded()) {
      refuseAll(Errno.EBUSY, "the replica is restarting");
    }
    proceed();
  }

  private void refuseAll(Errno errno, String detail) {
    replicaMigrationHandler.stop(errno, detail);
    replicaCommitScheduler.refuseNext(errno, detail);
    ReplicaRequest.answer(describing, Result.failed(errno, detail));
    describing.clear();
    usageScan = Optional.empty();
    replicaRequestQueue.refuse(errno, detail);
  }

  /** Fails all pending requests after the entity has stopped, cleanly or not. */
  void onStopped() {
    objects.release();
    replicaWriteHandler.close();
    replicaCommitScheduler.onStopped();
    // A retry reaches the next entity.
    refuseAll(Errno.EBUSY, "the replica was stopped");
  }

  /** Describes the pending work, for debugging. */
  @Override
  public String toString() {
    return "waiting %d, reading %d, %s, %s"
        .formatted(
            replicaRequestQueue.waiting(),
            replicaRequestQueue.reads(),
            replicaCommitScheduler,
            replicaMigrationHandler.core());
  }
}

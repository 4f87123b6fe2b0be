package io.troupe.osd.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.replica.ReplicaDescription;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Referral;
import io.troupe.actors.stream.Responder;
import io.troupe.actors.stream.Tail;
import io.troupe.osd.OsdSettings;
import io.troupe.osd.move.Rules;
import io.troupe.osd.store.Extract;
import io.troupe.osd.store.FileObjects;
import io.troupe.osd.store.Residence;
import io.troupe.osd.store.StoreFailure;
import io.troupe.osd.store.Survey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Orders the requests for one file on one OSD. {@link Writes} executes writes, {@link Commits}
 * makes them durable, {@link Moving} migrates the data, and {@link FileObjects} locates it. The
 * core has no thread, clock or actor: slow work goes to {@link Surroundings} and completes with a
 * callback.
 *
 * <p>Requests run in arrival order. A write waits for earlier reads and blocks later requests, so
 * no request sees a partial write. At most one commit is in flight. Reads and writes run during a
 * sync; a truncate or delete waits for the sync and blocks all other requests. Truncated or deleted
 * objects are purged in steps between other requests; writes wait for a step, but reads do not.
 */
final class ReplicaCore {
  /** The effects that the core requests. No method calls back into the core before it returns. */
  interface Surroundings {
    /**
     * Redirects the reader to another replica of the range, if possible.
     *
     * @return false if the range must be read locally
     */
    default boolean refers(Extract range, Referral reader, Responder answer) {
      return false;
    }

    /** Reads and replies asynchronously; {@link #readDone} follows. */
    void read(Extract range, Responder answer);

    /** Calls {@link #commitDone} when the commit completes. */
    void follow(CompletionStage<Void> commit);

    /** Schedules {@link #due}, replacing any earlier timer. */
    void wakeAfter(Duration delay);

    /** Calls {@link #goOn} after other pending work has run. */
    void giveWay();

    /** Reports that the core has failed and accepts no more requests; {@link #stop} must follow. */
    void failed(Throwable why);

    /** Reports that the core stops with unsynced data, because there is no space. */
    void gaveUp(int objects);
  }

  private final FileObjects objects;
  private final OsdSettings settings;
  private final Surroundings around;
  private final Others others;
  private final Moving moving;
  private final Requests requests = new Requests();
  private final Writes writes;
  private final Commits commits;
  private Optional<Survey> survey = Optional.empty();
  private final List<ReplicaRequest.Describe> describing = new ArrayList<>();

  /** Creates a core that cannot migrate. */
  ReplicaCore(FileObjects objects, OsdSettings settings, Surroundings around) {
    this(objects, settings, around, EnumSet.allOf(Ranks.Rule.class));
  }

  ReplicaCore(
      FileObjects objects, OsdSettings settings, Surroundings around, Set<Ranks.Rule> ranksRules) {
    this(objects, settings, around, ranksRules, Others.NONE, Rules.ALL);
  }

  ReplicaCore(
      FileObjects objects, OsdSettings settings, Surroundings around, Others others, Rules rules) {
    this(objects, settings, around, EnumSet.allOf(Ranks.Rule.class), others, rules);
  }

  private ReplicaCore(
      FileObjects objects,
      OsdSettings settings,
      Surroundings around,
      Set<Ranks.Rule> ranksRules,
      Others others,
      Rules rules) {
    this.objects = objects;
    this.settings = settings;
    this.around = around;
    this.others = others;
    this.moving =
        new Moving(objects, others, rules, requests, this::places, this::commitBlocksReads);
    this.writes = new Writes(objects, moving, ranksRules);
    this.commits = new Commits(objects, settings, around, requests, moving, writes);
  }

  private boolean commitBlocksReads() {
    return commits.areForAll();
  }

  private Tail.Places places() {
    return writes.places();
  }

  /** Resumes background work. Call it once at the start. */
  void begin() {
    moving.core().begin();
    proceed();
  }

  void take(ReplicaRequest request) {
    if (commits.haveEnded()) {
      request.refuse(Errno.EBUSY, "the replica is restarting");
    } else if (request instanceof ReplicaRequest.Truncate t && t.epoch() <= 0) {
      t.answer().accept(Result.ok(Done.DONE)); // a liveness probe, which needs no disk access
    } else if (commits.areStopping() && !(request instanceof ReplicaRequest.Sync)) {
      // Otherwise a continuous writer would keep the replica from stopping.
      request.refuse(Errno.EBUSY, "the replica is stopped");
    } else if (requests.waiting() >= settings.maxWaiting()) {
      request.refuse(Errno.EBUSY, "too many requests wait for this file");
    } else {
      requests.add(request);
      proceed();
    }
  }

  void readDone() {
    requests.readEnds();
    proceed();
  }

  void due() {
    commits.due();
    proceed();
  }

  void goOn() {
    survey.ifPresent(this::step);
    proceed();
  }

  // ---- migration events

  void copyRead() {
    moving.copyRead();
    proceed();
  }

  void paced(long ticket) {
    moving.core().paced(ticket);
    proceed();
  }

  void copied(long ticket, long object, long bytes, Result<Long> result) {
    moving.core().copied(ticket, object, bytes, result);
    proceed();
  }

  void answered(long ticket, Result<Long> result) {
    moving.core().answered(ticket, result);
    proceed();
  }

  void moveIsDue(Duration elapsed) {
    moving.core().due(elapsed);
    proceed();
  }

  /** Starts the final sync. The core {@linkplain #isAtRest is idle} when the sync has ended. */
  void stop() {
    commits.stop();
    moving.stop(Errno.EBUSY, "the replica is stopped");
    proceed();
  }

  /** Whether no work is pending. After {@link #stop}, the entity may then terminate. */
  boolean isAtRest() {
    return commits.areAtRest() && requests.waiting() == 0 && requests.reads() == 0;
  }

  private void proceed() {
    requests.run(this::mayRun, this::run);
    commits.goOn();
    if (moving.core().isCopying()) {
      moving.core().advance();
      // an aborted migration releases the requests that it held
      requests.run(this::mayRun, this::run);
      commits.goOn();
    }
  }

  // ---- the order of requests

  private boolean mayRun(ReplicaRequest next) {
    if (moving.wantsAll() || commits.areForAll()) {
      return false;
    }
    return switch (next) {
      case ReplicaRequest.Transfer t when isRead(t.task()) || isGone() -> true;
      case ReplicaRequest.Transfer t when moving.core().holdsWrites() -> false;
      case ReplicaRequest.Transfer t -> requests.reads() == 0 && commits.mayWrite();
      case ReplicaRequest.Truncate t when isGone() -> true;
      case ReplicaRequest.Truncate t when moving.core().holdsTruncates() -> false;
      case ReplicaRequest.Truncate t -> mayCut() && !objects.mustClearFirst();
      case ReplicaRequest.Delete d -> mayCut();
      case ReplicaRequest.Receive r -> mayCut() && !objects.isToBeCleared();
      case ReplicaRequest.Keep k -> mayCut();
      case ReplicaRequest.Discard d -> mayCut();
      case ReplicaRequest.Move m -> true;
      case ReplicaRequest.Sync s -> true;
      case ReplicaRequest.SyncOf s -> true;
      case ReplicaRequest.GetSyncedEnd g -> true;
      case ReplicaRequest.Describe d -> true;
      case ReplicaRequest.FindExtents f -> true;
    };
  }

  /** Whether the data has migrated to another OSD. */
  private boolean isGone() {
    return objects.residence() instanceof Residence.Gone;
  }

  private boolean mayCut() {
    return requests.reads() == 0 && commits.mayBegin();
  }

  private static boolean isRead(ObjectTask t) {
    return t.request().kind() == ObjectRequest.Kind.READ;
  }

  private void run(ReplicaRequest request) {
    switch (request) {
      case ReplicaRequest.Transfer t when objects.isDeleted() -> refuseDeleted(t);
      case ReplicaRequest.Transfer t
          when moving.isComing() && !Moving.isCopy(t.task().request().viewVersion()) ->
          refuseComing(t);
      case ReplicaRequest.Transfer t when isGone() && !isRead(t.task()) ->
          // The client then fetches the new location and other changes.
          t.refuse(Errno.EAGAIN, "the data has migrated to another OSD");
      case ReplicaRequest.Transfer t when isGone() -> passOnWhenKept(t);
      case ReplicaRequest.Transfer t when isRead(t.task()) -> read(t.task());
      case ReplicaRequest.Transfer t when t.task().request().syncs() -> writeAndSync(t.task());
      case ReplicaRequest.Transfer t -> {
        writes.write(t.task(), commits.areFull());
        commits.written();
      }
      case ReplicaRequest.Sync s -> commits.sync(s);
      case ReplicaRequest.SyncOf s -> s.answer().accept(commits.syncedBy(s.former()));
      case ReplicaRequest.GetSyncedEnd g -> g.answer().accept(Result.ok(objects.syncedEnd()));
      case ReplicaRequest.Truncate t when objects.isDeleted() -> refuseDeleted(t);
      case ReplicaRequest.Truncate t when isGone() -> passOn(t);
      case ReplicaRequest.Truncate t ->
          commits.cut(
              t,
              () -> {
                writes.truncates(t);
                return objects.truncate(t.epoch(), t.sizeBytes(), t.location());
              });
      case ReplicaRequest.Delete d -> {
        if (moving.deletes(d)) {
          commits.cut(d, objects::delete);
        }
      }
      case ReplicaRequest.Move m -> {
        m.to().filter(to -> !objects.isDeleted()).ifPresent(moving.core()::move);
        m.answer().accept(moving.status());
      }
      case ReplicaRequest.Receive r -> receive(r);
      case ReplicaRequest.Keep k when moving.isCopyOf(k.number(), Moving.sender(k)) -> keep(k);
      case ReplicaRequest.Keep k -> k.answer().accept(Result.ok(Done.DONE));
      case ReplicaRequest.Discard d when moving.isCopyOf(d.number(), d.from()) ->
          commits.cut(d, objects::delete);
      case ReplicaRequest.Discard d -> d.answer().accept(Result.ok(Done.DONE));
      case ReplicaRequest.Describe d when isGone() -> passOn(d);
      case ReplicaRequest.FindExtents f when isGone() -> passOnWhenKept(f);
      case ReplicaRequest.FindExtents f when moving.isComing() -> refuseComing(f);
      // The file may have migrated, and a client would not read a range reported as a hole.
      case ReplicaRequest.FindExtents f when objects.isDeleted() -> refuseDeleted(f);
      case ReplicaRequest.Describe d -> {
        describing.add(d);
        if (survey.isEmpty()) {
          survey = Optional.of(new Survey(objects));
          step(survey.get());
        }
      }
      case ReplicaRequest.FindExtents f -> f.answer().accept(extents(f.fromObject()));
    }
  }

  private void writeAndSync(ObjectTask task) {
    SyncedWrite reply = new SyncedWrite(task.answer());
    writes.write(new ObjectTask(task.request(), task.payload(), reply), commits.areFull());
    reply.sync().ifPresent(commits::sync);
  }

  private void passOn(ReplicaRequest request) {
    others.passOn((Residence.Gone) objects.residence(), request);
  }

  /**
   * Forwards a request once the target owns the data. Until then the target refuses clients as
   * stale.
   */
  private void passOnWhenKept(ReplicaRequest request) {
    if (moving.core().hasMoved()) {
      passOn(request);
    } else {
      request.refuse(Errno.EBUSY, "another OSD is about to serve the file");
    }
  }

  /** Refuses a client that still uses this OSD from an earlier time when the file was here. */
  private static void refuseComing(ReplicaRequest request) {
    request.refuse(Errno.EAGAIN, "the migration to this OSD has not finished");
  }

  /** Prepares this OSD as the target of a migration. */
  private void receive(ReplicaRequest.Receive r) {
    try {
      switch (moving.announced(r)) {
        case AGAIN -> r.answer().accept(Result.ok(Done.DONE));
        case LATE -> r.refuse(Errno.ESTALE, "there was a later attempt to move the file");
        case TAKEN -> r.refuse(Errno.EEXIST, "the file still has clients here");
        case OF_ANOTHER ->
            r.refuse(Errno.EEXIST, "another part of the file is migrating to this OSD");
        case OVER_ANOTHER -> commits.emptyFor(r);
        case NEW -> {
          writes.receives();
          commits.cut(
              r,
              () -> objects.receive(new Residence.Comes(r.number(), r.from()), r.truncateEpoch()));
        }
      }
    } catch (StoreFailure e) {
      r.refuse(e.errno(), e.detail());
    }
  }

  /** Takes ownership after all data has arrived. */
  private void keep(ReplicaRequest.Keep k) {
    writes.keeps(k);
    commits.cut(k, () -> objects.reside(new Residence.Here(k.number()), moving.former(k)));
  }

  private void refuseDeleted(ReplicaRequest request) {
    request.refuse(Errno.ESTALE, "the file was deleted");
    commits.rememberDeletion();
  }

  private void read(ObjectTask task) {
    ObjectRequest r = task.request();
    try {
      objects.requireKnown(r.truncateEpoch());
      Extract range = objects.content().locate(r.object(), r.offsetInObject(), r.lengthBytes());
      if (r.referral().isPresent() && around.refers(range, r.referral().get(), task.answer())) {
        return;
      }
      requests.readBegins();
      around.read(range, task.answer());
    } catch (StoreFailure e) {
      task.answer().failed(e.errno(), e.detail());
    }
  }

  // ---- queries

  private void step(Survey running) {
    Result<ReplicaDescription> found;
    try {
      boolean more = running.step();
      if (more && !commits.areStopping()) {
        around.giveWay();
        return;
      }
      found =
          more ? Result.failed(Errno.EBUSY, "the replica is stopped") : Result.ok(running.found());
    } catch (StoreFailure e) {
      found = Result.failed(e.errno(), e.detail());
    }
    survey = Optional.empty();
    ReplicaRequest.answer(describing, found);
    describing.clear();
  }

  private Result<ReplicaExtents> extents(long fromObject) {
    try {
      return Result.ok(objects.content().extentsFrom(fromObject));
    } catch (StoreFailure e) {
      return Result.failed(e.errno(), e.detail());
    }
  }

  // ---- completion and shutdown

  /**
   * Handles the end of the commit in flight.
   *
   * @param failure the cause, or null on success
   */
  void commitDone(@Nullable Throwable failure) {
    commits.done(failure);
    if (commits.haveEnded()) {
      refuseAll(Errno.EBUSY, "the replica is restarting");
    }
    proceed();
  }

  private void refuseAll(Errno errno, String detail) {
    moving.stop(errno, detail);
    commits.refuseNext(errno, detail);
    ReplicaRequest.answer(describing, Result.failed(errno, detail));
    describing.clear();
    survey = Optional.empty();
    requests.refuse(errno, detail);
  }

  /** Fails all pending requests after the entity has stopped, cleanly or not. */
  void left() {
    objects.leave();
    writes.end();
    commits.left();
    // A retry reaches the next entity.
    refuseAll(Errno.EBUSY, "the replica was stopped");
  }

  /** Describes the pending work, for debugging. */
  @Override
  public String toString() {
    return "waiting %d, reading %d, %s, %s"
        .formatted(requests.waiting(), requests.reads(), commits, moving.core());
  }
}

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
 * An OSD's share of one file: in which order requests are carried out. {@link Writes} does so for
 * writes, {@link Commits} makes durable what they change, {@link Moving} brings the content to
 * another OSD, and {@link FileObjects} knows where the bytes lie. There is no thread, clock or
 * actor in it: what takes time goes to its {@link Surroundings}, and comes back by a call.
 *
 * <p>Requests run in the order in which they came. A write waits for the reads before it, and what
 * comes behind it waits for it: no request sees half of another. There is at most one commit at a
 * time. Reads and writes go on beside a sync; a truncate or a delete waits for it, and everything
 * waits for a truncate or a delete. What those leave to be cleared goes in steps, with the turns of
 * others between; writes wait for a step, reads do not.
 */
final class ReplicaCore {
  /** What the core needs done. Nothing of it calls the core back before it returns. */
  interface Surroundings {
    /**
     * Answers with where another OSD has the range, if its reader can be referred to one.
     *
     * @return false where it is to be read here
     */
    default boolean refers(Extract range, Referral reader, Responder answer) {
      return false;
    }

    /** Reads and answers beside all else; then {@link #readDone}. */
    void read(Extract range, Responder answer);

    /** {@link #commitDone} when the stage is done. */
    void follow(CompletionStage<Void> commit);

    /** {@link #due} after that time, and not when it was asked for before. */
    void wakeAfter(Duration delay);

    /** {@link #goOn} when others have had their turn. */
    void giveWay();

    /** It is to be stopped, and takes nothing any more: {@link #stop}. */
    void failed(Throwable why);

    /** It stops without having made everything durable, since there is no room. */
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

  /** Of one whose content does not move. */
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

  /** What nobody asks for: to be called once at the start. */
  void begin() {
    moving.core().begin();
    proceed();
  }

  void take(ReplicaRequest request) {
    if (commits.haveEnded()) {
      request.refuse(Errno.EBUSY, "the replica is started anew");
    } else if (request instanceof ReplicaRequest.Truncate t && t.epoch() <= 0) {
      t.answer().accept(Result.ok(Done.DONE)); // asks whether somebody is there, not for the disk
    } else if (commits.areStopping() && !(request instanceof ReplicaRequest.Sync)) {
      // Who writes all the time would else keep it from ever being at rest.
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

  // ---- what others tell of a move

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

  /** Syncs what it holds; it {@linkplain #isAtRest is at rest} when that is done. */
  void stop() {
    commits.stop();
    moving.stop(Errno.EBUSY, "the replica is stopped");
    proceed();
  }

  /** Whether it may go: nothing is under way, and after {@link #stop} nothing comes. */
  boolean isAtRest() {
    return commits.areAtRest() && requests.waiting() == 0 && requests.reads() == 0;
  }

  private void proceed() {
    requests.run(this::mayRun, this::run);
    commits.goOn();
    if (moving.core().isCopying()) {
      moving.core().advance();
      requests.run(this::mayRun, this::run); // an aborted move releases the requests that it held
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

  /** Whether another OSD has the content. */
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
          // Its client learns where the content is, and what else is new.
          t.refuse(Errno.EAGAIN, "the content has moved to another OSD");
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
      // It may be elsewhere: who was told of a hole would not even ask for what is in it.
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

  /** Until then the other one takes clients for some who know an old place. */
  private void passOnWhenKept(ReplicaRequest request) {
    if (moving.core().hasMoved()) {
      passOn(request);
    } else {
      request.refuse(Errno.EBUSY, "another OSD is about to serve the file");
    }
  }

  /** It was here before, and whoever comes does not know that it went. */
  private static void refuseComing(ReplicaRequest request) {
    request.refuse(Errno.EAGAIN, "the content is at another OSD, and on its way here");
  }

  /** Another OSD is about to copy the file to this one. */
  private void receive(ReplicaRequest.Receive r) {
    try {
      switch (moving.announced(r)) {
        case AGAIN -> r.answer().accept(Result.ok(Done.DONE));
        case LATE -> r.refuse(Errno.ESTALE, "there was a later attempt to move the file");
        case TAKEN -> r.refuse(Errno.EEXIST, "the file still has clients here");
        case OF_ANOTHER ->
            r.refuse(Errno.EEXIST, "another part of the file is on its way to the same OSD");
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

  /** All of it is here. */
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

  // ---- what is there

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

  // ---- ends

  /**
   * The commit under way has ended.
   *
   * @param failure why it did not succeed
   */
  void commitDone(@Nullable Throwable failure) {
    commits.done(failure);
    if (commits.haveEnded()) {
      refuseAll(Errno.EBUSY, "the replica is started anew");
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

  /** It is gone, in order or not: nobody may wait for ever. */
  void left() {
    objects.leave();
    writes.end();
    commits.left();
    // Whoever asks again finds the next one.
    refuseAll(Errno.EBUSY, "the replica was stopped");
  }

  /** For people who look for what it waits for. */
  @Override
  public String toString() {
    return "waiting %d, reading %d, %s, %s"
        .formatted(requests.waiting(), requests.reads(), commits, moving.core());
  }
}

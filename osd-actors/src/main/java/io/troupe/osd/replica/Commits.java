package io.troupe.osd.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.Boot;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.FormerOsd;
import io.troupe.actors.replica.Synced;
import io.troupe.lsm.Durability;
import io.troupe.lsm.StoreException;
import io.troupe.osd.OsdSettings;
import io.troupe.osd.store.FileObjects;
import io.troupe.osd.store.NoQuorumException;
import io.troupe.osd.store.Residence;
import io.troupe.osd.store.ServedElsewhereException;
import io.troupe.osd.store.StoreFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Runs a replica's commits one at a time. It chooses the next commit, tracks the requests that wait
 * for it, and retries if the index is full or overloaded. Requests that arrive during a commit wait
 * for the next one.
 *
 * <p>A commit with an unknown outcome ends the replica. The next entity reads the index, and its
 * new incarnation tells writers that data was lost.
 */
final class Commits {
  /** How often a shutdown retries a sync that finds no space before it drops the data. */
  private static final int STOP_TRIES = 10;

  private static final Duration STOP_RETRY = Duration.ofMillis(300);

  /** The retry delay while the log is temporarily overloaded. */
  static final Duration BUSY_RETRY = Duration.ofMillis(50);

  /** After this many attempts the waiting requests fail with EBUSY. */
  static final int BUSY_TRIES = 60;

  private static final Duration CLEAR_RETRY = Duration.ofSeconds(1);

  /** A commit in flight, with the requests that wait for it. */
  private sealed interface Commit {
    record Sync(List<ReplicaRequest.Sync> asked, Durability durability) implements Commit {}

    /** A commit that blocks all requests, such as a truncate or delete. */
    record Cut(ReplicaRequest.Asked<Done> asked) implements Commit {}

    /** Purges truncated or deleted objects. No request waits for its result. */
    record Clear() implements Commit {}

    record RememberDeletion() implements Commit {}

    /** Deletes the data of an earlier migration attempt before a new one starts. */
    record Empty(ReplicaRequest.Receive then) implements Commit {}

    record Move(Moving.Wish wish) implements Commit {}
  }

  /** Starts a commit in the store. */
  interface Beginning {
    CompletionStage<Void> begin() throws StoreFailure;
  }

  private final FileObjects objects;
  private final OsdSettings settings;
  private final ReplicaCore.Surroundings around;
  private final Requests requests;
  private final Moving moving;
  private final Writes writes;
  private @Nullable Commit underWay;

  /** The requests that the next sync will answer. */
  private List<ReplicaRequest.Sync> nextSync = new ArrayList<>();

  /**
   * The strictest durability that the waiting requests need. A background sync needs no immediate
   * flush.
   */
  private Durability nextDurability = Durability.INTERVAL;

  /** Whether a background sync is due. */
  private boolean syncDue;

  /** The staged blocks have been in the index for a sync interval. */
  private boolean destageDue;

  /** Whether the last commit found no space for its index records. */
  private boolean noRoom;

  /** No commit starts before {@link #due}. */
  private boolean paused;

  private boolean timerRuns;
  private int busyTries;
  private boolean hasJustCleared;
  private boolean stopping;
  private int stopTriesLeft = STOP_TRIES;
  private boolean ended;

  Commits(
      FileObjects objects,
      OsdSettings settings,
      ReplicaCore.Surroundings around,
      Requests requests,
      Moving moving,
      Writes writes) {
    this.objects = objects;
    this.settings = settings;
    this.around = around;
    this.requests = requests;
    this.moving = moving;
    this.writes = writes;
    objects.allowStaging();
  }

  // ---- requests that may run during a commit

  /** Whether the commit in flight blocks all requests. */
  boolean areForAll() {
    return switch (underWay) {
      case Commit.Cut c -> true;
      case Commit.Empty e -> true;
      case Commit.Move m -> !(m.wish() instanceof Moving.Wish.Note);
      case Commit.Sync s -> false;
      case Commit.Clear c -> false;
      case Commit.RememberDeletion r -> false;
      case null -> false;
    };
  }

  /**
   * Whether a write may run. At most one more commit's worth of data accumulates during a sync. A
   * retried sync admits no writes, or it would grow with each attempt.
   */
  boolean mayWrite() {
    boolean hasRoom = !objects.fillsCommit(settings.maxDirtyObjects());
    return underWay == null
        ? hasRoom || noRoom
        : underWay instanceof Commit.Sync && hasRoom && !objects.wasRefused();
  }

  /** Whether the index is out of space and the dirty data has reached its limit. */
  boolean areFull() {
    return noRoom && objects.fillsCommit(settings.maxDirtyObjects());
  }

  boolean mayBegin() {
    return underWay == null && !paused;
  }

  // ---- starting commits

  /**
   * Starts a commit that blocks all requests: a truncate, a delete, or a migration request from
   * another OSD.
   */
  void cut(ReplicaRequest.Asked<Done> asked, Beginning beginning) {
    begin(new Commit.Cut(asked), beginning);
  }

  /** Deletes the data of an earlier migration attempt, and then requeues the request. */
  void emptyFor(ReplicaRequest.Receive next) {
    begin(new Commit.Empty(next), objects::delete);
  }

  /** Renews an old tombstone, because a client still accesses the deleted file. */
  void rememberDeletion() {
    if (objects.isDeletionOld() && mayBegin()) {
      begin(new Commit.RememberDeletion(), objects::rememberDeletion);
    }
  }

  void sync(ReplicaRequest.Sync asked) {
    nextSync.add(asked);
    nextDurability = nextDurability.strictest(asked.soon() ? Durability.INTERVAL : Durability.SYNC);
    beginNext();
  }

  /** Starts a sync if a write has brought the dirty data to its limit. */
  void written() {
    if (objects.fillsCommit(settings.maxDirtyObjects()) && !noRoom) {
      syncDue = true;
      beginNext();
    }
  }

  void due() {
    timerRuns = false;
    destageDue |= !paused && objects.hasStagedBlocks();
    paused = false;
    syncDue = stopping || objects.isDirty();
  }

  /** Starts the next commit if possible, and schedules a sync for any remaining dirty data. */
  void goOn() {
    beginNext();
    boolean hasWork = objects.isDirty() || (objects.hasStagedBlocks() && !stopping);
    if (hasWork && !timerRuns && !ended) {
      wakeAfter(stopping ? STOP_RETRY : settings.syncInterval());
    }
  }

  private void wakeAfter(Duration delay) {
    timerRuns = true;
    around.wakeAfter(delay);
  }

  private void pause(Duration delay) {
    paused = true;
    wakeAfter(delay);
  }

  private void begin(Commit what, Beginning beginning) {
    try {
      CompletionStage<Void> stage = beginning.begin();
      underWay = what;
      around.follow(stage);
    } catch (StoreFailure e) {
      switch (what) {
        case Commit.Cut c -> c.asked().refuse(e.errno(), e.detail());
        case Commit.Empty c -> c.then().refuse(e.errno(), e.detail());
        case Commit.Move m when m.wish() instanceof Moving.Wish.Leave ->
            moving.core().cannotLeave(e.errno(), e.detail());
        case Commit.Move m -> moving.core().notCommitted();
        case Commit.Sync s -> pause(CLEAR_RETRY);
        case Commit.Clear c -> pause(CLEAR_RETRY);
        case Commit.RememberDeletion r -> pause(CLEAR_RETRY);
      }
    }
  }

  private void beginNext() {
    if (underWay != null || ended || paused || beginMove()) {
      return;
    }
    if (destageDue && !stopping && requests.reads() == 0) {
      destageDue = false;
      objects.destage();
      syncDue |= objects.isDirty();
    }
    // During a stop, leave the purge to the next entity unless requests are waiting for it.
    boolean clears = objects.isToBeCleared() && !(stopping && requests.waiting() == 0);
    boolean syncs = !nextSync.isEmpty() || (syncDue && objects.isDirty());
    if (clears && !(syncs && hasJustCleared)) {
      hasJustCleared = true;
      begin(new Commit.Clear(), objects::clear);
    } else if (syncs) {
      hasJustCleared = false;
      beginSync();
      beginNext(); // in case there was nothing to sync
    }
  }

  /** Starts the commit that a migration has requested, and returns whether one was started. */
  private boolean beginMove() {
    if (moving.wish().isEmpty() || stopping || (moving.wantsAll() && requests.reads() > 0)) {
      return false;
    }
    Moving.Wish wish = moving.takeWish();
    begin(
        new Commit.Move(wish),
        switch (wish) {
          case Moving.Wish.Note n -> () -> objects.reside(n.next());
          case Moving.Wish.Leave l -> () -> objects.leaveTo(l.where());
          case Moving.Wish.Forget f -> objects::delete;
        });
    return underWay != null;
  }

  private void beginSync() {
    List<ReplicaRequest.Sync> asked = nextSync;
    nextSync = new ArrayList<>();
    Durability durability = nextDurability;
    nextDurability = Durability.INTERVAL;
    syncDue = false;
    if (objects.needsSync(durability)) {
      begin(new Commit.Sync(asked, durability), () -> objects.sync(durability));
    } else {
      ReplicaRequest.answer(asked, Result.ok(synced()));
    }
  }

  // ---- replies to syncs

  /**
   * Returns the reply to a sync. After a migration, all writes acknowledged here are durable at the
   * new owner.
   */
  private Synced synced() {
    return objects.residence() instanceof Residence.Gone g
        ? g.last()
        : new Synced(objects.incarnation(), Boot.ID, objects.ranking().counts());
  }

  /**
   * Answers a sync on behalf of a former owner. Its acknowledged writes are either durable here or
   * were lost before the migration.
   */
  Result<Synced> syncedBy(OsdId former) {
    return switch (objects.residence()) {
      case Residence.Gone g -> Result.failed(Errno.EBUSY, "the data has migrated to OSD " + g.to());
      case Residence.Comes c ->
          Result.failed(Errno.EBUSY, "the migration to this OSD has not finished");
      case Residence.Here h -> Result.ok(lastOf(former));
      case Residence.Goes g -> Result.ok(lastOf(former));
    };
  }

  private Synced lastOf(OsdId former) {
    return objects.former().stream()
        .filter(f -> f.osd().equals(former))
        .findFirst()
        .map(FormerOsd::last)
        .orElse(Synced.UNKNOWN);
  }

  // ---- commit completion

  /**
   * Handles the end of the commit in flight.
   *
   * @param failure the cause, or null on success
   */
  void done(@Nullable Throwable failure) {
    Commit done = underWay;
    if (done == null) {
      return; // the replica has stopped meanwhile
    }
    underWay = null;
    noRoom = false;
    int epoch = objects.truncateEpoch();
    if (failure == null) {
      objects.committed();
      busyTries = 0;
      if (objects.truncateEpoch() != epoch
          && done instanceof Commit.Cut(ReplicaRequest.Truncate truncate)) {
        moving.truncated(truncate);
      }
      succeeded(done);
    } else if (rootOf(failure) instanceof StoreException e
        && e.kind() == StoreException.Kind.NO_SPACE) {
      noRoom = true;
      objects.notCommitted();
      foundNoRoom(done, e);
    } else if (rootOf(failure) instanceof StoreException e
        && e.kind() == StoreException.Kind.OVERLOADED) {
      objects.notCommitted();
      again(done, e);
    } else {
      end(done, failure);
    }
    if (stopping && (noRoom || paused) && --stopTriesLeft <= 0) {
      giveUp();
    }
    syncDue |= stopping;
  }

  private void succeeded(Commit done) {
    switch (done) {
      case Commit.Sync s -> ReplicaRequest.answer(s.asked(), Result.ok(synced()));
      case Commit.Cut c -> {
        if (c.asked() instanceof ReplicaRequest.Delete) {
          moving.deleted();
        } else if (c.asked() instanceof ReplicaRequest.Receive) {
          writes.forgetTail();
        }
        c.asked().answer().accept(Result.ok(Done.DONE));
      }
      case Commit.Clear c -> {}
      case Commit.RememberDeletion r -> {}
      case Commit.Empty e -> requests.addFirst(e.then());
      case Commit.Move m -> moving.committed(m.wish());
    }
  }

  private void foundNoRoom(Commit done, StoreException refusal) {
    String detail =
        lacksQuorum(refusal) ? "the disk of a replica is full" : "no space for the object index";
    switch (done) {
      case Commit.Sync s -> refuse(s, Errno.ENOSPC, detail);
      case Commit.Cut c -> refuse(c, Errno.ENOSPC, detail);
      case Commit.Clear c -> pause(CLEAR_RETRY);
      case Commit.RememberDeletion r -> pause(CLEAR_RETRY);
      case Commit.Empty e -> refuse(e, Errno.ENOSPC, detail);
      case Commit.Move m -> moving.core().notCommitted();
    }
    if (stopping && !paused) {
      pause(STOP_RETRY);
    }
  }

  /**
   * Retries a commit that the overloaded index refused. The waiting requests fail only if that
   * persists.
   */
  private void again(Commit done, StoreException refusal) {
    boolean tooOften = ++busyTries > BUSY_TRIES || lacksQuorum(refusal);
    if (tooOften) {
      busyTries = 0;
    }
    String detail =
        lacksQuorum(refusal) ? "too few replicas answer" : "the log of the OSD's node is busy";
    switch (done) {
      case Commit.Sync s when tooOften -> refuse(s, Errno.EBUSY, detail);
      case Commit.Sync s -> {
        nextSync.addAll(0, s.asked());
        nextDurability = nextDurability.strictest(s.durability());
      }
      case Commit.Cut c when tooOften -> refuse(c, Errno.EBUSY, detail);
      case Commit.Cut c -> requests.addFirst(c.asked());
      case Commit.Clear c -> {}
      case Commit.RememberDeletion r -> {}
      case Commit.Empty e -> requests.addFirst(e.then());
      case Commit.Move m -> moving.core().notCommitted();
    }
    pause(stopping ? STOP_RETRY : BUSY_RETRY);
  }

  /** Such a commit has been retried for seconds already. */
  static boolean lacksQuorum(StoreException refusal) {
    return refusal.getCause() instanceof NoQuorumException;
  }

  /** Ends the replica and declares its unsynced data lost. */
  private void end(Commit commit, Throwable failure) {
    ended = true;
    around.failed(failure);
    objects.abandon();
    // The next entity reads the outcome of a migration commit from the index.
    refuse(
        commit,
        isElsewhere(failure) ? Errno.EBUSY : Errno.EIO,
        "a commit failed: " + rootOf(failure));
  }

  /** Fails the requests that wait for the commit. */
  private static void refuse(Commit commit, Errno errno, String detail) {
    switch (commit) {
      case Commit.Sync s -> ReplicaRequest.answer(s.asked(), Result.failed(errno, detail));
      case Commit.Cut c -> c.asked().refuse(errno, detail);
      case Commit.Clear c -> {}
      case Commit.RememberDeletion r -> {}
      case Commit.Empty e -> e.then().refuse(errno, detail);
      case Commit.Move m -> {}
    }
  }

  /** Whether the client should retry at the current master, which knows the commit's outcome. */
  private static boolean isElsewhere(Throwable failure) {
    Throwable root = rootOf(failure);
    return root instanceof ServedElsewhereException
        || (root instanceof StoreFailure f && f.errno() == Errno.EBUSY);
  }

  private static Throwable rootOf(Throwable t) {
    return t instanceof CompletionException && t.getCause() != null ? t.getCause() : t;
  }

  // ---- shutdown

  /** Starts the final sync. No new writes arrive afterwards. */
  void stop() {
    stopping = true;
    syncDue = true;
  }

  boolean areStopping() {
    return stopping;
  }

  /** Whether no commit is in flight and, after {@link #stop}, none is needed. */
  boolean areAtRest() {
    return underWay == null && (!objects.isDirty() || ended || stopTriesLeft <= 0);
  }

  /**
   * Drops dirty data that no sync has acknowledged. The next incarnation reveals the loss to its
   * writers.
   */
  private void giveUp() {
    if (objects.isDirty()) {
      around.gaveUp(objects.dirtyObjects());
    }
    refuseNext(Errno.ENOSPC, "no space for the object index");
  }

  /** Fails the requests that wait for a sync that has not started. */
  void refuseNext(Errno errno, String detail) {
    ReplicaRequest.answer(nextSync, Result.failed(errno, detail));
    nextSync.clear();
  }

  /** Fails the commit in flight after the replica has stopped, cleanly or not. */
  void left() {
    Commit open = underWay;
    underWay = null;
    ended = true;
    if (open != null) {
      refuse(open, Errno.EIO, "the replica was stopped");
    }
  }

  /** Whether no further commit will start. */
  boolean haveEnded() {
    return ended;
  }

  @Override
  public String toString() {
    return "committing " + underWay;
  }
}

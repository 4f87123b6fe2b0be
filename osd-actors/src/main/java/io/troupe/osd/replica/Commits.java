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
 * The commits of a replica, one at a time: which is next, who waits for it, and when it is tried
 * again where the index had no room, or too much to do. What is asked for while one runs is begun
 * when that is done.
 *
 * <p>After a commit of which nobody knows how it ended it ends, too: the next replica reads what is
 * there, and its incarnation tells writers what they have lost.
 */
final class Commits {
  /** How often a sync that finds no room is tried again before a stop goes on without it. */
  private static final int STOP_TRIES = 10;

  private static final Duration STOP_RETRY = Duration.ofMillis(300);

  /** The log has more to write than it takes in, which passes. */
  static final Duration BUSY_RETRY = Duration.ofMillis(50);

  /** Then those who wait are told to ask again. */
  static final int BUSY_TRIES = 60;

  private static final Duration CLEAR_RETRY = Duration.ofSeconds(1);

  /** Who waits for the commit under way. */
  private sealed interface Commit {
    record Sync(List<ReplicaRequest.Sync> asked, Durability durability) implements Commit {}

    /** Truncate or delete. */
    record Cut(ReplicaRequest.Asked<Done> asked) implements Commit {}

    /** Nobody does. */
    record Clear() implements Commit {}

    record RememberDeletion() implements Commit {}

    /** What an earlier copy has left goes first. */
    record Empty(ReplicaRequest.Receive then) implements Commit {}

    record Move(Moving.Wish wish) implements Commit {}
  }

  /** Has the store begin one. */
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

  /** To be answered by the next sync. */
  private List<ReplicaRequest.Sync> nextSync = new ArrayList<>();

  /** What those need who ask for it; where nobody does, the disk has time. */
  private Durability nextDurability = Durability.INTERVAL;

  /** A sync is due without anybody asking for it. */
  private boolean syncDue;

  /** The staged blocks have been in the index for a sync interval. */
  private boolean destageDue;

  /** The last commit found no room for its index records. */
  private boolean noRoom;

  /** No commit is begun before {@link #due}. */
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

  // ---- what may go on beside one

  /** Whether everybody waits for the one under way. */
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
   * What a slow sync leaves behind has a bound: as much again as began it. One that is tried again
   * takes nothing more with it, or it would grow with each attempt.
   */
  boolean mayWrite() {
    boolean hasRoom = !objects.fillsCommit(settings.maxDirtyObjects());
    return underWay == null
        ? hasRoom || noRoom
        : underWay instanceof Commit.Sync && hasRoom && !objects.wasRefused();
  }

  /** Whether the index had no room for what was written, and that is as much as may wait. */
  boolean areFull() {
    return noRoom && objects.fillsCommit(settings.maxDirtyObjects());
  }

  boolean mayBegin() {
    return underWay == null && !paused;
  }

  // ---- what is to be committed

  /** For who changes more than bytes: truncates, deletes, and what another OSD has to say. */
  void cut(ReplicaRequest.Asked<Done> asked, Beginning beginning) {
    begin(new Commit.Cut(asked), beginning);
  }

  /** Removes what an earlier copy has left; then it is that request's turn again. */
  void emptyFor(ReplicaRequest.Receive next) {
    begin(new Commit.Empty(next), objects::delete);
  }

  /** Somebody still asks for the file, which was deleted. */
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

  /** Something was written, which may be as much as is to wait for a sync. */
  void written() {
    if (objects.fillsCommit(settings.maxDirtyObjects()) && !noRoom) {
      syncDue = true;
      beginNext();
    }
  }

  /** The time has passed that was asked for. */
  void due() {
    timerRuns = false;
    destageDue |= !paused && objects.hasStagedBlocks();
    paused = false;
    syncDue = stopping || objects.isDirty();
  }

  /** Begins what is next, if it may, and sees to it that a sync comes sooner or later. */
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
    // Others may go on with it, but for what waits here for it.
    boolean clears = objects.isToBeCleared() && !(stopping && requests.waiting() == 0);
    boolean syncs = !nextSync.isEmpty() || (syncDue && objects.isDirty());
    if (clears && !(syncs && hasJustCleared)) {
      hasJustCleared = true;
      begin(new Commit.Clear(), objects::clear);
    } else if (syncs) {
      hasJustCleared = false;
      beginSync();
      beginNext(); // where there was nothing to sync
    }
  }

  /** Whether a commit was begun that a move needs. */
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

  // ---- how syncs are answered

  /** All that was acknowledged here is on the disks of who has the content now. */
  private Synced synced() {
    return objects.residence() instanceof Residence.Gone g
        ? g.last()
        : new Synced(objects.incarnation(), Boot.ID, objects.ranking().counts());
  }

  /** What an OSD acknowledged that had the content before is on the disk here, or was never. */
  Result<Synced> syncedBy(OsdId former) {
    return switch (objects.residence()) {
      case Residence.Gone g -> Result.failed(Errno.EBUSY, "the content is at OSD " + g.to());
      case Residence.Comes c -> Result.failed(Errno.EBUSY, "the content has not come yet");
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

  // ---- how one ends

  /**
   * The commit under way has ended.
   *
   * @param failure why it did not succeed
   */
  void done(@Nullable Throwable failure) {
    Commit done = underWay;
    if (done == null) {
      return; // it has ended meanwhile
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
        lacksQuorum(refusal) ? "the disk of a replica is full" : "no room for the object index";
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

  /** The index has more to do than it can take in; it is no failure of those who wait. */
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

  /** What was not durable is lost to everybody's knowledge. */
  private void end(Commit commit, Throwable failure) {
    ended = true;
    around.failed(failure);
    objects.abandon();
    // Of a move the next replica reads what has become of it.
    refuse(
        commit,
        isElsewhere(failure) ? Errno.EBUSY : Errno.EIO,
        "a commit failed: " + rootOf(failure));
  }

  /** Tells those who wait for it, if anybody does. */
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

  /** Whoever asks again asks the one that serves now, who knows what has become of it. */
  private static boolean isElsewhere(Throwable failure) {
    Throwable root = rootOf(failure);
    return root instanceof ServedElsewhereException
        || (root instanceof StoreFailure f && f.errno() == Errno.EBUSY);
  }

  private static Throwable rootOf(Throwable t) {
    return t instanceof CompletionException && t.getCause() != null ? t.getCause() : t;
  }

  // ---- how all end

  /** Everything is to be durable, and nothing new comes. */
  void stop() {
    stopping = true;
    syncDue = true;
  }

  boolean areStopping() {
    return stopping;
  }

  /** Whether none is under way, and after {@link #stop} none is needed. */
  boolean areAtRest() {
    return underWay == null && (!objects.isDirty() || ended || stopTriesLeft <= 0);
  }

  /** No sync has told anybody that these bytes are durable; the next incarnation tells the rest. */
  private void giveUp() {
    if (objects.isDirty()) {
      around.gaveUp(objects.dirtyObjects());
    }
    refuseNext(Errno.ENOSPC, "no room for the object index");
  }

  /** Tells those who wait for a sync that was not begun. */
  void refuseNext(Errno errno, String detail) {
    ReplicaRequest.answer(nextSync, Result.failed(errno, detail));
    nextSync.clear();
  }

  /** The replica is gone, in order or not. */
  void left() {
    Commit open = underWay;
    underWay = null;
    ended = true;
    if (open != null) {
      refuse(open, Errno.EIO, "the replica was stopped");
    }
  }

  /** Whether there will be none any more. */
  boolean haveEnded() {
    return ended;
  }

  @Override
  public String toString() {
    return "committing " + underWay;
  }
}

package io.troupe.gateway.locks;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.FileLocks;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.locks.LockWish;
import io.troupe.actors.locks.LocksTold;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * This client's held and requested locks on a file that other clients lock too. Each update sends
 * the whole state to the MRC, and only one is in flight, so a lost reply needs only a resend. Not
 * thread-safe; no futures, clock or I/O.
 *
 * @param <W> identifies a waiter
 */
final class SharedFile<W> {
  private record Wish<W>(W who, Lock lock, boolean waits) {}

  /**
   * One report of the lock state.
   *
   * @param number its sequence number for this file
   * @param frees whether it may let other clients acquire a lock that this client has released or
   *     downgraded
   */
  record Telling(long number, boolean frees, List<Lock> held, List<LockWish> wishes) {}

  /**
   * After this many inconclusive replies a notification ends no pause, since this client may cause
   * it.
   */
  private static final int MANY_VAIN = 8;

  /** The result of a request. The failure is empty on success. */
  record Outcome<W>(W who, Optional<Errno> failure) {}

  private final FileLocks<W> held;
  private final SortedMap<Long, Wish<W>> wishes = new TreeMap<>();

  /** The waiters of unlocks that have not been sent yet. */
  private final List<W> giving = new ArrayList<>();

  /** The waiters of the unlocks in the current update. */
  private List<W> given = List.of();

  private long lastWish;
  private long tellings;

  /** The number of the current update; 0 if there is none. */
  private long telling;

  /** Whether the current update was sent. Before that it may wait for writes to be published. */
  private boolean isSent;

  /** The locks last reported, plus those granted since. No other client can hold them. */
  private FileLocks<W> kept = new FileLocks<>();

  /** No update was sent yet, so any claim of this client still covers the whole file. */
  private boolean isNew = true;

  private boolean hasNews = true;

  /** The MRC may not know this client's locks. */
  private boolean isUntold = true;

  /** Whether an acknowledgement of the current update clears {@link #isUntold}. */
  private boolean endsThat;

  /** No update is sent until {@link #goOn} ends the latest pause. */
  private boolean isPaused;

  private int pauses;

  /** The number of consecutive failed or inconclusive updates. */
  private int vain;

  /** Takes over the locks and waiters that the client has managed locally until now. */
  SharedFile(FileLocks<W> alone) {
    this.held = alone;
    alone.waiting().forEach(w -> want(w.who(), w.lock(), true));
    List<W> unused = alone.giveUp(w -> true);
  }

  void want(W who, Lock lock, boolean waits) {
    if (lock.owner().flock() && !held.has(lock)) {
      held.remove(lock.owner(), 0, Long.MAX_VALUE); // converting a lock releases it first
    }
    wishes.put(++lastWish, new Wish<>(who, lock, waits));
    hasNews = true;
  }

  /**
   * Unlocks a range.
   *
   * @return whether the owner held any of it; an {@link Outcome} then follows when others can
   *     acquire it
   */
  boolean giveBack(LockOwner owner, long start, long end, W who) {
    return giveBack(who, () -> held.remove(owner, start, end));
  }

  /** Unlocks all locks that were set through a handle. */
  boolean giveBackOf(long handle, W who) {
    return giveBack(who, () -> held.removeOf(handle));
  }

  private boolean giveBack(W who, Runnable action) {
    List<Lock> before = held.held();
    action.run();
    boolean changed = !before.equals(held.held());
    if (changed) {
      giving.add(who);
      hasNews = true;
    }
    return changed;
  }

  /** Cancels the matching requests, and returns their waiters. */
  List<W> giveUp(Predicate<W> which) {
    List<W> gone = new ArrayList<>();
    wishes
        .values()
        .removeIf(
            w -> {
              boolean goes = which.test(w.who());
              if (goes) {
                gone.add(w.who());
              }
              return goes;
            });
    hasNews |= !gone.isEmpty();
    return gone;
  }

  /** Requests another update, because the MRC's state may have changed or been lost. */
  void askAgain() {
    hasNews = true;
  }

  boolean hasWishes() {
    return !wishes.isEmpty();
  }

  /** Removes and returns the matching waiters of unsent unlocks. */
  List<W> leave(Predicate<W> which) {
    List<W> gone = giving.stream().filter(which).toList();
    giving.removeAll(gone);
    return gone;
  }

  /** Adds the owners that wait for a lock to the set. */
  void addWaiting(Set<LockOwner> owners) {
    wishes.values().forEach(w -> owners.add(w.lock().owner()));
  }

  /** Whether unlocking the range splits one of the owner's locks in two. */
  boolean splits(LockOwner owner, long start, long end) {
    return held.splits(owner, start, end);
  }

  boolean holdsAny() {
    return held.holdsAny();
  }

  /**
   * Records that the MRC has dropped this client's state, which voids any reply in flight. Returns
   * the held locks.
   */
  List<Lock> revoke() {
    kept = new FileLocks<>();
    abandonTelling();
    tellAnew();
    return held.held();
  }

  private void abandonTelling() {
    telling = 0;
    giving.addAll(0, given);
    given = List.of();
  }

  /** Returns the number of held and requested locks. */
  int count() {
    return wishes.size() + held.held().size();
  }

  /** Returns the waiters of all unfinished unlocks. No further updates are sent. */
  List<W> end() {
    List<W> all = new ArrayList<>(given);
    all.addAll(giving);
    return all;
  }

  // ---- pauses

  /**
   * Suspends updates, because an immediate retry would be useless.
   *
   * @return the id of the pause
   */
  int pause() {
    isPaused = true;
    vain++;
    return ++pauses;
  }

  int vain() {
    return vain;
  }

  /** Ends the pause, if it is still the latest one. */
  void goOn(int pause) {
    isPaused &= pause != pauses;
  }

  /** Handles the MRC's notice that the lock state has changed. */
  void heard() {
    isPaused &= vain >= MANY_VAIN;
    hasNews = true;
  }

  /** Invalidates all earlier updates, so that the state is reported again. */
  void tellAnew() {
    isUntold = true;
    endsThat = false;
    isPaused = false;
    hasNews = true;
    if (telling != 0 && !isSent && !isNew) {
      abandonTelling(); // publishing may outlast the MRC's grace period
    }
  }

  boolean isUntold() {
    return isUntold && !(count() == 0 && giving.isEmpty() && given.isEmpty());
  }

  /** Whether no update of the file has been sent. */
  boolean isNew() {
    return isNew;
  }

  // ---- updates

  /**
   * Returns the next update, if one is due; {@link #sends} and {@link #told} follow. A restarted
   * MRC first gets the previously held locks, since its grace period is limited, and then the
   * unlocks.
   */
  Optional<Telling> next() {
    if (telling != 0 || isPaused || !hasNews) {
      return Optional.empty();
    }
    boolean frees = !isUntold || isNew;
    telling = ++tellings;
    isSent = false;
    endsThat = true;
    hasNews = !frees;
    if (frees) {
      given = List.copyOf(giving);
      giving.clear();
    }
    List<LockWish> wanted = new ArrayList<>(wishes.size());
    wishes.forEach((number, w) -> wanted.add(new LockWish(number, w.lock(), w.waits())));
    return Optional.of(new Telling(telling, frees, (frees ? held : kept).held(), wanted));
  }

  /** Whether the update has not been superseded. */
  boolean isTelling(Telling which) {
    return which.number() == telling;
  }

  /** Records that the update is about to be sent. */
  void sends(Telling which) {
    isSent = true;
    isNew = false;
    kept = new FileLocks<>();
    which.held().forEach(kept::put);
  }

  /** Handles the reply to an update, or its timeout. */
  List<Outcome<W>> told(Telling which, Result<LocksTold> answer) {
    telling = 0;
    List<Outcome<W>> outcomes = new ArrayList<>();
    switch (answer) {
      case Result.Ok<LocksTold>(LocksTold told) -> {
        given.forEach(who -> outcomes.add(new Outcome<>(who, Optional.empty())));
        isUntold &= !endsThat;
        if (told.isSettled()) {
          vain = 0;
          which.wishes().forEach(wish -> settle(wish, told, outcomes));
        } else {
          hasNews = true;
        }
      }
      case Result.Failed<LocksTold> f when f.errno() == Errno.ENOLCK -> {
        isUntold &= !endsThat;
        given.forEach(who -> outcomes.add(new Outcome<>(who, Optional.empty())));
        giveUp(w -> true)
            .forEach(who -> outcomes.add(new Outcome<>(who, Optional.of(Errno.ENOLCK))));
      }
      case Result.Failed<LocksTold> f -> {
        giving.addAll(0, given);
        hasNews = true;
      }
    }
    given = List.of();
    return outcomes;
  }

  /**
   * Completes a request. A cancelled one may have been granted; the next update releases that lock.
   */
  private void settle(LockWish wish, LocksTold told, List<Outcome<W>> outcomes) {
    Wish<W> mine = wishes.get(wish.number());
    if (mine == null || told.waiting().contains(wish.number())) {
      return;
    }
    wishes.remove(wish.number());
    if (told.granted().contains(wish.number())) {
      hasNews |= held.weakens(mine.lock()); // other clients may wait for the downgrade
      held.put(mine.lock());
      kept.add(mine.lock());
      outcomes.add(new Outcome<>(mine.who(), Optional.empty()));
    } else {
      Errno why = mine.waits() ? Errno.ENOLCK : Errno.EAGAIN;
      outcomes.add(
          new Outcome<>(
              mine.who(),
              Optional.of(told.deadlocked().contains(wish.number()) ? Errno.EDEADLK : why)));
    }
  }
}

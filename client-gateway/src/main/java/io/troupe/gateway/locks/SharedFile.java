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
 * What this client has of the locks of a file that others lock, too, and what it wants. Each change
 * of that is told to the MRC, all of it at a time, and never two at a time: so an answer that was
 * lost is no more than a question that is asked again. It follows from what it is told alone: no
 * future, clock or I/O. One caller at a time.
 *
 * @param <W> names who waits
 */
final class SharedFile<W> {
  private record Wish<W>(W who, Lock lock, boolean waits) {}

  /**
   * What is told at a time.
   *
   * @param number of those of this file
   * @param frees whether others may have next what this client had, or a weaker lock beside its own
   */
  record Telling(long number, boolean frees, List<Lock> held, List<LockWish> wishes) {}

  /** More answers that were none, and a call ends no pause: perhaps it is this client's own. */
  private static final int MANY_VAIN = 8;

  /** What has become of somebody's request; empty where he has what he wanted. */
  record Outcome<W>(W who, Optional<Errno> failure) {}

  private final FileLocks<W> held;
  private final SortedMap<Long, Wish<W>> wishes = new TreeMap<>();

  /** Who waits until others can have what was given back, and was not told yet. */
  private final List<W> giving = new ArrayList<>();

  /** The same of what is being told. */
  private List<W> given = List.of();

  private long lastWish;
  private long tellings;

  /** Number of the one that is under way; 0 without. */
  private long telling;

  /** That one is on its way; before, it may wait until others can see what was written. */
  private boolean isSent;

  /** What was told last that this client has, and what it got since: nobody else may have any. */
  private FileLocks<W> kept = new FileLocks<>();

  /** Nothing was sent yet: all is left to this client, if it had the file for itself. */
  private boolean isNew = true;

  private boolean hasNews = true;

  /** Whoever tells whose the locks are may not know what this client has. */
  private boolean isUntold = true;

  /** Until what is being told now has arrived. */
  private boolean endsThat;

  /** Nothing is told before {@link #goOn} ends the last pause. */
  private boolean isPaused;

  private int pauses;

  /** Those in a row. */
  private int vain;

  /** Of a file that this client had for itself until now. */
  SharedFile(FileLocks<W> alone) {
    this.held = alone;
    alone.waiting().forEach(w -> want(w.who(), w.lock(), true));
    List<W> unused = alone.giveUp(w -> true);
  }

  void want(W who, Lock lock, boolean waits) {
    if (lock.owner().flock() && !held.has(lock)) {
      held.remove(lock.owner(), 0, Long.MAX_VALUE); // who changes a lock gives it back first
    }
    wishes.put(++lastWish, new Wish<>(who, lock, waits));
    hasNews = true;
  }

  /**
   * An owner gives a range back.
   *
   * @return whether he had anything there: then an {@link Outcome} says when others can have it
   */
  boolean giveBack(LockOwner owner, long start, long end, W who) {
    return giveBack(who, () -> held.remove(owner, start, end));
  }

  /** The same of all that was set by a handle. */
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

  /** Those do not want their locks any more. */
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

  /** There may be news at the MRC, or it may have forgotten what it was told. */
  void askAgain() {
    hasNews = true;
  }

  boolean hasWishes() {
    return !wishes.isEmpty();
  }

  /** Who waits until something that was given back is told does no more. */
  List<W> leave(Predicate<W> which) {
    List<W> gone = giving.stream().filter(which).toList();
    giving.removeAll(gone);
    return gone;
  }

  /** Adds whoever waits for a lock. */
  void addWaiting(Set<LockOwner> owners) {
    wishes.values().forEach(w -> owners.add(w.lock().owner()));
  }

  /** Whether two locks are left of one when its owner gives that range back. */
  boolean splits(LockOwner owner, long start, long end) {
    return held.splits(owner, start, end);
  }

  boolean holdsAny() {
    return held.holdsAny();
  }

  /**
   * The MRC has dropped this client's state, so an answer on its way is void. Returns the locks.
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

  /** Locks and wishes. */
  int count() {
    return wishes.size() + held.held().size();
  }

  /** Nothing is told any more; returns who waits until he has given something back. */
  List<W> end() {
    List<W> all = new ArrayList<>(given);
    all.addAll(giving);
    return all;
  }

  // ---- pauses

  /**
   * There is no use in asking again at once.
   *
   * @return names the pause
   */
  int pause() {
    isPaused = true;
    vain++;
    return ++pauses;
  }

  /** How many answers in a row were none. */
  int vain() {
    return vain;
  }

  /** The pause is over, if it is still the last one. */
  void goOn(int pause) {
    isPaused &= pause != pauses;
  }

  /** Whoever tells whose the locks are says that there is news. */
  void heard() {
    isPaused &= vain >= MANY_VAIN;
    hasNews = true;
  }

  /** Nothing counts any more of what was told. */
  void tellAnew() {
    isUntold = true;
    endsThat = false;
    isPaused = false;
    hasNews = true;
    if (telling != 0 && !isSent && !isNew) {
      abandonTelling(); // that may take longer than others wait to hear of locks
    }
  }

  boolean isUntold() {
    return isUntold && !(count() == 0 && giving.isEmpty() && given.isEmpty());
  }

  /** Whether nobody was told anything of the file. */
  boolean isNew() {
    return isNew;
  }

  // ---- telling

  /**
   * What is to be told now, if anything; {@link #sends} and {@link #told} follow. Whoever has begun
   * anew hears first of all that he is to know, since he waits only for a while, and then of what
   * was given back.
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

  /** Whether it is still to be told: else something else is. */
  boolean isTelling(Telling which) {
    return which.number() == telling;
  }

  /** It is about to be sent. */
  void sends(Telling which) {
    isSent = true;
    isNew = false;
    kept = new FileLocks<>();
    which.held().forEach(kept::put);
  }

  /** The answer, or that there is none. */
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

  /** Who has given up meanwhile may have got the lock: what is told next says that he has none. */
  private void settle(LockWish wish, LocksTold told, List<Outcome<W>> outcomes) {
    Wish<W> mine = wishes.get(wish.number());
    if (mine == null || told.waiting().contains(wish.number())) {
      return;
    }
    wishes.remove(wish.number());
    if (told.granted().contains(wish.number())) {
      hasNews |= held.weakens(mine.lock()); // others may wait for that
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

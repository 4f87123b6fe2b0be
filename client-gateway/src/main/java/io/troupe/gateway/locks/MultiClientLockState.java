package io.troupe.gateway.locks;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.locks.PerFileLockQueue;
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
final class MultiClientLockState<W> {
  private record Request<W>(W waiter, Lock lock, boolean waits) {}

  /**
   * One report of the lock state.
   *
   * @param number its sequence number for this file
   * @param frees whether it may let other clients acquire a lock that this client has released or
   *     downgraded
   */
  record Update(long number, boolean frees, List<Lock> held, List<FileLockRequest> requests) {}

  /**
   * After this many inconclusive replies a notification ends no pause, since this client may cause
   * it.
   */
  private static final int MAX_EAGER_RETRIES = 8;

  /** The result of a request. The failure is empty on success. */
  record Outcome<W>(W waiter, Optional<Errno> failure) {}

  private final PerFileLockQueue<W> held;
  private final SortedMap<Long, Request<W>> requests = new TreeMap<>();

  /** The waiters of unlocks that have not been sent yet. */
  private final List<W> pendingUnlocks = new ArrayList<>();

  /** The waiters of the unlocks in the current update. */
  private List<W> sentUnlocks = List.of();

  private long lastRequestNumber;
  private long lastUpdateNumber;

  /** The number of the current update; 0 if there is none. */
  private long currentUpdate;

  /** Whether the current update was sent. Before that it may wait for writes to be published. */
  private boolean isSent;

  /** The locks last reported, plus those granted since. No other client can hold them. */
  private PerFileLockQueue<W> reservedAtMrc = new PerFileLockQueue<>();

  /** No update was sent yet, so any claim of this client still covers the whole file. */
  private boolean isNew = true;

  private boolean needsUpdate = true;

  /** The MRC may not know this client's locks. */
  private boolean isUnreported = true;

  /** Whether an acknowledgement of the current update clears {@link #isUnreported}. */
  private boolean updateCompletesReport;

  /** No update is sent until {@link #resume} ends the latest pause. */
  private boolean isPaused;

  private int pauses;

  /** The number of consecutive failed or inconclusive updates. */
  private int failedAttempts;

  /** Takes over the locks and waiters that the client has managed locally until now. */
  MultiClientLockState(PerFileLockQueue<W> local) {
    this.held = local;
    local.waiting().forEach(w -> addRequest(w.waiter(), w.lock(), true));
    List<W> unused = local.removeWaiters(w -> true);
  }

  void addRequest(W waiter, Lock lock, boolean waits) {
    if (lock.owner().flock() && !held.has(lock)) {
      held.remove(lock.owner(), 0, Long.MAX_VALUE); // converting a lock releases it first
    }
    requests.put(++lastRequestNumber, new Request<>(waiter, lock, waits));
    needsUpdate = true;
  }

  /**
   * Unlocks a range.
   *
   * @return whether the owner held any of it; an {@link Outcome} then follows when others can
   *     acquire it
   */
  boolean unlock(LockOwner owner, long start, long end, W waiter) {
    return unlock(waiter, () -> held.remove(owner, start, end));
  }

  /** Unlocks all locks that were set through a handle. */
  boolean unlockHandle(long handle, W waiter) {
    return unlock(waiter, () -> held.removeByHandle(handle));
  }

  private boolean unlock(W waiter, Runnable action) {
    List<Lock> before = held.held();
    action.run();
    boolean changed = !before.equals(held.held());
    if (changed) {
      pendingUnlocks.add(waiter);
      needsUpdate = true;
    }
    return changed;
  }

  /** Cancels the matching requests, and returns their waiters. */
  List<W> cancel(Predicate<W> which) {
    List<W> gone = new ArrayList<>();
    requests
        .values()
        .removeIf(
            w -> {
              boolean isCancelled = which.test(w.waiter());
              if (isCancelled) {
                gone.add(w.waiter());
              }
              return isCancelled;
            });
    needsUpdate |= !gone.isEmpty();
    return gone;
  }

  /** Requests another update, because the MRC's state may have changed or been lost. */
  void scheduleUpdate() {
    needsUpdate = true;
  }

  boolean hasRequests() {
    return !requests.isEmpty();
  }

  /** Removes and returns the matching waiters of unsent unlocks. */
  List<W> removeUnlockWaiters(Predicate<W> which) {
    List<W> gone = pendingUnlocks.stream().filter(which).toList();
    pendingUnlocks.removeAll(gone);
    return gone;
  }

  /** Adds the owners that wait for a lock to the set. */
  void addWaiting(Set<LockOwner> owners) {
    requests.values().forEach(w -> owners.add(w.lock().owner()));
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
    reservedAtMrc = new PerFileLockQueue<>();
    abandonUpdate();
    markUnreported();
    return held.held();
  }

  private void abandonUpdate() {
    currentUpdate = 0;
    pendingUnlocks.addAll(0, sentUnlocks);
    sentUnlocks = List.of();
  }

  /** Returns the number of held and requested locks. */
  int count() {
    return requests.size() + held.held().size();
  }

  /** Returns the waiters of all unfinished unlocks. No further updates are sent. */
  List<W> close() {
    List<W> all = new ArrayList<>(sentUnlocks);
    all.addAll(pendingUnlocks);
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
    failedAttempts++;
    return ++pauses;
  }

  int failedAttempts() {
    return failedAttempts;
  }

  /** Ends the pause, if it is still the latest one. */
  void resume(int pause) {
    isPaused &= pause != pauses;
  }

  /** Handles the MRC's notice that the lock state has changed. */
  void onNotification() {
    isPaused &= failedAttempts >= MAX_EAGER_RETRIES;
    needsUpdate = true;
  }

  /** Invalidates all earlier updates, so that the state is reported again. */
  void markUnreported() {
    isUnreported = true;
    updateCompletesReport = false;
    isPaused = false;
    needsUpdate = true;
    if (currentUpdate != 0 && !isSent && !isNew) {
      abandonUpdate(); // publishing may outlast the MRC's grace period
    }
  }

  boolean isUnreported() {
    return isUnreported && !(count() == 0 && pendingUnlocks.isEmpty() && sentUnlocks.isEmpty());
  }

  /** Whether no update of the file has been sent. */
  boolean isNew() {
    return isNew;
  }

  // ---- updates

  /**
   * Returns the next update, if one is due; {@link #markSent} and {@link #onReply} follow. A
   * restarted MRC first gets the previously held locks, since its grace period is limited, and then
   * the unlocks.
   */
  Optional<Update> nextUpdate() {
    if (currentUpdate != 0 || isPaused || !needsUpdate) {
      return Optional.empty();
    }
    boolean frees = !isUnreported || isNew;
    currentUpdate = ++lastUpdateNumber;
    isSent = false;
    updateCompletesReport = true;
    needsUpdate = !frees;
    if (frees) {
      sentUnlocks = List.copyOf(pendingUnlocks);
      pendingUnlocks.clear();
    }
    List<FileLockRequest> lockRequests = new ArrayList<>(requests.size());
    requests.forEach(
        (number, w) -> lockRequests.add(new FileLockRequest(number, w.lock(), w.waits())));
    return Optional.of(
        new Update(currentUpdate, frees, (frees ? held : reservedAtMrc).held(), lockRequests));
  }

  /** Whether the update has not been superseded. */
  boolean isCurrent(Update which) {
    return which.number() == currentUpdate;
  }

  /** Records that the update is about to be sent. */
  void markSent(Update which) {
    isSent = true;
    isNew = false;
    reservedAtMrc = new PerFileLockQueue<>();
    which.held().forEach(reservedAtMrc::put);
  }

  /** Handles the reply to an update, or its timeout. */
  List<Outcome<W>> onReply(Update which, Result<FileLockReply> answer) {
    currentUpdate = 0;
    List<Outcome<W>> outcomes = new ArrayList<>();
    switch (answer) {
      case Result.Ok<FileLockReply>(FileLockReply reply) -> {
        sentUnlocks.forEach(waiter -> outcomes.add(new Outcome<>(waiter, Optional.empty())));
        isUnreported &= !updateCompletesReport;
        if (reply.isSettled()) {
          failedAttempts = 0;
          which.requests().forEach(request -> settle(request, reply, outcomes));
        } else {
          needsUpdate = true;
        }
      }
      case Result.Failed<FileLockReply> f when f.errno() == Errno.ENOLCK -> {
        isUnreported &= !updateCompletesReport;
        sentUnlocks.forEach(waiter -> outcomes.add(new Outcome<>(waiter, Optional.empty())));
        cancel(w -> true)
            .forEach(waiter -> outcomes.add(new Outcome<>(waiter, Optional.of(Errno.ENOLCK))));
      }
      case Result.Failed<FileLockReply> f -> {
        pendingUnlocks.addAll(0, sentUnlocks);
        needsUpdate = true;
      }
    }
    sentUnlocks = List.of();
    return outcomes;
  }

  /**
   * Completes a request. A cancelled one may have been granted; the next update releases that lock.
   */
  private void settle(FileLockRequest request, FileLockReply reply, List<Outcome<W>> outcomes) {
    Request<W> ownRequest = requests.get(request.number());
    if (ownRequest == null || reply.waiting().contains(request.number())) {
      return;
    }
    requests.remove(request.number());
    if (reply.granted().contains(request.number())) {
      needsUpdate |= held.downgrades(ownRequest.lock()); // other clients may wait for the downgrade
      held.put(ownRequest.lock());
      reservedAtMrc.add(ownRequest.lock());
      outcomes.add(new Outcome<>(ownRequest.waiter(), Optional.empty()));
    } else {
      Errno reason = ownRequest.waits() ? Errno.ENOLCK : Errno.EAGAIN;
      outcomes.add(
          new Outcome<>(
              ownRequest.waiter(),
              Optional.of(reply.deadlocked().contains(request.number()) ? Errno.EDEADLK : reason)));
    }
  }
}

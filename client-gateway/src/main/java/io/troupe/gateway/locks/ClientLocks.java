package io.troupe.gateway.locks;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockTable;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.time.Backoff;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Manages the file locks of one client's programs. The client grants a file's locks locally while
 * no other client locks that file; otherwise the MRC grants them ({@link MultiClientLockState}).
 * Confined to the gateway actor, except for {@link #filesInUse} and {@link #onLost}.
 */
public final class ClientLocks {
  /** A program that has just closed a locked file may still be releasing its lock. */
  private static final Duration CONFLICT_GRACE = Duration.ofMillis(5);

  /** Applies if the MRC does not reply, or does not know all clients' locks yet. */
  private static final Backoff BACKOFF = Backoff.ofMillis(20, 640);

  /** Allows for the eviction of a dead client, and for the grace period of a restarted MRC. */
  private static final long TIMEOUT_NANOS = Duration.ofSeconds(30).toNanos();

  /**
   * The interval in ticks between reports of held locks, so that a restarted MRC learns of them in
   * time.
   */
  private static final int TICKS_PER_REPORT = 4;

  private final FileLockBackend port;
  private final Timer timer;

  /** Each new MRC has its own grace period for lock reports, so the timeout restarts with it. */
  private long mrcRestartNanos;

  private long lastNumber;

  private final FileLockTable<PendingLockRequest> localLocks =
      new FileLockTable<>(this::granted, true);
  private final Map<Long, MultiClientLockState<PendingLockRequest>> shared = new HashMap<>();

  /**
   * By request id, the requests that wait for something other than a lock, such as the reply to a
   * claim.
   */
  private final Map<Long, PendingLockRequest> claiming = new HashMap<>();

  /** Callbacks to run after the current {@link #update}. */
  private List<Runnable> callbacks = new ArrayList<>();

  private int ticks;

  /** Numbers up to this one belong to claims that a revocation may have overtaken. */
  private long revokedUpTo;

  private volatile LongConsumer onLost = inode -> {};

  private final Set<Long> filesInUse = ConcurrentHashMap.newKeySet();

  public ClientLocks(FileLockBackend port, Timer timer) {
    this.port = port;
    this.timer = timer;
    this.mrcRestartNanos = timer.awakeNanos();
  }

  private void granted(PendingLockRequest w) {
    callbacks.add(() -> w.result().complete(Result.ok(w.mayHaveChanged())));
  }

  /**
   * A live view that includes all files in the tables. A file enters it before its lock is granted.
   */
  public Set<Long> filesInUse() {
    return Collections.unmodifiableSet(filesInUse);
  }

  private boolean isUnused(long inode) {
    return !shared.containsKey(inode) && !localLocks.inodes().contains(inode);
  }

  /**
   * Changes the tables, and only then runs the resulting callbacks, which may change them again.
   */
  private void update(Runnable action) {
    action.run();
    List<Runnable> now = callbacks;
    callbacks = new ArrayList<>();
    now.forEach(Runnable::run);
  }

  /**
   * Acquires a lock on an open file.
   *
   * @param waits whether to wait indefinitely; otherwise a conflict returns EAGAIN
   * @param request identifies the request for {@link #cancel}
   * @return whether the file may have changed since this client last saw it
   */
  public CompletionStage<Result<Boolean>> lock(long inode, Lock lock, boolean waits, long request) {
    PendingLockRequest w =
        new PendingLockRequest(
            inode, lock, waits, request, false, timer.awakeNanos(), new CompletableFuture<>());
    if (isShared(inode)) {
      requestShared(w);
    } else {
      claiming.put(request, w);
      claim(w);
    }
    return w.result();
  }

  /** Whether others lock the file, too. */
  public boolean isShared(long inode) {
    return shared.containsKey(inode);
  }

  private void claim(PendingLockRequest w) {
    long number = ++lastNumber;
    var unused =
        port.claim(w.inode(), number).thenAccept(claimed -> onClaimReply(w, number, claimed));
  }

  private void onClaimReply(PendingLockRequest w, long number, Result<Boolean> claimed) {
    update(
        () -> {
          if (number <= revokedUpTo && claimed instanceof Result.Ok<Boolean>) {
            PendingLockRequest retried = w.afterClaim(true);
            if (claiming.replace(w.request(), w, retried)) {
              callbacks.add(() -> claim(retried));
            }
            return;
          }
          if (!claiming.remove(w.request(), w)) {
            return; // the request was cancelled
          }
          switch (claimed) {
            case Result.Ok<Boolean>(Boolean changed) ->
                set(w.afterClaim(changed || w.mayHaveChanged()));
            case Result.Failed<Boolean> f
                when f.errno() == Errno.ENOLCK && port.mayShare(w.inode()) -> {
              shareIfOpen(w.inode());
              enqueueShared(w);
            }
            case Result.Failed<Boolean> f -> callbacks.add(() -> w.result().complete(f));
          }
        });
    pump(w.inode());
  }

  // ---- files that no other client locks

  private void set(PendingLockRequest w) {
    MultiClientLockState<PendingLockRequest> file = shared.get(w.inode());
    if (file == null) {
      setLocal(w);
      return;
    }
    if (!file.isNew()) {
      port.share(w.inode()); // the claim may have been granted after the file became shared
    }
    enqueueShared(w);
  }

  private void setLocal(PendingLockRequest w) {
    filesInUse.add(w.inode());
    Lock lock = w.lock();
    boolean flock = lock.owner().flock();
    if (flock && !localLocks.has(w.inode(), lock)) {
      // As in flock(2), converting a lock releases it first.
      localLocks.unlock(w.inode(), lock.owner(), 0, Long.MAX_VALUE);
    }
    FileLockTable.LockResult lockResult =
        w.waits() ? localLocks.await(w.inode(), lock, w) : localLocks.set(w.inode(), lock);
    if (flock
        && lockResult == FileLockTable.LockResult.HELD
        && localLocks.await(w.inode(), lock, w) == FileLockTable.LockResult.WAITS) {
      lockResult = FileLockTable.LockResult.WAITS;
      timer.after(CONFLICT_GRACE, () -> expireNonBlocking(w));
    }
    switch (lockResult) {
      case GRANTED -> granted(w);
      case WAITS -> {}
      case HELD -> refused(w, Errno.EAGAIN);
      case DEADLOCK -> refused(w, Errno.EDEADLK);
      case FULL -> refused(w, Errno.ENOLCK);
    }
  }

  private void refused(PendingLockRequest w, Errno reason) {
    callbacks.add(() -> w.result().complete(Result.failed(reason)));
  }

  /** Fails a non-blocking request whose short grace period has ended. */
  private void expireNonBlocking(PendingLockRequest w) {
    update(
        () -> {
          MultiClientLockState<PendingLockRequest> file =
              shared.get(w.inode()); // the file may have become shared
          List<PendingLockRequest> gone =
              file == null ? localLocks.removeWaiters(w::equals) : file.cancel(w::equals);
          gone.forEach(g -> refused(g, Errno.EAGAIN));
        });
    pump(w.inode());
  }

  // ---- the session

  /** Restores the locks of the previous process; the caller reports the claim. */
  public void inherit(long inode, List<Lock> locks) {
    filesInUse.add(inode);
    localLocks.replace(inode, 0, locks);
  }

  /** Whether a program has a lock on the file. */
  public boolean isLocked(long inode) {
    if (filesInUse.isEmpty()) {
      return false;
    }
    MultiClientLockState<PendingLockRequest> file = shared.get(inode);
    return file == null ? localLocks.inodes().contains(inode) : file.holdsAny();
  }

  /** Returns the files that have local locks, or whose locks the MRC grants. */
  public List<Long> files(LongPredicate filter) {
    return Stream.concat(localLocks.inodes().stream(), shared.keySet().stream())
        .filter(filter::test)
        .toList();
  }

  /** Sets the listener for files whose locks were revoked; it must not block. */
  public void onLost(LongConsumer listener) {
    onLost = listener;
  }

  /** Handles the MRC's revocation of all of this client's locks on the file. */
  public void revoked(long inode) {
    update(
        () -> {
          revokedUpTo = lastNumber;
          MultiClientLockState<PendingLockRequest> file =
              shared.getOrDefault(inode, new MultiClientLockState<>(localLocks.removeFile(inode)));
          List<Lock> held = file.revoke();
          if (!held.isEmpty()) {
            shared.remove(inode);
            port.onLocksLost(inode, held);
            file.close().forEach(this::granted);
            file.cancel(w -> true).forEach(w -> refused(w, Errno.EIO));
            callbacks.add(() -> onLost.accept(inode));
          }
        });
  }

  // ---- files that others lock, too

  /** Transfers the granting of the file's locks to the MRC. */
  private MultiClientLockState<PendingLockRequest> share(long inode) {
    filesInUse.add(inode);
    return shared.computeIfAbsent(
        inode, i -> new MultiClientLockState<>(localLocks.removeFile(inode)));
  }

  /**
   * Handles the MRC's notice that another client wants locks on the file, or that a request may
   * proceed.
   */
  public void heard(long inode) {
    update(() -> shareIfOpen(inode));
    pump(inode);
  }

  private void shareIfOpen(long inode) {
    if (port.isOpen(inode)
        && !port.isLost(inode)
        && localLocks.count(inode) <= VolumeCommand.MAX_LOCKS) {
      share(inode).onNotification();
    }
  }

  private void requestShared(PendingLockRequest w) {
    update(() -> enqueueShared(w));
    pump(w.inode());
  }

  private void retryShared(PendingLockRequest w) {
    update(
        () -> {
          if (claiming.remove(w.request(), w)) {
            enqueueShared(w);
          }
        });
    pump(w.inode());
  }

  private void enqueueShared(PendingLockRequest w) {
    MultiClientLockState<PendingLockRequest> file = shared.get(w.inode());
    if (file == null) {
      refused(w, port.isLost(w.inode()) ? Errno.EIO : Errno.EBADF); // or closed meanwhile
    } else if (file.count() >= VolumeCommand.MAX_LOCKS) {
      refused(w, Errno.ENOLCK);
    } else {
      file.addRequest(w, w.lock(), w.waits());
    }
  }

  /**
   * Sends the changed lock state to the MRC, unless an update is in flight. Publishes this client's
   * writes first if the update may let other clients acquire a released or downgraded lock.
   */
  private void pump(long inode) {
    MultiClientLockState<PendingLockRequest> file = shared.get(inode);
    Optional<MultiClientLockState.Update> next =
        file == null ? Optional.empty() : file.nextUpdate();
    if (file == null || next.isEmpty()) {
      return;
    }
    MultiClientLockState.Update update = next.get();
    CompletionStage<Result<Done>> seen = update.frees() ? port.publish(inode) : done();
    var unused =
        seen.thenCompose(
                published ->
                    published instanceof Result.Failed<Done>
                        ? CompletableFuture.completedFuture(
                            Result.<FileLockReply>failed(Errno.EAGAIN))
                        : sendUpdate(inode, file, update))
            .handle(
                (answer, failure) ->
                    failure == null ? answer : Result.<FileLockReply>failed(Errno.EAGAIN))
            .thenAccept(answer -> onUpdateReply(inode, file, update, answer));
  }

  private CompletionStage<Result<FileLockReply>> sendUpdate(
      long inode,
      MultiClientLockState<PendingLockRequest> file,
      MultiClientLockState.Update update) {
    if (shared.get(inode) != file || !file.isCurrent(update)) {
      return failed(
          Errno.EBADF, "inode " + inode + " was closed, or its lock update was superseded");
    }
    // Keep the claim until now, so that a restarted MRC reserves the file until the first update.
    port.share(inode);
    file.markSent(update);
    return port.update(inode, ++lastNumber, update.held(), update.requests());
  }

  private void onUpdateReply(
      long inode,
      MultiClientLockState<PendingLockRequest> file,
      MultiClientLockState.Update update,
      Result<FileLockReply> answer) {
    boolean isSettled =
        answer instanceof Result.Ok<FileLockReply>(FileLockReply t) && t.isSettled();
    boolean[] continues = {true};
    int[] pause = {0, 0};
    update(
        () -> {
          if (!file.isCurrent(update)) {
            return;
          }
          file.onReply(update, answer).forEach(this::onOutcome);
          if (!isSettled) {
            continues[0] = false;
            long now = timer.awakeNanos();
            file.cancel(
                    w ->
                        !w.waits()
                            && now - w.since() > TIMEOUT_NANOS
                            && now - mrcRestartNanos > TIMEOUT_NANOS)
                .forEach(w -> refused(w, Errno.ENOLCK));
            file.removeUnlockWaiters(w -> now - w.since() > TIMEOUT_NANOS).forEach(this::granted);
            pause[0] = file.pause();
            pause[1] = file.failedAttempts();
          }
        });
    if (continues[0]) {
      pump(inode);
    } else {
      timer.after(
          BACKOFF.delayAfter(pause[1]),
          () -> {
            file.resume(pause[0]);
            pump(inode);
          });
    }
  }

  private void onOutcome(MultiClientLockState.Outcome<PendingLockRequest> outcome) {
    PendingLockRequest w = outcome.waiter();
    boolean isHeld =
        outcome.failure().equals(Optional.of(Errno.EAGAIN)) && w.lock().owner().flock();
    boolean isDeadlock = outcome.failure().equals(Optional.of(Errno.EDEADLK));
    if ((isHeld || isDeadlock) && !w.mayHaveChanged()) {
      // Retry once: the conflicting owner may just have closed the file or been interrupted, and
      // not have reported that yet.
      PendingLockRequest retried = w.afterClaim(true);
      claiming.put(w.request(), retried); // so that a signal can cancel it meanwhile
      timer.after(CONFLICT_GRACE, () -> retryShared(retried));
      return;
    }
    callbacks.add(
        () ->
            w.result()
                .complete(
                    outcome
                        .failure()
                        .<Result<Boolean>>map(Result::failed)
                        .orElse(Result.ok(true))));
  }

  /** Reports all shared locks again, after an MRC restart or a change of session. */
  public void tellAll() {
    mrcRestartNanos = timer.awakeNanos();
    shared.values().forEach(MultiClientLockState::markUnreported);
    List.copyOf(shared.keySet()).forEach(this::pump);
  }

  /** Whether the MRCs have acknowledged all lock reports. */
  public boolean hasTold() {
    return hasTold(inode -> true);
  }

  public boolean hasTold(LongPredicate filter) {
    return shared.entrySet().stream()
        .noneMatch(e -> filter.test(e.getKey()) && e.getValue().isUnreported());
  }

  /** Repeats the lock reports in case a message was lost. To be called about once a second. */
  public void tick() {
    List<Long> all = new ArrayList<>();
    update(
        () -> {
          boolean reportsAll = ++ticks % TICKS_PER_REPORT == 0;
          shared.entrySet().removeIf(e -> !port.isOpen(e.getKey()) && closeShared(e.getValue()));
          filesInUse.removeIf(this::isUnused);
          shareAwaited();
          shared.forEach(
              (inode, file) -> {
                if (file.hasRequests() || (reportsAll && file.count() > 0)) {
                  file.scheduleUpdate();
                  all.add(inode);
                }
              });
        });
    all.forEach(this::pump);
  }

  /**
   * Shares each file on which a request waits for an owner that itself waits at the MRC. Only with
   * all these locks can the MRC detect a deadlock.
   */
  private void shareAwaited() {
    Set<LockOwner> waiting = new HashSet<>();
    shared.values().forEach(file -> file.addWaiting(waiting));
    if (!waiting.isEmpty()) {
      localLocks.contended(waiting::contains).stream()
          .filter(port::mayShare)
          .forEach(this::shareIfOpen);
    }
  }

  /** Drops a file's locks and requests after its last close. */
  private boolean closeShared(MultiClientLockState<PendingLockRequest> file) {
    file.close().forEach(this::granted);
    file.cancel(w -> true).forEach(w -> refused(w, Errno.EBADF));
    return true;
  }

  // ---- unlocking

  /** Unlocks a range. Completes when other owners can acquire it. */
  public CompletionStage<Result<Done>> unlock(long inode, LockOwner owner, long start, long end) {
    return release(
        inode,
        () -> localLocks.unlock(inode, owner, start, end),
        (file, waiter) -> {
          if (file.count() >= VolumeCommand.MAX_LOCKS && file.splits(owner, start, end)) {
            refused(waiter, Errno.ENOLCK);
            return true;
          }
          return file.unlock(owner, start, end, waiter);
        });
  }

  /** Releases the locks that were set through a closed handle. */
  public CompletionStage<Result<Done>> closed(long inode, long handle) {
    return release(
        inode,
        () -> localLocks.releaseHandle(inode, handle),
        (file, waiter) -> file.unlockHandle(handle, waiter));
  }

  private interface SharedUnlock {
    boolean unlock(MultiClientLockState<PendingLockRequest> file, PendingLockRequest waiter);
  }

  private CompletionStage<Result<Done>> release(
      long inode, Runnable unlockLocal, SharedUnlock unlockShared) {
    CompletableFuture<Result<Boolean>> done = new CompletableFuture<>();
    update(
        () -> {
          MultiClientLockState<PendingLockRequest> file = shared.get(inode);
          PendingLockRequest waiter =
              new PendingLockRequest(inode, NO_LOCK, true, 0, false, timer.awakeNanos(), done);
          if (file == null) {
            unlockLocal.run();
            if (isUnused(inode)) {
              filesInUse.remove(inode);
            }
          }
          if (file == null || !unlockShared.unlock(file, waiter)) {
            granted(waiter);
          }
        });
    pump(inode);
    return map(done, x -> Done.DONE);
  }

  /** The placeholder for an unlock request. */
  private static final Lock NO_LOCK = new Lock(new LockOwner(0, 0, false), 0, false, 0, 0, 0);

  /** Cancels a waiting request whose program got a signal. */
  public CompletionStage<Result<Done>> cancel(long request) {
    List<Long> changed = new ArrayList<>();
    update(
        () -> {
          List<PendingLockRequest> gone =
              new ArrayList<>(localLocks.removeWaiters(w -> w.request() == request));
          Optional.ofNullable(claiming.remove(request)).ifPresent(gone::add);
          shared.forEach(
              (inode, file) -> {
                if (gone.addAll(file.cancel(w -> w.request() == request))) {
                  changed.add(inode);
                }
              });
          gone.forEach(w -> refused(w, Errno.EINTR));
        });
    changed.forEach(this::pump);
    return done();
  }

  /** Returns a lock that conflicts with the wanted one, if there is any. */
  public CompletionStage<Result<Optional<Lock>>> conflict(long inode, Lock requested) {
    if (isShared(inode)) {
      heard(inode); // a restarted MRC may not know this client
      return find(inode, requested);
    }
    return port.claim(inode, ++lastNumber)
        .thenCompose(
            claimed -> {
              if (claimed instanceof Result.Failed<Boolean> f) {
                if (f.errno() != Errno.ENOLCK || !port.mayShare(inode)) {
                  return CompletableFuture.completedFuture(f.as());
                }
                heard(inode);
                return find(inode, requested);
              }
              if (!shared.containsKey(inode)) {
                return ok(localLocks.conflict(inode, requested));
              }
              return find(inode, requested);
            });
  }

  private CompletionStage<Result<Optional<Lock>>> find(long inode, Lock requested) {
    return map(port.findConflicts(inode, requested), found -> found.stream().findFirst());
  }

  /** Drops all locks and fails all waiting requests. */
  public CompletionStage<Result<Done>> end() {
    update(
        () -> {
          localLocks.removeWaiters(w -> true).forEach(w -> refused(w, Errno.EINTR));
          localLocks.clear();
          claiming.values().forEach(w -> refused(w, Errno.EINTR));
          claiming.clear();
          shared.values().removeIf(this::closeShared);
        });
    return done();
  }
}

package io.troupe.gateway.locks;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.locks.LockTable;
import io.troupe.actors.locks.LocksTold;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Manages the file locks of one client's programs. The client grants a file's locks locally while
 * no other client locks that file; otherwise the MRC grants them ({@link SharedFile}). Thread-safe.
 */
public final class ClientLocks {
  /** A program that has just closed a locked file may still be releasing its lock. */
  private static final Duration SHORTLY = Duration.ofMillis(5);

  /**
   * The initial backoff if the MRC does not reply, or does not know all clients' locks yet. It
   * doubles.
   */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(20);

  private static final int LONGEST_PAUSE = 5;

  /** Allows for the eviction of a dead client, and for the grace period of a restarted MRC. */
  private static final long PATIENCE_NANOS = Duration.ofSeconds(30).toNanos();

  /**
   * The interval in ticks between reports of held locks, so that a restarted MRC learns of them in
   * time.
   */
  private static final int TOLD_EACH = 4;

  private final LockPort port;
  private final Timer timer;

  /** Each new MRC has its own grace period for lock reports, so the timeout restarts with it. */
  private long begunAnewNanos;

  private final AtomicLong numbers = new AtomicLong();

  // Guarded by this.
  private final LockTable<Waiter> alone = new LockTable<>(this::granted);
  private final Map<Long, SharedFile<Waiter>> shared = new HashMap<>();

  /**
   * By request id, the requests that wait for something other than a lock, such as the reply to a
   * claim.
   */
  private final Map<Long, Waiter> claiming = new HashMap<>();

  /** Callbacks to run after the monitor is released. */
  private List<Runnable> due = new ArrayList<>();

  private int ticks;

  /** Numbers up to this one belong to claims that a revocation may have overtaken. */
  private long revokedUpTo;

  private volatile LongConsumer onLost = inode -> {};

  /** Lets closes skip the monitor until the first lock is requested. */
  private volatile boolean used;

  public ClientLocks(LockPort port, Timer timer) {
    this.port = port;
    this.timer = timer;
    this.begunAnewNanos = timer.awakeNanos();
  }

  private void granted(Waiter w) {
    due.add(() -> w.answer().complete(Result.ok(w.mayHaveChanged())));
  }

  /** Runs an action under the monitor, and the resulting callbacks outside it. */
  private void with(Runnable action) {
    List<Runnable> now;
    synchronized (this) {
      action.run();
      now = due;
      due = new ArrayList<>();
    }
    now.forEach(Runnable::run);
  }

  /**
   * Acquires a lock on an open file.
   *
   * @param waits whether to wait indefinitely; otherwise a conflict returns EAGAIN
   * @param request identifies the request for {@link #giveUp}
   * @return whether the file may have changed since this client last saw it
   */
  public CompletionStage<Result<Boolean>> lock(long inode, Lock lock, boolean waits, long request) {
    used = true;
    Waiter w =
        new Waiter(
            inode, lock, waits, request, false, timer.awakeNanos(), new CompletableFuture<>());
    boolean isShared;
    synchronized (this) {
      isShared = shared.containsKey(inode);
      if (!isShared) {
        claiming.put(request, w);
      }
    }
    if (isShared) {
      want(w);
    } else {
      claim(w);
    }
    return w.answer();
  }

  /** Whether others lock the file, too. */
  public boolean isShared(long inode) {
    if (!used) {
      return false;
    }
    synchronized (this) {
      return shared.containsKey(inode);
    }
  }

  private void claim(Waiter w) {
    long number = numbers.incrementAndGet();
    var unused = port.claim(w.inode(), number).thenAccept(claimed -> claimed(w, number, claimed));
  }

  private void claimed(Waiter w, long number, Result<Boolean> claimed) {
    with(
        () -> {
          if (number <= revokedUpTo && claimed instanceof Result.Ok<Boolean>) {
            Waiter again = w.afterClaim(true);
            if (claiming.replace(w.request(), w, again)) {
              due.add(() -> claim(again));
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
              place(w);
            }
            case Result.Failed<Boolean> f -> due.add(() -> w.answer().complete(f));
          }
        });
    pump(w.inode());
  }

  // ---- files that no other client locks

  private void set(Waiter w) {
    SharedFile<Waiter> file = shared.get(w.inode());
    if (file == null) {
      setAlone(w);
      return;
    }
    if (!file.isNew()) {
      port.share(w.inode()); // the claim may have been granted after the file became shared
    }
    place(w);
  }

  private void setAlone(Waiter w) {
    Lock lock = w.lock();
    boolean flock = lock.owner().flock();
    if (flock && !alone.has(w.inode(), lock)) {
      // As in flock(2), converting a lock releases it first.
      alone.unlock(w.inode(), lock.owner(), 0, Long.MAX_VALUE);
    }
    LockTable.Answer answer =
        w.waits() ? alone.await(w.inode(), lock, w) : alone.set(w.inode(), lock);
    if (flock
        && answer == LockTable.Answer.HELD
        && alone.await(w.inode(), lock, w) == LockTable.Answer.WAITS) {
      answer = LockTable.Answer.WAITS;
      timer.after(SHORTLY, () -> refuse(w));
    }
    switch (answer) {
      case GRANTED -> granted(w);
      case WAITS -> {}
      case HELD -> refused(w, Errno.EAGAIN);
      case DEADLOCK -> refused(w, Errno.EDEADLK);
      case FULL -> refused(w, Errno.ENOLCK);
    }
  }

  private void refused(Waiter w, Errno why) {
    due.add(() -> w.answer().complete(Result.failed(why)));
  }

  /** Fails a non-blocking request whose short grace period has ended. */
  private void refuse(Waiter w) {
    with(
        () -> {
          SharedFile<Waiter> file = shared.get(w.inode()); // the file may have become shared
          List<Waiter> gone = file == null ? alone.giveUp(w::equals) : file.giveUp(w::equals);
          gone.forEach(g -> refused(g, Errno.EAGAIN));
        });
    pump(w.inode());
  }

  // ---- the session

  /** Restores the locks of the previous process; the caller reports the claim. */
  public synchronized void inherit(long inode, List<Lock> locks) {
    used = true;
    alone.replace(inode, 0, locks);
  }

  /** Whether a program has a lock on the file. */
  public boolean isLocked(long inode) {
    if (!used) {
      return false;
    }
    synchronized (this) {
      SharedFile<Waiter> file = shared.get(inode);
      return file == null ? alone.inodes().contains(inode) : file.holdsAny();
    }
  }

  /** Returns the files that have local locks, or whose locks the MRC grants. */
  public synchronized List<Long> files(LongPredicate which) {
    return Stream.concat(alone.inodes().stream(), shared.keySet().stream())
        .filter(which::test)
        .toList();
  }

  /** Sets the listener for files whose locks were revoked; it must not block. */
  public void onLost(LongConsumer listener) {
    onLost = listener;
  }

  /** Handles the MRC's revocation of all of this client's locks on the file. */
  public void revoked(long inode) {
    with(
        () -> {
          revokedUpTo = numbers.get();
          SharedFile<Waiter> file = shared.getOrDefault(inode, new SharedFile<>(alone.take(inode)));
          List<Lock> held = file.revoke();
          if (!held.isEmpty()) {
            shared.remove(inode);
            port.lost(inode, held);
            file.end().forEach(this::granted);
            file.giveUp(w -> true).forEach(w -> refused(w, Errno.EIO));
            due.add(() -> onLost.accept(inode));
          }
        });
  }

  // ---- files that others lock, too

  /** Transfers the granting of the file's locks to the MRC. */
  private SharedFile<Waiter> share(long inode) {
    used = true;
    return shared.computeIfAbsent(inode, i -> new SharedFile<>(alone.take(inode)));
  }

  /**
   * Handles the MRC's notice that another client wants locks on the file, or that a request may
   * proceed.
   */
  public void heard(long inode) {
    with(() -> shareIfOpen(inode));
    pump(inode);
  }

  private void shareIfOpen(long inode) {
    if (port.isOpen(inode)
        && !port.isLost(inode)
        && alone.count(inode) <= VolumeCommand.MAX_LOCKS) {
      share(inode).heard();
    }
  }

  private void want(Waiter w) {
    with(() -> place(w));
    pump(w.inode());
  }

  private void wantAgain(Waiter w) {
    with(
        () -> {
          if (claiming.remove(w.request(), w)) {
            place(w);
          }
        });
    pump(w.inode());
  }

  private void place(Waiter w) {
    SharedFile<Waiter> file = shared.get(w.inode());
    if (file == null) {
      refused(w, port.isLost(w.inode()) ? Errno.EIO : Errno.EBADF); // or closed meanwhile
    } else if (file.count() >= VolumeCommand.MAX_LOCKS) {
      refused(w, Errno.ENOLCK);
    } else {
      file.want(w, w.lock(), w.waits());
    }
  }

  /**
   * Sends the changed lock state to the MRC, unless an update is in flight. Publishes this client's
   * writes first if the update may let other clients acquire a released or downgraded lock.
   */
  private void pump(long inode) {
    Optional<SharedFile.Telling> next;
    SharedFile<Waiter> file;
    synchronized (this) {
      file = shared.get(inode);
      next = file == null ? Optional.empty() : file.next();
    }
    if (file == null || next.isEmpty()) {
      return;
    }
    SharedFile.Telling telling = next.get();
    CompletionStage<Result<Done>> seen =
        telling.frees()
            ? port.publish(inode)
            : CompletableFuture.completedFuture(Result.ok(Done.DONE));
    var unused =
        seen.thenCompose(
                published ->
                    published instanceof Result.Failed<Done>
                        ? CompletableFuture.completedFuture(Result.<LocksTold>failed(Errno.EAGAIN))
                        : tell(inode, file, telling))
            .handle(
                (answer, failure) ->
                    failure == null ? answer : Result.<LocksTold>failed(Errno.EAGAIN))
            .thenAccept(answer -> told(inode, file, telling, answer));
  }

  private CompletionStage<Result<LocksTold>> tell(
      long inode, SharedFile<Waiter> file, SharedFile.Telling telling) {
    long number;
    synchronized (this) {
      if (shared.get(inode) != file || !file.isTelling(telling)) {
        return CompletableFuture.completedFuture(
            Result.failed(
                Errno.EBADF, "inode " + inode + " was closed, or its lock update was superseded"));
      }
      // Keep the claim until now, so that a restarted MRC reserves the file until the first update.
      port.share(inode);
      file.sends(telling);
      number = numbers.incrementAndGet();
    }
    return port.tell(inode, number, telling.held(), telling.wishes());
  }

  private void told(
      long inode, SharedFile<Waiter> file, SharedFile.Telling telling, Result<LocksTold> answer) {
    boolean isSettled = answer instanceof Result.Ok<LocksTold>(LocksTold t) && t.isSettled();
    boolean[] goesOn = {true};
    int[] pause = {0, 0};
    with(
        () -> {
          if (!file.isTelling(telling)) {
            return;
          }
          file.told(telling, answer).forEach(this::settled);
          if (!isSettled) {
            goesOn[0] = false;
            long now = timer.awakeNanos();
            file.giveUp(
                    w ->
                        !w.waits()
                            && now - w.since() > PATIENCE_NANOS
                            && now - begunAnewNanos > PATIENCE_NANOS)
                .forEach(w -> refused(w, Errno.ENOLCK));
            file.leave(w -> now - w.since() > PATIENCE_NANOS).forEach(this::granted);
            pause[0] = file.pause();
            pause[1] = Math.min(file.vain(), LONGEST_PAUSE);
          }
        });
    if (goesOn[0]) {
      pump(inode);
    } else {
      timer.after(
          FIRST_PAUSE.multipliedBy(1L << pause[1]),
          () -> {
            synchronized (this) {
              file.goOn(pause[0]);
            }
            pump(inode);
          });
    }
  }

  private void settled(SharedFile.Outcome<Waiter> outcome) {
    Waiter w = outcome.who();
    boolean isHeld =
        outcome.failure().equals(Optional.of(Errno.EAGAIN)) && w.lock().owner().flock();
    boolean isDeadlock = outcome.failure().equals(Optional.of(Errno.EDEADLK));
    if ((isHeld || isDeadlock) && !w.mayHaveChanged()) {
      // Retry once: the conflicting owner may just have closed the file or been interrupted, and
      // not have reported that yet.
      Waiter again = w.afterClaim(true);
      claiming.put(w.request(), again); // so that a signal can cancel it meanwhile
      timer.after(SHORTLY, () -> wantAgain(again));
      return;
    }
    due.add(
        () ->
            w.answer()
                .complete(
                    outcome
                        .failure()
                        .<Result<Boolean>>map(Result::failed)
                        .orElse(Result.ok(true))));
  }

  /** Reports all shared locks again, after an MRC restart or a change of session. */
  public void tellAll() {
    List<Long> all;
    synchronized (this) {
      begunAnewNanos = timer.awakeNanos();
      shared.values().forEach(SharedFile::tellAnew);
      all = List.copyOf(shared.keySet());
    }
    all.forEach(this::pump);
  }

  /** Whether the MRCs have acknowledged all lock reports. */
  public boolean hasTold() {
    return hasTold(inode -> true);
  }

  public synchronized boolean hasTold(LongPredicate which) {
    return shared.entrySet().stream()
        .noneMatch(e -> which.test(e.getKey()) && e.getValue().isUntold());
  }

  /** Repeats the lock reports in case a message was lost. To be called about once a second. */
  public void tick() {
    List<Long> all = new ArrayList<>();
    with(
        () -> {
          boolean tellsAll = ++ticks % TOLD_EACH == 0;
          shared.entrySet().removeIf(e -> !port.isOpen(e.getKey()) && ends(e.getValue()));
          shareAwaited();
          shared.forEach(
              (inode, file) -> {
                if (file.hasWishes() || (tellsAll && file.count() > 0)) {
                  file.askAgain();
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
      alone.awaited(waiting::contains).stream().filter(port::mayShare).forEach(this::shareIfOpen);
    }
  }

  /** Drops a file's locks and requests after its last close. */
  private boolean ends(SharedFile<Waiter> file) {
    file.end().forEach(this::granted);
    file.giveUp(w -> true).forEach(w -> refused(w, Errno.EBADF));
    return true;
  }

  // ---- unlocking

  /** Unlocks a range. Completes when other owners can acquire it. */
  public CompletionStage<Result<Done>> unlock(long inode, LockOwner owner, long start, long end) {
    return givesBack(
        inode,
        () -> alone.unlock(inode, owner, start, end),
        (file, who) -> {
          if (file.count() >= VolumeCommand.MAX_LOCKS && file.splits(owner, start, end)) {
            refused(who, Errno.ENOLCK);
            return true;
          }
          return file.giveBack(owner, start, end, who);
        });
  }

  /** Releases the locks that were set through a closed handle. */
  public CompletionStage<Result<Done>> closed(long inode, long handle) {
    return givesBack(
        inode, () -> alone.closed(inode, handle), (file, who) -> file.giveBackOf(handle, who));
  }

  private interface Giving {
    boolean giveBack(SharedFile<Waiter> file, Waiter who);
  }

  private CompletionStage<Result<Done>> givesBack(long inode, Runnable here, Giving there) {
    if (!used) {
      return CompletableFuture.completedFuture(Result.ok(Done.DONE));
    }
    CompletableFuture<Result<Boolean>> done = new CompletableFuture<>();
    with(
        () -> {
          SharedFile<Waiter> file = shared.get(inode);
          Waiter who = new Waiter(inode, NO_LOCK, true, 0, false, timer.awakeNanos(), done);
          if (file == null) {
            here.run();
          }
          if (file == null || !there.giveBack(file, who)) {
            granted(who);
          }
        });
    pump(inode);
    return done.thenApply(r -> r.map(x -> Done.DONE));
  }

  /** The placeholder for an unlock request. */
  private static final Lock NO_LOCK = new Lock(new LockOwner(0, 0, false), 0, false, 0, 0, 0);

  /**
   * Cancels a waiting request whose program got a signal.
   *
   * @return false if no such request is waiting
   */
  public boolean giveUp(long request) {
    boolean[] found = {false};
    List<Long> changed = new ArrayList<>();
    with(
        () -> {
          List<Waiter> gone = new ArrayList<>(alone.giveUp(w -> w.request() == request));
          Optional.ofNullable(claiming.remove(request)).ifPresent(gone::add);
          shared.forEach(
              (inode, file) -> {
                if (gone.addAll(file.giveUp(w -> w.request() == request))) {
                  changed.add(inode);
                }
              });
          gone.forEach(w -> refused(w, Errno.EINTR));
          found[0] = !gone.isEmpty();
        });
    changed.forEach(this::pump);
    return found[0];
  }

  /** Returns a lock that conflicts with the wanted one, if there is any. */
  public CompletionStage<Result<Optional<Lock>>> conflict(long inode, Lock wanted) {
    if (isShared(inode)) {
      heard(inode); // a restarted MRC may not know this client
      return find(inode, wanted);
    }
    return port.claim(inode, numbers.incrementAndGet())
        .thenCompose(
            claimed -> {
              if (claimed instanceof Result.Failed<Boolean> f) {
                if (f.errno() != Errno.ENOLCK || !port.mayShare(inode)) {
                  return CompletableFuture.completedFuture(f.as());
                }
                heard(inode);
                return find(inode, wanted);
              }
              synchronized (this) {
                if (!shared.containsKey(inode)) {
                  return CompletableFuture.completedFuture(
                      Result.ok(alone.conflict(inode, wanted)));
                }
              }
              return find(inode, wanted);
            });
  }

  private CompletionStage<Result<Optional<Lock>>> find(long inode, Lock wanted) {
    return port.find(inode, wanted).thenApply(r -> r.map(found -> found.stream().findFirst()));
  }

  /** Drops all locks and fails all waiting requests. */
  public void end() {
    with(
        () -> {
          alone.giveUp(w -> true).forEach(w -> refused(w, Errno.EINTR));
          alone.clear();
          claiming.values().forEach(w -> refused(w, Errno.EINTR));
          claiming.clear();
          shared.values().removeIf(this::ends);
        });
  }
}

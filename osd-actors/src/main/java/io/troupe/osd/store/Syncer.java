package io.troupe.osd.store;

import io.troupe.actors.carry.CarryingThread;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.lsm.Durability;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes changes durable: forces the segments that hold the new blocks, then commits the index
 * records. What came while the last group was forced is one group: one force, one commit. A file
 * has at most one commit under way, which bounds the queue by the number of replicas alive, and
 * leaves no two changes of one file whose order could matter. A change for which nothing is to be
 * forced goes to the index at once, but for deletions, which come in thousands and for which no
 * program waits: those that came while others were committed are one commit. Thread-safe.
 */
final class Syncer {
  /** Changes of one file. */
  private record Request(
      Set<Integer> segments,
      IndexChange change,
      boolean reclaims,
      Durability durability,
      CompletableFuture<Void> done) {}

  /** Collectors that overlap all the time must not hold deletions back for ever. */
  private static final int MAX_HELD = 1024;

  private final Segments segments;
  private final ObjectIndex index;
  private final DiskFaults faults;
  private final Executor thread;
  private final Executor deletionThread;
  private final Map<FileId, CompletableFuture<Void>> underWay = new ConcurrentHashMap<>();

  /** The last commit of the index that did not wait for the disk, and the last that did. */
  private final AtomicLong lastLogged = new AtomicLong();

  private final AtomicLong lastSynced = new AtomicLong();

  private final AtomicInteger collectors = new AtomicInteger();

  // Under the lock of this.
  private List<Request> waiting = new ArrayList<>();
  private boolean scheduled;
  private boolean closed;
  private List<Request> deletions = new ArrayList<>();
  private boolean deleting;
  private boolean grouping;

  /**
   * @param thread one task after the other; they wait for the disk
   * @param deletionThread commits deletions, which must not wait for a sync that needs their space
   */
  Syncer(
      Segments segments,
      ObjectIndex index,
      DiskFaults faults,
      Executor thread,
      Executor deletionThread) {
    this.segments = segments;
    this.index = index;
    this.faults = faults;
    this.thread = thread;
    this.deletionThread = deletionThread;
  }

  /**
   * Begins to make changes durable.
   *
   * @param dirtySegments hold blocks that the changes refer to and the index does not know yet
   * @param durability of the index; segments are forced in any case, since an index that knew more
   *     than they hold would take what is missing for damaged
   * @throws IllegalStateException if a commit of this file is under way
   */
  synchronized CompletionStage<Void> submit(
      Set<Integer> dirtySegments, IndexChange change, boolean reclaims, Durability durability) {
    Request r = new Request(dirtySegments, change, reclaims, durability, new CompletableFuture<>());
    if (closed) {
      r.done().completeExceptionally(new StoreFailure(Errno.EBUSY, "the object store is closed"));
      return r.done();
    }
    if (underWay.putIfAbsent(change.file(), r.done()) != null) {
      throw new IllegalStateException("a commit of file " + change.file() + " is under way");
    }
    if (dirtySegments.isEmpty() && change.record().filter(FileRecord::isDeleted).isPresent()) {
      deletions.add(r);
      commitDeletions();
      return r.done();
    }
    if (dirtySegments.isEmpty() && !grouping) {
      commitTogether(List.of(r), reclaims);
      return r.done();
    }
    waiting.add(r);
    if (!scheduled) {
      scheduled = true;
      thread.execute(this::syncWaiting);
    }
    return r.done();
  }

  /** Puts all changes that the action submits into the same group. */
  synchronized <T> T asOneGroup(Supplier<T> submitting) {
    boolean wasScheduled = scheduled;
    grouping = true;
    scheduled = true;
    try {
      return submitting.get();
    } finally {
      grouping = false;
      scheduled = wasScheduled || !waiting.isEmpty();
      if (scheduled && !wasScheduled) {
        thread.execute(this::syncWaiting);
      }
    }
  }

  /** Puts the deletions that an action submits into one commit. The action may read the disk. */
  <T> T asOneDeletion(Supplier<T> submitting) {
    collectors.incrementAndGet();
    try {
      return submitting.get();
    } finally {
      collectors.decrementAndGet();
      commitDeletions();
    }
  }

  private synchronized void commitDeletions() {
    if (deleting || deletions.isEmpty() || (collectors.get() > 0 && deletions.size() < MAX_HELD)) {
      return;
    }
    List<Request> group = deletions;
    deletions = new ArrayList<>();
    deleting = true;
    // Whoever ends a commit may be the log's thread, or hold a lock that submitters wait for.
    var unused =
        CompletableFuture.allOf(
                group.stream().map(Request::done).toArray(CompletableFuture<?>[]::new))
            .whenCompleteAsync(
                (done, failure) -> deletionsEnded(), new EvenWhenClosed(deletionThread));
    try {
      commit(group, true);
    } catch (RuntimeException | Error e) {
      group.forEach(r -> finish(r, e)); // nobody may wait for ever
      throw e;
    }
  }

  private synchronized void deletionsEnded() {
    deleting = false;
    commitDeletions();
  }

  boolean isCommitting(FileId file) {
    return underWay.containsKey(file);
  }

  /** Whether something that was committed may not be on the disk yet. */
  boolean isBehind() {
    return lastLogged.get() > lastSynced.get();
  }

  /** Has the disk catch up with what was committed. */
  CompletionStage<Void> catchUp() {
    return isBehind()
        ? commit(List.of(), true, Durability.SYNC).thenAccept(sequence -> {})
        : CompletableFuture.completedFuture(null);
  }

  /**
   * Takes the place of a commit of a file, so that {@link #awaitCommitOf} waits until the future is
   * done.
   *
   * @return false where one is under way
   */
  boolean occupy(FileId file, CompletableFuture<Void> until) {
    return underWay.putIfAbsent(file, until) == null;
  }

  /** The file may be committed again; who waits for it goes on when the future is done. */
  void release(FileId file, CompletableFuture<Void> until) {
    underWay.remove(file, until);
  }

  /** Waits until no commit of the file is under way, however it ends. */
  void awaitCommitOf(FileId file) {
    CompletableFuture<Void> commit = underWay.get(file);
    if (commit != null && !commit.isDone()) {
      CarryingThread.beforeWaiting(); // this thread may be the one that is to carry it out
      commit.handle((nothing, failure) -> true).join();
    }
  }

  /** Runs an action once the file's commit under way, if any, has ended. */
  void afterCommitOf(FileId file, Runnable action) {
    CompletableFuture<Void> commit = underWay.get(file);
    if (commit == null) {
      action.run();
    } else {
      var unused = commit.whenComplete((nothing, failure) -> action.run());
    }
  }

  private void syncWaiting() {
    List<Request> group;
    synchronized (this) {
      group = waiting;
      waiting = new ArrayList<>();
      scheduled = false;
    }
    try {
      List<Request> forced = force(group);
      // What only frees goes in a batch of its own: it is accepted on a full disk.
      commit(forced.stream().filter(Request::reclaims).toList(), true);
      commit(forced.stream().filter(r -> !r.reclaims()).toList(), false);
    } catch (RuntimeException | Error e) {
      group.forEach(r -> finish(r, e)); // nobody may wait for ever
      throw e;
    }
  }

  /** A segment that cannot be forced fails those who depend on it, and nobody else. */
  private List<Request> force(List<Request> group) {
    Map<Integer, Exception> failures = new HashMap<>();
    for (Request r : group) {
      for (int id : r.segments()) {
        if (!failures.containsKey(id)) {
          failures.put(id, forced(id));
        }
      }
    }
    List<Request> succeeded = new ArrayList<>(group.size());
    for (Request r : group) {
      Throwable failure = null;
      for (int id : r.segments()) {
        Exception f = failures.get(id);
        failure = f == null ? failure : f;
      }
      if (failure == null) {
        succeeded.add(r);
      } else {
        finish(r, failure);
      }
    }
    return succeeded;
  }

  private @Nullable Exception forced(int id) {
    try {
      segments.of(id).force();
      return null;
    } catch (NoQuorumException e) {
      return e.asRefusal();
    } catch (IOException e) {
      Errno errno = StoreFailure.errnoOf(e);
      if (errno == Errno.EIO) {
        faults.tell("sync of " + id, "segment " + id + " cannot be synced: " + e.getMessage());
      }
      return new StoreFailure(errno, "segment " + id + ": " + e.getMessage(), e);
    } catch (StoreFailure e) {
      return e;
    }
  }

  private void commit(List<Request> requests, boolean reclaims) {
    List<Request> group = new ArrayList<>();
    long bytes = 0;
    for (Request r : requests) {
      if (!group.isEmpty() && bytes + r.change().bytes() > index.mostBytes()) {
        commitTogether(group, reclaims);
        group = new ArrayList<>();
        bytes = 0;
      }
      group.add(r);
      bytes += r.change().bytes();
    }
    if (!group.isEmpty()) {
      commitTogether(group, reclaims);
    }
  }

  private void commitTogether(List<Request> group, boolean reclaims) {
    Durability strictest =
        group.stream().map(Request::durability).reduce(Durability.INTERVAL, Durability::strictest);
    commit(group.stream().map(Request::change).toList(), reclaims, strictest)
        .whenComplete((sequence, failure) -> group.forEach(r -> finish(r, failure)));
  }

  private CompletionStage<Long> commit(
      List<IndexChange> changes, boolean reclaims, Durability durability) {
    AtomicLong last = durability == Durability.SYNC ? lastSynced : lastLogged;
    return index
        .commit(changes, reclaims, durability)
        .thenApply(sequence -> last.accumulateAndGet(sequence, Math::max));
  }

  /** Completed last: who sees it done may begin the next commit of the file. */
  private void finish(Request r, @Nullable Throwable failure) {
    underWay.remove(r.change().file(), r.done());
    if (failure == null) {
      r.done().complete(null);
    } else {
      r.done().completeExceptionally(failure);
    }
  }

  /**
   * Takes nothing more, and waits for what is under way and for the disk.
   *
   * @return false if that did not end in time
   */
  boolean close(long timeout, TimeUnit unit) throws InterruptedException {
    synchronized (this) {
      closed = true;
    }
    try {
      CompletableFuture.allOf(underWay.values().toArray(CompletableFuture<?>[]::new))
          .handle((nothing, failure) -> true)
          .thenCompose(ended -> catchUp())
          .get(timeout, unit);
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      return false; // the disk did not catch up
    }
  }
}

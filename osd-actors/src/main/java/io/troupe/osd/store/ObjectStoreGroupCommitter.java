package io.troupe.osd.store;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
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
 * Makes changes durable by forcing the segments with the new blocks and then committing the index
 * records. Requests that arrive during a force share the next force and commit. A file has at most
 * one commit in flight, which bounds the queue by the number of replicas and makes its order
 * irrelevant.
 *
 * <p>A change without segment blocks is committed at once. Deletions are the exception: they come
 * in thousands and no application waits for them, so those that arrive during one deletion commit
 * share the next. Thread-safe.
 */
final class ObjectStoreGroupCommitter {
  /**
   * Changes of one file.
   *
   * @param segments the segments with blocks that the changes add to the index
   * @param removedBlocks the blocks that the changes may remove from it
   * @param durability applies to the index. Segments are always forced, or indexed blocks that were
   *     lost would look damaged
   */
  record CommitRequest(
      Set<Integer> segments,
      BlockExtentList removedBlocks,
      PerFileObjectIndexUpdate change,
      boolean reclaims,
      Durability durability,
      CompletableFuture<Void> done) {}

  /** Keeps overlapping bulk deletions from delaying the commit indefinitely. */
  private static final int MAX_HELD = 1024;

  private final SegmentBlockAllocator segmentAllocator;
  private final ObjectIndex index;
  private final SegmentIndexWriter segmentIndex;
  private final DiskFaultReporter faults;
  private final Executor thread;
  private final Executor deletionThread;
  private final Map<FileId, CompletableFuture<Void>> inFlight = new ConcurrentHashMap<>();

  /** The sequence numbers of the last unsynced and the last synced index commit. */
  private final AtomicLong lastLogged = new AtomicLong();

  private final AtomicLong lastSynced = new AtomicLong();

  private final AtomicInteger collectors = new AtomicInteger();

  /** Whether this thread is within {@link #asOneDeletion}. */
  private final ThreadLocal<Boolean> isCollecting = ThreadLocal.withInitial(() -> false);

  // Guarded by this.
  private List<CommitRequest> waiting = new ArrayList<>();
  private boolean scheduled;
  private boolean closed;
  private List<CommitRequest> deletions = new ArrayList<>();
  private boolean deleting;
  private boolean grouping;

  /**
   * Creates a committer.
   *
   * @param thread a serial executor whose tasks wait for the disk
   * @param deletionThread commits deletions, which must not wait for a sync that needs their space
   */
  ObjectStoreGroupCommitter(
      SegmentBlockAllocator segmentAllocator,
      ObjectIndex index,
      SegmentIndexWriter segmentIndex,
      DiskFaultReporter faults,
      Executor thread,
      Executor deletionThread) {
    this.segmentAllocator = segmentAllocator;
    this.index = index;
    this.segmentIndex = segmentIndex;
    this.faults = faults;
    this.thread = thread;
    this.deletionThread = deletionThread;
  }

  /**
   * Starts to make changes durable.
   *
   * @throws IllegalStateException if the file has a commit in flight
   */
  synchronized void submit(CommitRequest r) {
    PerFileObjectIndexUpdate change = r.change();
    if (closed) {
      r.done()
          .completeExceptionally(
              new ObjectStoreException(Errno.EBUSY, "the object store is closed"));
      return;
    }
    if (inFlight.putIfAbsent(change.file(), r.done()) != null) {
      throw new IllegalStateException("a commit of file " + change.file() + " is in progress");
    }
    if (r.segments().isEmpty()
        && (change.record().filter(OsdFileLifecycleRecord::isDeleted).isPresent()
            || (r.reclaims() && isCollecting.get()))) {
      deletions.add(r);
      commitDeletions();
      return;
    }
    if (r.segments().isEmpty() && !grouping) {
      commitTogether(List.of(r), r.reclaims());
      return;
    }
    waiting.add(r);
    if (!scheduled) {
      scheduled = true;
      thread.execute(this::syncWaiting);
    }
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

  /**
   * Puts the deletions and other removals that an action submits into one commit. The action may
   * read the disk.
   */
  <T> T asOneDeletion(Supplier<T> submitting) {
    collectors.incrementAndGet();
    isCollecting.set(true);
    try {
      return submitting.get();
    } finally {
      isCollecting.remove();
      collectors.decrementAndGet();
      commitDeletions();
    }
  }

  private synchronized void commitDeletions() {
    if (deleting || deletions.isEmpty() || (collectors.get() > 0 && deletions.size() < MAX_HELD)) {
      return;
    }
    List<CommitRequest> group = deletions;
    deletions = new ArrayList<>();
    deleting = true;
    // The completing thread may be the log's, or hold a lock that submitters wait for.
    var unused =
        CompletableFuture.allOf(
                group.stream().map(CommitRequest::done).toArray(CompletableFuture<?>[]::new))
            .whenCompleteAsync(
                (done, failure) -> deletionsEnded(),
                new CallerRunsFallbackExecutor(deletionThread));
    try {
      commit(group, true);
    } catch (RuntimeException | Error e) {
      group.forEach(r -> finish(r, e)); // or their callers would hang
      throw e;
    }
  }

  private synchronized void deletionsEnded() {
    deleting = false;
    commitDeletions();
  }

  boolean isCommitting(FileId file) {
    return inFlight.containsKey(file);
  }

  /** Whether a completed commit may not be on the disk yet. */
  boolean hasUnsyncedCommits() {
    return lastLogged.get() > lastSynced.get();
  }

  /** Syncs all completed commits to the disk. */
  CompletionStage<Void> syncLog() {
    return hasUnsyncedCommits()
        ? commit(List.of(), true, Durability.SYNC).thenAccept(sequence -> {})
        : CompletableFuture.completedFuture(null);
  }

  /**
   * Occupies a file's commit slot, so that {@link #awaitCommitOf} waits for the given future.
   *
   * @return false if a commit is in flight
   */
  boolean tryLockFile(FileId file, CompletableFuture<Void> until) {
    return inFlight.putIfAbsent(file, until) == null;
  }

  /** Frees the file's commit slot. Waiters continue when the future completes. */
  void unlockFile(FileId file, CompletableFuture<Void> until) {
    inFlight.remove(file, until);
  }

  /** Waits until no commit of the file is in flight, however it ends. */
  void awaitCommitOf(FileId file) {
    CompletableFuture<Void> commit = inFlight.get(file);
    if (commit != null && !commit.isDone()) {
      CallerRunsThread.beforeWaiting(); // the commit may be queued on this thread
      commit.handle((nothing, failure) -> true).join();
    }
  }

  /** Runs an action once the file's commit in flight, if any, has ended. */
  void afterCommitOf(FileId file, Runnable action) {
    CompletableFuture<Void> commit = inFlight.get(file);
    if (commit == null) {
      action.run();
    } else {
      var unused = commit.whenComplete((nothing, failure) -> action.run());
    }
  }

  private void syncWaiting() {
    List<CommitRequest> group;
    synchronized (this) {
      group = waiting;
      waiting = new ArrayList<>();
      scheduled = false;
    }
    try {
      List<CommitRequest> forced = force(group);
      // Changes that only free space get their own batch, which a full disk accepts.
      commit(forced.stream().filter(CommitRequest::reclaims).toList(), true);
      commit(forced.stream().filter(r -> !r.reclaims()).toList(), false);
    } catch (RuntimeException | Error e) {
      group.forEach(r -> finish(r, e)); // or their callers would hang
      throw e;
    }
  }

  /** Forces the segments. A failure affects only the requests that depend on that segment. */
  private List<CommitRequest> force(List<CommitRequest> group) {
    Map<Integer, Exception> failures = new HashMap<>();
    for (CommitRequest r : group) {
      for (int id : r.segments()) {
        if (!failures.containsKey(id)) {
          failures.put(id, forced(id));
        }
      }
    }
    List<CommitRequest> succeeded = new ArrayList<>(group.size());
    for (CommitRequest r : group) {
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
      segmentAllocator.of(id).force();
      return null;
    } catch (NoQuorumException e) {
      return e.asRefusal();
    } catch (IOException e) {
      Errno errno = ObjectStoreException.errnoOf(e);
      if (errno == Errno.EIO) {
        faults.reportFault(
            "sync of " + id, "segment " + id + " cannot be synced: " + e.getMessage());
      }
      return new ObjectStoreException(errno, "segment " + id + ": " + e.getMessage(), e);
    } catch (ObjectStoreException e) {
      return e;
    }
  }

  private void commit(List<CommitRequest> requests, boolean reclaims) {
    List<CommitRequest> group = new ArrayList<>();
    long bytes = 0;
    for (CommitRequest r : requests) {
      long size = r.change().bytes() + segmentIndex.bytesOf(r);
      if (!group.isEmpty() && bytes + size > index.maxBatchBytes()) {
        commitTogether(group, reclaims);
        group = new ArrayList<>();
        bytes = 0;
      }
      group.add(r);
      bytes += size;
    }
    if (!group.isEmpty()) {
      commitTogether(group, reclaims);
    }
  }

  private void commitTogether(List<CommitRequest> group, boolean reclaims) {
    Durability strictest = Durability.INTERVAL;
    for (CommitRequest r : group) {
      strictest = strictest.strictest(r.durability());
    }
    commit(group, reclaims, strictest)
        .whenComplete((sequence, failure) -> group.forEach(r -> finish(r, failure)));
  }

  private CompletionStage<Long> commit(
      List<CommitRequest> group, boolean reclaims, Durability durability) {
    AtomicLong last = durability == Durability.SYNC ? lastSynced : lastLogged;
    WriteBatch batch = new WriteBatch();
    segmentIndex.addTo(batch, group);
    return index
        .commit(batch, group.stream().map(CommitRequest::change).toList(), reclaims, durability)
        .thenApply(sequence -> last.accumulateAndGet(sequence, Math::max));
  }

  /** Completes the future last, because its waiter may start the file's next commit. */
  private void finish(CommitRequest r, @Nullable Throwable failure) {
    inFlight.remove(r.change().file(), r.done());
    if (failure == null) {
      r.done().complete(null);
    } else {
      r.done().completeExceptionally(failure);
    }
  }

  /**
   * Refuses new requests, and waits until the running commits are on the disk.
   *
   * @return false if they did not finish in time
   */
  boolean close(long timeout, TimeUnit unit) throws InterruptedException {
    synchronized (this) {
      closed = true;
    }
    try {
      CompletableFuture.allOf(inFlight.values().toArray(CompletableFuture<?>[]::new))
          .handle((nothing, failure) -> true)
          .thenCompose(ended -> syncLog())
          .get(timeout, unit);
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      return false; // the final sync failed
    }
  }
}

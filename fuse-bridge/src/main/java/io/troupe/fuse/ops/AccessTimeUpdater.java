package io.troupe.fuse.ops;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Updates access times asynchronously, with the {@code relatime} semantics of mount(8): on the
 * first read after a change, or after a day. Updates are batched for up to a second. A scan updates
 * at most {@link #MAX_BATCH_SIZE} inodes per batch, and the others when they are read again.
 * Replies show pending access times.
 *
 * <p>Thread-safe.
 */
final class AccessTimeUpdater {
  static final int MAX_BATCH_SIZE = 64;
  private static final long DAY_SECONDS = Duration.ofDays(1).toSeconds();

  /**
   * Minimum interval between updates if mtime or ctime is in the future, when each open would
   * otherwise cost a commit.
   */
  private static final long FUTURE_CHANGE_INTERVAL_SECONDS = 60;

  private record InFlightUpdate(AttributeChange change, CompletableFuture<Void> answered) {}

  private final InodeFileSystem fs;
  private final InstantSource clock;
  private final Executor delayedExecutor;
  private final boolean enabled;
  private final Map<Long, AttributeChange> waiting = new HashMap<>();

  /** Sent, and not answered yet. */
  private final Map<Long, InFlightUpdate> sent = new HashMap<>();

  /** Whether any update is queued or in flight. Lets most replies skip the lock. */
  private volatile boolean hasPending;

  /** Whether a task will send the queued updates within a second. */
  private boolean isSendScheduled;

  /**
   * Creates an updater.
   *
   * @param delayedExecutor runs each task after a delay of up to a second
   * @param enabled if false, reads do not update access times
   */
  AccessTimeUpdater(
      InodeFileSystem fs, InstantSource clock, Executor delayedExecutor, boolean enabled) {
    this.fs = fs;
    this.clock = clock;
    this.delayedExecutor = delayedExecutor;
    this.enabled = enabled;
  }

  /**
   * Records a read of an inode, given its last known attributes.
   *
   * @return whether its access time has changed
   */
  boolean onRead(Attributes a) {
    FileTime now = FileTime.of(clock.instant());
    if (!enabled || !SnapshotInodeNumbers.isLive(a.inode()) || !isDue(withPendingAtime(a), now)) {
      return false;
    }
    boolean first;
    synchronized (this) {
      if (waiting.size() >= MAX_BATCH_SIZE) {
        return false;
      }
      hasPending = true;
      first = !isSendScheduled;
      isSendScheduled = true;
      waiting.put(a.inode(), AttributeChange.NONE.withAtime(now).withCtime(a.ctime()));
    }
    if (first) {
      delayedExecutor.execute(this::send);
    }
    return true;
  }

  /** Returns the attributes with any access time that the MRC has not confirmed yet. */
  Attributes withPendingAtime(Attributes a) {
    if (!hasPending) {
      return a;
    }
    AttributeChange read;
    synchronized (this) {
      InFlightUpdate inFlight = sent.get(a.inode());
      read =
          waiting.getOrDefault(
              a.inode(), inFlight == null ? AttributeChange.NONE : inFlight.change());
    }
    return read.atime().isPresent() && read.atime().get().compareTo(a.atime()) > 0
        ? a.withTimes(read.atime().get(), a.mtime(), a.ctime())
        : a;
  }

  /** Called under the monitor after an update has been removed. */
  private void updateHasPending() {
    hasPending = !waiting.isEmpty() || !sent.isEmpty();
  }

  private void answered(long inode, InFlightUpdate update) {
    synchronized (this) {
      boolean unused = sent.remove(inode, update);
      updateHasPending();
    }
    update.answered().complete(null);
  }

  private static boolean isDue(Attributes a, FileTime now) {
    FileTime changed = a.mtime().compareTo(a.ctime()) > 0 ? a.mtime() : a.ctime();
    long age = now.seconds() - a.atime().seconds();
    return age >= DAY_SECONDS
        || (a.atime().compareTo(changed) < 0
            && (changed.compareTo(now) <= 0 || age >= FUTURE_CHANGE_INTERVAL_SECONDS));
  }

  /**
   * Discards the queued update, because a program is about to set the access time itself.
   *
   * @return completes when no earlier update can overwrite that time any more
   */
  synchronized CompletionStage<Void> beforeExplicitSet(long inode) {
    waiting.remove(inode);
    InFlightUpdate inFlight = sent.get(inode);
    updateHasPending();
    return inFlight == null ? CompletableFuture.completedFuture(null) : inFlight.answered();
  }

  /** Discards the updates that have not been sent. */
  synchronized void discardQueued() {
    waiting.clear();
  }

  private void send() {
    List<Runnable> starts = new ArrayList<>();
    synchronized (this) {
      isSendScheduled = false;
      waiting.forEach(
          (inode, change) -> {
            InFlightUpdate update = new InFlightUpdate(change, new CompletableFuture<>());
            InFlightUpdate earlier = sent.put(inode, update);
            starts.add(
                earlier == null
                    ? () -> send(inode, update)
                    : () -> sendAfter(earlier, inode, update));
          });
      waiting.clear();
    }
    starts.forEach(Runnable::run);
  }

  /**
   * Keeps an inode's updates in order, so that {@link #beforeExplicitSet} need only wait for the
   * last.
   */
  private void sendAfter(InFlightUpdate earlier, long inode, InFlightUpdate update) {
    var unused = earlier.answered().thenRun(() -> send(inode, update));
  }

  /**
   * Skips an inode that was removed after it was read, as by {@code rm -r}. A change of it could
   * not be deferred, and would stall write-back until the whole queue is flushed.
   */
  private void send(long inode, InFlightUpdate update) {
    var unused =
        fs.getAttributes(inode)
            .thenCompose(
                found ->
                    found instanceof Result.Ok<Attributes>(Attributes a)
                            && (a.nlink() > 0 || !a.isDirectory())
                        ? fs.setAttributes(inode, update.change())
                        : CompletableFuture.completedFuture(found))
            .whenComplete((changed, failure) -> answered(inode, update));
  }
}

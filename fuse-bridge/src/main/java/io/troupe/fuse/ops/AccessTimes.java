package io.troupe.fuse.ops;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.gateway.fs.InodeFileSystem;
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
 * at most {@link #AT_ONCE} inodes per batch, and the others when they are read again. Replies show
 * pending access times.
 *
 * <p>Thread-safe.
 */
final class AccessTimes {
  static final int AT_ONCE = 64;
  private static final long DAY_SECONDS = Duration.ofDays(1).toSeconds();

  /**
   * Minimum interval between updates if mtime or ctime is in the future, when each open would
   * otherwise cost a commit.
   */
  private static final long AHEAD_SECONDS = 60;

  private record Sent(AttributeChange change, CompletableFuture<Void> answered) {}

  private final InodeFileSystem fs;
  private final InstantSource clock;
  private final Executor later;
  private final boolean wanted;
  private final Map<Long, AttributeChange> waiting = new HashMap<>();

  /** Sent, and not answered yet. */
  private final Map<Long, Sent> sent = new HashMap<>();

  /** Whether any update is queued or in flight. Lets most replies skip the lock. */
  private volatile boolean isKnowing;

  /** Whether a task will send the queued updates within a second. */
  private boolean sending;

  /**
   * Creates an updater.
   *
   * @param later runs each task after a delay of up to a second
   * @param wanted if false, reads do not update access times
   */
  AccessTimes(InodeFileSystem fs, InstantSource clock, Executor later, boolean wanted) {
    this.fs = fs;
    this.clock = clock;
    this.later = later;
    this.wanted = wanted;
  }

  /**
   * Records a read of an inode, given its last known attributes.
   *
   * @return whether its access time has changed
   */
  boolean read(Attributes a) {
    FileTime now = FileTime.of(clock.instant());
    if (!wanted || !isDue(toldOf(a), now)) {
      return false;
    }
    boolean first;
    synchronized (this) {
      if (waiting.size() >= AT_ONCE) {
        return false;
      }
      isKnowing = true;
      first = !sending;
      sending = true;
      waiting.put(a.inode(), AttributeChange.NONE.withAtime(now).withCtime(a.ctime()));
    }
    if (first) {
      later.execute(this::send);
    }
    return true;
  }

  /** Returns the attributes with any access time that the MRC has not confirmed yet. */
  Attributes toldOf(Attributes a) {
    if (!isKnowing) {
      return a;
    }
    AttributeChange read;
    synchronized (this) {
      Sent underWay = sent.get(a.inode());
      read =
          waiting.getOrDefault(
              a.inode(), underWay == null ? AttributeChange.NONE : underWay.change());
    }
    return read.atime().isPresent() && read.atime().get().compareTo(a.atime()) > 0
        ? a.withTimes(read.atime().get(), a.mtime(), a.ctime())
        : a;
  }

  /** Called under the monitor after an update has been removed. */
  private void look() {
    isKnowing = !waiting.isEmpty() || !sent.isEmpty();
  }

  private void answered(long inode, Sent update) {
    synchronized (this) {
      boolean unused = sent.remove(inode, update);
      look();
    }
    update.answered().complete(null);
  }

  private static boolean isDue(Attributes a, FileTime now) {
    FileTime changed = a.mtime().compareTo(a.ctime()) > 0 ? a.mtime() : a.ctime();
    long age = now.seconds() - a.atime().seconds();
    return age >= DAY_SECONDS
        || (a.atime().compareTo(changed) < 0
            && (changed.compareTo(now) <= 0 || age >= AHEAD_SECONDS));
  }

  /**
   * Discards the queued update, because a program is about to set the access time itself.
   *
   * @return completes when no earlier update can overwrite that time any more
   */
  synchronized CompletionStage<Void> isSet(long inode) {
    waiting.remove(inode);
    Sent underWay = sent.get(inode);
    look();
    return underWay == null ? CompletableFuture.completedFuture(null) : underWay.answered();
  }

  /** Discards the updates that have not been sent. */
  synchronized void end() {
    waiting.clear();
  }

  private void send() {
    List<Runnable> starts = new ArrayList<>();
    synchronized (this) {
      sending = false;
      waiting.forEach(
          (inode, change) -> {
            Sent update = new Sent(change, new CompletableFuture<>());
            Sent earlier = sent.put(inode, update);
            starts.add(
                earlier == null
                    ? () -> send(inode, update)
                    : () -> sendAfter(earlier, inode, update));
          });
      waiting.clear();
    }
    starts.forEach(Runnable::run);
  }

  /** Keeps an inode's updates in order, so that {@link #isSet} need only wait for the last. */
  private void sendAfter(Sent earlier, long inode, Sent update) {
    var unused = earlier.answered().thenRun(() -> send(inode, update));
  }

  /**
   * Skips an inode that was removed after it was read, as by {@code rm -r}. A change of it could
   * not be deferred, and would stall write-back until the whole backlog is flushed.
   */
  private void send(long inode, Sent update) {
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

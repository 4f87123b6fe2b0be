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
 * Sets access times as {@code relatime} of mount(8) promises: when something is read for the first
 * time since it was changed, or for a day. Nobody waits for that. What is read within the same
 * second goes to the MRC together; of a scan through a whole tree {@link #AT_ONCE} a second are
 * noted, and the rest when they are read again. Who asks meanwhile is told the new time.
 *
 * <p>Thread-safe.
 */
final class AccessTimes {
  static final int AT_ONCE = 64;
  private static final long DAY_SECONDS = Duration.ofDays(1).toSeconds();

  /** No read comes behind a change that lies ahead: that must not cost a commit at each open. */
  private static final long AHEAD_SECONDS = 60;

  private record Sent(AttributeChange change, CompletableFuture<Void> answered) {}

  private final InodeFileSystem fs;
  private final InstantSource clock;
  private final Executor later;
  private final boolean wanted;
  private final Map<Long, AttributeChange> waiting = new HashMap<>();

  /** Sent, and not answered yet. */
  private final Map<Long, Sent> sent = new HashMap<>();

  /** Whether there is anything in either: most replies need not look. */
  private volatile boolean isKnowing;

  /** They will be sent within a second. */
  private boolean sending;

  /**
   * Makes one.
   *
   * @param later runs what it is given a second later
   * @param wanted false: reading sets none
   */
  AccessTimes(InodeFileSystem fs, InstantSource clock, Executor later, boolean wanted) {
    this.fs = fs;
    this.clock = clock;
    this.later = later;
    this.wanted = wanted;
  }

  /**
   * Something is read that has these attributes, as far as they are known.
   *
   * @return whether it has another access time from now on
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

  /** The attributes with an access time that the MRC has not told yet. */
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

  /** Under the monitor, when something went. */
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
   * A program is about to set the time itself, which replaces the pending update.
   *
   * @return completes when no earlier update can overwrite that time any more
   */
  synchronized CompletionStage<Void> isSet(long inode) {
    waiting.remove(inode);
    Sent underWay = sent.get(inode);
    look();
    return underWay == null ? CompletableFuture.completedFuture(null) : underWay.answered();
  }

  /** Those that are still to be set are not. */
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

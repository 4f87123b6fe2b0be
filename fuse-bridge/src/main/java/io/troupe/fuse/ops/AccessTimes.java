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

  private final InodeFileSystem fs;
  private final InstantSource clock;
  private final Executor later;
  private final boolean wanted;
  private final Map<Long, AttributeChange> waiting = new HashMap<>();

  /** Sent, and not answered yet. */
  private final Map<Long, AttributeChange> sent = new HashMap<>();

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
      AttributeChange underWay = sent.get(a.inode());
      read = waiting.getOrDefault(a.inode(), underWay == null ? AttributeChange.NONE : underWay);
    }
    return read.atime().isPresent() && read.atime().get().compareTo(a.atime()) > 0
        ? a.withTimes(read.atime().get(), a.mtime(), a.ctime())
        : a;
  }

  /** Under the monitor, when something went. */
  private void look() {
    isKnowing = !waiting.isEmpty() || !sent.isEmpty();
  }

  private synchronized void answered(long inode, AttributeChange change) {
    boolean unused = sent.remove(inode, change);
    look();
  }

  private static boolean isDue(Attributes a, FileTime now) {
    FileTime changed = a.mtime().compareTo(a.ctime()) > 0 ? a.mtime() : a.ctime();
    long age = now.seconds() - a.atime().seconds();
    return age >= DAY_SECONDS
        || (a.atime().compareTo(changed) < 0
            && (changed.compareTo(now) <= 0 || age >= AHEAD_SECONDS));
  }

  /** Somebody sets the time by hand, after reading perhaps: that counts. */
  synchronized void isSet(long inode) {
    waiting.remove(inode);
    sent.remove(inode);
    look();
  }

  /**
   * Drops the pending update of an inode that the kernel has forgotten, which usually means that it
   * was removed. Such an update cannot be deferred, and would stall the write-back of {@code rm
   * -r}.
   */
  void forgotten(long inode) {
    if (isKnowing) {
      synchronized (this) {
        waiting.remove(inode);
        look();
      }
    }
  }

  /** Those that are still to be set are not. */
  synchronized void end() {
    waiting.clear();
  }

  private void send() {
    List<Map.Entry<Long, AttributeChange>> all;
    synchronized (this) {
      sending = false;
      all = new ArrayList<>(waiting.entrySet());
      sent.putAll(waiting);
      waiting.clear();
    }
    for (Map.Entry<Long, AttributeChange> e : all) {
      CompletionStage<Result<Attributes>> unused =
          fs.setAttributes(e.getKey(), e.getValue())
              .whenComplete((changed, failure) -> answered(e.getKey(), e.getValue()));
    }
  }
}

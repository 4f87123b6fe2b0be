package io.troupe.fuse.cache;

import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.InvalEntryOut;
import io.troupe.fuse.protocol.Validity;
import io.troupe.fuse.transport.Notifier;
import io.troupe.gateway.delegation.Delegations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;

/**
 * The names that the kernel may use. To drop one it needs the lock of the directory, which a change
 * of this mount has while it waits, perhaps for a mount that waits for this one: that ends when the
 * name is valid no more, and for a while the kernel asks for each name of that directory.
 * Thread-safe.
 */
public final class ShownNames {
  private static final int BUSY_BITS = 10;
  private static final long SLOW_NANOS = Duration.ofMillis(200).toNanos();
  private static final long BUSY_NANOS = Duration.ofSeconds(30).toNanos();

  /** More than there are delegations: names of renames that failed are among them. */
  private static final int MANY = 1 << 17;

  private record Shown(long directory, Name name, long inode, long untilNanos) {}

  private final Delegations delegations;
  private final Notifier notifier;
  private final Validity longest;
  private final Map<Long, Shown> shown = new HashMap<>();
  private final long[] busyUntil = new long[1 << BUSY_BITS];

  ShownNames(Delegations delegations, Notifier notifier, Validity longest) {
    this.delegations = delegations;
    this.notifier = notifier;
    this.longest = longest;
    Arrays.fill(busyUntil, System.nanoTime());
  }

  /**
   * For a reply with this name.
   *
   * @param inode where it leads; 0, of a coherent mount, for nowhere
   */
  public Validity give(long directory, Name name, long inode) {
    if (!delegations.areTaken()) {
      return longest;
    }
    long nanos = Math.min(longest.toNanos(), delegations.validNanos(directory, name, inode));
    return nanos > 0
            && !isBusy(directory)
            && note(directory, name, inode, nanos)
            && delegations.validNanos(directory, name, inode) > 0
        ? Validity.ofNanos(nanos)
        : Validity.NONE;
  }

  private synchronized boolean isBusy(long directory) {
    return busyUntil[Subjects.slot(directory, BUSY_BITS)] - System.nanoTime() > 0;
  }

  /** False where another name is the same subject. */
  private synchronized boolean note(long directory, Name name, long inode, long nanos) {
    long now = System.nanoTime();
    long subject = Subjects.ofName(directory, name);
    Shown before = shown.get(subject);
    long left = before == null ? 0 : before.untilNanos() - now;
    if (before != null
        && left > 0
        && (before.directory() != directory || !before.name().equals(name))) {
      return false;
    }
    if (shown.size() >= MANY) {
      shown.values().removeIf(s -> s.untilNanos() - now < 0);
    }
    shown.put(
        subject,
        new Shown(directory, name, inode, now + Math.max(left, nanos + KernelCache.SLACK_NANOS)));
    return true;
  }

  private synchronized Optional<Shown> valid(long directory, Name name) {
    return Optional.ofNullable(shown.get(Subjects.ofName(directory, name)))
        .filter(s -> s.untilNanos() - System.nanoTime() > 0);
  }

  /**
   * Before a rename: the kernel keeps the new name for as long as it would have kept the old.
   *
   * @return to be run before a success is answered
   */
  public Runnable moves(long directory, Name name, long newDirectory, Name newName) {
    Optional<Shown> old = valid(directory, name);
    if (old.isEmpty()) {
      return () -> {};
    }
    long inode = old.get().inode();
    long until = old.get().untilNanos() - KernelCache.SLACK_NANOS / 2;
    boolean isNoted = note(newDirectory, newName, inode, until - System.nanoTime());
    return () -> {
      long left = until - System.nanoTime();
      if (left > 0 && !(isNoted && delegations.validNanos(newDirectory, newName, inode) >= left)) {
        var unused = notifier.name(newDirectory, newName, InvalEntryOut.EXPIRE_ONLY);
      }
    };
  }

  /** The kernel is about to hear that it has taken the name away. */
  public synchronized void gone(long directory, Name name) {
    shown.remove(Subjects.ofName(directory, name));
  }

  synchronized List<Long> subjects(LongPredicate directories) {
    return shown.entrySet().stream()
        .filter(e -> directories.test(e.getValue().directory()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * What may be as it was is waited out: a name that is dropped takes along what is mounted there,
   * and the path of who works there.
   */
  CompletableFuture<Void> recalled(List<Long> subjects, boolean changed) {
    long now = System.nanoTime();
    List<Shown> valid = new ArrayList<>();
    synchronized (this) {
      for (long subject : subjects) {
        Shown s = shown.get(subject);
        if (s != null && s.untilNanos() - now > 0) {
          valid.add(s);
        } else {
          shown.remove(subject);
        }
      }
    }
    long left = valid.stream().mapToLong(s -> s.untilNanos() - now).max().orElse(0);
    CompletableFuture<Void> dropped =
        changed
            ? CompletableFuture.allOf(
                valid.stream().map(s -> drop(s, now)).toArray(CompletableFuture<?>[]::new))
            : new CompletableFuture<>();
    return KernelCache.until(dropped, now + left).thenRun(() -> forget(valid));
  }

  /** Not before they are dropped: a rename that is under way may take one along. */
  private synchronized void forget(List<Shown> dropped) {
    dropped.forEach(s -> shown.remove(Subjects.ofName(s.directory(), s.name()), s));
  }

  private CompletableFuture<Void> drop(Shown s, long since) {
    return notifier
        .name(s.directory(), s.name(), 0)
        .thenRun(
            () -> {
              long now = System.nanoTime();
              if (now - since > SLOW_NANOS) {
                synchronized (this) {
                  busyUntil[Subjects.slot(s.directory(), BUSY_BITS)] = now + BUSY_NANOS;
                }
              }
            });
  }
}

package io.troupe.actors.locks;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The locks of many files. Those without any take no room. Not thread-safe.
 *
 * @param <W> names who waits
 */
public final class LockTable<W> {
  /** Nobody needs more; a program that leaks waiting threads must not take all memory. */
  static final int MAX_WAITING = 4096;

  /** What came of asking for a lock. */
  public enum Answer {
    GRANTED,
    /** Somebody has it, and the caller does not wait. */
    HELD,
    /** It will be granted by one of the later calls. */
    WAITS,
    /** Who has it waits for the caller, perhaps by way of others. */
    DEADLOCK,
    /** {@value #MAX_WAITING} wait already. */
    FULL
  }

  private final Map<Long, FileLocks<W>> files = new HashMap<>();

  /** Those in which somebody waits: few of many. */
  private final Set<Long> awaited = new HashSet<>();

  private final Consumer<W> granted;
  private final boolean weakens;
  private int waiting;

  /**
   * Makes an empty one.
   *
   * @param granted learns who waited and has the lock now, before the call that made way returns
   */
  public LockTable(Consumer<W> granted) {
    this(granted, true);
  }

  /**
   * Makes an empty one.
   *
   * @param weakens whether a lock that is granted takes the place of a stronger one; else that
   *     stays until {@link #replace} tells that its owner knows
   */
  public LockTable(Consumer<W> granted, boolean weakens) {
    this.granted = granted;
    this.weakens = weakens;
  }

  private void put(FileLocks<W> file, Lock lock) {
    if (weakens) {
      file.put(lock);
    } else {
      file.add(lock);
    }
  }

  /** A lock that somebody else has and that excludes this one. */
  public Optional<Lock> conflict(long inode, Lock wanted) {
    FileLocks<W> file = files.get(inode);
    return file == null ? Optional.empty() : file.conflict(wanted);
  }

  /** Whether the owner has exactly this kind of lock there. */
  public boolean has(long inode, Lock lock) {
    FileLocks<W> file = files.get(inode);
    return file != null && file.has(lock);
  }

  /** Sets a lock, unless it is held. */
  public Answer set(long inode, Lock lock) {
    if (conflict(inode, lock).isPresent()) {
      return Answer.HELD;
    }
    FileLocks<W> file = file(inode);
    put(file, lock);
    grant(inode, file); // It may be less than what the owner had.
    return Answer.GRANTED;
  }

  /** Sets a lock, or has it wait. */
  public Answer await(long inode, Lock lock, W who) {
    Answer now = set(inode, lock);
    if (now == Answer.GRANTED) {
      return now;
    }
    if (waiting >= MAX_WAITING) {
      return Answer.FULL;
    }
    if (isDeadlock(inode, lock)) {
      return Answer.DEADLOCK;
    }
    file(inode).await(lock, who);
    awaited.add(inode);
    waiting++;
    return Answer.WAITS;
  }

  private FileLocks<W> file(long inode) {
    return files.computeIfAbsent(inode, i -> new FileLocks<>());
  }

  /**
   * Whether the lock will never be had: who has it waits for its owner, perhaps by way of others.
   */
  public boolean isDeadlock(long inode, Lock wanted) {
    Set<LockOwner> seen = new HashSet<>();
    Deque<LockOwner> next = new ArrayDeque<>(file(inode).blockers(wanted));
    while (!next.isEmpty()) {
      LockOwner owner = next.pop();
      if (owner.equals(wanted.owner())) {
        return true;
      }
      if (seen.add(owner)) {
        for (long other : awaited) {
          FileLocks<W> file = file(other);
          for (FileLocks.Waiting<W> w : file.waiting()) {
            if (w.lock().owner().equals(owner)) {
              next.addAll(file.blockers(w.lock()));
            }
          }
        }
      }
    }
    return false;
  }

  /** Files in which somebody waits while one of those has locks. */
  public List<Long> awaited(Predicate<LockOwner> whose) {
    return awaited.stream()
        .filter(inode -> file(inode).held().stream().anyMatch(l -> whose.test(l.owner())))
        .toList();
  }

  /** An owner gives a range back. */
  public void unlock(long inode, LockOwner owner, long start, long end) {
    FileLocks<W> file = files.get(inode);
    if (file != null) {
      file.remove(owner, start, end);
      grant(inode, file);
    }
  }

  /** A handle is closed: what was set by it goes. */
  public void closed(long inode, long handle) {
    FileLocks<W> file = files.get(inode);
    if (file != null) {
      file.removeOf(handle);
      grant(inode, file);
    }
  }

  /** Those do not wait any more for locks of a file. */
  public List<W> giveUp(long inode, Predicate<W> which) {
    FileLocks<W> file = files.get(inode);
    if (file == null) {
      return List.of();
    }
    List<W> gone = file.giveUp(w -> which.test(w.who()));
    waiting -= gone.size();
    tidy(inode, file);
    return gone;
  }

  /** Those do not wait any more. */
  public List<W> giveUp(Predicate<W> which) {
    List<W> gone = new ArrayList<>();
    for (long inode : List.copyOf(awaited)) {
      gone.addAll(giveUp(inode, which));
    }
    return gone;
  }

  /**
   * A client has these locks of a file now, and no others. What gets free by that is given away by
   * {@link #grant}.
   */
  public void replace(long inode, long client, List<Lock> held) {
    file(inode).replace(client, held);
  }

  /** Gives locks of a file to who waits and can have them. */
  public void grant(long inode) {
    FileLocks<W> file = files.get(inode);
    if (file != null) {
      grant(inode, file);
    }
  }

  /** Somebody else looks after a file from now on: hands over what there is of it. */
  public FileLocks<W> take(long inode) {
    FileLocks<W> file = files.remove(inode);
    if (file == null) {
      return new FileLocks<>();
    }
    awaited.remove(inode);
    waiting -= file.waiting().size();
    return file;
  }

  /** All locks are gone, and nobody waits any more. */
  public void clear() {
    files.clear();
    awaited.clear();
    waiting = 0;
  }

  private void grant(long inode, FileLocks<W> file) {
    List<W> now = file.grant(lock -> put(file, lock));
    waiting -= now.size();
    tidy(inode, file);
    now.forEach(granted);
  }

  /** After somebody has got what he waited for, or has given up, or has given something back. */
  private void tidy(long inode, FileLocks<W> file) {
    if (!file.isAwaited()) {
      awaited.remove(inode);
    }
    if (file.isEmpty()) {
      files.remove(inode);
    }
  }

  /** How many locks of a file there are, and who waits for some. */
  public int count(long inode) {
    FileLocks<W> file = files.get(inode);
    return file == null ? 0 : file.held().size() + file.waiting().size();
  }

  /** A live view of the files that have locks. */
  public Set<Long> inodes() {
    return files.keySet();
  }

  /** Nobody has or wants a lock. */
  public boolean isEmpty() {
    return files.isEmpty();
  }
}

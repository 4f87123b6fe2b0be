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
 * The locks of many files. Files without locks use no memory. Not thread-safe.
 *
 * @param <W> identifies a waiter
 */
public final class FileLockTable<W> {
  /** Bounds the memory that a program with leaked waiting threads can consume. */
  static final int MAX_WAITING = 4096;

  /** The outcome of a lock request. */
  public enum LockResult {
    GRANTED,
    /** Another owner holds a conflicting lock, and the caller does not wait. */
    HELD,
    /** The request is queued, and a later call will grant it. */
    WAITS,
    /** The holder waits for the caller, directly or indirectly. */
    DEADLOCK,
    /** The table already has {@value #MAX_WAITING} waiters. */
    FULL
  }

  private final Map<Long, PerFileLockQueue<W>> files = new HashMap<>();

  /** The inodes that have waiters; usually few. */
  private final Set<Long> contended = new HashSet<>();

  private final Consumer<W> granted;
  private final boolean downgrades;
  private int waiting;

  /**
   * Creates an empty table.
   *
   * @param granted called for each waiter that gets its lock, before the call that unblocked it
   *     returns
   * @param downgrades whether a granted shared lock replaces the owner's exclusive lock at once.
   *     Otherwise the exclusive lock stays until the owner confirms the downgrade through {@link
   *     #replace}
   */
  public FileLockTable(Consumer<W> granted, boolean downgrades) {
    this.granted = granted;
    this.downgrades = downgrades;
  }

  private void put(PerFileLockQueue<W> file, Lock lock) {
    if (downgrades) {
      file.put(lock);
    } else {
      file.add(lock);
    }
  }

  /** Returns a conflicting lock of another owner. */
  public Optional<Lock> conflict(long inode, Lock wanted) {
    PerFileLockQueue<W> file = files.get(inode);
    return file == null ? Optional.empty() : file.conflict(wanted);
  }

  /** Whether the owner has exactly this kind of lock there. */
  public boolean has(long inode, Lock lock) {
    PerFileLockQueue<W> file = files.get(inode);
    return file != null && file.has(lock);
  }

  /** Sets a lock unless it conflicts. */
  public LockResult set(long inode, Lock lock) {
    if (conflict(inode, lock).isPresent()) {
      return LockResult.HELD;
    }
    PerFileLockQueue<W> file = file(inode);
    put(file, lock);
    grant(inode, file); // A downgrade may unblock waiters.
    return LockResult.GRANTED;
  }

  /** Sets a lock, or queues the request. */
  public LockResult await(long inode, Lock lock, W waiter) {
    LockResult now = set(inode, lock);
    if (now == LockResult.GRANTED) {
      return now;
    }
    if (waiting >= MAX_WAITING) {
      return LockResult.FULL;
    }
    if (isDeadlock(inode, lock)) {
      return LockResult.DEADLOCK;
    }
    file(inode).await(lock, waiter);
    contended.add(inode);
    waiting++;
    return LockResult.WAITS;
  }

  private PerFileLockQueue<W> file(long inode) {
    return files.computeIfAbsent(inode, i -> new PerFileLockQueue<>());
  }

  /** Whether a holder of a conflicting lock waits for the requester, directly or indirectly. */
  public boolean isDeadlock(long inode, Lock wanted) {
    Set<LockOwner> seen = new HashSet<>();
    Deque<LockOwner> next = new ArrayDeque<>(file(inode).blockers(wanted));
    while (!next.isEmpty()) {
      LockOwner owner = next.pop();
      if (owner.equals(wanted.owner())) {
        return true;
      }
      if (seen.add(owner)) {
        for (long other : contended) {
          PerFileLockQueue<W> file = file(other);
          for (PerFileLockQueue.BlockedRequest<W> w : file.waiting()) {
            if (w.lock().owner().equals(owner)) {
              next.addAll(file.blockers(w.lock()));
            }
          }
        }
      }
    }
    return false;
  }

  /** Returns the files that have waiters and a lock held by a matching owner. */
  public List<Long> contended(Predicate<LockOwner> ownerFilter) {
    return contended.stream()
        .filter(inode -> file(inode).held().stream().anyMatch(l -> ownerFilter.test(l.owner())))
        .toList();
  }

  public void unlock(long inode, LockOwner owner, long start, long end) {
    PerFileLockQueue<W> file = files.get(inode);
    if (file != null) {
      file.remove(owner, start, end);
      grant(inode, file);
    }
  }

  /** Releases the locks that were set through a closed handle. */
  public void releaseHandle(long inode, long handle) {
    PerFileLockQueue<W> file = files.get(inode);
    if (file != null) {
      file.removeByHandle(handle);
      grant(inode, file);
    }
  }

  /** Removes and returns the matching waiters of one file. */
  public List<W> removeWaiters(long inode, Predicate<W> filter) {
    PerFileLockQueue<W> file = files.get(inode);
    if (file == null) {
      return List.of();
    }
    List<W> removed = file.removeWaiters(w -> filter.test(w.waiter()));
    waiting -= removed.size();
    prune(inode, file);
    return removed;
  }

  /** Removes and returns the matching waiters of all files. */
  public List<W> removeWaiters(Predicate<W> filter) {
    List<W> removed = new ArrayList<>();
    for (long inode : List.copyOf(contended)) {
      removed.addAll(removeWaiters(inode, filter));
    }
    return removed;
  }

  /**
   * Replaces a client's locks on a file. Waiters are not unblocked until {@link #grant} is called.
   */
  public void replace(long inode, long client, List<Lock> held) {
    file(inode).replace(client, held);
  }

  /** Grants a file's waiting requests that no longer conflict. */
  public void grant(long inode) {
    PerFileLockQueue<W> file = files.get(inode);
    if (file != null) {
      grant(inode, file);
    }
  }

  /** Removes and returns a file's locks and waiters, so that another manager can take them over. */
  public PerFileLockQueue<W> removeFile(long inode) {
    PerFileLockQueue<W> file = files.remove(inode);
    if (file == null) {
      return new PerFileLockQueue<>();
    }
    contended.remove(inode);
    waiting -= file.waiting().size();
    return file;
  }

  /** Drops all locks and waiters. */
  public void clear() {
    files.clear();
    contended.clear();
    waiting = 0;
  }

  private void grant(long inode, PerFileLockQueue<W> file) {
    List<W> now = file.grant(lock -> put(file, lock));
    waiting -= now.size();
    prune(inode, file);
    now.forEach(granted);
  }

  /** Removes empty entries after a grant, cancellation or unlock. */
  private void prune(long inode, PerFileLockQueue<W> file) {
    if (!file.hasWaiters()) {
      contended.remove(inode);
    }
    if (file.isEmpty()) {
      files.remove(inode);
    }
  }

  /** Returns the number of held locks plus waiters of a file. */
  public int count(long inode) {
    PerFileLockQueue<W> file = files.get(inode);
    return file == null ? 0 : file.held().size() + file.waiting().size();
  }

  /** A live view of the files that have locks. */
  public Set<Long> inodes() {
    return files.keySet();
  }

  /** Whether there are no locks and no waiters. */
  public boolean isEmpty() {
    return files.isEmpty();
  }
}

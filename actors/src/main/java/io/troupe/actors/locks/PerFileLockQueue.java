package io.troupe.actors.locks;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The held locks of one file, and its waiters in arrival order. An owner has at most one lock on
 * each byte: a new lock replaces the previous one.
 *
 * @param <W> identifies a waiter
 */
public final class PerFileLockQueue<W> {
  /** A waiter and the lock that it has requested. */
  public record BlockedRequest<W>(Lock lock, W waiter) {}

  private final List<Lock> held = new ArrayList<>();
  private final List<BlockedRequest<W>> waiting = new ArrayList<>();

  /** Returns the conflicting lock with the lowest offset. */
  public Optional<Lock> conflict(Lock wanted) {
    @Nullable Lock first = null;
    for (Lock l : held) {
      if (l.conflictsWith(wanted) && (first == null || l.start() < first.start())) {
        first = l;
      }
    }
    return Optional.ofNullable(first);
  }

  /** Returns the owners of conflicting locks. */
  List<LockOwner> blockers(Lock wanted) {
    return held.stream().filter(l -> l.conflictsWith(wanted)).map(Lock::owner).distinct().toList();
  }

  /** Whether the owner already holds a lock of the same type that covers the range. */
  public boolean has(Lock lock) {
    return held.stream()
        .anyMatch(
            l ->
                l.owner().equals(lock.owner())
                    && l.exclusive() == lock.exclusive()
                    && l.start() <= lock.start()
                    && l.end() >= lock.end());
  }

  /**
   * Sets a lock, which must not conflict, and merges it with the owner's adjacent locks of the same
   * type.
   */
  public void put(Lock lock) {
    long start = lock.start();
    long end = lock.end();
    for (Lock l : held) {
      if (l.canMergeWith(lock)) {
        start = Math.min(start, l.start());
        end = Math.max(end, l.end());
      }
    }
    remove(lock.owner(), start, end);
    held.add(lock.withRange(start, end));
  }

  /** Like {@link #put}, but does not downgrade the owner's exclusive locks. */
  public void add(Lock lock) {
    nonDowngradingParts(lock).forEach(this::put);
  }

  /** Whether the lock would downgrade one of its owner's exclusive locks to shared. */
  public boolean downgrades(Lock lock) {
    return held.stream().anyMatch(l -> l.isDowngradedBy(lock));
  }

  /** Unlocks a range for an owner. Parts of its locks outside the range remain. */
  public void remove(LockOwner owner, long start, long end) {
    List<Lock> remainders = new ArrayList<>();
    for (Iterator<Lock> i = held.iterator(); i.hasNext(); ) {
      Lock l = i.next();
      if (!l.owner().equals(owner) || !l.overlaps(start, end)) {
        continue;
      }
      i.remove();
      remainders.addAll(l.subtract(start, end));
    }
    held.addAll(remainders);
  }

  /** Whether unlocking the range would split one of the owner's locks in two. */
  public boolean splits(LockOwner owner, long start, long end) {
    return held.stream()
        .anyMatch(l -> l.owner().equals(owner) && l.start() < start && end < l.end());
  }

  public void removeByHandle(long handle) {
    held.removeIf(l -> l.handle() == handle);
  }

  /**
   * Replaces all locks of a client. They may overlap those of another one, because a client without
   * a durable session reports them under its new name before the old name ends.
   */
  void replace(long client, List<Lock> now) {
    held.removeIf(l -> l.owner().client() == client);
    now.forEach(this::put);
  }

  /** Returns the parts of a lock that downgrade no held lock. */
  private List<Lock> nonDowngradingParts(Lock lock) {
    List<Lock> parts = List.of(lock);
    for (Lock l : held) {
      if (l.isDowngradedBy(lock)) {
        parts = parts.stream().flatMap(p -> p.subtract(l.start(), l.end()).stream()).toList();
      }
    }
    return parts;
  }

  public boolean holdsAny() {
    return !held.isEmpty();
  }

  public List<Lock> held() {
    return List.copyOf(held);
  }

  // ---- waiters

  void await(Lock lock, W waiter) {
    waiting.add(new BlockedRequest<>(lock, waiter));
  }

  public List<BlockedRequest<W>> waiting() {
    return List.copyOf(waiting);
  }

  boolean hasWaiters() {
    return !waiting.isEmpty();
  }

  /** Removes and returns the matching waiters. */
  public List<W> removeWaiters(Predicate<BlockedRequest<W>> filter) {
    List<W> removed = new ArrayList<>();
    waiting.removeIf(
        w -> {
          boolean matches = filter.test(w);
          if (matches) {
            removed.add(w.waiter());
          }
          return matches;
        });
    return removed;
  }

  /**
   * Grants all waiting requests that no longer conflict. A grant may downgrade a lock, and so
   * unblock further waiters.
   *
   * @param put either {@link #put} or {@link #add}
   */
  List<W> grant(Consumer<Lock> put) {
    List<W> all = new ArrayList<>();
    List<W> some;
    do {
      some =
          removeWaiters(
              w -> {
                boolean free = conflict(w.lock()).isEmpty();
                if (free) {
                  put.accept(w.lock());
                }
                return free;
              });
      all.addAll(some);
    } while (!some.isEmpty());
    return all;
  }

  boolean isEmpty() {
    return held.isEmpty() && waiting.isEmpty();
  }
}

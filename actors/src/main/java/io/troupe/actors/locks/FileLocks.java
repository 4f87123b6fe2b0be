package io.troupe.actors.locks;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The locks of one file and who waits for one, in the order in which they came. An owner has at
 * most one lock on each byte: a new one replaces what it had there.
 *
 * @param <W> names who waits
 */
public final class FileLocks<W> {
  /** Somebody, and the lock that he waits for. */
  public record Waiting<W>(Lock lock, W who) {}

  private final List<Lock> held = new ArrayList<>();
  private final List<Waiting<W>> waiting = new ArrayList<>();

  /** The first lock in the file that stands in the way of this one. */
  public Optional<Lock> conflict(Lock wanted) {
    @Nullable Lock first = null;
    for (Lock l : held) {
      if (l.excludes(wanted) && (first == null || l.start() < first.start())) {
        first = l;
      }
    }
    return Optional.ofNullable(first);
  }

  /** Owners whose locks stand in the way. */
  List<LockOwner> blockers(Lock wanted) {
    return held.stream().filter(l -> l.excludes(wanted)).map(Lock::owner).distinct().toList();
  }

  /** Whether its owner has the same already, or more. */
  public boolean has(Lock lock) {
    return held.stream()
        .anyMatch(
            l ->
                l.owner().equals(lock.owner())
                    && l.exclusive() == lock.exclusive()
                    && l.start() <= lock.start()
                    && l.end() >= lock.end());
  }

  /** Nothing may be in its way. With what its owner has beside it of the same kind it is one. */
  public void put(Lock lock) {
    long start = lock.start();
    long end = lock.end();
    for (Lock l : held) {
      if (l.continues(lock)) {
        start = Math.min(start, l.start());
        end = Math.max(end, l.end());
      }
    }
    remove(lock.owner(), start, end);
    held.add(lock.within(start, end));
  }

  /** As {@link #put}, but what its owner has for himself stays so. */
  public void add(Lock lock) {
    outside(lock).forEach(this::put);
  }

  /** Whether others could share afterwards what its owner has for himself. */
  public boolean weakens(Lock lock) {
    return held.stream().anyMatch(l -> l.isWeakenedBy(lock));
  }

  /** What an owner has of a range goes, and stays outside of it. */
  public void remove(LockOwner owner, long start, long end) {
    List<Lock> rests = new ArrayList<>();
    for (Iterator<Lock> i = held.iterator(); i.hasNext(); ) {
      Lock l = i.next();
      if (!l.owner().equals(owner) || !l.overlaps(start, end)) {
        continue;
      }
      i.remove();
      rests.addAll(l.outside(start, end));
    }
    held.addAll(rests);
  }

  /** Whether two are left of one when its owner gives that range back. */
  public boolean splits(LockOwner owner, long start, long end) {
    return held.stream()
        .anyMatch(l -> l.owner().equals(owner) && l.start() < start && end < l.end());
  }

  public void removeOf(long handle) {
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

  /** The parts of a lock that weaken no held lock. */
  private List<Lock> outside(Lock lock) {
    List<Lock> parts = List.of(lock);
    for (Lock l : held) {
      if (l.isWeakenedBy(lock)) {
        parts = parts.stream().flatMap(p -> p.outside(l.start(), l.end()).stream()).toList();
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

  // ---- who waits

  void await(Lock lock, W who) {
    waiting.add(new Waiting<>(lock, who));
  }

  public List<Waiting<W>> waiting() {
    return List.copyOf(waiting);
  }

  boolean isAwaited() {
    return !waiting.isEmpty();
  }

  /** Those do not wait any more. */
  public List<W> giveUp(Predicate<Waiting<W>> which) {
    List<W> gone = new ArrayList<>();
    waiting.removeIf(
        w -> {
          boolean goes = which.test(w);
          if (goes) {
            gone.add(w.who());
          }
          return goes;
        });
    return gone;
  }

  /**
   * Gives locks to those that can have them now. One that is given may be less than what its owner
   * had there, and so make way for another.
   *
   * @param put one of {@link #put} and {@link #add}
   */
  List<W> grant(Consumer<Lock> put) {
    List<W> all = new ArrayList<>();
    List<W> some;
    do {
      some =
          giveUp(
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

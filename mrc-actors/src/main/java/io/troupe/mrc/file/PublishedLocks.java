package io.troupe.mrc.file;

import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.session.SessionEvent;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The immutable copy of its locks that a File publishes before each reply. Other Files search the
 * copies for deadlocks, the Volume reads them to list and revoke locks, and a File that was
 * passivated continues from its own. Thread-safe.
 */
public final class PublishedLocks {
  /**
   * One client's locks on the file.
   *
   * @param held all its locks, including the granted ones
   * @param granted the locks that it may not know about yet, by request number
   */
  public record Client(
      LockUpdate.Member member, List<Lock> held, Map<Long, Lock> granted, List<Lock> waiting) {}

  private record Copy(long version, Map<ActorRef<SessionEvent>, Client> clients) {}

  private final Set<PublishedLocks> contended;
  private final Set<MultiClientLockArbiter.LockSafetyRule> rules;
  private final AtomicLong sentVersion = new AtomicLong();
  private volatile Copy copy = new Copy(0, Map.of());

  /**
   * Creates the copy of a file without locks.
   *
   * @param contended the partition's files with waiting requests; a concurrent set
   */
  public PublishedLocks(
      Set<PublishedLocks> contended, Set<MultiClientLockArbiter.LockSafetyRule> rules) {
    this.contended = contended;
    this.rules = rules;
  }

  /** Numbers the Volume's next {@link LockUpdate}. */
  public long nextVersion() {
    return sentVersion.incrementAndGet();
  }

  /** Whether the File has applied the Volume's last update. */
  public boolean isCurrent() {
    return version() == sentVersion.get();
  }

  public Map<ActorRef<SessionEvent>, Client> clients() {
    return copy.clients();
  }

  public Stream<Lock> waiting() {
    return clients().values().stream().flatMap(c -> c.waiting().stream());
  }

  long version() {
    return copy.version();
  }

  boolean follows(MultiClientLockArbiter.LockSafetyRule rule) {
    return rules.contains(rule);
  }

  void publish(long version, Map<ActorRef<SessionEvent>, Client> clients) {
    copy = new Copy(version, Collections.unmodifiableMap(clients));
    if (waiting().findAny().isPresent()) {
      contended.add(this);
    } else {
      contended.remove(this);
    }
  }

  /**
   * Whether a holder of a conflicting lock waits for the requester, directly or indirectly. Files
   * with an update on its way are left out, since that may release a lock. A waiting client repeats
   * its request, and so finds a deadlock that was missed.
   *
   * @param own this file's present locks
   */
  boolean isDeadlock(Collection<Client> own, Lock wanted) {
    List<Collection<Client>> files = new ArrayList<>(List.of(own));
    contended.stream()
        .filter(f -> !f.equals(this) && f.isCurrent())
        .forEach(f -> files.add(f.clients().values()));
    Set<LockOwner> seen = new HashSet<>();
    Deque<LockOwner> next = new ArrayDeque<>(blockers(own, wanted));
    while (!next.isEmpty() && !seen.contains(wanted.owner())) {
      LockOwner owner = next.pop();
      if (seen.add(owner)) {
        for (Collection<Client> file : files) {
          file.stream()
              .flatMap(c -> c.waiting().stream())
              .filter(l -> l.owner().equals(owner))
              .forEach(l -> next.addAll(blockers(file, l)));
        }
      }
    }
    return seen.contains(wanted.owner());
  }

  private static List<LockOwner> blockers(Collection<Client> file, Lock wanted) {
    return file.stream()
        .flatMap(c -> c.held().stream())
        .filter(wanted::conflictsWith)
        .map(Lock::owner)
        .toList();
  }
}

package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.FileLockTable;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.PerFileLockQueue;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Arbitrates the locks of files that several clients lock. Each client reports all locks that it
 * holds and wants on a file, and the reply lists what it was granted. Late and duplicate messages
 * therefore change nothing, and a restarted Volume has the full state once every client has
 * reported.
 *
 * <p>A lock stays granted while the client still lists its request, since the reply may have been
 * lost.
 */
final class MultiClientLockArbiter {
  /**
   * The rules that ensure mutual exclusion. Only tests disable one, to verify that they detect it.
   */
  enum LockSafetyRule {
    /** A report that arrives after a newer one is ignored. */
    NEWEST_COUNTS,
    /** A client keeps a granted lock that it may not know about yet. */
    KEEP_GRANTED,
    /** No lock is granted until all clients have reported their earlier locks. */
    WAIT_FOR_ALL
  }

  private record WaitingRequest(
      ActorRef<SessionEvent> session, long inode, long requestId, Lock lock) {}

  /** One client's locks on one file. */
  private static final class ClientLockState {
    /**
     * Identifies the client among lock owners. It is the same for all files, to detect deadlocks.
     */
    final long clientId;

    /** The sequence number of the last accepted report. */
    long lastSequence;

    /** The held locks in the last report. */
    List<Lock> held = List.of();

    /** The locks granted since, by request number. */
    final Map<Long, Lock> granted = new TreeMap<>();

    final Set<Long> waiting = new HashSet<>();

    /** The number of conflicting requests since the last report. */
    long conflictCount;

    /**
     * The conflict count that triggers a request to report. It doubles, as the locks may be in use.
     */
    long wakeThreshold = INITIAL_WAKE_THRESHOLD;

    ClientLockState(long clientId, long lastSequence) {
      this.clientId = clientId;
      this.lastSequence = lastSequence;
    }

    /**
     * Combines held and granted locks. A downgrade counts only once the client has confirmed it.
     */
    PerFileLockQueue<ClientLockState> all() {
      PerFileLockQueue<ClientLockState> all = new PerFileLockQueue<>();
      held.forEach(all::put);
      granted.values().forEach(all::add);
      return all;
    }

    boolean excludesAny(List<Lock> requested) {
      PerFileLockQueue<ClientLockState> all = all();
      return requested.stream().anyMatch(lock -> all.conflict(lock.of(0)).isPresent());
    }
  }

  private static final class SharedFile {
    final Map<ActorRef<SessionEvent>, ClientLockState> clients = new LinkedHashMap<>();

    /** Whether all clients that may have held locks before this entry was created have reported. */
    boolean isSettled;
  }

  /**
   * The limit per client and file. A client checks its count before a request, and a lock inside
   * another splits that one into three.
   */
  private static final int MAX_HELD = 3 * VolumeCommand.MAX_LOCKS;

  /** A client reports its locks every few seconds. A silent one may not know that it has any. */
  private static final int INITIAL_WAKE_THRESHOLD = 8;

  private final Map<Long, SharedFile> files = new HashMap<>();
  private final FileLockTable<WaitingRequest> table = new FileLockTable<>(this::granted, false);
  private final BiConsumer<Long, ActorRef<SessionEvent>> wake;
  private final Set<LockSafetyRule> rules;

  /**
   * Creates an arbiter without locks.
   *
   * @param wake asks a client to report a file's locks again, because their state has changed
   */
  MultiClientLockArbiter(BiConsumer<Long, ActorRef<SessionEvent>> wake, Set<LockSafetyRule> rules) {
    this.wake = wake;
    this.rules = rules;
  }

  boolean has(long inode) {
    return files.containsKey(inode);
  }

  boolean has(long inode, ActorRef<SessionEvent> session) {
    SharedFile file = files.get(inode);
    return file != null && file.clients.containsKey(session);
  }

  /**
   * Applies a client's report.
   *
   * @param isSettled whether no unknown client can still report locks from before the Volume
   *     started
   * @param isBlocked whether a known client has locks that it has not reported
   * @param previousSequence the sequence number of the client's last report for any file, since it
   *     may have closed this one meanwhile
   * @param clientId the client's id, the same for all files
   */
  Result<FileLockReply> applyReport(
      VolumeCommand.TellLocks c,
      boolean isSettled,
      boolean isBlocked,
      long previousSequence,
      long clientId) {
    if (c.held().size() > MAX_HELD || c.wishes().size() > VolumeCommand.MAX_LOCKS) {
      return Result.failed(
          Errno.ENOLCK,
          "the client has too many locks on the file: more than " + VolumeCommand.MAX_LOCKS);
    }
    SharedFile known = files.get(c.inode());
    ClientLockState existing = known == null ? null : known.clients.get(c.session());
    if (c.number() <= (existing == null ? previousSequence : existing.lastSequence)
        && rules.contains(LockSafetyRule.NEWEST_COUNTS)) {
      return Result.failed(
          Errno.ESTALE, "this lock update is outdated: the client has sent a newer one");
    }
    SharedFile file = files.computeIfAbsent(c.inode(), i -> new SharedFile());
    ClientLockState client =
        file.clients.computeIfAbsent(c.session(), s -> new ClientLockState(clientId, c.number()));
    client.lastSequence = c.number();
    client.conflictCount = 0;
    file.isSettled |= isSettled || !rules.contains(LockSafetyRule.WAIT_FOR_ALL);
    Map<Long, FileLockRequest> requests = new LinkedHashMap<>();
    c.wishes().forEach(w -> requests.put(w.number(), w));
    replaceState(c, client, requests);
    return Result.ok(
        file.isSettled && !isBlocked ? answer(c, file, client, requests) : FileLockReply.UNSETTLED);
  }

  /**
   * Replaces the client's state, and frees the locks that it has released or no longer requests.
   */
  private void replaceState(
      VolumeCommand.TellLocks c, ClientLockState client, Map<Long, FileLockRequest> requests) {
    client
        .granted
        .keySet()
        .retainAll(rules.contains(LockSafetyRule.KEEP_GRANTED) ? requests.keySet() : Set.of());
    client.waiting.retainAll(requests.keySet());
    client.held = c.held().stream().map(l -> l.of(client.clientId)).toList();
    table.replace(c.inode(), client.clientId, client.all().held());
    List<WaitingRequest> unused =
        table.removeWaiters(
            c.inode(),
            t -> t.session().equals(c.session()) && !requests.containsKey(t.requestId()));
    table.grant(c.inode());
  }

  private FileLockReply answer(
      VolumeCommand.TellLocks c,
      SharedFile file,
      ClientLockState client,
      Map<Long, FileLockRequest> requests) {
    List<Long> deadlocked = new ArrayList<>();
    for (FileLockRequest w : requests.values()) {
      if (!client.granted.containsKey(w.number())) {
        Lock lock = w.lock().of(client.clientId);
        if (!grant(c, client, w, lock)) {
          deadlocked.add(w.number());
        }
        table
            .conflict(c.inode(), lock)
            .filter(l -> l.owner().client() != client.clientId)
            .ifPresent(l -> countConflict(c.inode(), file, l.owner().client()));
      }
    }
    return new FileLockReply(
        true, List.copyOf(client.granted.keySet()), List.copyOf(client.waiting), deadlocked);
  }

  /** Grants or queues a request if possible. Returns false on a deadlock. */
  private boolean grant(
      VolumeCommand.TellLocks c, ClientLockState client, FileLockRequest w, Lock lock) {
    if (client.waiting.contains(w.number())) {
      if (!table.isDeadlock(c.inode(), lock)) {
        return true;
      }
      // The deadlock was undetectable while a client had two ids.
      client.waiting.remove(w.number());
      List<WaitingRequest> unused =
          table.removeWaiters(
              c.inode(), t -> t.session().equals(c.session()) && t.requestId() == w.number());
      return false;
    }
    WaitingRequest waitingRequest = new WaitingRequest(c.session(), c.inode(), w.number(), lock);
    FileLockTable.LockResult lockResult =
        w.waits() ? table.await(c.inode(), lock, waitingRequest) : table.set(c.inode(), lock);
    switch (lockResult) {
      case GRANTED -> client.granted.put(w.number(), lock);
      case WAITS -> client.waiting.add(w.number());
      case DEADLOCK, HELD, FULL -> {}
    }
    return lockResult != FileLockTable.LockResult.DEADLOCK;
  }

  /**
   * Counts a conflict, and occasionally asks the owner to report. If the owner closed and reopened
   * the file while an earlier report was in transit, it does not know that it has locks.
   */
  private void countConflict(long inode, SharedFile file, long clientId) {
    file.clients.forEach(
        (session, client) -> {
          if (client.clientId == clientId && ++client.conflictCount >= client.wakeThreshold) {
            client.wakeThreshold *= 2;
            wake.accept(inode, session);
          }
        });
  }

  private void granted(WaitingRequest waitingRequest) {
    SharedFile file = files.get(waitingRequest.inode());
    ClientLockState client = file == null ? null : file.clients.get(waitingRequest.session());
    if (client != null) {
      client.waiting.remove(waitingRequest.requestId());
      client.granted.put(waitingRequest.requestId(), waitingRequest.lock());
      wake.accept(waitingRequest.inode(), waitingRequest.session());
    }
  }

  /** Returns a conflicting lock, if any. The client must have sent a report for the file. */
  Result<List<Lock>> find(VolumeCommand.FindLock c) {
    SharedFile file = files.get(c.inode());
    ClientLockState client = file == null ? null : file.clients.get(c.session());
    if (file == null || client == null || !file.isSettled) {
      return Result.failed(Errno.EAGAIN, "waiting for other clients to report their file locks");
    }
    return Result.ok(
        table
            .conflict(c.inode(), c.wanted().of(client.clientId))
            .map(l -> List.of(l.owner().client() == client.clientId ? l : l.elsewhere()))
            .orElse(List.of()));
  }

  /** Grants nothing to the waiters of a file until they ask again; returns their clients. */
  List<ActorRef<SessionEvent>> suspend(long inode) {
    SharedFile file = files.get(inode);
    if (file != null) {
      file.clients.values().forEach(client -> client.waiting.clear());
    }
    return table.removeWaiters(inode, t -> true).stream().map(WaitingRequest::session).toList();
  }

  /** Returns the candidates whose locks conflict with a lock that another client wants. */
  List<ActorRef<SessionEvent>> conflicting(
      long inode, List<Lock> wanted, Predicate<ActorRef<SessionEvent>> isCandidate) {
    SharedFile file = files.get(inode);
    return file == null
        ? List.of()
        : file.clients.entrySet().stream()
            .filter(e -> isCandidate.test(e.getKey()) && e.getValue().excludesAny(wanted))
            .map(Map.Entry::getKey)
            .toList();
  }

  /** Stops waiting for reports of locks from before the Volume started. */
  void settle() {
    files.forEach(
        (inode, file) -> {
          if (!file.isSettled) {
            file.isSettled = true;
            file.clients.keySet().forEach(session -> wake.accept(inode, session));
          }
        });
  }

  /**
   * Releases the locks of a client that has closed the file.
   *
   * @return whether the file is now known to have no locks
   */
  boolean leave(long inode, ActorRef<SessionEvent> session) {
    SharedFile file = files.get(inode);
    ClientLockState client = file == null ? null : file.clients.remove(session);
    if (file == null || client == null) {
      return false;
    }
    table.replace(inode, client.clientId, List.of());
    List<WaitingRequest> unused = table.removeWaiters(inode, t -> t.session().equals(session));
    table.grant(inode);
    if (file.clients.isEmpty()) {
      files.remove(inode);
    }
    return file.clients.isEmpty() && file.isSettled;
  }

  List<ClientStatus.HeldLock> heldBy(long inode, ActorRef<SessionEvent> session) {
    SharedFile file = files.get(inode);
    ClientLockState client = file == null ? null : file.clients.get(session);
    return client == null
        ? List.of()
        : client.all().held().stream()
            .map(l -> new ClientStatus.HeldLock(inode, Optional.of(l), table.waitersFor(inode, l)))
            .toList();
  }

  /** Returns the files for which a client has sent a report. */
  List<Long> filesOf(ActorRef<SessionEvent> session) {
    return files.entrySet().stream()
        .filter(e -> e.getValue().clients.containsKey(session))
        .map(Map.Entry::getKey)
        .toList();
  }
}

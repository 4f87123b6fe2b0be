package io.troupe.mrc.file;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.FileLockTable;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.PerFileLockQueue;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Arbitrates the locks of a file that several clients lock. Each client reports all locks that it
 * holds and wants, and the reply lists what it was granted. Duplicate messages therefore change
 * nothing, and after a failover the state is complete once every client has reported.
 *
 * <p>A lock stays granted while the client still lists its request, since the reply may have been
 * lost.
 */
public final class MultiClientLockArbiter {
  /**
   * The rules that ensure mutual exclusion. Only tests disable one, to verify that they detect it.
   */
  public enum LockSafetyRule {
    /** A report that arrives after a newer one is ignored. */
    NEWEST_COUNTS,
    /** A client keeps a granted lock that it may not know about yet. */
    KEEP_GRANTED,
    /** No lock is granted until all clients have reported their earlier locks. */
    WAIT_FOR_ALL
  }

  private record WaitingRequest(ClientLockState client, long requestId, Lock lock) {}

  /** One client's locks. */
  private static final class ClientLockState {
    final ActorRef<SessionEvent> session;
    final LockUpdate.Member member;

    /** The held locks in the last report, and those granted since, which downgrade none. */
    PerFileLockQueue<WaitingRequest> all = new PerFileLockQueue<>();

    /** The granted locks that the client still requests, by request number. */
    final Map<Long, Lock> granted = new TreeMap<>();

    final Map<Long, Lock> waiting = new HashMap<>();

    /** The number of conflicting requests since the last report. */
    long conflictCount;

    /**
     * The conflict count that triggers a request to report. It doubles, as the locks may be in use.
     */
    long wakeThreshold = INITIAL_WAKE_THRESHOLD;

    ClientLockState(ActorRef<SessionEvent> session, LockUpdate.Member member) {
      this.session = session;
      this.member = member;
    }

    void grant(long requestId, Lock lock) {
      waiting.remove(requestId);
      granted.put(requestId, lock);
      all.add(lock);
    }

    PublishedLocks.Client copy() {
      return new PublishedLocks.Client(
          member, all.held(), Map.copyOf(granted), List.copyOf(waiting.values()));
    }
  }

  /** A client reports its locks every few seconds. A silent one may not know that it has any. */
  private static final int INITIAL_WAKE_THRESHOLD = 8;

  private final FileId file;
  private final long inode;
  private final PublishedLocks published;
  private final Map<ActorRef<SessionEvent>, ClientLockState> clients = new LinkedHashMap<>();
  private final FileLockTable<WaitingRequest> table = new FileLockTable<>(this::granted, false);

  /** Continues with the published locks. The clients that were waiting have to ask again. */
  public MultiClientLockArbiter(FileId file, PublishedLocks published) {
    this.file = file;
    this.inode = file.inode();
    this.published = published;
    published
        .clients()
        .forEach(
            (session, copy) -> {
              ClientLockState client = new ClientLockState(session, copy.member());
              clients.put(session, client);
              client.granted.putAll(copy.granted());
              replaceHeld(client, copy.held());
              if (!copy.waiting().isEmpty()) {
                wake(session);
              }
            });
  }

  boolean publishesTo(PublishedLocks other) {
    return published.equals(other);
  }

  /** Applies an update, publishes the resulting locks, and then answers the update's request. */
  public void apply(LockUpdate update) {
    if (update.version() <= published.version()) {
      return;
    }
    dropFormerMembers(update);
    update
        .request()
        .ifPresent(
            request -> {
              if (request instanceof VolumeCommand.TellLocks c) {
                replaceState(c, Objects.requireNonNull(update.members().get(c.session())));
              }
            });
    // A member whose first report was lost on its way here may hold any lock.
    List<ActorRef<SessionEvent>> unknown =
        update.members().keySet().stream().filter(s -> !clients.containsKey(s)).toList();
    unknown.forEach(this::wake);
    if (update.suspendedAt() > published.version() || !unknown.isEmpty()) {
      cancelWaiting(_ -> true);
    }
    table.grant(inode);
    Optional<Runnable> reply =
        update.request().filter(_ -> update.mayAnswer()).map(c -> reply(c, unknown.isEmpty()));
    published.publish(update.version(), copy());
    reply.ifPresent(Runnable::run);
  }

  private Runnable reply(VolumeCommand.Asked request, boolean knowsAllLocks) {
    return switch (request) {
      case VolumeCommand.TellLocks c -> {
        FileLockReply reply = knowsAllLocks ? answer(c) : FileLockReply.UNSETTLED;
        yield () -> c.replyTo().tell(Result.ok(reply));
      }
      case VolumeCommand.FindLock c when knowsAllLocks ->
          () -> c.replyTo().tell(Result.ok(find(c)));
      default -> () -> request.refuse(Errno.EAGAIN, "a client has to report its file locks again");
    };
  }

  private Map<ActorRef<SessionEvent>, PublishedLocks.Client> copy() {
    Map<ActorRef<SessionEvent>, PublishedLocks.Client> copy = new LinkedHashMap<>();
    clients.forEach((session, client) -> copy.put(session, client.copy()));
    return copy;
  }

  private void dropFormerMembers(LockUpdate update) {
    for (ClientLockState client : List.copyOf(clients.values())) {
      if (!client.member.equals(update.members().get(client.session))) {
        clients.remove(client.session);
        table.replace(inode, client.member.clientId(), List.of());
        cancelWaiting(w -> w.client().equals(client));
      }
    }
  }

  private void cancelWaiting(Predicate<WaitingRequest> filter) {
    table.removeWaiters(inode, filter).forEach(w -> w.client().waiting.remove(w.requestId()));
  }

  /**
   * Replaces the client's state, and frees the locks that it has released or no longer requests.
   */
  private void replaceState(VolumeCommand.TellLocks c, LockUpdate.Member member) {
    ClientLockState client =
        clients.computeIfAbsent(c.session(), s -> new ClientLockState(s, member));
    Set<Long> requests =
        c.wishes().stream().map(FileLockRequest::number).collect(Collectors.toSet());
    client.conflictCount = 0;
    client
        .granted
        .keySet()
        .retainAll(published.follows(LockSafetyRule.KEEP_GRANTED) ? requests : Set.of());
    replaceHeld(client, c.held());
    cancelWaiting(w -> w.client().equals(client) && !requests.contains(w.requestId()));
  }

  private void replaceHeld(ClientLockState client, List<Lock> held) {
    client.all = new PerFileLockQueue<>();
    held.forEach(lock -> client.all.put(lock.of(client.member.clientId())));
    client.granted.values().forEach(client.all::add);
    table.replace(inode, client.member.clientId(), client.all.held());
  }

  private FileLockReply answer(VolumeCommand.TellLocks c) {
    ClientLockState client = Objects.requireNonNull(clients.get(c.session()));
    List<Long> deadlocked = new ArrayList<>();
    for (FileLockRequest w : c.wishes()) {
      if (!client.granted.containsKey(w.number())) {
        Lock lock = w.lock().of(client.member.clientId());
        if (!grant(client, w, lock)) {
          deadlocked.add(w.number());
        }
        table
            .conflict(inode, lock)
            .filter(l -> l.owner().client() != client.member.clientId())
            .ifPresent(l -> countConflict(l.owner().client()));
      }
    }
    return new FileLockReply(
        true,
        List.copyOf(client.granted.keySet()),
        List.copyOf(client.waiting.keySet()),
        deadlocked);
  }

  /** Grants or queues a request if possible. Returns false on a deadlock. */
  private boolean grant(ClientLockState client, FileLockRequest w, Lock lock) {
    if (w.waits()
        && table.conflict(inode, lock).isPresent()
        && published.isDeadlock(copy().values(), lock)) {
      cancelWaiting(t -> t.client().equals(client) && t.requestId() == w.number());
      return false;
    }
    if (!client.waiting.containsKey(w.number())) {
      WaitingRequest request = new WaitingRequest(client, w.number(), lock);
      switch (w.waits() ? table.await(inode, lock, request) : table.set(inode, lock)) {
        case GRANTED -> client.grant(w.number(), lock);
        case WAITS -> client.waiting.put(w.number(), lock);
        case DEADLOCK, HELD, FULL -> {}
      }
    }
    return true;
  }

  /**
   * Counts a conflict, and occasionally asks the owner to report. If the owner closed and reopened
   * the file while an earlier report was in transit, it does not know that it has locks.
   */
  private void countConflict(long clientId) {
    for (ClientLockState client : clients.values()) {
      if (client.member.clientId() == clientId && ++client.conflictCount >= client.wakeThreshold) {
        client.wakeThreshold *= 2;
        wake(client.session);
      }
    }
  }

  private void granted(WaitingRequest request) {
    request.client().grant(request.requestId(), request.lock());
    wake(request.client().session);
  }

  /** Asks a client to report its locks again. */
  private void wake(ActorRef<SessionEvent> session) {
    session.tell(new SessionEvent.LocksWanted(file));
  }

  /** Returns a conflicting lock, if any. */
  private List<Lock> find(VolumeCommand.FindLock c) {
    long clientId = Objects.requireNonNull(clients.get(c.session())).member.clientId();
    return table
        .conflict(inode, c.wanted().of(clientId))
        .map(l -> l.owner().client() == clientId ? l : l.elsewhere())
        .stream()
        .toList();
  }
}

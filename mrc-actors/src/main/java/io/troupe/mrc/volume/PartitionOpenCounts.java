package io.troupe.mrc.volume;

import io.troupe.actors.session.SessionEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The open counts of a partition's files, and each client's message sequence numbers. Only clients
 * with open files are watched.
 */
final class PartitionOpenCounts {
  /**
   * The number of clients without open files that are remembered, to detect their late messages.
   */
  private static final int MAX_IDLE = 10_000;

  private static final class ClientState {
    final long id;

    /** The round of the client's last report of open files; 0 before the first. */
    long round;

    final DuplicateDetectionWindow closes = new DuplicateDetectionWindow();

    /** The sequence number of the client's last accepted lock message. */
    long lastLockSequence;

    int opens;

    ClientState(long id) {
      this.id = id;
    }
  }

  private final Consumer<ActorRef<SessionEvent>> watch;
  private final Consumer<ActorRef<SessionEvent>> unwatch;
  private final Map<Long, Map<ActorRef<SessionEvent>, Integer>> files = new HashMap<>();
  private final Map<ActorRef<SessionEvent>, ClientState> clients = new HashMap<>();
  private final Map<ActorRef<SessionEvent>, ClientState> idle =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<ActorRef<SessionEvent>, ClientState> eldest) {
          return size() > MAX_IDLE;
        }
      };

  private long lastClientId;

  /**
   * Creates an empty table.
   *
   * @param watch called on a session's first open
   * @param unwatch called on its last close
   */
  PartitionOpenCounts(
      Consumer<ActorRef<SessionEvent>> watch, Consumer<ActorRef<SessionEvent>> unwatch) {

    this.watch = watch;
    this.unwatch = unwatch;
  }

  boolean isOpen(long inode) {
    return files.containsKey(inode);
  }

  int openers(long inode) {
    return opensOf(inode).size();
  }

  /** Whether no session other than the given one has the file open. */
  boolean isOpenOnlyBy(long inode, Optional<ActorRef<SessionEvent>> session) {
    Map<ActorRef<SessionEvent>, Integer> table = opensOf(inode);
    return table.isEmpty() || (table.size() == 1 && session.filter(table::containsKey).isPresent());
  }

  private Map<ActorRef<SessionEvent>, Integer> opensOf(long inode) {
    return files.getOrDefault(inode, Map.of());
  }

  boolean isHeldByAny(long inode, Predicate<ActorRef<SessionEvent>> sessionFilter) {
    return opensOf(inode).keySet().stream().anyMatch(sessionFilter);
  }

  List<Long> filesOf(ActorRef<SessionEvent> session) {
    return clients.containsKey(session)
        ? files.entrySet().stream()
            .filter(e -> e.getValue().containsKey(session))
            .map(Map.Entry::getKey)
            .toList()
        : List.of();
  }

  /** Returns the session with this actor name, if it has a file open. */
  Optional<ActorRef<SessionEvent>> session(String name) {
    return clients.keySet().stream().filter(s -> s.path().name().equals(name)).findAny();
  }

  private ClientState of(ActorRef<SessionEvent> session) {
    ClientState known = clients.get(session);
    return known == null
        ? idle.computeIfAbsent(session, s -> new ClientState(++lastClientId))
        : known;
  }

  private void count(ActorRef<SessionEvent> session, int change) {
    ClientState client = of(session);
    int before = client.opens;
    client.opens += change;
    if (before == 0 && client.opens > 0) {
      idle.remove(session);
      clients.put(session, client);
      watch.accept(session);
    } else if (before > 0 && client.opens == 0) {
      clients.remove(session);
      idle.put(session, client);
      unwatch.accept(session);
    }
  }

  void open(long inode, ActorRef<SessionEvent> session) {
    add(inode, session, 1);
  }

  private void add(long inode, ActorRef<SessionEvent> session, int opens) {
    files.computeIfAbsent(inode, i -> new HashMap<>(2)).merge(session, opens, Integer::sum);
    count(session, opens);
  }

  /**
   * Registers the round of a report of open files. A delayed report must be ignored, since the
   * session may have closed files since.
   *
   * @return whether no later round is known
   */
  boolean acceptRound(ActorRef<SessionEvent> session, long round) {
    ClientState client = of(session);
    client.round = Math.max(client.round, round);
    return client.round == round;
  }

  /** Returns a number that is unique among the sessions with open files. */
  long clientId(ActorRef<SessionEvent> session) {
    return of(session).id;
  }

  /** Returns the sequence number of the session's last accepted lock message, for any file. */
  long lastLockSequence(ActorRef<SessionEvent> session) {
    return of(session).lastLockSequence;
  }

  void lastLockSequence(ActorRef<SessionEvent> session, long number) {
    ClientState client = of(session);
    client.lastLockSequence = Math.max(client.lastLockSequence, number);
  }

  /** Marks a batch of closes as applied, and returns false if it already was. */
  boolean acceptClose(ActorRef<SessionEvent> session, long number) {
    return of(session).closes.accept(number);
  }

  /** Raises the session's open count for the file to at least the given value. */
  void atLeast(long inode, ActorRef<SessionEvent> session, int times) {
    add(inode, session, Math.max(0, times - opens(inode, session)));
  }

  int opens(long inode, ActorRef<SessionEvent> session) {
    return opensOf(inode).getOrDefault(session, 0);
  }

  /** Decrements the open count; false if the session has no open counted here. */
  boolean close(long inode, ActorRef<SessionEvent> session) {
    Map<ActorRef<SessionEvent>, Integer> table = opensOf(inode);
    if (!table.containsKey(session)) {
      return false;
    }
    table.computeIfPresent(session, (s, opens) -> opens > 1 ? opens - 1 : null);
    if (table.isEmpty()) {
      files.remove(inode);
    }
    count(session, -1);
    return true;
  }

  /** Drops all opens of an ended session, and returns the files that are no longer open. */
  List<Long> forget(ActorRef<SessionEvent> session) {
    ClientState client = clients.get(session);
    if (client == null) {
      return List.of();
    }
    count(session, -client.opens); // its message numbers stay known, in case it returns
    List<Long> free = new ArrayList<>();
    files.forEach(
        (inode, table) -> {
          table.remove(session);
          if (table.isEmpty()) {
            free.add(inode);
          }
        });
    free.forEach(files::remove);
    return free;
  }

  /** A view of the sessions that have a file open. */
  Set<ActorRef<SessionEvent>> openers() {
    return clients.keySet();
  }
}

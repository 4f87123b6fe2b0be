package io.troupe.mrc.volume;

import io.troupe.actors.session.SessionEvent;
import io.troupe.mrc.file.OpenTable;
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
 * Who has which file of a partition open, and what was heard of each client. One that has nothing
 * open is not watched.
 */
final class OpenCounts {
  /** Clients without an open file that are remembered, for what they sent and comes late. */
  private static final int MAX_IDLE = 10_000;

  private static final class Client {
    final long name;

    /** In which it told last what it has open; 0 before the first. */
    long round;

    final Seen closes = new Seen();

    /** Number of the last message about its locks that counted. */
    long locksTold;

    int opens;

    Client(long name) {
      this.name = name;
    }
  }

  private final int limit;
  private final Consumer<ActorRef<SessionEvent>> watch;
  private final Consumer<ActorRef<SessionEvent>> unwatch;
  private final Map<Long, OpenTable> files = new HashMap<>();
  private final Map<ActorRef<SessionEvent>, Client> clients = new HashMap<>();
  private final Map<ActorRef<SessionEvent>, Client> idle =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<ActorRef<SessionEvent>, Client> eldest) {
          return size() > MAX_IDLE;
        }
      };
  private int opens;
  private long names;

  /**
   * Makes an empty one.
   *
   * @param limit opens that it counts at most
   * @param watch told of a session with its first open
   * @param unwatch told of it when its last open has gone
   */
  OpenCounts(
      int limit, Consumer<ActorRef<SessionEvent>> watch, Consumer<ActorRef<SessionEvent>> unwatch) {
    this.limit = limit;
    this.watch = watch;
    this.unwatch = unwatch;
  }

  boolean isFull() {
    return opens >= limit;
  }

  /** Somebody has the file open. */
  boolean holds(long inode) {
    return files.containsKey(inode);
  }

  /** Nobody has the file open but that session, if any. */
  boolean isOnlyOf(long inode, Optional<ActorRef<SessionEvent>> session) {
    OpenTable table = files.get(inode);
    return table == null || (session.isPresent() && table.isOnlyOf(session.get()));
  }

  boolean isHeldByAny(long inode, Predicate<ActorRef<SessionEvent>> which) {
    OpenTable table = files.get(inode);
    return table != null && table.isHeldByAny(which);
  }

  List<Long> filesOf(ActorRef<SessionEvent> session) {
    return clients.containsKey(session)
        ? files.entrySet().stream()
            .filter(e -> e.getValue().holds(session))
            .map(Map.Entry::getKey)
            .toList()
        : List.of();
  }

  /** The one of that name, if it has anything open. */
  Optional<ActorRef<SessionEvent>> session(String name) {
    return clients.keySet().stream().filter(s -> s.path().name().equals(name)).findAny();
  }

  private Client of(ActorRef<SessionEvent> session) {
    Client known = clients.get(session);
    return known == null ? idle.computeIfAbsent(session, s -> new Client(++names)) : known;
  }

  private void count(ActorRef<SessionEvent> session, int change) {
    Client client = of(session);
    int before = client.opens;
    client.opens += change;
    opens += change;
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
    files.computeIfAbsent(inode, i -> new OpenTable()).open(session);
    count(session, 1);
  }

  /**
   * A session tells what it has open. What comes late is not to count: the session may have closed
   * files since.
   *
   * @return whether no later round of it is known
   */
  boolean begins(ActorRef<SessionEvent> session, long round) {
    Client client = of(session);
    client.round = Math.max(client.round, round);
    return client.round == round;
  }

  /** Another one for each session that has something open. */
  long name(ActorRef<SessionEvent> session) {
    return of(session).name;
  }

  /** Number of the last message about locks that counted, of whatever file. */
  long locksTold(ActorRef<SessionEvent> session) {
    return of(session).locksTold;
  }

  void locksTold(ActorRef<SessionEvent> session, long number) {
    Client client = of(session);
    client.locksTold = Math.max(client.locksTold, number);
  }

  /** Whether closes of that number were not carried out yet; from now on they are. */
  boolean isNew(ActorRef<SessionEvent> session, long number) {
    return of(session).closes.isNew(number);
  }

  /** The session has the file open so often, or more often; here, where that is not counted yet. */
  void atLeast(long inode, ActorRef<SessionEvent> session, int times) {
    OpenTable table = files.computeIfAbsent(inode, i -> new OpenTable());
    int before = table.opens(session);
    table.atLeast(session, times);
    count(session, table.opens(session) - before);
  }

  /** Opens that are counted here. */
  int opens(long inode, ActorRef<SessionEvent> session) {
    OpenTable table = files.get(inode);
    return table == null ? 0 : table.opens(session);
  }

  /** Takes an open back; false when none of that session is counted here. */
  boolean close(long inode, ActorRef<SessionEvent> session) {
    OpenTable table = files.get(inode);
    if (table == null || !table.holds(session)) {
      return false;
    }
    table.close(session);
    if (table.isEmpty()) {
      files.remove(inode);
    }
    count(session, -1);
    return true;
  }

  /** The session has ended, and with it all its opens; returns what nobody has open since. */
  List<Long> forget(ActorRef<SessionEvent> session) {
    Client client = clients.get(session);
    if (client == null) {
      return List.of();
    }
    count(session, -client.opens); // its message numbers stay known, in case it returns
    List<Long> free = new ArrayList<>();
    files.forEach(
        (inode, table) -> {
          table.forget(session);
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

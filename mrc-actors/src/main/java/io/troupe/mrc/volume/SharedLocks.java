package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.FileLocks;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockTable;
import io.troupe.actors.locks.LockWish;
import io.troupe.actors.locks.LocksTold;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The locks of files that several clients lock. Each of these tells all that it has of a file and
 * all that it wants, and is answered what it got. So nothing rests on one message: what comes late
 * or twice changes nothing, and who begins anew has everything when all have told once.
 *
 * <p>What a wish has got stays granted while the wish is told: the answer may not have come
 * through.
 */
final class SharedLocks {
  /**
   * What keeps two clients from having the same lock. Only tests leave one out, to see it missed.
   */
  enum Rule {
    /** What comes behind a later message is too old to count. */
    NEWEST_COUNTS,
    /** What a client was given and may not know of stays its own. */
    KEEP_GRANTED,
    /** Nobody gets any before all have told what they had. */
    WAIT_FOR_ALL
  }

  private record Ticket(ActorRef<SessionEvent> session, long inode, long wish, Lock lock) {}

  /** What is known of one client's locks of one file. */
  private static final class Client {
    /** Among the owners of locks, the same in all files: else nobody sees who waits for whom. */
    final long name;

    /** Number of the last message of it that counted. */
    long told;

    /** All that it has told that it has. */
    List<Lock> held = List.of();

    /** Wishes that were granted since, and the locks. */
    final Map<Long, Lock> granted = new TreeMap<>();

    final Set<Long> waiting = new HashSet<>();

    /** How often others have asked since for what it has. */
    long wanted;

    /** After so many it is called to tell again; rarer and rarer, since it may well know. */
    long patience = WANTED_IN_VAIN;

    Client(long name, long told) {
      this.name = name;
      this.told = told;
    }

    /** Until it tells so it may not know that it got a weaker lock than it had. */
    FileLocks<Client> all() {
      FileLocks<Client> all = new FileLocks<>();
      held.forEach(all::put);
      granted.values().forEach(all::add);
      return all;
    }

    boolean excludesAny(List<Lock> wanted) {
      FileLocks<Client> all = all();
      return wanted.stream().anyMatch(lock -> all.conflict(lock.of(0)).isPresent());
    }
  }

  private static final class SharedFile {
    final Map<ActorRef<SessionEvent>, Client> clients = new LinkedHashMap<>();

    /** All have told that may have had locks before this file was heard of. */
    boolean isSettled;
  }

  /**
   * Of one client and file. It counts before it wants one; in the midst of another that makes
   * three.
   */
  private static final int MOST_HELD = 3 * VolumeCommand.MAX_LOCKS;

  /** Who has locks tells so every few seconds. One who does not may not know that he has any. */
  private static final int WANTED_IN_VAIN = 8;

  private final Map<Long, SharedFile> files = new HashMap<>();
  private final LockTable<Ticket> table = new LockTable<>(this::granted, false);
  private final BiConsumer<Long, ActorRef<SessionEvent>> wake;
  private final Set<Rule> rules;

  /**
   * Without any.
   *
   * @param wake has a client tell again of a file: there is news for it
   */
  SharedLocks(BiConsumer<Long, ActorRef<SessionEvent>> wake, Set<Rule> rules) {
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
   * A client tells.
   *
   * @param isSettled no unknown client can still report locks from before the Volume began
   * @param isBlocked a known client has locks that it has not reported
   * @param before number of what it told last, of any file: it may have closed this one since
   * @param name the client's, in all files
   */
  Result<LocksTold> tell(
      VolumeCommand.TellLocks c, boolean isSettled, boolean isBlocked, long before, long name) {
    if (c.held().size() > MOST_HELD || c.wishes().size() > VolumeCommand.MAX_LOCKS) {
      return Result.failed(Errno.ENOLCK, "more than " + VolumeCommand.MAX_LOCKS + " locks");
    }
    SharedFile known = files.get(c.inode());
    Client told = known == null ? null : known.clients.get(c.session());
    if (c.number() <= (told == null ? before : told.told) && rules.contains(Rule.NEWEST_COUNTS)) {
      return Result.failed(Errno.ESTALE, "the client has told more since");
    }
    SharedFile file = files.computeIfAbsent(c.inode(), i -> new SharedFile());
    Client client = file.clients.computeIfAbsent(c.session(), s -> new Client(name, c.number()));
    client.told = c.number();
    client.wanted = 0;
    file.isSettled |= isSettled || !rules.contains(Rule.WAIT_FOR_ALL);
    Map<Long, LockWish> wishes = new LinkedHashMap<>();
    c.wishes().forEach(w -> wishes.put(w.number(), w));
    takeOver(c, client, wishes);
    return Result.ok(
        file.isSettled && !isBlocked ? answer(c, file, client, wishes) : LocksTold.UNSETTLED);
  }

  /** What the client has given back, and does not want any more, is free for others. */
  private void takeOver(VolumeCommand.TellLocks c, Client client, Map<Long, LockWish> wishes) {
    client
        .granted
        .keySet()
        .retainAll(rules.contains(Rule.KEEP_GRANTED) ? wishes.keySet() : Set.of());
    client.waiting.retainAll(wishes.keySet());
    client.held = c.held().stream().map(l -> l.of(client.name)).toList();
    table.replace(c.inode(), client.name, client.all().held());
    List<Ticket> unused =
        table.giveUp(
            c.inode(), t -> t.session().equals(c.session()) && !wishes.containsKey(t.wish()));
    table.grant(c.inode());
  }

  private LocksTold answer(
      VolumeCommand.TellLocks c, SharedFile file, Client client, Map<Long, LockWish> wishes) {
    List<Long> deadlocked = new ArrayList<>();
    for (LockWish w : wishes.values()) {
      if (!client.granted.containsKey(w.number())) {
        Lock lock = w.lock().of(client.name);
        if (!grant(c, client, w, lock)) {
          deadlocked.add(w.number());
        }
        table
            .conflict(c.inode(), lock)
            .filter(l -> l.owner().client() != client.name)
            .ifPresent(l -> wanted(c.inode(), file, l.owner().client()));
      }
    }
    return new LocksTold(
        true, List.copyOf(client.granted.keySet()), List.copyOf(client.waiting), deadlocked);
  }

  /** False where the client would wait for ever. */
  private boolean grant(VolumeCommand.TellLocks c, Client client, LockWish w, Lock lock) {
    if (client.waiting.contains(w.number())) {
      if (!table.isDeadlock(c.inode(), lock)) {
        return true;
      }
      // As long as a client had two names it was not seen.
      client.waiting.remove(w.number());
      List<Ticket> unused =
          table.giveUp(c.inode(), t -> t.session().equals(c.session()) && t.wish() == w.number());
      return false;
    }
    Ticket ticket = new Ticket(c.session(), c.inode(), w.number(), lock);
    LockTable.Answer answer =
        w.waits() ? table.await(c.inode(), lock, ticket) : table.set(c.inode(), lock);
    switch (answer) {
      case GRANTED -> client.granted.put(w.number(), lock);
      case WAITS -> client.waiting.add(w.number());
      case DEADLOCK, HELD, FULL -> {}
    }
    return answer != LockTable.Answer.DEADLOCK;
  }

  /**
   * Somebody would like to have what a client has. That may have closed the file and opened it
   * again while an earlier message of it was on its way: then it does not know that it has locks.
   */
  private void wanted(long inode, SharedFile file, long name) {
    file.clients.forEach(
        (session, client) -> {
          if (client.name == name && ++client.wanted >= client.patience) {
            client.patience *= 2;
            wake.accept(inode, session);
          }
        });
  }

  private void granted(Ticket ticket) {
    SharedFile file = files.get(ticket.inode());
    Client client = file == null ? null : file.clients.get(ticket.session());
    if (client != null) {
      client.waiting.remove(ticket.wish());
      client.granted.put(ticket.wish(), ticket.lock());
      wake.accept(ticket.inode(), ticket.session());
    }
  }

  /** What keeps a client from a lock; of one that has told something of the file. */
  Result<List<Lock>> find(VolumeCommand.FindLock c) {
    SharedFile file = files.get(c.inode());
    Client client = file == null ? null : file.clients.get(c.session());
    if (file == null || client == null || !file.isSettled) {
      return Result.failed(Errno.EAGAIN, "others have still to tell what locks they have");
    }
    return Result.ok(
        table
            .conflict(c.inode(), c.wanted().of(client.name))
            .map(l -> List.of(l.owner().client() == client.name ? l : l.elsewhere()))
            .orElse(List.of()));
  }

  /** Grants nothing to the waiters of a file until they ask again; returns their clients. */
  List<ActorRef<SessionEvent>> suspend(long inode) {
    SharedFile file = files.get(inode);
    if (file != null) {
      file.clients.values().forEach(client -> client.waiting.clear());
    }
    return table.giveUp(inode, t -> true).stream().map(Ticket::session).toList();
  }

  /** Those of the candidates whose locks conflict with a lock that another client wants. */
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

  /** Nobody has anything to tell any more that he had before the partition began. */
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
   * A client has closed a file.
   *
   * @return whether nobody has locks of it any more
   */
  boolean leave(long inode, ActorRef<SessionEvent> session) {
    SharedFile file = files.get(inode);
    Client client = file == null ? null : file.clients.remove(session);
    if (file == null || client == null) {
      return false;
    }
    table.replace(inode, client.name, List.of());
    List<Ticket> unused = table.giveUp(inode, t -> t.session().equals(session));
    table.grant(inode);
    if (file.clients.isEmpty()) {
      files.remove(inode);
    }
    return file.clients.isEmpty() && file.isSettled;
  }

  /** Of which a client has told something. */
  List<Long> filesOf(ActorRef<SessionEvent> session) {
    return files.entrySet().stream()
        .filter(e -> e.getValue().clients.containsKey(session))
        .map(Map.Entry::getKey)
        .toList();
  }
}

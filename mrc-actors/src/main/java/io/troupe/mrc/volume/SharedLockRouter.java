package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.file.LockUpdate;
import io.troupe.mrc.file.MultiClientLockArbiter.LockSafetyRule;
import io.troupe.mrc.file.PublishedLocks;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Passes the requests for locks that several clients share to their Files, which arbitrate them.
 * The Volume keeps only which sessions take part, since that ends with their opens.
 */
final class SharedLockRouter {
  /**
   * The limit per client and file. A client checks its count before a request, and a lock inside
   * another splits that one into three.
   */
  private static final int MAX_HELD = 3 * VolumeCommand.MAX_LOCKS;

  private final class SharedFile {
    final PublishedLocks locks = new PublishedLocks(contended, rules);
    final Map<ActorRef<SessionEvent>, LockUpdate.Member> members = new LinkedHashMap<>();

    /** The sequence number of each member's last accepted report. */
    final Map<ActorRef<SessionEvent>, Long> sequences = new HashMap<>();

    long version;
    long suspendedAt;

    /** Whether all clients that may have held locks before this entry was created have reported. */
    boolean isSettled;

    void send(long inode, Optional<VolumeCommand.Asked> request, boolean mayAnswer) {
      version = locks.nextVersion();
      tellFile.accept(
          inode,
          new LockUpdate(
              locks, version, new LinkedHashMap<>(members), suspendedAt, request, mayAnswer));
    }

    /** Returns empty if the File has not received the member's first report. */
    Optional<PublishedLocks.Client> locksOf(ActorRef<SessionEvent> session) {
      return Optional.ofNullable(locks.clients().get(session))
          .filter(c -> c.member().equals(members.get(session)));
    }

    boolean mayExclude(ActorRef<SessionEvent> session, Lock wanted) {
      return locksOf(session)
          .map(c -> c.held().stream().anyMatch(wanted.of(0)::conflictsWith))
          .orElse(true);
    }

    boolean mayWait(ActorRef<SessionEvent> session) {
      return !locks.isCurrent() || locksOf(session).filter(c -> !c.waiting().isEmpty()).isPresent();
    }
  }

  private final Map<Long, SharedFile> files = new HashMap<>();
  private final Set<PublishedLocks> contended = ConcurrentHashMap.newKeySet();
  private final BiConsumer<Long, LockUpdate> tellFile;
  private final Set<LockSafetyRule> rules;

  SharedLockRouter(BiConsumer<Long, LockUpdate> tellFile, Set<LockSafetyRule> rules) {
    this.tellFile = tellFile;
    this.rules = rules;
  }

  boolean has(long inode) {
    return files.containsKey(inode);
  }

  boolean has(long inode, ActorRef<SessionEvent> session) {
    SharedFile file = files.get(inode);
    return file != null && file.members.containsKey(session);
  }

  /**
   * Passes a client's report on.
   *
   * @param isSettled whether no unknown client can still report locks from before the Volume
   *     started
   * @param isBlocked whether a known client has locks that it has not reported
   * @param previousSequence the sequence number of the client's last report for any file, since it
   *     may have closed this one meanwhile
   * @return whether the File answers it
   */
  Result<Boolean> report(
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
    SharedFile file = Objects.requireNonNullElseGet(files.get(c.inode()), SharedFile::new);
    if (c.number() <= file.sequences.getOrDefault(c.session(), previousSequence)
        && rules.contains(LockSafetyRule.NEWEST_COUNTS)) {
      return Result.failed(
          Errno.ESTALE, "this lock update is outdated: the client has sent a newer one");
    }
    files.put(c.inode(), file);
    file.members.putIfAbsent(c.session(), new LockUpdate.Member(clientId, file.version));
    file.sequences.put(c.session(), c.number());
    file.isSettled |= isSettled || !rules.contains(LockSafetyRule.WAIT_FOR_ALL);
    boolean mayAnswer = file.isSettled && !isBlocked;
    file.send(c.inode(), Optional.of(c), mayAnswer);
    return Result.ok(mayAnswer);
  }

  /** Passes a query on. The client must have sent a report for the file. */
  void find(VolumeCommand.FindLock c) {
    SharedFile file = files.get(c.inode());
    if (file != null && file.isSettled && file.members.containsKey(c.session())) {
      file.send(c.inode(), Optional.of(c), true);
    } else {
      c.refuse(Errno.EAGAIN, "waiting for other clients to report their file locks");
    }
  }

  /** Has a File grant nothing to its waiters until they ask again; returns their clients. */
  List<ActorRef<SessionEvent>> suspend(long inode) {
    SharedFile file = files.get(inode);
    if (file == null) {
      return List.of();
    }
    List<ActorRef<SessionEvent>> waiting =
        file.members.keySet().stream().filter(file::mayWait).toList();
    file.suspendedAt = file.version + 1;
    file.send(inode, Optional.empty(), false);
    return waiting;
  }

  /** Returns the candidates whose locks may conflict with a lock that another client wants. */
  List<ActorRef<SessionEvent>> conflicting(
      long inode, List<Lock> wanted, Predicate<ActorRef<SessionEvent>> isCandidate) {
    SharedFile file = files.get(inode);
    return file == null
        ? List.of()
        : file.members.keySet().stream()
            .filter(
                s -> isCandidate.test(s) && wanted.stream().anyMatch(l -> file.mayExclude(s, l)))
            .toList();
  }

  /** Stops waiting for reports of locks from before the Volume started. */
  void settle(BiConsumer<Long, ActorRef<SessionEvent>> wake) {
    files.forEach(
        (inode, file) -> {
          if (!file.isSettled) {
            file.isSettled = true;
            file.members.keySet().forEach(session -> wake.accept(inode, session));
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
    if (file == null || file.members.remove(session) == null) {
      return false;
    }
    file.sequences.remove(session);
    file.send(inode, Optional.empty(), false);
    if (file.members.isEmpty()) {
      files.remove(inode);
      contended.remove(file.locks);
    }
    return file.members.isEmpty() && file.isSettled;
  }

  /** Describes a member's locks. */
  List<ClientStatus.HeldLock> heldBy(long inode, ActorRef<SessionEvent> session) {
    SharedFile file = Objects.requireNonNull(files.get(inode));
    return file.locksOf(session)
        .map(
            c ->
                c.held().stream()
                    .map(
                        l ->
                            new ClientStatus.HeldLock(
                                inode,
                                Optional.of(l),
                                (int) file.locks.waiting().filter(l::conflictsWith).count()))
                    .toList())
        .orElse(List.of(new ClientStatus.HeldLock(inode, Optional.empty(), 0)));
  }

  /** Returns the files for which a client has sent a report. */
  List<Long> filesOf(ActorRef<SessionEvent> session) {
    return files.keySet().stream().filter(inode -> has(inode, session)).toList();
  }
}

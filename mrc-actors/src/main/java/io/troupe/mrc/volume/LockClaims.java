package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockWish;
import io.troupe.actors.locks.LocksTold;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Decides who arbitrates each file's locks. One client at a time may claim them and grant them
 * locally while it has the file open; two could grant the same lock. When a second client wants a
 * lock, the first reports its state, and {@link SharedLocks} arbitrates from then on.
 */
final class LockClaims {
  /** Marks the files locked by clients without a durable session, for the grace period. */
  interface Notes {
    boolean has(long inode);

    /** Writes a marker, and continues when it is durable. */
    void add(long inode, Consumer<Result<Done>> then);

    /** Removes the marker, unless the file is locked again by then. */
    void remove(long inode);
  }

  private final PartitionId partition;
  private final OpenCounts openCounts;
  private final Grace grace;
  private final LongPredicate entityMayKnow;
  private final Notes notes;
  private final LockSessions sessions;

  /**
   * The clients that arbitrate a file's locks locally, and whether each can share them. After a
   * takeover a file can have several, and none grants a lock until the others have reported.
   */
  private final Map<Long, Map<ActorRef<SessionEvent>, Boolean>> claims = new HashMap<>();

  private final SharedLocks shared;

  /** The sessions to wake when a file's claimant has reported its locks. */
  private final Map<Long, Set<ActorRef<SessionEvent>>> asking = new HashMap<>();

  /**
   * Creates a coordinator without claims.
   *
   * @param notes creates the marker store, given a test of whether a file is locked now
   * @param entityMayKnow whether a file's entity may count its opens
   */
  LockClaims(
      PartitionId partition,
      Function<LongPredicate, Notes> notes,
      OpenCounts openCounts,
      LockSessions sessions,
      Grace grace,
      LongPredicate entityMayKnow) {
    this(
        partition,
        notes,
        openCounts,
        sessions,
        grace,
        entityMayKnow,
        EnumSet.allOf(SharedLocks.Rule.class));
  }

  LockClaims(
      PartitionId partition,
      Function<LongPredicate, Notes> notes,
      OpenCounts openCounts,
      LockSessions sessions,
      Grace grace,
      LongPredicate entityMayKnow,
      Set<SharedLocks.Rule> rules) {
    this.partition = partition;
    this.openCounts = openCounts;
    this.sessions = sessions;
    this.grace = grace;
    this.entityMayKnow = entityMayKnow;
    this.shared = new SharedLocks(this::wake, rules);
    this.notes = notes.apply(this::isLocked);
  }

  private Map<ActorRef<SessionEvent>, Boolean> claimsOf(long inode) {
    return claims.getOrDefault(inode, Map.of());
  }

  private boolean hasClaim(long inode, ActorRef<SessionEvent> session) {
    return claimsOf(inode).containsKey(session);
  }

  private void addClaim(long inode, ActorRef<SessionEvent> session, boolean shares) {
    claims.computeIfAbsent(inode, i -> new LinkedHashMap<>()).put(session, shares);
    sessions.locksReported(inode, session);
  }

  private boolean removeClaim(long inode, ActorRef<SessionEvent> session) {
    boolean had = hasClaim(inode, session);
    if (had) {
      claimsOf(inode).remove(session);
      claims.remove(inode, Map.of());
    }
    return had;
  }

  private List<ActorRef<SessionEvent>> otherClaimants(long inode, ActorRef<SessionEvent> session) {
    return claimsOf(inode).keySet().stream().filter(s -> !s.equals(session)).toList();
  }

  /** Whether another client may have locks on the file that are not known here. */
  private boolean isBlocked(long inode, ActorRef<SessionEvent> session) {
    return !otherClaimants(inode, session).isEmpty()
        || sessions.isReservedForOthers(inode, session);
  }

  private boolean isLocked(long inode) {
    return claims.containsKey(inode) || shared.has(inode);
  }

  private boolean isDurable(ActorRef<SessionEvent> session) {
    return sessions.epoch(session) != 0;
  }

  /** Sends a best-effort notification. A waiting client also retries periodically. */
  private void wake(long inode, ActorRef<SessionEvent> session) {
    session.tell(new SessionEvent.LocksWanted(new FileId(partition.volume(), inode)));
  }

  void claim(VolumeCommand.ClaimLocks c, Consumer<Result<Done>> answer) {
    long inode = c.inode();
    ActorRef<SessionEvent> session = c.session();
    if (c.epoch() != sessions.epoch(session)) {
      answer.accept(outdated());
    } else if (mayBeLocked(inode)
        && (!isLocked(inode) || (isDurable(session) && hasClaim(inode, session)))) {
      answer.accept(
          Result.failed(Errno.EAGAIN, "another client may still report locks on file " + inode));
    } else if (openCounts.opens(inode, session) == 0) {
      answer.accept(notOpen(inode));
    } else if (sessions.revokeOverdue(inode, otherClaimants(inode, session))) {
      answer.accept(Result.failed(Errno.EAGAIN, "locks on file " + inode + " are being revoked"));
    } else if (shared.has(inode) || isBlocked(inode, session)) {
      answer.accept(claimNoted(c));
    } else {
      noted(
          inode,
          session,
          noted -> answer.accept(noted instanceof Result.Ok<Done> ? claimNoted(c) : noted));
    }
  }

  private static <T> Result<T> outdated() {
    return Result.failed(Errno.EAGAIN, "the client has to renew its session first");
  }

  /** Whether a client without a durable session may hold locks from before this Volume started. */
  private boolean mayBeLocked(long inode) {
    return !grace.isOverFor(inode) && notes.has(inode);
  }

  /** Continues once it is durably recorded that the session may hold locks on the file. */
  private void noted(long inode, ActorRef<SessionEvent> session, Consumer<Result<Done>> then) {
    if (isDurable(session)) {
      sessions.recordLocks(inode, session, then);
    } else if (hasClaim(inode, session) || shared.has(inode, session)) {
      then.accept(Result.ok(Done.DONE));
    } else {
      boolean isOld = notes.has(inode);
      notes.add(
          inode,
          noted -> {
            then.accept(isDurable(session) ? outdated() : noted);
            if (!isLocked(inode) && !isOld) {
              notes.remove(inode);
            }
          });
    }
  }

  /** Revalidates the claim, since the state may have changed during the commit, and grants it. */
  private Result<Done> claimNoted(VolumeCommand.ClaimLocks c) {
    long inode = c.inode();
    if (openCounts.opens(inode, c.session()) == 0) {
      return notOpen(inode);
    }
    if (shared.has(inode) || isBlocked(inode, c.session())) {
      return Result.failed(Errno.ENOLCK, "another client holds locks on file " + inode);
    }
    addClaim(inode, c.session(), c.shares());
    openCounts.locksTold(c.session(), c.number());
    return Result.ok(Done.DONE);
  }

  private <T> Result<T> notOpen(long inode) {
    return entityMayKnow.test(inode)
        ? Result.failed(Errno.ENOLCK, "too many files are open to lock file " + inode)
        : Result.failed(Errno.EAGAIN, "the client has not yet reported the file as open");
  }

  // ---- files that several clients lock

  /** Returns the error if the session's lock requests for this file must be refused. */
  private <T> Optional<Result<T>> refusal(long inode, ActorRef<SessionEvent> session) {
    if (openCounts.opens(inode, session) == 0) {
      return Optional.of(notOpen(inode));
    }
    return hasClaim(inode, session) || !claimsOf(inode).containsValue(false)
        ? Optional.empty()
        : Optional.of(
            Result.failed(
                Errno.ENOLCK, "a client of an earlier version holds locks on file " + inode));
  }

  /** Revokes the locks of overdue sessions that conflict with the wanted ones, or may do so. */
  private void makeWay(long inode, ActorRef<SessionEvent> session, List<Lock> wanted) {
    if (!wanted.isEmpty() && !sessions.isOverdue(session)) {
      List<ActorRef<SessionEvent>> owners = new ArrayList<>(otherClaimants(inode, session));
      owners.addAll(shared.conflicting(inode, wanted, sessions::isOverdue));
      sessions.revokeOverdue(inode, owners);
    }
  }

  void tell(VolumeCommand.TellLocks c) {
    long inode = c.inode();
    ActorRef<SessionEvent> session = c.session();
    Optional<Result<LocksTold>> refusal =
        c.epoch() == sessions.epoch(session) ? refusal(inode, session) : Optional.of(outdated());
    if (refusal.isPresent()) {
      c.replyTo().tell(refusal.get());
      return;
    }
    makeWay(inode, session, c.wishes().stream().map(LockWish::lock).toList());
    // A client without a durable session claims only files on which no other client has locks.
    boolean wasAlone = !isDurable(session) && hasClaim(inode, session);
    boolean isSettled = wasAlone || !mayBeLocked(inode);
    noted(
        inode,
        session,
        noted ->
            c.replyTo()
                .tell(noted instanceof Result.Failed<Done> f ? f.as() : tellNoted(c, isSettled)));
  }

  /**
   * Applies a client's lock report once the file is recorded as locked.
   *
   * @param isSettled whether all clients that may have held locks earlier have reported
   */
  private Result<LocksTold> tellNoted(VolumeCommand.TellLocks c, boolean isSettled) {
    long inode = c.inode();
    ActorRef<SessionEvent> session = c.session();
    if (openCounts.opens(inode, session) == 0) {
      return notOpen(inode);
    }
    boolean isBlocked = isBlocked(inode, session);
    if (isBlocked
        && c.held().isEmpty()
        && !hasClaim(inode, session)
        && !shared.has(inode, session)) {
      sessions.locksReported(inode, session);
      return Result.ok(blocked(c)); // a claimant with too many locks to share can still add some
    }
    Result<LocksTold> told =
        shared.tell(
            c, isSettled, isBlocked, openCounts.locksTold(session), openCounts.name(session));
    if (told instanceof Result.Failed<LocksTold>) {
      return told;
    }
    openCounts.locksTold(session, c.number());
    sessions.locksReported(inode, session);
    if (removeClaim(inode, session)) {
      wakeAsking(inode);
    }
    return isBlocked ? Result.ok(blocked(c)) : told;
  }

  /** Asks the claimants to report. A silent one counts as holding the whole file. */
  private LocksTold blocked(VolumeCommand.TellLocks c) {
    List<ActorRef<SessionEvent>> claimants = otherClaimants(c.inode(), c.session());
    wakeLater(c.inode(), c.session());
    claimants.forEach(claimant -> wake(c.inode(), claimant));
    if (!sessions.awaitsSilent(c.inode(), claimants)) {
      return LocksTold.UNSETTLED;
    }
    List<Long> waiting = c.wishes().stream().filter(LockWish::waits).map(LockWish::number).toList();
    return new LocksTold(true, List.of(), waiting, List.of());
  }

  private void wakeLater(long inode, ActorRef<SessionEvent> session) {
    asking.computeIfAbsent(inode, i -> new LinkedHashSet<>()).add(session);
  }

  /** A claim or a reservation of the file has ended. */
  void wakeAsking(long inode) {
    Set<ActorRef<SessionEvent>> waiting = asking.remove(inode);
    if (waiting != null) {
      waiting.forEach(session -> wake(inode, session));
    }
  }

  void find(VolumeCommand.FindLock c) {
    Optional<Result<List<Lock>>> refusal = refusal(c.inode(), c.session());
    c.replyTo().tell(refusal.orElseGet(() -> conflict(c)));
  }

  private Result<List<Lock>> conflict(VolumeCommand.FindLock c) {
    makeWay(c.inode(), c.session(), List.of(c.wanted()));
    if (!isBlocked(c.inode(), c.session())) {
      return shared.find(c);
    }
    return sessions.awaitsSilent(c.inode(), otherClaimants(c.inode(), c.session()))
        ? Result.ok(List.of(new Lock(c.wanted().owner(), 0, true, 0, Long.MAX_VALUE, 0)))
        : Result.failed(Errno.EAGAIN, "another client has yet to report its locks");
  }

  /** Ends the grace period. Clients that have not reported hold no locks. */
  void graceOver() {
    shared.settle();
  }

  // ---- reopens, closes and ended sessions

  /**
   * Restores a claim that a session reports after a restart. If other clients have already reported
   * locks, the session is asked for its own as soon as one of them needs to know.
   */
  void reopened(long inode, ActorRef<SessionEvent> session, boolean shares) {
    // already recorded, unless an older version granted the claim
    noted(inode, session, noted -> {});
    suspend(inode);
    addClaim(inode, session, shares);
  }

  private void suspend(long inode) {
    shared.suspend(inode).forEach(waiter -> wakeLater(inode, waiter));
  }

  /** The session's locks on the file are released, or replaced by a reservation. */
  void closed(long inode, ActorRef<SessionEvent> session) {
    if (!isLocked(inode)) {
      return;
    }
    if (sessions.areLocksReserved(inode)) {
      suspend(inode);
    }
    boolean wasAlone = removeClaim(inode, session);
    boolean wasLast = shared.leave(inode, session);
    boolean isKnownFree = wasLast || (wasAlone && !(isDurable(session) && mayBeLocked(inode)));
    if (isKnownFree && !isLocked(inode)) {
      notes.remove(inode);
    }
    wakeAsking(inode);
  }

  /** The session has ended. */
  void forget(ActorRef<SessionEvent> session) {
    List<Long> claimed = claims.keySet().stream().filter(i -> hasClaim(i, session)).toList();
    claimed.forEach(inode -> closed(inode, session));
    shared.filesOf(session).forEach(inode -> closed(inode, session));
  }
}

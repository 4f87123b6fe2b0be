package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.file.LockUpdate;
import io.troupe.mrc.file.MultiClientLockArbiter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Decides who arbitrates each file's locks. One client at a time may claim them and grant them
 * locally while it has the file open; two could grant the same lock. When a second client wants a
 * lock, the first reports its state, and the File entity arbitrates from then on.
 */
final class FileLockCoordinator {
  /** Marks the files locked by clients without a durable session, for the grace period. */
  interface LockMarkers {
    boolean has(long inode);

    /** Writes a marker, and continues when it is durable. */
    void add(long inode, Consumer<Result<Done>> then);

    /** Removes the marker, unless the file is locked again by then. */
    void remove(long inode);
  }

  private final PartitionId partition;
  private final PartitionOpenCounts openCounts;
  private final ReopenGracePeriod grace;

  private final LockMarkers markers;
  private final LockSessionOperations sessions;

  /**
   * The clients that arbitrate a file's locks locally, and whether each can share them. After a
   * takeover a file can have several, and none grants a lock until the others have reported.
   */
  private final Map<Long, Map<ActorRef<SessionEvent>, Boolean>> claims = new HashMap<>();

  private final SharedLockRouter shared;

  /** The sessions to wake when a file's claimant has reported its locks. */
  private final Map<Long, Set<ActorRef<SessionEvent>>> waiters = new HashMap<>();

  /**
   * Creates a coordinator without claims.
   *
   * @param markers creates the marker store, given a test of whether a file is locked now
   * @param tellFile sends an update to a file's entity
   */
  FileLockCoordinator(
      PartitionId partition,
      Function<LongPredicate, LockMarkers> markers,
      PartitionOpenCounts openCounts,
      LockSessionOperations sessions,
      ReopenGracePeriod grace,
      BiConsumer<Long, LockUpdate> tellFile,
      Set<MultiClientLockArbiter.LockSafetyRule> rules) {
    this.partition = partition;
    this.openCounts = openCounts;
    this.sessions = sessions;
    this.grace = grace;

    this.shared = new SharedLockRouter(tellFile, rules);
    this.markers = markers.apply(this::isLocked);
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
    boolean wasClaimed = hasClaim(inode, session);
    if (wasClaimed) {
      claimsOf(inode).remove(session);
      claims.remove(inode, Map.of());
    }
    return wasClaimed;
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
      answer.accept(staleEpoch());
    } else if (mayBeLocked(inode)
        && (!isLocked(inode) || (isDurable(session) && hasClaim(inode, session)))) {
      answer.accept(
          Result.failed(
              Errno.EAGAIN,
              "lock recovery is in progress: another client may still reclaim locks on file "
                  + inode));
    } else if (openCounts.opens(inode, session) == 0) {
      answer.accept(notOpen());
    } else if (sessions.revokeOverdue(inode, otherClaimants(inode, session))) {
      answer.accept(Result.failed(Errno.EAGAIN, "locks on file " + inode + " are being revoked"));
    } else if (shared.has(inode) || isBlocked(inode, session)) {
      answer.accept(grantClaim(c));
    } else {
      afterLockRecorded(
          inode,
          session,
          recorded ->
              answer.accept(recorded instanceof Result.Ok<Done> ? grantClaim(c) : recorded));
    }
  }

  private static <T> Result<T> staleEpoch() {
    return Result.failed(Errno.EAGAIN, "the client has to renew its session first");
  }

  /** Whether a client without a durable session may hold locks from before this Volume started. */
  private boolean mayBeLocked(long inode) {
    return !grace.isOverFor(inode) && markers.has(inode);
  }

  /** Continues once it is durably recorded that the session may hold locks on the file. */
  private void afterLockRecorded(
      long inode, ActorRef<SessionEvent> session, Consumer<Result<Done>> then) {
    if (isDurable(session)) {
      sessions.recordLocks(inode, session, then);
    } else if (hasClaim(inode, session) || shared.has(inode, session)) {
      then.accept(Result.ok(Done.DONE));
    } else {
      boolean isOld = markers.has(inode);
      markers.add(
          inode,
          recorded -> {
            then.accept(isDurable(session) ? staleEpoch() : recorded);
            if (!isLocked(inode) && !isOld) {
              markers.remove(inode);
            }
          });
    }
  }

  /** Revalidates the claim, since the state may have changed during the commit, and grants it. */
  private Result<Done> grantClaim(VolumeCommand.ClaimLocks c) {
    long inode = c.inode();
    if (openCounts.opens(inode, c.session()) == 0) {
      return notOpen();
    }
    if (shared.has(inode) || isBlocked(inode, c.session())) {
      return Result.failed(Errno.ENOLCK, "another client holds locks on file " + inode);
    }
    addClaim(inode, c.session(), c.shares());
    openCounts.lastLockSequence(c.session(), c.number());
    return Result.ok(Done.DONE);
  }

  private static <T> Result<T> notOpen() {
    return Result.failed(Errno.EAGAIN, "the client has not yet reported the file as open");
  }

  // ---- files that several clients lock

  /** Returns the error if the session's lock requests for this file must be refused. */
  private <T> Optional<Result<T>> refusal(long inode, ActorRef<SessionEvent> session) {
    if (openCounts.opens(inode, session) == 0) {
      return Optional.of(notOpen());
    }
    return hasClaim(inode, session) || !claimsOf(inode).containsValue(false)
        ? Optional.empty()
        : Optional.of(
            Result.failed(
                Errno.ENOLCK,
                "a client that runs an older Troupe release holds locks on file " + inode));
  }

  /** Revokes the locks of overdue sessions that conflict with the wanted ones, or may do so. */
  private void revokeOverdueConflicts(
      long inode, ActorRef<SessionEvent> session, List<Lock> wanted) {
    if (!wanted.isEmpty() && !sessions.isOverdue(session)) {
      List<ActorRef<SessionEvent>> owners = new ArrayList<>(otherClaimants(inode, session));
      owners.addAll(shared.conflicting(inode, wanted, sessions::isOverdue));
      sessions.revokeOverdue(inode, owners);
    }
  }

  void handleReport(VolumeCommand.TellLocks c) {
    long inode = c.inode();
    ActorRef<SessionEvent> session = c.session();
    Optional<Result<FileLockReply>> refusal =
        c.epoch() == sessions.epoch(session) ? refusal(inode, session) : Optional.of(staleEpoch());
    if (refusal.isPresent()) {
      c.replyTo().tell(refusal.get());
      return;
    }
    revokeOverdueConflicts(inode, session, c.wishes().stream().map(FileLockRequest::lock).toList());
    // A client without a durable session claims only files on which no other client has locks.
    boolean hadClaim = !isDurable(session) && hasClaim(inode, session);
    boolean isSettled = hadClaim || !mayBeLocked(inode);
    afterLockRecorded(
        inode,
        session,
        recorded -> {
          if (recorded instanceof Result.Failed<Done> f) {
            c.replyTo().tell(f.as());
          } else {
            applyReport(c, isSettled).ifPresent(c.replyTo()::tell);
          }
        });
  }

  /**
   * Applies a client's lock report once the file is recorded as locked.
   *
   * @param isSettled whether all clients that may have held locks earlier have reported
   * @return the reply; empty if the File sends it
   */
  private Optional<Result<FileLockReply>> applyReport(
      VolumeCommand.TellLocks c, boolean isSettled) {
    long inode = c.inode();
    ActorRef<SessionEvent> session = c.session();
    if (openCounts.opens(inode, session) == 0) {
      return Optional.of(notOpen());
    }
    boolean isBlocked = isBlocked(inode, session);
    if (isBlocked
        && c.held().isEmpty()
        && !hasClaim(inode, session)
        && !shared.has(inode, session)) {
      sessions.locksReported(inode, session);
      // A claimant with too many locks to share can still add some.
      return Optional.of(Result.ok(blocked(c)));
    }
    Result<Boolean> fileAnswers =
        shared.report(
            c,
            isSettled,
            isBlocked,
            openCounts.lastLockSequence(session),
            openCounts.clientId(session));
    if (fileAnswers instanceof Result.Failed<Boolean> f) {
      return Optional.of(f.as());
    }
    openCounts.lastLockSequence(session, c.number());
    sessions.locksReported(inode, session);
    if (removeClaim(inode, session)) {
      wakeWaiters(inode);
    }
    return fileAnswers.orThrow()
        ? Optional.empty()
        : Optional.of(Result.ok(isBlocked ? blocked(c) : FileLockReply.UNSETTLED));
  }

  /** Asks the claimants to report. A silent one counts as holding the whole file. */
  private FileLockReply blocked(VolumeCommand.TellLocks c) {
    List<ActorRef<SessionEvent>> claimants = otherClaimants(c.inode(), c.session());
    wakeLater(c.inode(), c.session());
    claimants.forEach(claimant -> wake(c.inode(), claimant));
    if (!sessions.awaitsSilent(c.inode(), claimants)) {
      return FileLockReply.UNSETTLED;
    }
    List<Long> waiting =
        c.wishes().stream().filter(FileLockRequest::waits).map(FileLockRequest::number).toList();
    return new FileLockReply(true, List.of(), waiting, List.of());
  }

  private void wakeLater(long inode, ActorRef<SessionEvent> session) {
    waiters.computeIfAbsent(inode, i -> new LinkedHashSet<>()).add(session);
  }

  /** A claim or a reservation of the file has ended. */
  void wakeWaiters(long inode) {
    Set<ActorRef<SessionEvent>> waiting = waiters.remove(inode);
    if (waiting != null) {
      waiting.forEach(session -> wake(inode, session));
    }
  }

  void find(VolumeCommand.FindLock c) {
    Optional<Result<List<Lock>>> refusal = refusal(c.inode(), c.session());
    if (refusal.isPresent()) {
      c.replyTo().tell(refusal.get());
      return;
    }
    revokeOverdueConflicts(c.inode(), c.session(), List.of(c.wanted()));
    if (isBlocked(c.inode(), c.session())) {
      c.replyTo().tell(unreportedConflict(c));
    } else {
      shared.find(c);
    }
  }

  private Result<List<Lock>> unreportedConflict(VolumeCommand.FindLock c) {
    return sessions.awaitsSilent(c.inode(), otherClaimants(c.inode(), c.session()))
        ? Result.ok(List.of(new Lock(c.wanted().owner(), 0, true, 0, Long.MAX_VALUE, 0)))
        : Result.failed(
            Errno.EAGAIN,
            "another client manages this file's locks and has not reported them to the MRC yet");
  }

  /**
   * Describes the locks of a session that has a lock record for the file.
   *
   * @param session empty if its client has not returned since this Volume started
   */
  List<ClientStatus.HeldLock> heldBy(long inode, Optional<ActorRef<SessionEvent>> session) {
    if (session.isPresent() && shared.has(inode, session.get())) {
      return shared.heldBy(inode, session.get());
    }
    int waiting = waiters.getOrDefault(inode, Set.of()).size();
    return List.of(new ClientStatus.HeldLock(inode, Optional.empty(), waiting));
  }

  /** Asks a claimant to report its locks, after which the File arbitrates them. */
  void requestReport(long inode, ActorRef<SessionEvent> session) {
    if (claimsOf(inode).getOrDefault(session, false)) {
      wake(inode, session);
    }
  }

  /** Ends the grace period. Clients that have not reported hold no locks. */
  void graceOver() {
    shared.settle(this::wake);
  }

  // ---- reopens, closes and ended sessions

  /**
   * Restores a claim that a session reports after a restart. If other clients have already reported
   * locks, the session is asked for its own as soon as one of them needs to know.
   */
  void reopened(long inode, ActorRef<SessionEvent> session, boolean shares) {
    // already recorded, unless an older version granted the claim
    afterLockRecorded(inode, session, recorded -> {});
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
    boolean hadClaim = removeClaim(inode, session);
    boolean wasLast = shared.leave(inode, session);
    boolean isKnownFree = wasLast || (hadClaim && !(isDurable(session) && mayBeLocked(inode)));
    if (isKnownFree && !isLocked(inode)) {
      markers.remove(inode);
    }
    wakeWaiters(inode);
  }

  /** The session has ended. */
  void forget(ActorRef<SessionEvent> session) {
    List<Long> claimed = claims.keySet().stream().filter(i -> hasClaim(i, session)).toList();
    claimed.forEach(inode -> closed(inode, session));
    shared.filesOf(session).forEach(inode -> closed(inode, session));
  }
}

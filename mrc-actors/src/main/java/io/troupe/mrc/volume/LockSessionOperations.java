package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.session.SessionEvent;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The operations on durable sessions that {@link FileLockCoordinator} needs. A session is
 * identified by its actor.
 */
interface LockSessionOperations {
  /** The current epoch; 0 for a client without a durable session. */
  long epoch(ActorRef<SessionEvent> actor);

  /** Continues when the disk shows that the session may have locks on the file. */
  void recordLocks(long inode, ActorRef<SessionEvent> actor, Consumer<Result<Done>> then);

  /** The session's locks on the file are in memory now, so they need no reservation. */
  void locksReported(long inode, ActorRef<SessionEvent> actor);

  /** Whether any session has yet to report its locks on the file, or is losing them. */
  boolean areLocksReserved(long inode);

  /** Whether another session has yet to report its locks on the file. */
  boolean isReservedForOthers(long inode, ActorRef<SessionEvent> actor);

  /** Whether a silent session is within its grace period, and may have any lock on the file. */
  boolean awaitsSilent(long inode, List<ActorRef<SessionEvent>> claimants);

  /** Whether the session has been silent for longer than the lock grace. */
  boolean isOverdue(ActorRef<SessionEvent> actor);

  /**
   * Revokes the locks on a file from the overdue among these sessions and those with a reservation.
   *
   * @return whether a revocation is being committed
   */
  boolean revokeOverdue(long inode, List<ActorRef<SessionEvent>> owners);
}

package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.session.SessionEvent;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/** The session state of a partition whose clients all predate durable sessions. */
final class NoDurableSessionsStub implements LockSessionOperations {
  @Override
  public long epoch(ActorRef<SessionEvent> actor) {
    return 0;
  }

  @Override
  public void recordLocks(long inode, ActorRef<SessionEvent> actor, Consumer<Result<Done>> then) {
    throw new AssertionError("no durable session");
  }

  @Override
  public void locksReported(long inode, ActorRef<SessionEvent> actor) {}

  @Override
  public boolean areLocksReserved(long inode) {
    return false;
  }

  @Override
  public boolean isReservedForOthers(long inode, ActorRef<SessionEvent> actor) {
    return false;
  }

  @Override
  public boolean awaitsSilent(long inode, List<ActorRef<SessionEvent>> claimants) {
    return false;
  }

  @Override
  public boolean isOverdue(ActorRef<SessionEvent> actor) {
    return false;
  }

  @Override
  public boolean revokeOverdue(long inode, List<ActorRef<SessionEvent>> owners) {
    return false;
  }
}

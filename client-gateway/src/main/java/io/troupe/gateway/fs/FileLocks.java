package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.done;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.io.GatewayActorTimer;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.locks.FileLockBackend;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;

/**
 * The file locks of a file system. Any thread may call this: each operation is a request to the
 * actor that owns the {@link ClientLocks}.
 */
public final class FileLocks {
  interface Owner {
    CompletionStage<?> ask(GatewayRequest.Locking<?> request);
  }

  private final ClientLocks locks;
  private final Owner owner;

  /** Unanswered lock requests. Read it before {@link ClientLocks#filesInUse}, which takes over. */
  private final AtomicInteger pendingLocks = new AtomicInteger();

  FileLocks(ClientLocks locks, Owner owner) {
    this.locks = locks;
    this.owner = owner;
  }

  /** Returns the locks of files that no other client can access. */
  public static FileLocks localOnly(Timer timer) {
    VolumeGatewayActor mailbox = VolumeGatewayActor.withoutActorSystem();
    var locks = new ClientLocks(FileLockBackend.LOCAL_ONLY, new GatewayActorTimer(timer, mailbox));
    mailbox.own(new LocksOnly(locks));
    return new FileLocks(locks, mailbox::ask);
  }

  /** The state of an actor without a volume, which receives only lock requests. */
  private record LocksOnly(ClientLocks locks) implements VolumeGatewayActor.Handler {
    @Override
    public <T> CompletionStage<Result<T>> start(GatewayRequest<T> request) {
      return GatewayRequestHandler.typed(
          GatewayRequestHandler.lock(locks, (GatewayRequest.Locking<T>) request));
    }

    @Override
    public CompletionStage<?> administer(AdminRequest request) {
      throw new IllegalStateException("no volume can receive " + request);
    }

    @Override
    public void on(GatewayCommand.Notification notification) {}
  }

  private <T> CompletionStage<Result<T>> ask(GatewayRequest.Locking<T> request) {
    return GatewayRequestHandler.typed(owner.ask(request));
  }

  /** Spares the close of a file without locks two messages. */
  private CompletionStage<Result<Done>> askIfUsed(
      long inode, GatewayRequest.Locking<Done> request) {
    return pendingLocks.get() > 0 || locks.filesInUse().contains(inode) ? ask(request) : done();
  }

  /** See {@link ClientLocks#lock}. */
  public CompletionStage<Result<Boolean>> lock(long inode, Lock lock, boolean waits, long request) {
    pendingLocks.incrementAndGet();
    return ask(new GatewayRequest.SetLock(inode, lock, waits, request))
        .whenComplete((result, failure) -> pendingLocks.decrementAndGet());
  }

  /** Fails a request with EINTR, if it is still waiting. */
  public void giveUp(long request) {
    if (pendingLocks.get() > 0) {
      var unused = ask(new GatewayRequest.CancelLock(request));
    }
  }

  /** Returns a lock that conflicts with the requested one, if there is any. */
  public CompletionStage<Result<Optional<Lock>>> conflict(long inode, Lock requested) {
    return ask(new GatewayRequest.FindConflict(inode, requested));
  }

  /** Unlocks a range. Completes when other owners can acquire it. */
  public CompletionStage<Result<Done>> unlock(long inode, LockOwner owner, long start, long end) {
    return askIfUsed(inode, new GatewayRequest.Unlock(inode, owner, start, end));
  }

  /** Releases the locks that were set through a closed handle. */
  public CompletionStage<Result<Done>> closed(long inode, long handle) {
    return askIfUsed(inode, new GatewayRequest.UnlockHandle(inode, handle));
  }

  /** See {@link ClientLocks#onLost}. */
  public void onLost(LongConsumer listener) {
    locks.onLost(listener);
  }

  /** Drops all locks, and returns when all waiting requests have failed. */
  public void end() {
    if (pendingLocks.get() == 0 && locks.filesInUse().isEmpty()) {
      return;
    }
    var dropped = ask(new GatewayRequest.DropLocks());
    CallerRunsThread.beforeWaiting();
    dropped.toCompletableFuture().join().orThrow();
  }
}

package io.troupe.gateway.locks;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockWish;
import io.troupe.actors.locks.LocksTold;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** What a client's locks need of the rest of it, and of the MRC. */
public interface LockPort {
  /** Of files that nobody else can reach. */
  LockPort NOBODY_ELSE =
      new LockPort() {
        @Override
        public CompletionStage<Result<Boolean>> claim(long inode, long number) {
          return CompletableFuture.completedFuture(Result.ok(false));
        }

        @Override
        public boolean isOpen(long inode) {
          return true;
        }

        @Override
        public void share(long inode) {}

        @Override
        public boolean mayShare(long inode) {
          return false;
        }

        @Override
        public CompletionStage<Result<Done>> publish(long inode) {
          return CompletableFuture.completedFuture(Result.ok(Done.DONE));
        }

        @Override
        public CompletionStage<Result<LocksTold>> tell(
            long inode, long number, List<Lock> held, List<LockWish> wishes) {
          return CompletableFuture.completedFuture(Result.failed(Errno.ENOLCK));
        }

        @Override
        public CompletionStage<Result<List<Lock>>> find(long inode, Lock wanted) {
          return CompletableFuture.completedFuture(Result.ok(List.of()));
        }
      };

  /**
   * Has this client alone tell from now on whose the locks of an open file are.
   *
   * @param number larger than that of all that was told before
   * @return whether others may have done so until now; ENOLCK where others do
   */
  CompletionStage<Result<Boolean>> claim(long inode, long number);

  /** Programs have lost these locks. Called under the monitor of the locks. */
  default void lost(long inode, List<Lock> locks) {}

  /** Whether a program that has lost locks on the file still has it open. */
  default boolean isLost(long inode) {
    return false;
  }

  /** Whether this client has the file open. */
  boolean isOpen(long inode);

  /** This client tells no more by itself whose they are, and is about to tell what it has. */
  void share(long inode);

  /** Whether all that serve the file know how several clients lock one. */
  boolean mayShare(long inode);

  /** Others see what this client has written to a file. */
  CompletionStage<Result<Done>> publish(long inode);

  /** Tells what this client has and wants, and is answered once: EAGAIN where nobody did. */
  CompletionStage<Result<LocksTold>> tell(
      long inode, long number, List<Lock> held, List<LockWish> wishes);

  /** What keeps this client from a lock, after it has told something of the file. */
  CompletionStage<Result<List<Lock>>> find(long inode, Lock wanted);
}

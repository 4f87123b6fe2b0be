package io.troupe.gateway.locks;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.Lock;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The lock manager's interface to the MRC and to the rest of the client. */
public interface FileLockBackend {
  /** The backend for files that no other client can access. */
  FileLockBackend LOCAL_ONLY =
      new FileLockBackend() {
        @Override
        public CompletionStage<Result<Boolean>> claim(long inode, long number) {
          return ok(false);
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
          return done();
        }

        @Override
        public CompletionStage<Result<FileLockReply>> update(
            long inode, long number, List<Lock> held, List<FileLockRequest> requests) {
          return failed(Errno.ENOLCK);
        }

        @Override
        public CompletionStage<Result<List<Lock>>> findConflicts(long inode, Lock requested) {
          return ok(List.of());
        }
      };

  /**
   * Acquires the right to grant an open file's locks locally.
   *
   * @param number higher than that of all earlier lock requests
   * @return whether other clients may have locked the file until now; ENOLCK if they still do
   */
  CompletionStage<Result<Boolean>> claim(long inode, long number);

  /** Programs have lost these locks. Must not call the lock manager. */
  default void onLocksLost(long inode, List<Lock> locks) {}

  /** Whether a program that has lost locks on the file still has it open. */
  default boolean isLost(long inode) {
    return false;
  }

  /** Whether this client has the file open. */
  boolean isOpen(long inode);

  /** Gives up local granting, just before this client reports its locks. */
  void share(long inode);

  /** Whether all MRCs that serve the file support locks of several clients. */
  boolean mayShare(long inode);

  /** Makes this client's writes to a file visible to other clients. */
  CompletionStage<Result<Done>> publish(long inode);

  /** Reports this client's held and requested locks, without retries; EAGAIN if no reply comes. */
  CompletionStage<Result<FileLockReply>> update(
      long inode, long number, List<Lock> held, List<FileLockRequest> requests);

  /**
   * Returns the locks that conflict with the wanted one. This client must have sent an update of
   * the file.
   */
  CompletionStage<Result<List<Lock>>> findConflicts(long inode, Lock requested);
}

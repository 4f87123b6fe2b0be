package io.troupe.gateway.succession;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.locks.Lock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** A client whose process may be followed by another one, or follows one. Thread-safe. */
public interface Succession {
  /**
   * How MRCs know a client.
   *
   * @param holder of its delegations
   * @param session the name of that, at most 64 ASCII letters
   */
  record Identity(long holder, String session) {}

  /** How far a client has written to a file, and when. */
  record Written(int truncateEpoch, long sizeBytes, FileTime mtime) {
    /** Limits the size and the time to those of {@code current}, within one truncate epoch. */
    public Written atMost(Written current) {
      return truncateEpoch != current.truncateEpoch
          ? this
          : new Written(
              truncateEpoch,
              Math.min(sizeBytes, current.sizeBytes),
              mtime.compareTo(current.mtime) < 0 ? mtime : current.mtime);
    }
  }

  /**
   * Learns that a file's size or time has gone back, because buffered writes were discarded or a
   * program set the time. A takeover would otherwise restore the recorded values.
   */
  @FunctionalInterface
  interface RollbackListener {
    /** Must not block. Read {@code current} under the lock that orders the file's records. */
    void rolledBack(long inode, Supplier<Written> current);
  }

  /** A handle of the process before. */
  record Inherited(long handle, long inode, Optional<Written> written) {}

  /** The session keeps its name across takeovers, once all nodes have durable sessions. */
  Identity identity();

  /**
   * Hands over what mounts have deferred whose processes are no more. For a new mount, before
   * anything else, by a thread that may wait.
   *
   * @throws io.troupe.actors.errors.FsException where no MRC takes it
   */
  void begin();

  /**
   * What the next process has to know after a write through a handle. This includes a size that the
   * MRC has confirmed, because the MRC can lose it until an fsync.
   */
  Optional<Written> written(long handle);

  /** Sets the listener that corrects earlier results of {@link #written}. */
  default void onRollback(RollbackListener listener) {}

  /**
   * Records unsynced writes in that log from now on, and inherits its entries. Call it once, before
   * {@link #takeOver} or the first write.
   *
   * @param handles of the previous process
   */
  default void logUnsyncedIn(UnsyncedLog log, List<Inherited> handles) {}

  /**
   * Sends all buffered data and metadata to the servers, before a planned takeover. Unlike a sync,
   * it leaves write errors for the programs to receive.
   */
  default CompletionStage<Result<Done>> flushBuffers() {
    return CompletableFuture.completedFuture(Result.ok(Done.DONE));
  }

  /**
   * Goes on for a client that is dead: its handles and locks are this one's, and then the MRCs wait
   * for it no more. To be called before anything else, by a thread that may wait.
   *
   * @param locks by inode
   * @return handles whose files are gone, or could not be opened
   */
  List<Long> takeOver(Identity dead, List<Inherited> handles, Map<Long, List<Lock>> locks)
      throws InterruptedException;
}

package io.troupe.gateway.succession;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.locks.Lock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Lets a client's process take over from a dead one, or prepare for its own takeover. Thread-safe.
 */
public interface Succession {
  /**
   * The identity of a client at the MRCs.
   *
   * @param holder the id under which it holds delegations
   * @param session the name of its session, at most 64 ASCII characters
   */
  record Identity(long holder, String session) {}

  /**
   * A file's size and modification time after a client's writes.
   *
   * @param gaplessFrom the client has written every byte from this offset up to the size. Empty for
   *     a process of release 0.3 or older
   */
  record Written(int truncateEpoch, long sizeBytes, FileTime mtime, Optional<Long> gaplessFrom) {
    /** Limits the size and the time to those of {@code current}, within one truncate epoch. */
    public Written atMost(Written current) {
      return truncateEpoch != current.truncateEpoch
          ? this
          : new Written(
              truncateEpoch,
              Math.min(sizeBytes, current.sizeBytes),
              mtime.compareTo(current.mtime) < 0 ? mtime : current.mtime,
              gaplessFrom);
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

  /** A handle of the previous process. */
  record Inherited(long handle, long inode, Optional<Written> written) {}

  /** The session keeps its name across takeovers, once all nodes have durable sessions. */
  Identity identity();

  /**
   * Replays the buffered changes of dead mount processes. A new mount calls this first. Blocks.
   *
   * @throws io.troupe.actors.errors.FsException if no MRC accepts the changes
   */
  void begin();

  /**
   * Returns the state to save for the next process after a write through a handle. This includes a
   * size that the MRC has confirmed, because the MRC can lose it until an fsync.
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
   * Takes over the handles and locks of a dead client, after which the MRCs no longer wait for it.
   * Must be called before any other operation. Blocks.
   *
   * @param locks the locks by inode
   * @return the handles whose files are gone, or could not be opened
   */
  List<Long> takeOver(Identity dead, List<Inherited> handles, Map<Long, List<Lock>> locks)
      throws InterruptedException;

  /**
   * Like {@link #takeOver(Identity, List, Map)}, for a client whose kernel still caches names and
   * attributes. Nothing can recall those, so other clients keep waiting until they have expired.
   *
   * @param cachesExpireIn zero or negative if they have expired
   */
  default List<Long> takeOver(
      Identity dead, List<Inherited> handles, Map<Long, List<Lock>> locks, Duration cachesExpireIn)
      throws InterruptedException {
    Thread.sleep(cachesExpireIn);
    return takeOver(dead, handles, locks);
  }
}

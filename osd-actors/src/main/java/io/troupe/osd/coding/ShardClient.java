package io.troupe.osd.coding;

import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Accesses the shard files of one set on any OSD, including this one. A stage fails with an {@link
 * FsException}; after a timeout the operation may have run, or may still run. Thread-safe and
 * non-blocking.
 */
public interface ShardClient {
  /** The length of a file that its OSD has not measured. No shard is longer. */
  int UNKNOWN_LENGTH = Integer.MAX_VALUE;

  /** The purpose of a read. */
  enum ReadMode {
    /** A client waits. The OSD uses its page cache. */
    FOREGROUND,
    /**
     * A rebuild. The OSD reads ahead, keeps nothing in its page cache, and does not count the read
     * as client activity.
     */
    RECOVERY,
    /** The OSD reads its disk. */
    BACKGROUND
  }

  /** Returns all OSDs that the registry lists. */
  List<ShardHost> hosts();

  /** Starts a round of balancing from the present view. */
  DiskBalance startBalancing();

  /** Whether the OSD is online and has not just let a request time out. */
  boolean isReachable(NodeId osd);

  /**
   * Fills the buffer with at most 1 MiB. Data that the OSD lacks reads as zeros, or fails with
   * ENOENT.
   */
  CompletionStage<Void> read(Stripe.Shard shard, long offset, MemorySegment into, ReadMode mode);

  /**
   * Writes at most 1 MiB, and creates the file if necessary.
   *
   * @return the OSD's incarnation, which changes whenever unsynced writes may have been lost
   */
  CompletionStage<Long> write(Stripe.Shard shard, long offset, MemorySegment bytes);

  /**
   * Makes all completed writes of the current incarnation durable, and returns that incarnation.
   */
  CompletionStage<Long> sync(Stripe.Shard shard);

  /** Returns the lengths of the set's shard files on an OSD, by number. */
  CompletionStage<Map<Integer, Integer>> list(NodeId osd);

  /** Asks an OSD for its present space for shards, including its recovery reserve. */
  CompletionStage<Long> freeBytes(NodeId osd);

  /** Returns the time after which a client's read from this OSD is late. */
  Duration lateAfter(NodeId osd);

  SlowOsdTracker slowOsds();

  /** Deletes a file, if it exists. */
  CompletionStage<Void> delete(Stripe.Shard shard);
}

package io.troupe.actors.session;

import io.troupe.actors.locks.Lock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What one client holds in a partition, or in a whole volume.
 *
 * @param id its holder id in hexadecimal, or the UUID of its session if the MRC knows only that
 * @param label the host and process that the client has named; empty if unknown
 * @param silentMillis the time since its last sign of life
 * @param delegations the inodes and names that it may cache
 * @param writeBackInodes the inodes for which it may have buffered metadata changes
 * @param waiters the requests of other clients that wait for its delegations or locks
 * @param openFiles the number of its open files
 * @param openInodes up to {@link #MAX_LISTED} of those in each partition
 * @param lockCount the number of its locks
 * @param locks up to {@link #MAX_LISTED} of those in each partition, those with waiters first
 */
public record ClientStatus(
    String id,
    String label,
    long silentMillis,
    int delegations,
    int writeBackInodes,
    int waiters,
    int openFiles,
    List<Long> openInodes,
    int lockCount,
    List<HeldLock> locks) {
  public static final int MAX_LISTED = 1_000;

  /**
   * For how long after its last renewal an evicted client's locks go to no other client. A running
   * client renews every second, and so learns of the eviction first.
   */
  public static final Duration EVICTION_NOTICE = Duration.ofSeconds(5);

  /**
   * A lock on a file.
   *
   * @param lock empty if the client grants the file's locks itself, and may hold any or none
   * @param waiters the requests of other clients that wait for it
   */
  public record HeldLock(long inode, Optional<Lock> lock, int waiters) {}

  public ClientStatus {
    openInodes = List.copyOf(openInodes);
    locks = List.copyOf(locks);
  }

  /** Adds what the same client holds elsewhere. */
  public ClientStatus plus(ClientStatus other) {
    return new ClientStatus(
        id,
        label.isEmpty() ? other.label : label,
        Math.min(silentMillis, other.silentMillis),
        delegations + other.delegations,
        writeBackInodes + other.writeBackInodes,
        waiters + other.waiters,
        openFiles + other.openFiles,
        Stream.concat(openInodes.stream(), other.openInodes.stream()).toList(),
        lockCount + other.lockCount,
        Stream.concat(locks.stream(), other.locks.stream()).toList());
  }
}

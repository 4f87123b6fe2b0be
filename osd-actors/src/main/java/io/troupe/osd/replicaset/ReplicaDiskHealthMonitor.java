package io.troupe.osd.replicaset;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Monitors the storage of one member of a set. Operations only update counters; the time is passed
 * to the queries, which must be called periodically. Times are in nanoseconds. Thread-safe.
 */
public final class ReplicaDiskHealthMonitor {
  /** In ascending severity. The ordinal is sent in a {@link ReplicaStatusReport}. */
  public enum State {
    OK,
    /** The member would be no better as master than a stalled one. */
    SLOW,
    STALLED,
    FAILING,
    INDEX_DAMAGED
  }

  /** Watched separately, because the page cache serves reads and writes while syncs hang. */
  enum Operation {
    READ,
    WRITE,
    SYNC
  }

  static final Duration SLOW_AFTER = Duration.ofSeconds(2);
  static final Duration STALLED_AFTER = Duration.ofSeconds(8);

  /** A disk that hangs or fails for this long loses its replicas. */
  static final Duration FAULT_AFTER = Duration.ofMinutes(2);

  private static final Duration ERRORS_EXPIRE = Duration.ofSeconds(30);

  private static final class Activity {
    final AtomicLong begun = new AtomicLong();
    final AtomicLong ended = new AtomicLong();
    long endedAtStall = -1;
    long stalledSince;

    long stalledFor(long now) {
      long done = ended.get();
      boolean isIdle = begun.get() == done;
      if (isIdle || done != endedAtStall) {
        endedAtStall = isIdle ? -1 : done;
        stalledSince = now;
      }
      return now - stalledSince;
    }
  }

  private final Activity reads = new Activity();
  private final Activity writes = new Activity();
  private final Activity syncs = new Activity();
  private volatile Optional<String> error = Optional.empty();
  private Optional<String> indexDamage = Optional.empty();
  private boolean hasNewError;
  private long errorAt;
  private OptionalLong badSince = OptionalLong.empty();

  private Activity of(Operation operation) {
    return switch (operation) {
      case READ -> reads;
      case WRITE -> writes;
      case SYNC -> syncs;
    };
  }

  void begins(Operation operation) {
    of(operation).begun.incrementAndGet();
  }

  void ends(Operation operation) {
    of(operation).ended.incrementAndGet();
  }

  synchronized void failed(IOException cause) {
    error = Optional.of(String.valueOf(cause.getMessage()));
    hasNewError = true;
  }

  /** Written blocks have become durable. */
  void stored() {
    error = Optional.empty();
  }

  /** Returns whether this is the first damage. It lasts until the store is repaired offline. */
  synchronized boolean indexDamaged(String cause) {
    boolean isFirst = indexDamage.isEmpty();
    indexDamage = indexDamage.or(() -> Optional.of(cause));
    return isFirst;
  }

  synchronized State state(long now) {
    if (hasNewError) {
      hasNewError = false;
      errorAt = now;
    }
    long stalled =
        Math.max(reads.stalledFor(now), Math.max(writes.stalledFor(now), syncs.stalledFor(now)));
    if (indexDamage.isPresent()) {
      return State.INDEX_DAMAGED;
    }
    if (stalled >= STALLED_AFTER.toNanos()) {
      return State.STALLED;
    }
    if (error.isPresent() && now - errorAt < ERRORS_EXPIRE.toNanos()) {
      return State.FAILING;
    }
    return stalled >= SLOW_AFTER.toNanos() ? State.SLOW : State.OK;
  }

  /** Why the member has to be replaced, with the remedy. */
  synchronized Optional<String> fault(long now) {
    State state = state(now);
    if (state == State.INDEX_DAMAGED) {
      return indexDamage.map(
          cause -> "its index is damaged (" + cause + "); stop the node and run troupe lsm repair");
    }
    boolean isBad = state == State.STALLED || state == State.FAILING;
    badSince = isBad ? OptionalLong.of(badSince.orElse(now)) : OptionalLong.empty();
    if (now - badSince.orElse(now) < FAULT_AFTER.toNanos()) {
      return Optional.empty();
    }
    String symptom =
        state == State.STALLED ? "does not respond" : "fails (" + error.orElse("") + ")";
    return Optional.of("its data disk " + symptom + "; repair the disk and restart the node");
  }
}

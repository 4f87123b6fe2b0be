package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Records the operations of several clients on a file, and checks observed contents against them. A
 * byte may come from any write or truncate that is not known to be older than one that must be
 * visible.
 */
final class FileHistoryChecker {
  static final int UNIT = 512;
  static final int UNITS = 80;

  /** The reader id for direct inspection of the OSDs. */
  static final int NO_CLIENT = -1;

  private final List<Change> changes = new ArrayList<>();
  private final LongSupplier clock;

  /** Whether a client must read its own writes even after an OSD has lost them. */
  private final boolean replaysWrites;

  private long now;

  FileHistoryChecker() {
    this(new AtomicLong()::incrementAndGet, true);
  }

  /** Creates a checker with a logical clock that other files share. */
  FileHistoryChecker(LongSupplier clock, boolean replaysWrites) {
    this.clock = clock;
    this.replaysWrites = replaysWrites;
  }

  /** A write of one value, or the zeros of a truncate or a hole. */
  final class Change {
    final int client;
    final byte value;
    final boolean truncate;
    final int from;
    final int to;
    final long begun;
    long ended = Long.MAX_VALUE;
    boolean succeeded;

    /** Whether the change may determine the size, even if it was later reported lost. */
    boolean countsForSize = true;

    /** Whether an OSD has lost unsynced data since the change began. */
    boolean atRisk;

    /**
     * When the change was confirmed as durable. An earlier read may have found it lost and not yet
     * replayed.
     */
    long durableAt = Long.MAX_VALUE;

    /** When other clients must see it at the latest, if that is later than its end. */
    long visibleAt;

    /** When its handle was closed. From then on an fsync by any client covers it. */
    long closedAt = Long.MAX_VALUE;

    /** The process that accepted the change has died, so no fsync can detect its loss. */
    boolean isOrphaned;

    /** The MRC may have lost its size, which a client notices only while the file stays open. */
    boolean isRolledBack;

    Change(int client, byte value, boolean truncate, int from, int to, long begun) {
      this.client = client;
      this.value = value;
      this.truncate = truncate;
      this.from = from;
      this.to = to;
      this.begun = begun;
    }

    boolean isDurable() {
      return durableAt != Long.MAX_VALUE;
    }

    /** Whether a successful fsync by its client proves that it is there. */
    boolean isTracked() {
      return !atRisk || !(isOrphaned || (isRolledBack && closedAt != Long.MAX_VALUE));
    }

    boolean covers(int unit) {
      return unit >= from && (truncate || unit < to);
    }

    boolean mustBeVisibleAt(long time) {
      return mustBeVisibleAt(time, NO_CLIENT);
    }

    /** A client that replays lost writes must see its own changes even before they are durable. */
    boolean mustBeVisibleAt(long time, int reader) {
      boolean isSeen = client == reader ? replaysWrites || !atRisk : visibleAt < time && !atRisk;
      return succeeded && ended < time && (durableAt < time || isSeen);
    }

    /** Zeros that make no file longer. */
    boolean isHole() {
      return value == 0 && !truncate;
    }

    @Override
    public String toString() {
      return (truncate ? "truncate" : "write " + value)
          + (" by " + client + " of " + from + "-" + to + " at " + begun)
          + (ended == Long.MAX_VALUE ? "" : "-" + ended + (succeeded ? "" : " failed"))
          + (isDurable() ? " durable" : atRisk ? " at risk" : "");
    }
  }

  long tick() {
    now = clock.getAsLong();
    return now;
  }

  int count() {
    return changes.size();
  }

  Change write(int client, int from, int to) {
    return begun(new Change(client, (byte) (changes.size() + 1), false, from, to, tick()));
  }

  Change punch(int client, int from, int to) {
    return begun(new Change(client, (byte) 0, false, from, to, tick()));
  }

  Change truncate(int client, int to) {
    return begun(new Change(client, (byte) 0, true, to, to, tick()));
  }

  private Change begun(Change c) {
    changes.add(c);
    return c;
  }

  void ended(Change c, boolean success) {
    c.ended = tick();
    c.succeeded = success;
    c.countsForSize = success;
    if (success && c.truncate) {
      madeDurable(c);
    }
  }

  private void madeDurable(Change c) {
    c.durableAt = Math.min(c.durableAt, now);
  }

  /** Records that an OSD has lost its unsynced data. */
  void markAllAtRisk() {
    changes.forEach(c -> c.atRisk = true);
  }

  /** The unsynced changes of one client may be lost, or hidden from the others. */
  void markAtRisk(int client) {
    changes.forEach(c -> c.atRisk |= c.client == client);
  }

  /** The machine of a client has died, and its next mount does not know of its changes. */
  void orphan(int client) {
    changes.forEach(c -> c.isOrphaned |= c.client == client);
  }

  /** Whether every client must see every change that has ended. */
  boolean isAllVisible() {
    return changes.stream().allMatch(c -> c.isDurable() || (!c.atRisk && c.visibleAt <= now));
  }

  /** Records that the MRC has lost its unsynced changes. */
  void rolledBack() {
    markAllAtRisk();
    changes.forEach(c -> c.isRolledBack = true);
  }

  /** An fsync that began at that moment has covered what other clients had closed. */
  void syncedClosed(long before) {
    for (Change c : changes) {
      if (c.closedAt < before && c.succeeded && !c.atRisk) {
        madeDurable(c);
      }
    }
  }

  /** Records that every lost change has been replayed or reported. */
  void clearRisk() {
    changes.forEach(c -> c.atRisk = false);
  }

  /** Records that a client got a loss error, and no longer relies on its changes at risk. */
  void lossReportedTo(int client) {
    for (Change c : changes) {
      c.succeeded &= c.isDurable() || !c.atRisk || c.client != client;
    }
  }

  /** Marks the changes that were acknowledged to a client before that time as durable. */
  void synced(int client, long before) {
    for (Change c : changes) {
      if (c.client == client && c.succeeded && c.ended < before && c.isTracked()) {
        madeDurable(c);
      }
    }
  }

  /**
   * Checks a value that was read at some moment since that time.
   *
   * @param value the value of all bytes of the unit
   */
  void check(int unit, byte value, long since) {
    check(unit, value, since, NO_CLIENT);
  }

  /**
   * Checks a value that a particular client has read.
   *
   * @param reader a client that retains its writes, or {@link #NO_CLIENT}
   */
  void check(int unit, byte value, long since, int reader) {
    long lastRequired = 0; // its start time
    long lastWithValue = 0; // its end time; the file starts as zeros
    boolean isKnown = value == 0;
    for (Change c : changes) {
      if (c.covers(unit)) {
        if (c.mustBeVisibleAt(since, reader)) {
          lastRequired = c.begun;
        }
        if (c.value == value) {
          isKnown = true;
          lastWithValue = Math.max(lastWithValue, c.ended);
        }
      }
    }
    if (!isKnown || lastWithValue < lastRequired) {
      throw new AssertionError(
          "unit "
              + unit
              + " is "
              + value
              + " since "
              + since
              + ", after "
              + changes.stream().filter(c -> c.covers(unit) || c.value == value).toList());
    }
  }

  /**
   * Checks that a unit which a read has reported as lost is no hole, and was allowed to be lost.
   */
  void checkLost(int unit, long since, int reader) {
    check(unit, (byte) 0, since, reader);
    assertThat(changes)
        .as("a write of unit %d that a fault has endangered", unit)
        .anyMatch(c -> c.value != 0 && c.covers(unit) && c.atRisk);
  }

  /**
   * Checks a size that a client has seen at some moment since that time.
   *
   * @param atLeast the lower bound of the observed size, in bytes
   * @param atMost its upper bound
   */
  void checkSizeSeen(long atLeast, long atMost, long since, int reader) {
    long min = 0;
    long max = 0;
    for (Change c : changes) {
      if (c.isHole()) {
        continue;
      }
      long reach = c.to;
      boolean isTruncated = false;
      for (Change t : changes) {
        if (t.truncate && t.ended > c.begun) {
          reach = Math.min(reach, t.to);
          isTruncated |= c.ended < t.begun && t.mustBeVisibleAt(since, reader);
        }
      }
      min = Math.max(min, c.mustBeVisibleAt(since, reader) ? reach * UNIT : 0);
      max = Math.max(max, isTruncated ? 0 : (long) c.to * UNIT);
    }
    if (atMost < min || atLeast > max) {
      throw new AssertionError(
          "the size is %s %d units since %d, after %s"
              .formatted(
                  atMost < min ? "at most" : "at least",
                  (atMost < min ? atMost : atLeast) / UNIT,
                  since,
                  changes));
    }
  }

  /** Checks that the size exceeds neither the writes nor a later truncate. */
  void checkMaxSize(long size) {
    long max = 0;
    for (Change c : changes) {
      if (c.countsForSize
          && !c.isHole()
          && changes.stream().noneMatch(t -> t.truncate && c.ended < t.begun && t.isDurable())) {
        max = Math.max(max, (long) c.to * UNIT);
      }
    }
    assertThat(size).as("size after %s", changes).isLessThanOrEqualTo(max);
  }

  /**
   * A file that ends in zeros was made that long by a truncate, or by a write whose bytes may be
   * lost.
   *
   * @param last the value of its last unit
   */
  void checkEnd(long size, byte last) {
    if (last == 0) {
      assertThat(changes)
          .as("somebody who made it %d bytes long", size)
          .anyMatch(
              c ->
                  c.isHole()
                      ? c.covers((int) (size / UNIT) - 1)
                      : (long) c.to * UNIT == size && (c.truncate || !c.mustBeVisibleAt(now + 1)));
    }
  }

  /** Checks that the size covers all writes that were confirmed as durable. */
  void checkSize(long size) {
    long lastTruncate = 0; // its end time
    for (Change c : changes) {
      if (c.truncate) {
        lastTruncate = Math.max(lastTruncate, c.ended);
      }
    }
    for (Change c : changes) {
      if (c.isDurable()
          && !c.truncate
          && !c.isHole()
          && lastTruncate <= c.begun
          && size < (long) c.to * UNIT) {
        throw new AssertionError("the size is " + size + " after " + c);
      }
    }
  }
}

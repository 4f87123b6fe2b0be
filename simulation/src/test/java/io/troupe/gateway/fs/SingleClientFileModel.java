package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;

/**
 * Records the timed operations on a file, and checks its contents against them. A byte may come
 * from any write or truncate that is not known to be older than a successful one.
 */
final class SingleClientFileModel {
  static final int UNIT = 512;
  static final int UNITS = 80;

  private final List<Change> changes = new ArrayList<>();
  private long now;

  /** A write of one value, or the zeros of a truncate. */
  static final class Change {
    final byte value;
    final boolean truncate;
    final int from;
    final int to;
    final long begun;
    long ended = Long.MAX_VALUE;
    boolean succeeded;

    /** The change succeeded, but a flush reported that it may be lost. */
    boolean lost;

    Change(byte value, boolean truncate, int from, int to, long begun) {
      this.value = value;
      this.truncate = truncate;
      this.from = from;
      this.to = to;
      this.begun = begun;
    }

    boolean isSettledBefore(long time) {
      return succeeded && !lost && ended < time;
    }

    boolean covers(int unit) {
      return unit >= from && (truncate || unit < to);
    }
  }

  long tick() {
    return ++now;
  }

  Change write(int from, int to) {
    return begun(new Change((byte) (changes.size() + 1), false, from, to, tick()));
  }

  Change truncate(int to) {
    return begun(new Change((byte) 0, true, to, to, tick()));
  }

  private Change begun(Change c) {
    changes.add(c);
    return c;
  }

  int count() {
    return changes.size();
  }

  void ended(Change c, boolean success) {
    c.ended = tick();
    c.succeeded = success;
  }

  /** Records a failed fsync, after which the earlier writes may be lost. */
  void lostUntilNow() {
    changes.stream().filter(c -> c.ended <= now && !c.truncate).forEach(c -> c.lost = true);
  }

  /** Checks that the durable state includes all changes that had succeeded when the flush began. */
  void check(ClusterSimDriver sim, long flushBegun) {
    byte[] durable = sim.durableContent(UNITS * UNIT);
    for (int unit = 0; unit < UNITS; unit++) {
      int u = unit;
      List<Byte> allowed = new ArrayList<>();
      List<Change> settled =
          changes.stream().filter(c -> c.covers(u) && c.isSettledBefore(flushBegun)).toList();
      if (settled.isEmpty()) {
        allowed.add((byte) 0);
      }
      for (Change c : changes) {
        if (c.covers(u) && settled.stream().noneMatch(s -> c.ended < s.begun)) {
          allowed.add(c.value);
        }
      }
      List<Byte> found = List.of(durable[unit * UNIT], durable[unit * UNIT + UNIT - 1]);
      if (!allowed.containsAll(found)) {
        throw new AssertionError("unit " + unit + " has " + found + ", not one of " + allowed);
      }
    }
    checkSize(sim.cluster.mrc.describeDurable(sim.inode).attributes().sizeBytes(), flushBegun);
  }

  private void checkSize(long size, long flushBegun) {
    List<Change> truncates =
        changes.stream().filter(c -> c.truncate && c.isSettledBefore(flushBegun)).toList();
    long min = 0;
    long max = 0;
    for (Change c : changes) {
      boolean mayBeTruncated =
          changes.stream().anyMatch(t -> t.truncate && t != c && t.ended > c.begun);
      if (c.isSettledBefore(flushBegun) && !mayBeTruncated) {
        min = Math.max(min, (long) c.to * UNIT);
      }
      boolean failedWrite = !c.truncate && c.ended != Long.MAX_VALUE && !c.succeeded;
      if (!failedWrite && truncates.stream().noneMatch(t -> c.ended < t.begun)) {
        max = Math.max(max, (long) c.to * UNIT);
      }
    }
    assertThat(size).as("size").isBetween(min, max);
  }
}

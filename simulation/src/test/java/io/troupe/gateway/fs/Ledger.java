package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;

/**
 * What several clients asked of a file and were told, and what it may look like accordingly: a byte
 * may come from any write or truncate that is not known to be older than one that stays.
 */
final class Ledger {
  static final int UNIT = 512;
  static final int UNITS = 80;

  /** Who looks at OSDs, whatever clients know. */
  static final int NOBODY = -1;

  private final List<Change> changes = new ArrayList<>();
  private long now;

  /** A write of one value, or the zeros of a truncate or a hole. */
  static final class Change {
    final int client;
    final byte value;
    final boolean truncate;
    final int from;
    final int to;
    final long begun;
    long ended = Long.MAX_VALUE;
    boolean succeeded;

    /** The file was to reach as far as that, even if somebody was told later that it is lost. */
    boolean counts = true;

    /** An OSD has lost what was not synced since it was begun. */
    boolean atRisk;

    /**
     * When somebody was told that it is there for good. Who began to read before may have found it
     * lost, and not written again yet.
     */
    long durableAt = Long.MAX_VALUE;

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

    boolean covers(int unit) {
      return unit >= from && (truncate || unit < to);
    }

    boolean staysSince(long time) {
      return staysSince(time, NOBODY);
    }

    /** Who writes again what an OSD has lost sees it in between, too. */
    boolean staysSince(long time, int reader) {
      return succeeded && ended < time && (durableAt < time || !atRisk || client == reader);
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
    return ++now;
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
    c.counts = success;
    if (success && c.truncate) {
      madeDurable(c);
    }
  }

  private void madeDurable(Change c) {
    c.durableAt = Math.min(c.durableAt, now);
  }

  /** An OSD has forgotten what it had not synced. */
  void lost() {
    changes.forEach(c -> c.atRisk = true);
  }

  /** Nobody has lost anything that he was not told of. */
  void madeUp() {
    changes.forEach(c -> c.atRisk = false);
  }

  /** A client was told that it has lost something: what is at risk it does not rely on any more. */
  void toldLost(int client) {
    for (Change c : changes) {
      c.succeeded &= c.isDurable() || !c.atRisk || c.client != client;
    }
  }

  /** All that a client had been told before that time is there for good. */
  void synced(int client, long before) {
    for (Change c : changes) {
      if (c.client == client && c.succeeded && c.ended < before) {
        madeDurable(c);
      }
    }
  }

  /**
   * What was read, at some moment since that time, is what may be there.
   *
   * @param value one for all bytes of the unit
   */
  void check(int unit, byte value, long since) {
    check(unit, value, since, NOBODY);
  }

  /**
   * The same.
   *
   * @param reader who keeps what he has written; or nobody
   */
  void check(int unit, byte value, long since, int reader) {
    long lastStaying = 0; // when it was begun
    long lastWithValue = 0; // when it ended; zeros were there from the beginning
    boolean isKnown = value == 0;
    for (Change c : changes) {
      if (c.covers(unit)) {
        if (c.staysSince(since, reader)) {
          lastStaying = c.begun;
        }
        if (c.value == value) {
          isKnown = true;
          lastWithValue = Math.max(lastWithValue, c.ended);
        }
      }
    }
    if (!isKnown || lastWithValue < lastStaying) {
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

  /** The file reaches no further than somebody has written, and not behind a truncate. */
  void checkNothingBehind(long size) {
    long most = 0;
    for (Change c : changes) {
      if (c.counts
          && !c.isHole()
          && changes.stream().noneMatch(t -> t.truncate && c.ended < t.begun && t.isDurable())) {
        most = Math.max(most, (long) c.to * UNIT);
      }
    }
    assertThat(size).as("size after %s", changes).isLessThanOrEqualTo(most);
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
                      : (long) c.to * UNIT == size && (c.truncate || !c.staysSince(now + 1)));
    }
  }

  /** The file reaches as far as somebody was told for good. */
  void checkSize(long size) {
    long lastCut = 0; // when it ended
    for (Change c : changes) {
      if (c.truncate) {
        lastCut = Math.max(lastCut, c.ended);
      }
    }
    for (Change c : changes) {
      if (c.isDurable()
          && !c.truncate
          && !c.isHole()
          && lastCut <= c.begun
          && size < (long) c.to * UNIT) {
        throw new AssertionError("the size is " + size + " after " + c);
      }
    }
  }
}

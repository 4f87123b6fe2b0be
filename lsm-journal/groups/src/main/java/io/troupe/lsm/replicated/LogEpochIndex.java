package io.troupe.lsm.replicated;

import java.util.ArrayList;
import java.util.List;

/**
 * An in-memory summary of a log: the epochs of its entries as runs, and its membership changes. Its
 * size grows with the number of masters and changes, not of entries.
 */
public final class LogEpochIndex {

  private record EpochRun(long from, long epoch) {}

  private record MembershipChange(long index, VoterConfiguration membership) {}

  private final List<EpochRun> runs = new ArrayList<>();
  private final List<MembershipChange> changes = new ArrayList<>();
  private LogPosition base;
  private long last;

  /**
   * Creates an empty log after a position that the state already reflects.
   *
   * @param membership the membership at that position
   */
  public LogEpochIndex(LogPosition base, VoterConfiguration membership) {
    this.base = base;
    this.last = base.index();
    changes.add(new MembershipChange(base.index(), membership));
  }

  /** The position before the first retained entry. */
  public LogPosition base() {
    return base;
  }

  public long lastIndex() {
    return last;
  }

  public LogPosition last() {
    return new LogPosition(epochAt(last), last);
  }

  /** The newest membership in the log, committed or not. */
  public VoterConfiguration membership() {
    return changes.getLast().membership();
  }

  /** The index of the entry with the newest membership. */
  long membershipIndex() {
    return changes.getLast().index();
  }

  /** The membership in effect at an index, which must not precede the base. */
  VoterConfiguration membershipAt(long index) {
    for (int i = changes.size() - 1; i > 0; i--) {
      if (changes.get(i).index() <= index) {
        return changes.get(i).membership();
      }
    }
    return changes.getFirst().membership();
  }

  /** The epoch at an index between the base and the last entry. */
  long epochAt(long index) {
    if (index == base.index()) {
      return base.epoch();
    }
    if (index < base.index() || index > last) {
      throw new IllegalArgumentException(
          "entry " + index + " is outside the log, which covers " + base.index() + " to " + last);
    }
    for (int i = runs.size() - 1; i >= 0; i--) {
      if (runs.get(i).from() <= index) {
        return runs.get(i).epoch();
      }
    }
    throw new IllegalStateException("no epoch is recorded for log entry " + index);
  }

  /** Whether the position is that of an entry or of the base. */
  public boolean contains(LogPosition position) {
    return position.index() >= base.index()
        && position.index() <= last
        && epochAt(position.index()) == position.epoch();
  }

  /** The first index with the same epoch as the given entry. */
  long firstOfEpochAt(long index) {
    long first = base.index() + 1;
    for (EpochRun run : runs) {
      if (run.from() <= index) {
        first = run.from();
      }
    }
    return first;
  }

  /** Adds the next entry. */
  public void append(ReplicatedLogEntry entry) {
    if (entry.index() != last + 1) {
      throw new IllegalArgumentException(
          "log entry " + entry.index() + " does not directly follow entry " + last);
    }
    long epoch = last == base.index() ? base.epoch() : runs.getLast().epoch();
    if (entry.epoch() < epoch) {
      throw new IllegalArgumentException(
          "a log entry of epoch " + entry.epoch() + " cannot follow one of epoch " + epoch);
    }
    if (runs.isEmpty() || runs.getLast().epoch() != entry.epoch()) {
      runs.add(new EpochRun(entry.index(), entry.epoch()));
    }
    if (entry.content() instanceof ReplicatedLogEntry.Members(VoterConfiguration membership)) {
      changes.add(new MembershipChange(entry.index(), membership));
    }
    last = entry.index();
  }

  /** Removes the entries from an index on. */
  void truncate(long from) {
    if (from <= base.index()) {
      throw new IllegalArgumentException(
          "cannot truncate the log at " + from + ": it is trimmed up to " + base.index());
    }
    last = Math.min(last, from - 1);
    runs.removeIf(run -> run.from() >= from);
    changes.removeIf(change -> change.index() >= from);
  }

  /** Drops the entries up to and including an index. */
  void compact(long index) {
    VoterConfiguration membership = membershipAt(index);
    base = new LogPosition(epochAt(index), index);
    while (runs.size() > 1 && runs.get(1).from() <= index + 1) {
      runs.removeFirst();
    }
    if (last == index) {
      runs.clear();
    }
    changes.removeIf(change -> change.index() <= index);
    changes.addFirst(new MembershipChange(index, membership));
  }

  /** Discards the log and restarts it after a snapshot's position. */
  void reset(LogPosition position, VoterConfiguration membership) {
    runs.clear();
    changes.clear();
    base = position;
    last = position.index();
    changes.add(new MembershipChange(position.index(), membership));
  }
}

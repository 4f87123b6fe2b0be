package io.troupe.actors.locks;

import java.util.ArrayList;
import java.util.List;

/**
 * A lock on a byte range of a file.
 *
 * @param handle the file handle that set the lock; closing it releases the lock
 * @param end the last byte; {@link Long#MAX_VALUE} for an unbounded range
 * @param pid reported to callers that query a conflicting lock
 */
public record Lock(LockOwner owner, long handle, boolean exclusive, long start, long end, int pid) {
  public Lock {
    if (start < 0 || end < start) {
      throw new IllegalArgumentException("invalid lock range: " + start + ".." + end);
    }
  }

  boolean overlaps(long otherStart, long otherEnd) {
    return start <= otherEnd && otherStart <= end;
  }

  /** Whether the two locks have different owners and cannot both be held. */
  public boolean conflictsWith(Lock other) {
    return owner.flock() == other.owner.flock()
        && (exclusive || other.exclusive)
        && overlaps(other.start, other.end)
        && !owner.equals(other.owner);
  }

  /** Whether setting the other lock would turn part of this exclusive lock into a shared one. */
  boolean isDowngradedBy(Lock other) {
    return exclusive
        && !other.exclusive
        && owner.equals(other.owner)
        && overlaps(other.start, other.end);
  }

  /** Whether the locks are adjacent or overlap, and are otherwise equal. */
  boolean canMergeWith(Lock other) {
    return owner.equals(other.owner)
        && handle == other.handle
        && exclusive == other.exclusive
        && pid == other.pid
        && start - 1 <= other.end
        && other.start - 1 <= end;
  }

  /** Returns the parts of this lock outside a range. */
  List<Lock> subtract(long otherStart, long otherEnd) {
    if (!overlaps(otherStart, otherEnd)) {
      return List.of(this);
    }
    List<Lock> remainders = new ArrayList<>(2);
    if (start < otherStart) {
      remainders.add(withRange(start, otherStart - 1));
    }
    if (end > otherEnd) {
      remainders.add(withRange(otherEnd + 1, end));
    }
    return remainders;
  }

  Lock withRange(long newStart, long newEnd) {
    return new Lock(owner, handle, exclusive, newStart, newEnd, pid);
  }

  /** Returns the lock as seen from another machine, on which the pid has no meaning. */
  public Lock elsewhere() {
    return new Lock(owner, handle, exclusive, start, end, 0);
  }

  public Lock of(long client) {
    return new Lock(owner.of(client), handle, exclusive, start, end, pid);
  }
}

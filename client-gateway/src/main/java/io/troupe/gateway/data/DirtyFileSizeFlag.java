package io.troupe.gateway.data;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import java.util.Optional;

/**
 * The writer's side of a file's size mark at the MRC. While the MRC has the mark, a write that
 * carries its sync also carries the modification time, the OSD commits both with the write's end,
 * and the fsync needs no report. If this client dies, the MRC asks the OSDs.
 *
 * <p>Every report either sets the mark, and is durable, or removes it in the commit that has the
 * size. Not thread-safe.
 */
final class DirtyFileSizeFlag {
  /**
   * The state in which the mark counts. After any other change, an fsync has to reach the MRC.
   *
   * @param soleWriterSince see {@link io.troupe.gateway.delegation.DelegationClient#aloneSince}
   * @param changes see {@link io.troupe.gateway.delegation.DelegationClient#changes}
   */
  record Lease(long soleWriterSince, long changes, Attributes attributes) {
    boolean covers(Lease needed) {
      return soleWriterSince == needed.soleWriterSince
          && changes >= needed.changes
          && attributes.equals(needed.attributes);
    }
  }

  /** Identifies the newest mark. */
  private FileTime id = FileTime.EPOCH;

  /** The MRC may have that mark. */
  private boolean exists;

  /** No report that removes it has been sent. */
  private boolean isWanted;

  private Optional<Lease> confirmed = Optional.empty();

  /** An fsync has relied on it since the last report. */
  private boolean isUsed;

  // The size and time that the MRC would recover.
  private long durableBytes;
  private FileTime durableMtime = FileTime.EPOCH;

  boolean exists() {
    return exists;
  }

  boolean isConfirmed() {
    return confirmed.isPresent();
  }

  /** Whether the MRC has the mark, and would recover at least that size. */
  boolean isConfirmedUpTo(long sizeBytes) {
    return isConfirmed() && sizeBytes <= durableBytes;
  }

  boolean isValid(Optional<Lease> current) {
    return confirmed.isPresent() && current.filter(confirmed.get()::covers).isPresent();
  }

  boolean isInUse(Optional<Lease> current) {
    return isUsed && isValid(current);
  }

  /** Returns the id for a report that sets the mark; empty if it could be taken for an old one. */
  Optional<FileTime> set(FileTime mtime) {
    if (!isConfirmed()) {
      if (mtime.compareTo(id) <= 0) {
        return Optional.empty();
      }
      id = mtime;
    }
    exists = true;
    isWanted = true;
    isUsed = false;
    return Optional.of(id);
  }

  /** Returns the id for a report that removes the mark, if there is one. */
  Optional<FileTime> remove() {
    isWanted = false;
    confirmed = Optional.empty();
    return exists ? Optional.of(id) : Optional.empty();
  }

  /** The MRC has committed a report that set the mark. */
  void wasSet(FileWriteState.SizeReport report, Lease lease) {
    if (isWanted && lease.soleWriterSince() != 0) {
      confirmed = Optional.of(lease);
      durableBytes = report.sizeBytes();
      durableMtime = report.mtime();
    }
  }

  /** The write-back queue has the file's first mark. */
  void wasQueued(FileTime first) {
    id = first;
    exists = true;
    isWanted = true;
  }

  /** The MRC has committed the mark with the file's create. An OSD may have answered first. */
  void wasSetWithCreate(Lease lease) {
    if (isWanted) {
      confirmed = Optional.of(lease);
    }
  }

  /** The MRC or the write-back queue has accepted a report that removes a mark. */
  void wasRemoved(FileTime removed) {
    exists &= isWanted || !removed.equals(id);
  }

  /** The mark outlives a truncate, but the size of the old epoch no longer counts. */
  void truncated() {
    durableBytes = 0;
  }

  /** An OSD has synced a write that carried a modification time. */
  void synced(long endOffset, FileTime mtime) {
    if (mtime.compareTo(id) > 0) { // the MRC ignores older ones
      durableBytes = Math.max(durableBytes, endOffset);
      durableMtime = mtime;
    }
  }

  /** Whether the MRC would recover this size and time; if so, the caller relies on it. */
  boolean covers(long sizeBytes, FileTime mtime, Optional<Lease> current) {
    boolean covers = isValid(current) && sizeBytes <= durableBytes && mtime.equals(durableMtime);
    isUsed |= covers;
    return covers;
  }
}

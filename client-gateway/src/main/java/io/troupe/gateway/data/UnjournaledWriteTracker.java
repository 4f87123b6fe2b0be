package io.troupe.gateway.data;

import io.troupe.actors.id.OsdId;
import io.troupe.gateway.succession.UnsyncedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * The unjournaled writes and unreported losses of one open file. The {@link UnsyncedLog} only
 * persists them, so no answer may depend on whether it has stored an entry. Confined to the gateway
 * actor; no I/O.
 */
final class UnjournaledWriteTracker {
  /** One entry stands for all writes that an incarnation of an OSD has acknowledged. */
  private static final class Group {
    final UnsyncedLog.Acknowledged entry;
    final int id;
    long lastWrite;

    Group(UnsyncedLog.Acknowledged entry, int id, long lastWrite) {
      this.entry = entry;
      this.id = id;
      this.lastWrite = lastWrite;
    }
  }

  private final long inode;
  private final Supplier<UnsyncedLog> log;
  private final List<Group> groups = new ArrayList<>(0);
  private long lastWrite;
  private int lossId = UnsyncedLog.NO_ENTRY;
  private int lastLoss;
  private int lastReportedLoss;

  UnjournaledWriteTracker(long inode, Supplier<UnsyncedLog> log) {
    this.inode = inode;
    this.log = log;
  }

  /** An OSD has acknowledged a write that is not in the journal, or is about to leave it. */
  void add(OsdId osd, long incarnation) {
    lastWrite++;
    for (Group group : groups) {
      if (group.entry.incarnation() == incarnation && group.entry.osd().equals(osd)) {
        group.lastWrite = lastWrite;
        return;
      }
    }
    var entry = new UnsyncedLog.Acknowledged(inode, osd, incarnation);
    groups.add(new Group(entry, log.get().add(entry), lastWrite));
  }

  /** The sequence number of the last {@link #add}. */
  long lastWrite() {
    return lastWrite;
  }

  /** The writes up to that number are durable, or another entry stands for them. */
  void settled(OsdId osd, long upTo) {
    for (int i = groups.size() - 1; i >= 0; i--) {
      if (groups.get(i).lastWrite <= upTo && groups.get(i).entry.osd().equals(osd)) {
        log.get().remove(groups.remove(i).id);
      }
    }
  }

  /** Records the loss with that number; see {@link FileWriteState#losses}. */
  void lost(int number) {
    lastLoss = Math.max(lastLoss, number);
    if (lossId == UnsyncedLog.NO_ENTRY) {
      lossId = log.get().add(new UnsyncedLog.Lost(inode));
    }
  }

  /** A program has received an error for the losses up to that number. */
  void reported(int number, boolean toAllHandles) {
    lastReportedLoss = Math.max(lastReportedLoss, number);
    if (toAllHandles && number >= lastLoss) {
      removeLoss();
    }
  }

  /** Whether there is a loss for which no program has received an error. */
  boolean hasUnreportedLoss() {
    return lastReportedLoss < lastLoss;
  }

  /** Returns {@link #hasUnreportedLoss}, and counts the loss as reported. */
  boolean takeUnreportedLoss() {
    boolean isUnreported = hasUnreportedLoss();
    reported(lastLoss, false);
    return isUnreported;
  }

  /** Removes all entries. */
  void clear() {
    while (!groups.isEmpty()) {
      log.get().remove(groups.removeLast().id);
    }
    removeLoss();
  }

  private void removeLoss() {
    log.get().remove(lossId);
    lossId = UnsyncedLog.NO_ENTRY;
  }
}

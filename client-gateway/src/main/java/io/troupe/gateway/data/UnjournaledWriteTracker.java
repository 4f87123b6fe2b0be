package io.troupe.gateway.data;

import io.troupe.actors.id.OsdId;
import io.troupe.gateway.succession.UnsyncedLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    boolean isCoveredBy(OsdId osd, long upTo) {
      return lastWrite <= upTo && entry.osd().equals(osd);
    }
  }

  private final long inode;
  private final Supplier<UnsyncedLog> log;
  private final List<Group> groups = new ArrayList<>(0);

  /** By OSD, the id of the entry for the writes that only a power failure can lose. */
  private final Map<OsdId, Integer> syncing = new HashMap<>(0);

  private long lastWrite;
  private int sizeId = UnsyncedLog.NO_ENTRY;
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

  /** Whether no acknowledged write is missing from the journal. */
  boolean isEmpty() {
    return groups.isEmpty() && syncing.isEmpty();
  }

  /** The sequence number of the last {@link #add}. */
  long lastWrite() {
    return lastWrite;
  }

  /** The writes up to that number are durable, or their loss is recorded. */
  void settled(OsdId osd, long upTo) {
    groups.stream()
        .filter(group -> group.isCoveredBy(osd, upTo))
        .forEach(group -> log.get().remove(group.id));
    groups.removeIf(group -> group.isCoveredBy(osd, upTo));
    Integer id = syncing.remove(osd);
    if (id != null) {
      log.get().remove(id);
    }
  }

  /** The writes up to that number survive unless the OSD's machine loses power. */
  void committed(OsdId osd, long upTo, long boot) {
    if (syncing.containsKey(osd)
        || groups.stream().anyMatch(group -> group.isCoveredBy(osd, upTo))) {
      int id = log.get().add(new UnsyncedLog.Syncing(inode, osd, boot));
      settled(osd, upTo);
      syncing.put(osd, id);
    }
  }

  /** Takes over a dead process's entry for writes that only a power failure can lose. */
  void inheritCommitted(OsdId osd, long boot) {
    syncing.computeIfAbsent(osd, o -> log.get().add(new UnsyncedLog.Syncing(inode, osd, boot)));
  }

  /** Replaces the entry for the file's unsynced size. */
  void sizeReported(UnsyncedLog.ReportedSize size) {
    int id = log.get().add(size);
    sizeSynced();
    sizeId = id;
  }

  void sizeSynced() {
    log.get().remove(sizeId);
    sizeId = UnsyncedLog.NO_ENTRY;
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
    syncing.values().forEach(log.get()::remove);
    syncing.clear();
    sizeSynced();
    removeLoss();
  }

  private void removeLoss() {
    log.get().remove(lossId);
    lossId = UnsyncedLog.NO_ENTRY;
  }
}

package io.troupe.gateway.data;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.OsdId;
import io.troupe.gateway.journal.WriteJournalEntry;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides whether the journal has all unsynced writes of a small file, so that its close need not
 * wait for the OSDs. An OSD in the client's own process assigns no write sequence numbers (ranks),
 * so {@link UncommittedWrites} does not retain its writes. They stay here until a sync, and the
 * next mount resends them in order. Not thread-safe.
 */
final class SmallFileUnsyncedWrites {
  static final int MAX_FILE_BYTES = 64 << 10;

  /** Bounds the copies of a small file that is overwritten repeatedly. */
  private static final int MAX_WRITES = 16;

  private record Write(long number, OsdId osd, WriteMemoryBudget.Copy copy) {}

  private final List<Write> writes = new ArrayList<>(0);
  private long lastNumber;
  private boolean isComplete = true;

  boolean isComplete() {
    return isComplete;
  }

  /** Takes over a write that its OSD has acknowledged without a sequence number. */
  void add(OsdId osd, WriteMemoryBudget.Copy copy, long fileSizeBytes) {
    writes.add(new Write(++lastNumber, osd, copy));
    if (!isComplete || fileSizeBytes > MAX_FILE_BYTES || writes.size() > MAX_WRITES) {
      abandon();
    } else {
      copy.entry().setLeaseNumber(0); // a recall no longer waits for this write
      copy.entry().setState(WriteJournalEntry.State.BUFFERED);
    }
  }

  /** A write bypasses the journal; sending the older ones again could overwrite it. */
  void abandon() {
    isComplete = false;
    writes.forEach(write -> write.copy().close());
    writes.clear();
  }

  /** Records the file's size and time in the journal entries. */
  void setLatest(long sizeBytes, FileTime mtime) {
    writes.forEach(write -> write.copy().entry().setLatest(sizeBytes, mtime));
  }

  long lastNumber() {
    return lastNumber;
  }

  /** An OSD has answered a sync that was sent when {@link #lastNumber} was {@code upTo}. */
  void synced(OsdId osd, long upTo) {
    List<Write> covered =
        writes.stream().filter(w -> w.number() <= upTo && w.osd().equals(osd)).toList();
    writes.removeAll(covered);
    covered.forEach(write -> write.copy().close());
  }
}

package io.troupe.fuse.takeover;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.OsdId;
import io.troupe.gateway.succession.UnsyncedLog;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * The {@link UnsyncedLog} of a mount. The id of an entry is its slot.
 *
 * <pre>
 *   | 16 | inode | OSD (16 bytes) | incarnation |
 *   | 17 | inode | OSD (16 bytes) | boot |
 *   | 18 | inode |
 *   | 20 | inode | truncate epoch | size | gapless from | mtime: seconds | nanoseconds |
 * </pre>
 */
record HandoverUnsyncedWriteLog(SharedMemorySlotTable sharedMemorySlotTable)
    implements UnsyncedLog {
  private static final long ACKNOWLEDGED = 16;
  private static final long SYNCING = 17;
  private static final long LOST = 18;
  private static final long REPORTED_SIZE = 20;

  @Override
  public int add(Entry entry) {
    return switch (entry) {
      case Acknowledged a -> add(ACKNOWLEDGED, a.inode(), a.osd().uuid(), a.incarnation());
      case Syncing s -> add(SYNCING, s.inode(), s.osd().uuid(), s.boot());
      case Lost l -> sharedMemorySlotTable.add(LOST, l.inode());
      case ReportedSize r ->
          sharedMemorySlotTable.add(
              REPORTED_SIZE,
              r.inode(),
              r.truncateEpoch(),
              r.sizeBytes(),
              r.gaplessFrom(),
              r.mtime().seconds(),
              r.mtime().nanos());
    };
  }

  private int add(long kind, long inode, UUID osd, long value) {
    return sharedMemorySlotTable.add(
        kind, inode, osd.getMostSignificantBits(), osd.getLeastSignificantBits(), value);
  }

  @Override
  public void remove(int id) {
    if (id != NO_ENTRY) {
      sharedMemorySlotTable.remove(id);
    }
  }

  @Override
  public Map<Integer, Entry> entries() {
    Map<Integer, Entry> all = new HashMap<>();
    for (int slot : sharedMemorySlotTable.ofKind(ACKNOWLEDGED)) {
      all.put(
          slot,
          new Acknowledged(
              sharedMemorySlotTable.word(slot, 0), osd(slot), sharedMemorySlotTable.word(slot, 3)));
    }
    for (int slot : sharedMemorySlotTable.ofKind(SYNCING)) {
      all.put(
          slot,
          new Syncing(
              sharedMemorySlotTable.word(slot, 0), osd(slot), sharedMemorySlotTable.word(slot, 3)));
    }
    for (int slot : sharedMemorySlotTable.ofKind(LOST)) {
      all.put(slot, new Lost(sharedMemorySlotTable.word(slot, 0)));
    }
    for (int slot : sharedMemorySlotTable.ofKind(REPORTED_SIZE)) {
      all.put(slot, reportedSize(slot));
    }
    return all;
  }

  private ReportedSize reportedSize(int slot) {
    return new ReportedSize(
        sharedMemorySlotTable.word(slot, 0),
        (int) sharedMemorySlotTable.word(slot, 1),
        sharedMemorySlotTable.word(slot, 2),
        sharedMemorySlotTable.word(slot, 3),
        new FileTime(
            sharedMemorySlotTable.word(slot, 4), (int) sharedMemorySlotTable.word(slot, 5)));
  }

  private OsdId osd(int slot) {
    return new OsdId(
        new UUID(sharedMemorySlotTable.word(slot, 1), sharedMemorySlotTable.word(slot, 2)));
  }
}

package io.troupe.fuse.estate;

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
 * </pre>
 */
record NotedUnsynced(Slots slots) implements UnsyncedLog {
  private static final long ACKNOWLEDGED = 16;
  private static final long SYNCING = 17;
  private static final long LOST = 18;

  @Override
  public int add(Entry entry) {
    return switch (entry) {
      case Acknowledged a -> add(ACKNOWLEDGED, a.inode(), a.osd().uuid(), a.incarnation());
      case Syncing s -> add(SYNCING, s.inode(), s.osd().uuid(), s.boot());
      case Lost l -> slots.add(LOST, l.inode());
    };
  }

  private int add(long kind, long inode, UUID osd, long value) {
    return slots.add(
        kind, inode, osd.getMostSignificantBits(), osd.getLeastSignificantBits(), value);
  }

  @Override
  public void remove(int id) {
    if (id != NO_ENTRY) {
      slots.remove(id);
    }
  }

  @Override
  public Map<Integer, Entry> entries() {
    Map<Integer, Entry> all = new HashMap<>();
    for (int slot : slots.ofKind(ACKNOWLEDGED)) {
      all.put(slot, new Acknowledged(slots.word(slot, 0), osd(slot), slots.word(slot, 3)));
    }
    for (int slot : slots.ofKind(SYNCING)) {
      all.put(slot, new Syncing(slots.word(slot, 0), osd(slot), slots.word(slot, 3)));
    }
    for (int slot : slots.ofKind(LOST)) {
      all.put(slot, new Lost(slots.word(slot, 0)));
    }
    return all;
  }

  private OsdId osd(int slot) {
    return new OsdId(new UUID(slots.word(slot, 1), slots.word(slot, 2)));
  }
}

package io.troupe.fuse.takeover;

import io.troupe.actors.fs.Attributes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of removed inodes that the kernel still holds, such as open directories and FIFOs.
 * Thread-safe.
 *
 * <pre>
 *   | 19 | inode | mode, rdev | uid, gid | size | atime, ns | mtime, ns | ctime, ns |
 * </pre>
 */
public final class HandoverRemovedInodeTable {
  private static final long KIND = 19;

  private final SharedMemorySlotTable sharedMemorySlotTable;
  private final Map<Long, Integer> byInode = new HashMap<>();

  HandoverRemovedInodeTable(SharedMemorySlotTable sharedMemorySlotTable) {
    this.sharedMemorySlotTable = sharedMemorySlotTable;
    // An inode has two slots if the process died during a change. The kernel resends that change.
    sharedMemorySlotTable
        .ofKind(KIND)
        .forEach(slot -> free(byInode.put(sharedMemorySlotTable.word(slot, 0), slot)));
  }

  public synchronized void put(Attributes a) {
    int slot =
        sharedMemorySlotTable.add(
            KIND,
            a.inode(),
            pair(a.mode(), a.rdev()),
            pair(a.uid(), a.gid()),
            a.sizeBytes(),
            SharedMemorySlotTable.nanos(a.atime()),
            SharedMemorySlotTable.nanos(a.mtime()),
            SharedMemorySlotTable.nanos(a.ctime()));
    free(byInode.put(a.inode(), slot));
  }

  public synchronized void remove(long inode) {
    free(byInode.remove(inode));
  }

  public synchronized List<Attributes> all() {
    return byInode.values().stream().map(this::attributes).toList();
  }

  private void free(@Nullable Integer slot) {
    if (slot != null) {
      sharedMemorySlotTable.remove(slot);
    }
  }

  private static long pair(int high, int low) {
    return ((long) high << 32) | Integer.toUnsignedLong(low);
  }

  private Attributes attributes(int slot) {
    long modeAndRdev = sharedMemorySlotTable.word(slot, 1);
    long owner = sharedMemorySlotTable.word(slot, 2);
    return new Attributes(
        sharedMemorySlotTable.word(slot, 0),
        (int) (modeAndRdev >> 32),
        0,
        (int) (owner >> 32),
        (int) owner,
        (int) modeAndRdev,
        sharedMemorySlotTable.word(slot, 3),
        0,
        sharedMemorySlotTable.time(slot, 4),
        sharedMemorySlotTable.time(slot, 5),
        sharedMemorySlotTable.time(slot, 6),
        Optional.empty());
  }
}

package io.troupe.fuse.estate;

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
public final class NotedRemovals {
  private static final long KIND = 19;

  private final Slots slots;
  private final Map<Long, Integer> byInode = new HashMap<>();

  NotedRemovals(Slots slots) {
    this.slots = slots;
    // An inode has two slots if the process died during a change. The kernel resends that change.
    slots.ofKind(KIND).forEach(slot -> free(byInode.put(slots.word(slot, 0), slot)));
  }

  public synchronized void put(Attributes a) {
    int slot =
        slots.add(
            KIND,
            a.inode(),
            pair(a.mode(), a.rdev()),
            pair(a.uid(), a.gid()),
            a.sizeBytes(),
            Slots.nanos(a.atime()),
            Slots.nanos(a.mtime()),
            Slots.nanos(a.ctime()));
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
      slots.remove(slot);
    }
  }

  private static long pair(int high, int low) {
    return ((long) high << 32) | Integer.toUnsignedLong(low);
  }

  private Attributes attributes(int slot) {
    long modeAndRdev = slots.word(slot, 1);
    long owner = slots.word(slot, 2);
    return new Attributes(
        slots.word(slot, 0),
        (int) (modeAndRdev >> 32),
        0,
        (int) (owner >> 32),
        (int) owner,
        (int) modeAndRdev,
        slots.word(slot, 3),
        0,
        slots.time(slot, 4),
        slots.time(slot, 5),
        slots.time(slot, 6),
        Optional.empty());
  }
}

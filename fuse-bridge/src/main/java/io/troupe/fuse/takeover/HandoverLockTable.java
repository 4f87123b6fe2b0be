package io.troupe.fuse.takeover;

import io.troupe.actors.errors.Done;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.locks.PerFileLockQueue;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The file locks that applications hold. A new lock is recorded before the locks that it replaces
 * are removed. After a crash in between, the resent request completes the update. Thread-safe.
 *
 * <pre>
 *   | 2 | inode | owner | handle | start | end | pid | 1: exclusive, 2: by flock(2) |
 * </pre>
 */
public final class HandoverLockTable {
  private static final long KIND = 2;
  private static final int EXCLUSIVE = 1;
  private static final int FLOCK = 2;

  private record LockedFile(PerFileLockQueue<Done> locks, Map<Lock, Integer> slots) {
    LockedFile() {
      this(new PerFileLockQueue<>(), new HashMap<>());
    }
  }

  private final SharedMemorySlotTable sharedMemorySlotTable;
  private final Map<Long, LockedFile> files = new HashMap<>();

  HandoverLockTable(SharedMemorySlotTable sharedMemorySlotTable) {
    this.sharedMemorySlotTable = sharedMemorySlotTable;
    for (int slot : sharedMemorySlotTable.ofKind(KIND)) {
      long flags = sharedMemorySlotTable.word(slot, 6);
      LockOwner owner = new LockOwner(0, sharedMemorySlotTable.word(slot, 1), (flags & FLOCK) != 0);
      Lock lock =
          new Lock(
              owner,
              sharedMemorySlotTable.word(slot, 2),
              (flags & EXCLUSIVE) != 0,
              sharedMemorySlotTable.word(slot, 3),
              sharedMemorySlotTable.word(slot, 4),
              (int) sharedMemorySlotTable.word(slot, 5));
      LockedFile file =
          files.computeIfAbsent(sharedMemorySlotTable.word(slot, 0), inode -> new LockedFile());
      file.locks().add(lock);
      file.slots().put(lock, slot);
    }
  }

  /** Records a lock before the application gets the reply. */
  public synchronized void locked(long inode, Lock lock) {
    files.computeIfAbsent(inode, i -> new LockedFile());
    change(inode, locks -> locks.put(lock));
  }

  /** Removes a range before it can be granted to another owner. */
  public synchronized void beforeUnlock(long inode, LockOwner owner, long start, long end) {
    change(inode, locks -> locks.remove(owner, start, end));
  }

  /** Removes all locks set through a handle, before they can be granted to another owner. */
  public synchronized void beforeClose(long inode, long handle) {
    change(inode, locks -> locks.removeByHandle(handle));
  }

  private void change(long inode, Consumer<PerFileLockQueue<Done>> mutation) {
    LockedFile file = files.get(inode);
    if (file == null) {
      return;
    }
    mutation.accept(file.locks());
    Set<Lock> held = new HashSet<>(file.locks().held());
    for (Lock lock : held) {
      long flags = (lock.exclusive() ? EXCLUSIVE : 0) | (lock.owner().flock() ? FLOCK : 0);
      file.slots()
          .computeIfAbsent(
              lock,
              l ->
                  sharedMemorySlotTable.add(
                      KIND,
                      inode,
                      l.owner().name(),
                      l.handle(),
                      l.start(),
                      l.end(),
                      l.pid(),
                      flags));
    }
    for (var slots = file.slots().entrySet().iterator(); slots.hasNext(); ) {
      Map.Entry<Lock, Integer> slot = slots.next();
      if (!held.contains(slot.getKey())) {
        sharedMemorySlotTable.remove(slot.getValue());
        slots.remove();
      }
    }
    if (held.isEmpty()) {
      files.remove(inode);
    }
  }

  /** Returns the locks by inode. */
  public synchronized Map<Long, List<Lock>> all() {
    Map<Long, List<Lock>> all = new HashMap<>();
    files.forEach((inode, file) -> all.put(inode, file.locks().held()));
    return all;
  }
}

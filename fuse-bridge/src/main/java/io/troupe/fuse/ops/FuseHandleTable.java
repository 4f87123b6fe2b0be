package io.troupe.fuse.ops;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The handles that the kernel has not released yet. Bounded by the kernel's limit on open files.
 */
final class FuseHandleTable {
  private static final long NONE = 0;

  /**
   * Maps each handle to its inode if it permits a writable mapping, and otherwise to {@link #NONE}.
   */
  private final Map<Long, Long> handles = new ConcurrentHashMap<>();

  private final Set<Long> direct = ConcurrentHashMap.newKeySet();

  /** A buffered O_SYNC write that awaits its FSYNC, with the file's count of losses before it. */
  private record SyncedWrite(int thread, int losses) {}

  private final Map<Long, SyncedWrite> syncedWrites = new ConcurrentHashMap<>();

  /** Returns false if the handle has such a write already. A handle reports a loss only once. */
  boolean beginSyncedWrite(long handle, int thread, int losses) {
    return syncedWrites.putIfAbsent(handle, new SyncedWrite(thread, losses)) == null;
  }

  /** Returns and forgets the count from the thread's {@link #beginSyncedWrite}. */
  Optional<Integer> endSyncedWrite(long handle, int thread) {
    Optional<SyncedWrite> own =
        Optional.ofNullable(syncedWrites.get(handle)).filter(w -> w.thread() == thread);
    own.ifPresent(w -> syncedWrites.remove(handle, w));
    return own.map(SyncedWrite::losses);
  }

  /** The handle has FOPEN_DIRECT_IO, or is inherited and may have it. */
  void markDirect(long handle) {
    direct.add(handle);
  }

  boolean isDirect(long handle) {
    return direct.contains(handle);
  }

  void opened(long handle, long inode, boolean readWrite) {
    handles.put(handle, readWrite ? inode : NONE);
  }

  /** Removes a handle, and returns whether it was open. */
  boolean released(long handle) {
    direct.remove(handle);
    syncedWrites.remove(handle);
    return handles.remove(handle) != null;
  }

  /** Whether the kernel may have dirty mapped pages of the inode. Scans all handles. */
  boolean mayBeMapped(long inode) {
    return handles.containsValue(inode);
  }

  /** Returns a snapshot of the open handles. */
  Set<Long> handles() {
    return Set.copyOf(handles.keySet());
  }
}

package io.troupe.fuse.ops;

import java.util.Map;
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

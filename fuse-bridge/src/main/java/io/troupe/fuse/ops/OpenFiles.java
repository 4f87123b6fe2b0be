package io.troupe.fuse.ops;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Handles that the kernel has and has not given back. Bounded by the kernel's own limit of files.
 */
final class OpenFiles {
  private static final long NONE = 0;

  /** With the inode where programs may change it in a mapping. */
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

  /** Whether it was there. */
  boolean released(long handle) {
    direct.remove(handle);
    return handles.remove(handle) != null;
  }

  /** Whether the kernel may have content of it that nobody has written yet. Looks at all. */
  boolean mayBeMapped(long inode) {
    return handles.containsValue(inode);
  }

  /** A copy. */
  Set<Long> handles() {
    return Set.copyOf(handles.keySet());
  }
}

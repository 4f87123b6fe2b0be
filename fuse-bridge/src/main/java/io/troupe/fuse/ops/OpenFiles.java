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

  void opened(long handle, long inode, boolean readWrite) {
    handles.put(handle, readWrite ? inode : NONE);
  }

  /** Whether it was there. */
  boolean released(long handle) {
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

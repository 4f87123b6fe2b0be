package io.troupe.mrc.volume;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** The sessions for which each file is kept until their clients report its state. */
final class FilesAwaitingSessionReclaim {
  private final Map<Long, Set<ClientSession>> files = new HashMap<>();

  void add(long inode, ClientSession session) {
    files.computeIfAbsent(inode, i -> new LinkedHashSet<>()).add(session);
  }

  /** Returns whether the file was reserved for that session. */
  boolean remove(long inode, ClientSession session) {
    Set<ClientSession> sessions = files.get(inode);
    if (sessions == null || !sessions.remove(session)) {
      return false;
    }
    if (sessions.isEmpty()) {
      files.remove(inode);
    }
    return true;
  }

  Set<ClientSession> of(long inode) {
    return files.isEmpty() ? Set.of() : files.getOrDefault(inode, Set.of());
  }
}

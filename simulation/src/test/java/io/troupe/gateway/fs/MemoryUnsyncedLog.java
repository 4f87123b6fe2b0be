package io.troupe.gateway.fs;

import io.troupe.gateway.succession.UnsyncedLog;
import java.util.Map;
import java.util.TreeMap;

/** The log of a {@link SimMount}; it outlives the mount's processes. */
final class MemoryUnsyncedLog implements UnsyncedLog {
  private final Map<Integer, Entry> entries = new TreeMap<>();
  private int lastId;

  @Override
  public int add(Entry entry) {
    entries.put(++lastId, entry);
    return lastId;
  }

  @Override
  public void remove(int id) {
    if (id != NO_ENTRY && entries.remove(id) == null) {
      throw new AssertionError("log entry " + id + " is removed twice");
    }
  }

  @Override
  public Map<Integer, Entry> entries() {
    return new TreeMap<>(entries);
  }
}

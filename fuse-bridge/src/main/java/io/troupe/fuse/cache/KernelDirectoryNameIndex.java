package io.troupe.fuse.cache;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.fs.Name;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The name under which the kernel has each directory, even if it has expired. Thread-safe. */
public final class KernelDirectoryNameIndex {
  /** Further directories are not tracked until the kernel forgets some. */
  private static final int CAPACITY = 1 << 17;

  record Entry(long parent, Name name, long inode) {
    long subject() {
      return DelegationCacheKeys.ofName(parent, name);
    }
  }

  private final Map<Long, Entry> byCacheKey = new HashMap<>();
  private final Map<Long, Entry> byInode = new HashMap<>();

  public synchronized void put(long parent, Name name, long inode) {
    remove(inode);
    if (byInode.size() < CAPACITY) {
      Entry entry = new Entry(parent, name, inode);
      byInode.put(inode, entry);
      byCacheKey.put(entry.subject(), entry);
    }
  }

  public synchronized void remove(long inode) {
    Entry entry = byInode.remove(inode);
    if (entry != null) {
      byCacheKey.remove(entry.subject(), entry);
    }
  }

  synchronized Optional<Entry> named(long cacheKey) {
    return Optional.ofNullable(byCacheKey.get(cacheKey));
  }

  /** Like {@link #named}, but also removes the name, which no longer refers to the directory. */
  synchronized Optional<Entry> take(long cacheKey) {
    return Optional.ofNullable(byCacheKey.remove(cacheKey));
  }

  synchronized Optional<Entry> of(long inode) {
    return Optional.ofNullable(byInode.get(inode));
  }
}

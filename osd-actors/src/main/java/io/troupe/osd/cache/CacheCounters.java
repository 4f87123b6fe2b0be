package io.troupe.osd.cache;

import java.util.concurrent.atomic.AtomicLong;

/** The metrics of an OSD's cache. Any thread may read them. */
public final class CacheCounters {
  final AtomicLong pinned = new AtomicLong();
  final AtomicLong unpinned = new AtomicLong();
  final AtomicLong served = new AtomicLong();
  final AtomicLong fromMasters = new AtomicLong();
  final AtomicLong fromPeers = new AtomicLong();
  final AtomicLong damaged = new AtomicLong();

  public long pinnedBytes() {
    return pinned.get();
  }

  public long unpinnedBytes() {
    return unpinned.get();
  }

  /** The bytes sent to clients and to other caches. */
  public long servedBytes() {
    return served.get();
  }

  public long bytesFromMasters() {
    return fromMasters.get();
  }

  public long bytesFromPeers() {
    return fromPeers.get();
  }

  public long damagedObjects() {
    return damaged.get();
  }
}

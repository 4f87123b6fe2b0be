package io.troupe.osd.cache;

import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.id.OsdId;

/**
 * An entry of the cache.
 *
 * @param store the OSD or replica set that stores the object
 * @param pinnedUntilMillis the time since the epoch at which the pin expires; 0 if there is none
 */
record CachedObject(CacheKey key, ObjectVersion version, OsdId store, long pinnedUntilMillis) {
  boolean isPinned() {
    return pinnedUntilMillis != 0;
  }

  CachedObject pinnedUntil(long millis) {
    return new CachedObject(key, version, store, millis);
  }

  /** Returns the space that its file takes on the disk. */
  long diskBytes() {
    return Math.ceilDiv(CachedObjectFormat.fileBytes(version), CachedObjectFormat.BLOCK)
        * (long) CachedObjectFormat.BLOCK;
  }
}

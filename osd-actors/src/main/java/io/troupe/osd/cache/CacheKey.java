package io.troupe.osd.cache;

import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.id.FileId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;

/**
 * The place of an object in the cache, which holds one version of it. A capability covers either
 * the live file or one snapshot, so they share no entries.
 *
 * @param snapshot 0 for the live file
 */
record CacheKey(FileId file, int snapshot, long object) {
  static CacheKey of(ObjectRequest request) {
    return new CacheKey(request.file(), request.snapshot(), request.object());
  }

  CacheKey withObject(long other) {
    return new CacheKey(file, snapshot, other);
  }

  /** Returns a request that names this object, for {@link CacheRequest#send}. */
  ObjectRequest request(int lengthBytes) {
    return ObjectRequest.of(
            ObjectRequest.Kind.READ,
            ObjectTarget.live(file, 0, 0),
            new ObjectExtent(object, 0, lengthBytes))
        .inSnapshot(snapshot);
  }
}

package io.troupe.gateway.cache;

import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;

/**
 * The objects of a file that one OSD or replica set stores.
 *
 * @param snapshot 0 for the live file
 */
record StripeColumn(FileId file, int snapshot, OsdId store) {
  /** Returns a request that names an object, for {@link CacheRequest#send} to the master. */
  ObjectRequest request(long object, int truncateEpoch, int viewVersion) {
    ObjectRequest live =
        ObjectRequest.of(
            ObjectRequest.Kind.READ,
            ObjectTarget.live(file, truncateEpoch, viewVersion),
            new ObjectExtent(object, 0, 0));
    return live.inSnapshot(snapshot);
  }
}

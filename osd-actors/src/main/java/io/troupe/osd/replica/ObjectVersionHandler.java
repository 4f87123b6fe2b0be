package io.troupe.osd.replica;

import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.CacheRequestCodec;
import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.cache.VersionList;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.ObjectVersions;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The part of a {@link PerFileRequestScheduler} that answers the {@link CacheRequest}s for a
 * master.
 */
final class ObjectVersionHandler {
  private final FileDataHandle objects;

  /** Starts at a random value, so that it confirms no list of an earlier entity or master. */
  private long changeCounter = ThreadLocalRandom.current().nextLong();

  ObjectVersionHandler(FileDataHandle objects) {
    this.objects = objects;
  }

  /** Records a write or the end of a commit, either of which may change versions. */
  void changed() {
    changeCounter++;
  }

  /** Answers a request, or returns the range that the caller must read for it. */
  Optional<ObjectReadPlan> handle(ObjectRequestWithPayload task) {
    ObjectRequest r = task.request();
    Optional<CacheRequest> request = CacheRequestCodec.decode(r, task.payload());
    try {
      objects.requireKnownEpoch(r.truncateEpoch());
      if (request.isPresent()
          && request.get() instanceof CacheRequest.Fetch(ObjectVersion version)) {
        ObjectReadPlan range =
            objects.locate(
                ObjectRequest.of(
                        ObjectRequest.Kind.READ,
                        ObjectTarget.live(r.file(), 0, 0),
                        new ObjectExtent(r.object(), 0, version.lengthBytes()))
                    .inSnapshot(r.snapshot()));
        if (ObjectVersions.of(range).equals(version)) {
          return Optional.of(range);
        }
        task.responder().failed(Errno.ESTALE, "the object has changed");
      } else if (request.isPresent()
          && request.get() instanceof CacheRequest.ListVersions(int count)) {
        if (task.responder().begin()) {
          task.responder()
              .ok(
                  new VersionList(
                          changeCounter,
                          objects.truncateEpoch(),
                          ObjectVersions.list(objects, r.snapshot(), r.object(), count))
                      .encode(),
                  objects.incarnation());
        }
      } else {
        task.responder().failed(Errno.EINVAL, "the request is malformed, or meant for a cache");
      }
    } catch (ObjectStoreException e) {
      task.responder().failed(e.errno(), e.detail());
    }
    return Optional.empty();
  }
}

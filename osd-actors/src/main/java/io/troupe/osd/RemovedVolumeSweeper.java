package io.troupe.osd;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.StoredVolumes;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the lists of snapshots of volumes that were removed while a store was offline.
 *
 * @param served finds the stores that this OSD serves
 */
record RemovedVolumeSweeper(
    ActorSystem<?> system, Entities entities, Function<OsdId, Optional<ObjectStore>> served) {
  private static final Logger LOG = LoggerFactory.getLogger(RemovedVolumeSweeper.class);
  private static final Duration FIRST_DELAY = Duration.ofMinutes(1);
  private static final Duration INTERVAL = Duration.ofHours(1);

  void start(Executor disk) {
    system
        .scheduler()
        .scheduleWithFixedDelay(
            FIRST_DELAY, INTERVAL, () -> disk.execute(this::sweep), system.executionContext());
  }

  private void sweep() {
    ClusterView view = ClusterViewCache.get(system).view();
    if (!ClusterFeature.SAFE_WRITE_BACK.isEnabled(view)) {
      return;
    }
    for (OsdId id : view.stores()) {
      try {
        served
            .apply(id)
            .ifPresent(
                store ->
                    StoredVolumes.abandonedIn(store, volume -> view.volume(volume).isPresent())
                        .forEach(volume -> forgetIfRemoved(id, volume)));
      } catch (StoreException e) {
        LOG.warn("osd={} event=volumes-not-listed cause=\"{}\"", id, e.getMessage());
      }
    }
  }

  /** Only a view that is newer than the record can tell a removed volume from a new one. */
  private void forgetIfRemoved(OsdId store, VolumeId volume) {
    var unused =
        ClusterViewCache.get(system)
            .refresh()
            .thenAccept(
                view -> {
                  if (view.volume(volume).isEmpty()) {
                    entities.tell(
                        store,
                        new FileId(volume, FileId.ROOT_INODE),
                        new ReplicaCommand.Snapshots(
                            new StoreSnapshotRequest.Forget(system.ignoreRef())));
                  }
                });
  }
}

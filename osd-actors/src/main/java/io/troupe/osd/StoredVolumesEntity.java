package io.troupe.osd;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.lsm.StoreException;
import io.troupe.osd.replica.ReplicaEntity;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.StoredVolumes;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** The entity that answers {@link ReplicaCommand.ListVolumes} for one object store. */
final class StoredVolumesEntity {
  private StoredVolumesEntity() {}

  /**
   * Creates the entity.
   *
   * @param store empty while this OSD does not serve it
   */
  static Behavior<ReplicaCommand> create(Supplier<Optional<ObjectStore>> store, Executor disk) {
    return Behaviors.receiveMessage(
        command -> {
          if (command instanceof ReplicaCommand.ListVolumes c) {
            disk.execute(() -> c.replyTo().tell(list(store.get())));
          } else {
            ReplicaEntity.refuse(
                command, Errno.EINVAL, "a request for a file was sent to a whole store");
          }
          return command instanceof ReplicaEntity.Stop ? Behaviors.stopped() : Behaviors.same();
        });
  }

  private static Result<List<VolumeId>> list(Optional<ObjectStore> store) {
    try {
      return store.isPresent()
          ? Result.ok(List.copyOf(StoredVolumes.in(store.get())))
          : Result.failed(Errno.EREMCHG, "this OSD is not the active master of the replica set");
    } catch (StoreException e) {
      return Result.failed(Errno.EIO, "the object index cannot be read: " + e.getMessage());
    }
  }
}

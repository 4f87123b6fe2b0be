package io.troupe.mrc.snapshot;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.volume.SnapshotRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What the coordinator needs from its partition. Every callback runs once, on the partition's
 * thread.
 */
public interface CoordinatorServices {
  /** Returns the number of the volume's partitions. */
  int partitions();

  /** Returns all OSDs and replica sets that may store data. */
  Set<OsdId> stores();

  /** Whether a store is expected to answer. */
  boolean isOnline(OsdId store);

  /** How far away clients, partitions and stores may be. */
  default NetworkDistance longestDistance() {
    return NetworkDistance.LOCAL;
  }

  <T> void askPartition(
      int partition,
      Function<ActorRef<Result<T>>, SnapshotRequest> request,
      Consumer<Result<T>> answer);

  <T> void askReplica(
      OsdId store,
      long inode,
      Function<ActorRef<Result<T>>, ReplicaCommand> request,
      Consumer<Result<T>> answer);

  default <T> void askStore(
      OsdId store,
      Function<ActorRef<Result<T>>, StoreSnapshotRequest> request,
      Consumer<Result<T>> answer) {
    askReplica(
        store, FileId.ROOT_INODE, r -> new ReplicaCommand.Snapshots(request.apply(r)), answer);
  }

  /**
   * Writes records of the catalog durably. After a failure they are unchanged, or the coordinator
   * has ended.
   */
  void commit(Map<Integer, Optional<byte[]>> records, Consumer<Result<Done>> answer);

  /** False while a node of release 0.3 may take over, which would misread client registrations. */
  boolean mayStoreRegistrations();

  void schedule(Duration pause, Runnable action);

  /** A monotonic clock. */
  long millis();

  Instant now();

  long random();

  boolean follows(SnapshotSafetyRule rule);
}

package io.troupe.mrc.volume;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.read.DirectoryEntryResolver;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The services that a partition needs from its node, apart from the disk: client watches, File
 * entities, the volume's other partitions, and time.
 */
interface PartitionRuntimeServices extends DirectoryEntryResolver.RemotePartitions {
  /**
   * Sends a request to any of the volume's partitions. The callback runs once, on this partition's
   * thread. EAGAIN means that no reply came and the outcome is unknown.
   */
  <T> void ask(
      int partition,
      Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
      Consumer<Result<T>> answer);

  /** Runs an action after a delay; with zero delay, after the messages that are already queued. */
  void schedule(Duration pause, Runnable action);

  /** See {@link CacheMissLoader.Pool}. */
  default void load(Runnable read, Consumer<Boolean> then) {
    read.run();
    schedule(Duration.ZERO, () -> then.accept(true));
  }

  /** A monotonic clock. Timers fire late, so periods are measured with it and not counted. */
  long nanos();

  /** Subscribes the partition to the termination of a client's session actor. */
  void watch(ActorRef<SessionEvent> session);

  void unwatch(ActorRef<SessionEvent> session);

  /** Sends a message to one of the partition's File entities. */
  void tellFile(long inode, FileCommand command);

  /** Asks an OSD about one of the partition's files. Answers once, on this partition's thread. */
  void askSyncedEnd(OsdId osd, long inode, Consumer<Result<SyncedSizeAndMtime>> answer);

  /**
   * Sends a request to the Replica of one of the volume's files. Answers once, on this partition's
   * thread; EAGAIN if no reply comes.
   */
  default <T> void askReplica(
      OsdId store,
      long inode,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Consumer<Result<T>> answer) {
    answer.accept(Result.failed(Errno.EAGAIN, "OSD " + store + " is unknown"));
  }

  /** Returns the OSDs and replica sets of the cluster that may store data, in a stable order. */
  default Set<OsdId> stores() {
    return Set.of();
  }

  /**
   * Asks the online stores to delete their record of the volume's snapshots, without waiting for
   * them. Only the first partition sends the requests.
   */
  default void forgetSnapshotsInStores() {}

  /** Whether one of the {@link #stores} is expected to answer. */
  default boolean isOnline(OsdId store) {
    return true;
  }

  /** The distance between the two sites that are farthest apart. */
  default NetworkDistance longestDistance() {
    return NetworkDistance.LOCAL;
  }

  long random();

  /** The process that serves the partition; empty if no client can run in it. */
  default Optional<NodeProcess> process() {
    return Optional.empty();
  }

  /** Returns a recipient that discards replies. */
  <T> ActorRef<T> ignoreRef();
}

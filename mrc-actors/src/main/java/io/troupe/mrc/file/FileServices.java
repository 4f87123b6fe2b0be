package io.troupe.mrc.file;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What a {@link FileCore} needs from its actor and its node. Thread-safe. The stage of a request
 * fails when no answer comes in time.
 */
interface FileServices {
  /** Asks the Volume on this node. */
  <R> CompletionStage<R> askVolume(
      PartitionId partition, Function<ActorRef<R>, VolumeCommand> command, Duration limit);

  <R> CompletionStage<R> askReplica(
      OsdId osd, FileId file, Function<ActorRef<R>, ReplicaCommand> command, Duration limit);

  /** Has the entity persist a change, before it handles any later {@link #tellSelf}. */
  <R> CompletionStage<Result<R>> persist(FileStateChange<R> change);

  void tellSelf(Duration delay, FileCommand.Local message);

  /** A monotonic clock. */
  long nanos();
}

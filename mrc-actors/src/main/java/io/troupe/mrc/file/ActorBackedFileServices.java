package io.troupe.mrc.file;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.sharding.Entities;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/** Implements {@link FileServices} with a {@link FileEntity}'s actor and the cluster's entities. */
record ActorBackedFileServices(ActorSystem<?> system, ActorRef<FileCommand> self, Entities entities)
    implements FileServices {
  @Override
  public <R> CompletionStage<R> askVolume(
      PartitionId partition, Function<ActorRef<R>, VolumeCommand> command, Duration limit) {
    return entities.askHere(partition, command, limit);
  }

  @Override
  public <R> CompletionStage<R> askReplica(
      OsdId osd, FileId file, Function<ActorRef<R>, ReplicaCommand> command, Duration limit) {
    return entities.ask(osd, file, command, limit);
  }

  @Override
  public <R> CompletionStage<Result<R>> persist(FileStateChange<R> change) {
    CompletableFuture<Result<R>> outcome = new CompletableFuture<>();
    self.tell(new FileStateMapping.Write<>(change, outcome));
    return outcome;
  }

  @Override
  public void tellSelf(Duration delay, FileCommand.Local message) {
    if (delay.isZero()) {
      self.tell(message);
    } else {
      system.scheduler().scheduleOnce(delay, () -> self.tell(message), system.executionContext());
    }
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }
}

package io.troupe.sharding.directory;

import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Asks a volume's partitions to initialize or destroy themselves, according to the volume's state.
 */
final class VolumeWork {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  /** A partition's reply, with the volume record that caused the request. */
  record Answered(VolumeRecord asked, PartitionId partition, Result<Done> result)
      implements DirectoryCommand.Local {}

  private final ActorContext<DirectoryCommand> context;
  private final BiConsumer<PartitionId, VolumeCommand> volumes;
  private final PartitionAnswers answers = new PartitionAnswers();

  VolumeWork(
      ActorContext<DirectoryCommand> context, BiConsumer<PartitionId, VolumeCommand> volumes) {
    this.context = context;
    this.volumes = volumes;
  }

  /** Asks all partitions that have not acknowledged. Requests are idempotent. */
  void ask(VolumeRecord volume) {
    if (volume.state() != VolumeRecord.State.ACTIVE) {
      answers.missing(volume).forEach(partition -> ask(volume, partition));
    }
  }

  /** Asks one of its partitions. */
  void ask(VolumeRecord volume, PartitionId partition) {
    ActorRef<Result<Done>> ear = ear(volume, partition);
    volumes.accept(
        partition,
        volume.state() == VolumeRecord.State.CREATING
            ? new VolumeCommand.Initialize(volume.policy(), ear)
            : new VolumeCommand.Destroy(ear));
  }

  /** Spawns an actor that forwards one reply or a timeout, and stops. */
  private ActorRef<Result<Done>> ear(VolumeRecord asked, PartitionId partition) {
    ActorRef<DirectoryCommand> self = context.getSelf();
    return context.spawnAnonymous(
        Behaviors.<Result<Done>>withTimers(
            timers -> {
              timers.startSingleTimer(
                  Result.failed(
                      Errno.ETIMEDOUT,
                      "the partition did not answer within " + LIMIT.toSeconds() + " s"),
                  LIMIT);
              return Behaviors.receiveMessage(
                  result -> {
                    self.tell(new Answered(asked, partition, result));
                    return Behaviors.stopped();
                  });
            }));
  }

  /** Whether the partition has not acknowledged the request yet. */
  boolean isMissing(Answered answer) {
    return answers.missing(answer.asked()).contains(answer.partition());
  }

  /** Records an acknowledgement, and returns true if it was the volume's last. */
  boolean isLast(Answered answer) {
    return answers.add(answer.asked(), answer.partition());
  }
}

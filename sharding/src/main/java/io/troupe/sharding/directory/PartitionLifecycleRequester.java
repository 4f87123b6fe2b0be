package io.troupe.sharding.directory;

import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.RegisteredVolume;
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
final class PartitionLifecycleRequester {
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(30);

  /** A partition's reply, with the volume record that caused the request. */
  record PartitionReply(RegisteredVolume asked, PartitionId partition, Result<Done> result)
      implements DirServiceCommand.Local {}

  private final ActorContext<DirServiceCommand> context;
  private final BiConsumer<PartitionId, VolumeCommand> volumes;
  private final VolumeLifecycleAckTracker acks = new VolumeLifecycleAckTracker();

  PartitionLifecycleRequester(
      ActorContext<DirServiceCommand> context, BiConsumer<PartitionId, VolumeCommand> volumes) {
    this.context = context;
    this.volumes = volumes;
  }

  /** Asks all partitions that have not acknowledged. Requests are idempotent. */
  void ask(RegisteredVolume volume) {
    if (volume.state() != VolumeRecord.State.ACTIVE) {
      acks.missing(volume).forEach(partition -> ask(volume, partition));
    }
  }

  /** Asks one of its partitions. */
  void ask(RegisteredVolume volume, PartitionId partition) {
    ActorRef<Result<Done>> replyHandler = replyHandler(volume, partition);
    volumes.accept(
        partition,
        volume.state() == VolumeRecord.State.CREATING
            ? new VolumeCommand.Initialize(volume.policy(), replyHandler)
            : new VolumeCommand.Destroy(replyHandler));
  }

  /** Spawns an actor that forwards one reply or a timeout, and stops. */
  private ActorRef<Result<Done>> replyHandler(RegisteredVolume asked, PartitionId partition) {
    ActorRef<DirServiceCommand> self = context.getSelf();
    return context.spawnAnonymous(
        Behaviors.<Result<Done>>withTimers(
            timers -> {
              timers.startSingleTimer(
                  Result.failed(
                      Errno.ETIMEDOUT,
                      "the volume's metadata partition did not answer within "
                          + REPLY_TIMEOUT.toSeconds()
                          + " s"),
                  REPLY_TIMEOUT);
              return Behaviors.receiveMessage(
                  result -> {
                    self.tell(new PartitionReply(asked, partition, result));
                    return Behaviors.stopped();
                  });
            }));
  }

  /** Whether the partition has not acknowledged the request yet. */
  boolean isPending(PartitionReply reply) {
    return acks.missing(reply.asked()).contains(reply.partition());
  }

  /** Records an acknowledgement, and returns true if it was the volume's last. */
  boolean acknowledge(PartitionReply reply) {
    return acks.add(reply.asked(), reply.partition());
  }
}

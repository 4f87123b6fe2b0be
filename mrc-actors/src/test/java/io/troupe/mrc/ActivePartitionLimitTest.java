package io.troupe.mrc;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.volume.VolumeEntity;
import java.time.Duration;
import java.util.UUID;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ActivePartitionLimitTest {
  private final ActorTestKit kit = ActorTestKit.create();
  private final ActivePartitionLimit activePartitionLimit = new ActivePartitionLimit(2);
  private final TestProbe<Result<PartitionServerIncarnation>> answers = kit.createTestProbe();
  private int partitions;

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  /** Spawns a stub Volume that replies until it is stopped or crashes on an unexpected command. */
  private ActorRef<VolumeCommand> volume() {
    Behavior<VolumeCommand> serving =
        Behaviors.receiveMessage(
            command ->
                switch (command) {
                  case VolumeCommand.GetIncarnation g -> {
                    g.replyTo().tell(Result.failed(Errno.ENODATA));
                    yield Behaviors.same();
                  }
                  case VolumeEntity.Stop s -> Behaviors.stopped();
                  default -> throw new IllegalStateException("harm");
                });
    PartitionId id = new PartitionId(new VolumeId(new UUID(1, 1)), ++partitions);
    return kit.spawn(activePartitionLimit.admit(id, serving));
  }

  @Test
  void volumeThatFailsToStartUsesNoSlot() {
    for (int i = 0; i < 3; i++) {
      Behavior<VolumeCommand> failing =
          Behaviors.setup(
              context -> {
                throw new IllegalStateException("the disk fails");
              });
      PartitionId id = new PartitionId(new VolumeId(new UUID(1, 1)), ++partitions);
      ActorRef<VolumeCommand> volume = kit.spawn(activePartitionLimit.admit(id, failing));
      kit.createTestProbe().expectTerminated(volume, Duration.ofSeconds(10));
    }

    assertThat(answerOf(volume())).isEqualTo(Errno.ENODATA);
    assertThat(answerOf(volume())).isEqualTo(Errno.ENODATA);
    assertThat(answerOf(volume())).isEqualTo(Errno.EAGAIN);
  }

  private Errno answerOf(ActorRef<VolumeCommand> volume) {
    volume.tell(new VolumeCommand.GetIncarnation(answers.ref()));
    return ((Result.Failed<PartitionServerIncarnation>)
            answers.receiveMessage(MrcNodeFixture.TIMEOUT))
        .errno();
  }

  private void terminate(ActorRef<VolumeCommand> volume, VolumeCommand last) {
    volume.tell(last);
    kit.createTestProbe().expectTerminated(volume, Duration.ofSeconds(10));
  }

  @Test
  void excessVolumeIsRefusedWithoutEvictingOthers() {
    ActorRef<VolumeCommand> first = volume();
    ActorRef<VolumeCommand> second = volume();
    assertThat(answerOf(first)).isEqualTo(Errno.ENODATA);
    assertThat(answerOf(second)).isEqualTo(Errno.ENODATA);

    assertThat(answerOf(volume())).isEqualTo(Errno.EAGAIN);
    assertThat(answerOf(first)).isEqualTo(Errno.ENODATA);

    terminate(first, new VolumeEntity.Stop());
    terminate(second, new VolumeEntity.Begin());
    assertThat(answerOf(volume())).isEqualTo(Errno.ENODATA);
    assertThat(answerOf(volume())).isEqualTo(Errno.ENODATA);
    assertThat(answerOf(volume())).isEqualTo(Errno.EAGAIN);
  }
}

package io.troupe.mrc.volume;

import static io.troupe.mrc.volume.BlockingVolumeClient.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.EntityProbes;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.ReplicationGroup;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.UUID;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StartupRequestStashTest {
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(4, 9)), 0);
  private static final VolumePolicy POLICY =
      new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
  private static final MrcSettings SETTINGS =
      MrcSettingsFixtures.create(
          256,
          80,
          2,
          Duration.ofSeconds(10),
          Duration.ofSeconds(15),
          Duration.ofSeconds(5),
          10,
          10);

  private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");

  private static VolumeCommand makeDirectory(String name, ActorRef<Result<Attributes>> replyTo) {
    return new VolumeCommand.MakeDirectory(ROOT, Name.of(name), 0755, Caller.ROOT, replyTo);
  }

  @Test
  void expiredRequestIsNotAppliedWhenVolumeStarts(@TempDir Path dir) {
    InstantSource time = () -> now;
    Clock clock = time.withZone(ZoneOffset.UTC);
    try (MrcNodeFixture node = MrcNodeFixture.start(dir)) {
      var entityProbes = new EntityProbes(node);
      ActorRef<VolumeCommand> volume =
          node.kit()
              .spawn(
                  VolumeEntity.create(
                      PARTITION,
                      SETTINGS,
                      entityProbes.entities(),
                      node.store(),
                      DirectoryPlacement.WITH_PARENT,
                      GroupLeadershipTerm.inCurrentEpoch(ReplicationGroup.SOLE),
                      clock));
      TestProbe<Result<Attributes>> late = node.probe();
      volume.tell(makeDirectory("late", late.ref()));
      entityProbes.lease.expectMessageClass(LeaseCommand.Acquire.class, MrcNodeFixture.TIMEOUT);
      node.awaitHandled(volume); // the renewal timer starts after the first request
      // the second lease request follows the mkdir
      node.advanceTime(SETTINGS.leaseDuration().dividedBy(3));
      LeaseCommand.Acquire asked =
          entityProbes.lease.expectMessageClass(LeaseCommand.Acquire.class, MrcNodeFixture.TIMEOUT);

      now = now.plus(Duration.ofHours(1));
      TestProbe<Result<Done>> made = node.probe();
      TestProbe<Result<Attributes>> kept = node.probe();
      volume.tell(new VolumeCommand.Initialize(POLICY, made.ref()));
      volume.tell(makeDirectory("kept", kept.ref()));
      LeasedResourceId cell = LeasedResourceId.ofPartition(PARTITION);
      Instant until = now.plus(SETTINGS.leaseDuration());
      asked.replyTo().tell(new LeaseReply.Granted(cell, new MasterEpoch(3), until));

      BlockingVolumeClient.assertFailed(Errno.EAGAIN, late.receiveMessage(MrcNodeFixture.TIMEOUT));
      made.expectMessage(MrcNodeFixture.TIMEOUT, Result.ok(Done.DONE));
      assertThat(kept.receiveMessage(MrcNodeFixture.TIMEOUT)).isInstanceOf(Result.Ok.class);
      BlockingVolumeClient.assertFailed(
          Errno.ENOENT, new BlockingVolumeClient(node, volume).lookup("late"));
    }
  }
}

package io.troupe.mrc;

import io.troupe.actors.file.FileCommand;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.sharding.Entities;
import io.troupe.sharding.ShardedEntityTypes;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;

/** Test probes that stand in for the peers of the entity under test. */
public final class EntityProbes {
  private final MrcNodeFixture node;
  public final TestProbe<VolumeCommand> volume;
  public final TestProbe<FileCommand> file;
  public final TestProbe<LeaseCommand> lease;

  /** Receives envelopes, whose entity ids name the OSD and the file. */
  public final TestProbe<ShardingEnvelope<ReplicaCommand>> replicas;

  public EntityProbes(MrcNodeFixture node) {
    this.node = node;
    this.volume = node.probe();
    this.file = node.probe();
    this.lease = node.probe();
    this.replicas = node.probe();
  }

  /** Returns a router that delivers to the probes. */
  public Entities entities() {
    return entities(volume.ref());
  }

  /** Returns a router that delivers to the given Volume, and otherwise to the probes. */
  public Entities entities(ActorRef<VolumeCommand> realVolume) {
    return Entities.over(
        node.system(),
        MrcNodeFixture.SELF,
        Map.of(
            ShardedEntityTypes.VOLUME, unwrapping(realVolume),
            ShardedEntityTypes.FILE, unwrapping(file.ref()),
            ShardedEntityTypes.LEASE, unwrapping(lease.ref()),
            ShardedEntityTypes.REPLICA, replicas.ref()));
  }

  private <M> ActorRef<ShardingEnvelope<M>> unwrapping(ActorRef<M> receiver) {
    return node.kit()
        .spawn(
            Behaviors.receiveMessage(
                (ShardingEnvelope<M> envelope) -> {
                  receiver.tell(envelope.message());
                  return Behaviors.same();
                }));
  }

  public <C extends VolumeCommand> C expectVolumeCommand(Class<C> command) {
    return volume.expectMessageClass(command, MrcNodeFixture.TIMEOUT);
  }

  public <C extends FileCommand> C expectFileCommand(Class<C> command) {
    return file.expectMessageClass(command, MrcNodeFixture.TIMEOUT);
  }

  /** The next message of any replica. */
  public ShardingEnvelope<ReplicaCommand> expectReplicaCommand() {
    return replicas.receiveMessage(MrcNodeFixture.TIMEOUT);
  }
}

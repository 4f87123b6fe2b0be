package io.troupe.mrc;

import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.file.FileEntity;
import io.troupe.mrc.file.FileStateMapping;
import io.troupe.sharding.Entities;
import io.troupe.sharding.ShardedEntityTypes;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;

/** Test probes that stand in for the peers of the entity under test. */
public final class EntityProbes {
  /** Queued requests expire by the real clock, which must not matter on a busy machine. */
  public static final Duration FILE_TIMEOUT = Duration.ofMinutes(1);

  private final MrcNodeFixture node;
  public final TestProbe<VolumeCommand> volume;
  public final TestProbe<FileCommand> file;
  public final TestProbe<LeaseCommand> lease;

  /** Receives envelopes, whose entity ids name the OSD and the file. */
  public final TestProbe<ShardingEnvelope<ReplicaCommand>> replicas;

  private volatile ActorRef<FileCommand> fileReceiver;

  public EntityProbes(MrcNodeFixture node) {
    this.node = node;
    this.volume = node.probe();
    this.file = node.probe();
    this.fileReceiver = file.ref();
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
            ShardedEntityTypes.VOLUME, unwrapping(realVolume::tell),
            ShardedEntityTypes.FILE, unwrapping((FileCommand c) -> fileReceiver.tell(c)),
            ShardedEntityTypes.LEASE, unwrapping(lease.ref()::tell),
            ShardedEntityTypes.REPLICA, replicas.ref()));
  }

  /** Starts a real File entity in place of its probe. */
  public ActorRef<FileCommand> startFile(FileId id, ActorRef<VolumeCommand> itsVolume) {
    Entities entities = entities(itsVolume);
    Duration timeout = FILE_TIMEOUT;
    FileStateMapping.install(node.system(), () -> entities, timeout);
    fileReceiver =
        node.kit().spawn(FileEntity.create(id, entities, timeout, () -> new MasterEpoch(1)));
    return fileReceiver;
  }

  private <M> ActorRef<ShardingEnvelope<M>> unwrapping(Consumer<M> receiver) {
    return node.kit()
        .spawn(
            Behaviors.receiveMessage(
                (ShardingEnvelope<M> envelope) -> {
                  receiver.accept(envelope.message());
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

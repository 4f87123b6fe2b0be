package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.KeyRange;
import io.troupe.mrc.EntityProbes;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.ReplicationGroup;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A Volume entity over a test node's journal. All other entities are probes, the test grants the
 * lease, and the clock is fixed.
 */
final class VolumeEntityFixture implements AutoCloseable {
  static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  static final Duration LEASE = Duration.ofSeconds(15);
  static final OsdId OSD = new OsdId(new UUID(7, 1));
  static final VolumePolicy POLICY = new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);

  private static final AtomicLong VOLUMES = new AtomicLong();

  private final MrcNodeFixture node;
  private final PartitionId partition =
      new PartitionId(new VolumeId(new UUID(4, VOLUMES.incrementAndGet())), 0);
  private MrcSettings settings;
  private EntityProbes probes;
  private ActorRef<VolumeCommand> entity;

  private VolumeEntityFixture(MrcNodeFixture node, MrcSettings settings) {
    this.node = node;
    this.settings = settings;
    this.probes = new EntityProbes(node);
    this.entity = spawn(NOW);
  }

  /** Creates an uninitialized Volume without a lease. */
  static VolumeEntityFixture waiting(MrcNodeFixture node, MrcSettings settings) {
    return new VolumeEntityFixture(node, settings);
  }

  /** Creates a serving Volume with its root directory. */
  static VolumeEntityFixture serving(MrcNodeFixture node, MrcSettings settings) {
    VolumeEntityFixture volume = new VolumeEntityFixture(node, settings);
    volume.grantLease();
    volume.initialize();
    return volume;
  }

  static MrcSettings settings(int maxPending, MetadataDurability durability) {
    return new MrcSettings(
        256,
        maxPending,
        2,
        Duration.ofSeconds(10),
        LEASE,
        Duration.ofSeconds(5),
        10,
        10,
        durability,
        Duration.ofSeconds(15),
        Duration.ofSeconds(30),
        ClientSessionTimeouts.DEFAULT);
  }

  private ActorRef<VolumeCommand> spawn(Instant now) {
    return node.kit()
        .spawn(
            VolumeEntity.create(
                partition,
                settings,
                probes.entities(),
                node.store(),
                DirectoryPlacement.WITH_PARENT,
                GroupLeadershipTerm.inCurrentEpoch(ReplicationGroup.SOLE),
                Clock.fixed(now, ZoneOffset.UTC)));
  }

  PartitionId partition() {
    return partition;
  }

  EntityProbes probes() {
    return probes;
  }

  ActorRef<VolumeCommand> entity() {
    return entity;
  }

  // ---- lifecycle

  ActorRef<FileCommand> startFile(long inode) {
    return probes.startFile(new FileId(partition.volume(), inode), entity);
  }

  void grantLease() {
    grantLease(NOW.plus(LEASE));
  }

  void grantLease(Instant until) {
    LeaseCommand.Acquire asked =
        probes.lease.expectMessageClass(LeaseCommand.Acquire.class, MrcNodeFixture.TIMEOUT);
    LeasedResourceId cell = LeasedResourceId.ofPartition(partition);
    assertThat(asked.cell()).isEqualTo(cell);
    asked.replyTo().tell(new LeaseReply.Granted(cell, new MasterEpoch(3), until));
  }

  void initialize() {
    this.<Done>askOk(r -> new VolumeCommand.Initialize(POLICY, r));
  }

  /** Restarts the entity as after a crash, without its in-memory state. */
  void restart() {
    restart(NOW);
  }

  void restart(Instant now) {
    restartWithoutLease(now);
    grantLease(now.plus(LEASE));
  }

  void restart(MrcSettings others) {
    settings = others;
    restart();
  }

  void restartWithoutLease(Instant now) {
    node.kill(entity);
    probes = new EntityProbes(node);
    entity = spawn(now);
  }

  /** Advances the time past the grace period for reporting open files. */
  void endGracePeriod() {
    this.<PartitionServerIncarnation>askOk(
        VolumeCommand.GetIncarnation::new); // waits until it has started
    node.advanceTime(settings.reopenGrace());
  }

  @Override
  public void close() {
    node.kill(entity);
  }

  // ---- requests

  private BlockingVolumeClient client() {
    return new BlockingVolumeClient(node, entity);
  }

  void tell(VolumeCommand command) {
    entity.tell(command);
  }

  <T> Result<T> ask(Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return client().ask(command);
  }

  <T> T askOk(Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return client().askOk(command);
  }

  <T> void assertRefused(Errno errno, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    client().assertRefused(errno, command);
  }

  long file(String name) {
    return client().file(name);
  }

  Result<Attributes> lookup(String name) {
    return client().lookup(name);
  }

  Result<Attributes> attributes(long inode) {
    return ask(r -> new VolumeCommand.GetAttributes(inode, r));
  }

  // ---- observed effects

  /** How many batches all Volumes of the node have written. */
  int events() {
    int n = 0;
    try (Cursor c = node.store().cursor(node.store().index("journal.events"), KeyRange.all())) {
      while (c.next()) {
        n++;
      }
    }
    return n;
  }

  /** Returns the next request to delete a file's objects, for the test to answer. */
  ReplicaCommand.Delete expectDelete() {
    return probes.replicas.awaitAssert(
        MrcNodeFixture.TIMEOUT,
        () -> {
          node.advanceTime(DeletedFileReaper.BATCH_DELAY);
          return (ReplicaCommand.Delete)
              probes.replicas.receiveMessage(Duration.ofMillis(50)).message();
        });
  }

  /** Repeats the removal until it succeeds, as the DIR does. */
  void destroy() {
    node.<Done>probe()
        .awaitAssert(
            MrcNodeFixture.TIMEOUT,
            () -> {
              assertThat(this.<Done>ask(VolumeCommand.Destroy::new))
                  .isEqualTo(Result.ok(Done.DONE));
              return Done.DONE;
            });
  }
}

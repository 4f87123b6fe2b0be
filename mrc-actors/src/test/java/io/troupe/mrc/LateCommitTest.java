package io.troupe.mrc;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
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
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.pekko.CommitRoute;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.volume.MrcSettings;
import io.troupe.mrc.volume.MrcSettingsFixtures;
import io.troupe.mrc.volume.VolumeEntity;
import io.troupe.sharding.Entities;
import io.troupe.sharding.ReplicationGroupIdFactory;
import io.troupe.sharding.ShardedEntityTypes;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.ReplicationGroupHandle;
import io.troupe.sharding.group.ReplicationGroupHost;
import io.troupe.sharding.group.ReplicationGroupSpec;
import io.troupe.testkit.TestConditionPoller;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a Volume over a real group, with batches that are delayed on their way to the log. */
final class LateCommitTest {
  private static final String CLUSTER =
      """
      lsm-journal.query-index = off
      pekko.actor.provider = cluster
      pekko.remote.artery {
        transport = tcp
        canonical { hostname = "127.0.0.1", port = 0 }
        advanced.maximum-frame-size = 2MiB
      }
      """;

  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(6, 1)), 0);
  private static final LeasedResourceId CELL = LeasedResourceId.ofPartition(PARTITION);
  private static final Duration LEASE = Duration.ofSeconds(10);
  private static final MrcSettings SETTINGS =
      MrcSettingsFixtures.create(
          256, 100, 2, Duration.ofSeconds(10), LEASE, Duration.ofSeconds(5), 10, 10);
  private static final VolumePolicy POLICY =
      new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);

  @TempDir Path dir;
  private MrcNodeFixture node;
  private Entities entities;
  private final PartitionReplicationGroups joined = new PartitionReplicationGroups();
  private ReplicationGroupHost replicationGroupHost;
  private ReplicationGroupHandle group;

  private volatile boolean full;

  /** The lease epoch of the unreplicated Volume. */
  private volatile long unreplicatedEpoch;

  /** Delays the next batch before its route is looked up. */
  private volatile Pause pause = Pause.none();

  private record Pause(CountDownLatch reached, CountDownLatch over) {
    static Pause none() {
      return new Pause(new CountDownLatch(0), new CountDownLatch(0));
    }

    static Pause begun() {
      return new Pause(new CountDownLatch(1), new CountDownLatch(1));
    }
  }

  @BeforeEach
  void start() throws Exception {
    node = MrcNodeFixture.start(dir, CLUSTER);
    node.online(new OsdId(new UUID(7, 1)));
    entities =
        Entities.over(
            node.system(),
            MrcNodeFixture.SELF,
            Map.of(
                ShardedEntityTypes.VOLUME, node.<ShardingEnvelope<VolumeCommand>>probe().ref(),
                ShardedEntityTypes.FILE, node.<ShardingEnvelope<FileCommand>>probe().ref(),
                ShardedEntityTypes.LEASE, lease(),
                ShardedEntityTypes.REPLICA, node.<ShardingEnvelope<ReplicaCommand>>probe().ref()));
    ReplicationGroupSpec spec =
        new ReplicationGroupSpec(
            ReplicationGroupIdFactory.of(PARTITION),
            PARTITION.toString(),
            CELL,
            ReplicationGroupSpec.StartMode.ADOPTING,
            List.of(MrcNodeFixture.SELF),
            PartitionKeyRanges.of(PARTITION),
            LEASE);
    replicationGroupHost =
        ReplicationGroupHost.start(
            node.system(), MrcNodeFixture.SELF, entities, new FillableStore());
    group =
        replicationGroupHost
            .join(spec, () -> {})
            .toCompletableFuture()
            .get(MrcNodeFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    joined.put(PARTITION, group);
    LsmStores.get(node.system()).addRoute(this::route);
  }

  @AfterEach
  void stop() {
    pause.over().countDown();
    node.close();
  }

  /** The node's store, which the test can make appear full to the group. */
  private final class FillableStore implements ReplicationGroupBackingStore {
    private final ReplicationGroupBackingStore store =
        ReplicationGroupBackingStore.of(node.store());

    @Override
    public Index index(String name) {
      return store.index(name);
    }

    @Override
    public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
      return store.commit(batch, durability);
    }

    @Override
    public long commitAndWait(WriteBatch batch, Durability durability) {
      return store.commitAndWait(batch, durability);
    }

    @Override
    public Snapshot snapshot() {
      return store.snapshot();
    }

    @Override
    public boolean hasSpace() {
      return !full;
    }
  }

  private Optional<CommitRoute> route(String id) {
    Pause now = pause;
    pause = Pause.none();
    now.reached().countDown();
    try {
      assertThat(now.over().await(MrcNodeFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    return joined.routeOf(id);
  }

  /**
   * Returns a stub for the group's uncontended lease, which grants every request under a new epoch.
   */
  private ActorRef<ShardingEnvelope<LeaseCommand>> lease() {
    AtomicLong epoch = new AtomicLong();
    return node.kit()
        .spawn(
            Behaviors.receiveMessage(
                envelope -> {
                  if (envelope.message() instanceof LeaseCommand.Hold hold) {
                    MasterEpoch next = new MasterEpoch(epoch.incrementAndGet());
                    Instant until = Instant.now().plus(LEASE);
                    hold.watcher().tell(new LeaseReply.Granted(CELL, next, until));
                  } else if (envelope.message() instanceof LeaseCommand.Acquire acquire) {
                    unreplicatedEpoch =
                        unreplicatedEpoch > 0
                            ? unreplicatedEpoch
                            : group.mastership().epoch().number() + 1;
                    Instant until = Instant.now().plus(LEASE);
                    acquire
                        .replyTo()
                        .tell(
                            new LeaseReply.Granted(
                                CELL, new MasterEpoch(unreplicatedEpoch), until));
                  }
                  return Behaviors.same();
                }));
  }

  private void awaitMastership(MasterEpoch after) {
    TestConditionPoller.holds(
        "the group to serve",
        MrcNodeFixture.TIMEOUT,
        () -> {
          node.advanceTime(Duration.ofMillis(200)); // members tick, and ask for the lease again
          return group.mastership().isValid(Instant.now())
              && group.mastership().epoch().compareTo(after) > 0;
        });
  }

  private ActorRef<VolumeCommand> volume() {
    return node.kit()
        .spawn(
            VolumeEntity.create(
                PARTITION,
                SETTINGS,
                entities,
                node.store(),
                DirectoryPlacement.WITH_PARENT,
                new GroupLeadershipTerm(joined.follow(PARTITION, false), Clock.systemUTC()),
                Clock.systemUTC()));
  }

  private <T> TestProbe<Result<T>> ask(
      ActorRef<VolumeCommand> volume, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    TestProbe<Result<T>> answer = node.probe();
    volume.tell(command.apply(answer.ref()));
    return answer;
  }

  private TestProbe<Result<CreateFileReply>> create(ActorRef<VolumeCommand> volume, String name) {
    return ask(
        volume,
        r ->
            new VolumeCommand.CreateFile(
                FileId.ROOT_INODE, Name.of(name), 0644, Caller.ROOT, true, Optional.empty(), r));
  }

  private Result<Attributes> lookup(ActorRef<VolumeCommand> volume, String name) {
    return this.<Attributes>ask(
            volume, r -> new VolumeCommand.Lookup(FileId.ROOT_INODE, Name.of(name), r))
        .receiveMessage(MrcNodeFixture.TIMEOUT);
  }

  @Test
  void aBatchOfAnEarlierEpochIsNotWrittenUnderTheNext() throws Exception {
    awaitMastership(MasterEpoch.NONE);
    ActorRef<VolumeCommand> first = volume();
    this.<Done>ask(first, r -> new VolumeCommand.Initialize(POLICY, r))
        .expectMessage(MrcNodeFixture.TIMEOUT, Result.ok(Done.DONE));
    Pause late = Pause.begun();
    pause = late;
    create(first, "a");
    assertThat(late.reached().await(MrcNodeFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();

    MasterEpoch before = group.mastership().epoch();
    group.stepDown();
    awaitMastership(before);
    ActorRef<VolumeCommand> second = volume();
    TestProbe<Result<CreateFileReply>> created = create(second, "b");
    late.over().countDown();

    Result<CreateFileReply> b = created.receiveMessage(MrcNodeFixture.TIMEOUT);
    assertThat(b).isInstanceOf(Result.Ok.class);
    assertThat(lookup(second, "b")).isEqualTo(Result.ok(b.orThrow().file().attributes()));
    assertThat(lookup(second, "a"))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ENOENT));
  }

  /** Lease epochs and log epochs are unrelated, but can have the same number. */
  @Test
  void aBatchFromBeforeTheLogIsNotWrittenUnderAnEpochOfTheSameNumber() throws Exception {
    awaitMastership(MasterEpoch.NONE);
    joined.remove(PARTITION);
    ActorRef<VolumeCommand> sole = volume();
    this.<Done>ask(sole, r -> new VolumeCommand.Initialize(POLICY, r))
        .expectMessage(MrcNodeFixture.TIMEOUT, Result.ok(Done.DONE));
    Pause late = Pause.begun();
    pause = late;
    create(sole, "a");
    assertThat(late.reached().await(MrcNodeFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();

    while (group.mastership().epoch().number() < unreplicatedEpoch) {
      MasterEpoch before = group.mastership().epoch();
      group.stepDown();
      awaitMastership(before);
    }
    assertThat(group.mastership().epoch().number()).isEqualTo(unreplicatedEpoch);
    joined.put(PARTITION, group);
    late.over().countDown();

    failed(Errno.ENOENT, lookup(volume(), "a"));
  }

  @Test
  void diskFillingDuringCommitKeepsMastership() throws Exception {
    awaitMastership(MasterEpoch.NONE);
    MasterEpoch epoch = group.mastership().epoch();
    ActorRef<VolumeCommand> volume = volume();
    this.<Done>ask(volume, r -> new VolumeCommand.Initialize(POLICY, r))
        .expectMessage(MrcNodeFixture.TIMEOUT, Result.ok(Done.DONE));
    Pause late = Pause.begun();
    pause = late;
    TestProbe<Result<CreateFileReply>> created = create(volume, "a");
    assertThat(late.reached().await(MrcNodeFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();

    full = true;
    late.over().countDown();

    failed(
        Errno.EAGAIN, created.receiveMessage(MrcNodeFixture.TIMEOUT)); // the retry learns the cause
    failed(Errno.ENOSPC, create(volume, "a").receiveMessage(MrcNodeFixture.TIMEOUT));
    failed(Errno.ENOENT, lookup(volume, "a"));
    full = false;
    TestConditionPoller.holds(
        "room",
        MrcNodeFixture.TIMEOUT,
        () -> {
          node.advanceTime(Duration.ofMillis(200));
          return group.hasSpace();
        });
    assertThat(create(volume, "a").receiveMessage(MrcNodeFixture.TIMEOUT))
        .isInstanceOf(Result.Ok.class);
    assertThat(group.mastership().epoch()).isEqualTo(epoch);
  }

  private static void failed(Errno errno, Result<?> result) {
    assertThat(result)
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  /** Otherwise this node's later writes to the partition would wait forever behind the proposal. */
  @Test
  void proposalToDepartedMemberFails() throws Exception {
    awaitMastership(MasterEpoch.NONE);
    assertThat(
            replicationGroupHost
                .leave(
                    ReplicationGroupIdFactory.of(PARTITION),
                    PartitionKeyRanges.of(PARTITION),
                    Integer.MAX_VALUE)
                .toCompletableFuture()
                .get(MrcNodeFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .isTrue();

    assertThat(group.propose(new WriteBatch(), new MasterEpoch(2)).toCompletableFuture())
        .failsWithin(MrcNodeFixture.TIMEOUT)
        .withThrowableThat()
        .withMessageContaining("has left");
  }
}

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
import io.troupe.actors.id.CellId;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.CreatedFile;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupStore;
import io.troupe.lsm.pekko.CommitRoute;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.placement.ByFreeSpace;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.volume.GroupTenure;
import io.troupe.mrc.volume.VolumeEntity;
import io.troupe.mrc.volume.VolumeSettings;
import io.troupe.sharding.Entities;
import io.troupe.sharding.EntityTypes;
import io.troupe.sharding.group.Group;
import io.troupe.sharding.group.GroupIds;
import io.troupe.sharding.group.GroupSpec;
import io.troupe.sharding.group.Groups;
import io.troupe.testkit.Eventually;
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
  private static final CellId CELL = CellId.ofPartition(PARTITION);
  private static final Duration LEASE = Duration.ofSeconds(10);
  private static final VolumeSettings SETTINGS =
      new VolumeSettings(
          256, 100, 100, 2, Duration.ofSeconds(10), LEASE, Duration.ofSeconds(5), 10, 10);
  private static final VolumePolicy POLICY =
      new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);

  @TempDir Path dir;
  private TestNode node;
  private Entities entities;
  private final PartitionGroups joined = new PartitionGroups();
  private Groups groups;
  private Group group;

  private volatile boolean full;
  private volatile boolean alone;

  /** The lease epoch of the unreplicated Volume. */
  private volatile long soleEpoch;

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
    node = TestNode.start(dir, CLUSTER);
    node.online(new OsdId(new UUID(7, 1)));
    entities =
        Entities.over(
            node.system(),
            TestNode.SELF,
            Map.of(
                EntityTypes.VOLUME, node.<ShardingEnvelope<VolumeCommand>>probe().ref(),
                EntityTypes.FILE, node.<ShardingEnvelope<FileCommand>>probe().ref(),
                EntityTypes.LEASE, lease(),
                EntityTypes.REPLICA, node.<ShardingEnvelope<ReplicaCommand>>probe().ref()));
    GroupSpec spec =
        new GroupSpec(
            GroupIds.of(PARTITION),
            PARTITION.toString(),
            CELL,
            GroupSpec.Beginning.ADOPTING,
            List.of(TestNode.SELF),
            PartitionRanges.of(PARTITION),
            LEASE);
    groups = Groups.start(node.system(), TestNode.SELF, entities, new Filling());
    group =
        groups
            .join(spec, () -> {})
            .toCompletableFuture()
            .get(TestNode.LIMIT.toSeconds(), TimeUnit.SECONDS);
    joined.put(PARTITION, group);
    LsmStores.get(node.system()).addRoute(this::route);
  }

  @AfterEach
  void stop() {
    pause.over().countDown();
    node.close();
  }

  /** The node's store, which the test can make appear full to the group. */
  private final class Filling implements GroupStore {
    private final GroupStore store = GroupStore.of(node.store());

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
    public boolean hasRoom() {
      return !full;
    }
  }

  private Optional<CommitRoute> route(String id) {
    Pause now = pause;
    pause = Pause.none();
    now.reached().countDown();
    try {
      assertThat(now.over().await(TestNode.LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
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
                    Epoch next = new Epoch(epoch.incrementAndGet());
                    Instant until = Instant.now().plus(LEASE);
                    hold.watcher().tell(new LeaseReply.Granted(CELL, next, until));
                  } else if (envelope.message() instanceof LeaseCommand.Acquire acquire) {
                    soleEpoch = soleEpoch > 0 ? soleEpoch : group.mastership().epoch().number() + 1;
                    Instant until = Instant.now().plus(LEASE);
                    acquire
                        .replyTo()
                        .tell(new LeaseReply.Granted(CELL, new Epoch(soleEpoch), until));
                  }
                  return Behaviors.same();
                }));
  }

  private void serves(Epoch after) {
    Eventually.holds(
        "the group to serve",
        TestNode.LIMIT,
        () -> {
          node.pass(Duration.ofMillis(200)); // members tick, and ask for the lease again
          return group.mastership().isValid(Instant.now())
              && group.mastership().epoch().compareTo(after) > 0;
        });
  }

  private ActorRef<VolumeCommand> volume() {
    return volume(
        Optional.of(
            new GroupTenure(
                () -> joined.mastership(PARTITION),
                () -> joined.hasRoom(PARTITION),
                () -> joined.getsRoom(PARTITION),
                () -> joined.stepDown(PARTITION),
                () -> joined.handsOver(PARTITION),
                Clock.systemUTC())));
  }

  private ActorRef<VolumeCommand> volume(Optional<GroupTenure> tenure) {
    return node.kit()
        .spawn(
            VolumeEntity.create(
                PARTITION,
                SETTINGS,
                entities,
                node.store(),
                new ByFreeSpace(),
                DirectoryPlacement.WITH_PARENT,
                tenure,
                () -> alone,
                Clock.systemUTC()));
  }

  private <T> TestProbe<Result<T>> ask(
      ActorRef<VolumeCommand> volume, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    TestProbe<Result<T>> answer = node.probe();
    volume.tell(command.apply(answer.ref()));
    return answer;
  }

  private TestProbe<Result<CreatedFile>> create(ActorRef<VolumeCommand> volume, String name) {
    return ask(
        volume,
        r ->
            new VolumeCommand.CreateFile(
                FileId.ROOT_INODE, Name.of(name), 0644, Caller.ROOT, true, Optional.empty(), r));
  }

  private Result<Attributes> lookup(ActorRef<VolumeCommand> volume, String name) {
    return this.<Attributes>ask(
            volume, r -> new VolumeCommand.Lookup(FileId.ROOT_INODE, Name.of(name), r))
        .receiveMessage(TestNode.LIMIT);
  }

  @Test
  void aBatchOfAnEarlierEpochIsNotWrittenUnderTheNext() throws Exception {
    serves(Epoch.NONE);
    ActorRef<VolumeCommand> first = volume();
    this.<Done>ask(first, r -> new VolumeCommand.Initialize(POLICY, r))
        .expectMessage(TestNode.LIMIT, Result.ok(Done.DONE));
    Pause late = Pause.begun();
    pause = late;
    create(first, "a");
    assertThat(late.reached().await(TestNode.LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();

    Epoch before = group.mastership().epoch();
    group.stepDown();
    serves(before);
    ActorRef<VolumeCommand> second = volume();
    TestProbe<Result<CreatedFile>> created = create(second, "b");
    late.over().countDown();

    Result<CreatedFile> b = created.receiveMessage(TestNode.LIMIT);
    assertThat(b).isInstanceOf(Result.Ok.class);
    assertThat(lookup(second, "b")).isEqualTo(Result.ok(b.orThrow().file().attributes()));
    assertThat(lookup(second, "a"))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ENOENT));
  }

  /** Lease epochs and log epochs are unrelated, but can have the same number. */
  @Test
  void aBatchFromBeforeTheLogIsNotWrittenUnderAnEpochOfTheSameNumber() throws Exception {
    serves(Epoch.NONE);
    joined.remove(PARTITION);
    alone = true;
    ActorRef<VolumeCommand> sole = volume(Optional.empty());
    this.<Done>ask(sole, r -> new VolumeCommand.Initialize(POLICY, r))
        .expectMessage(TestNode.LIMIT, Result.ok(Done.DONE));
    Pause late = Pause.begun();
    pause = late;
    create(sole, "a");
    assertThat(late.reached().await(TestNode.LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();

    while (group.mastership().epoch().number() < soleEpoch) {
      Epoch before = group.mastership().epoch();
      group.stepDown();
      serves(before);
    }
    assertThat(group.mastership().epoch().number()).isEqualTo(soleEpoch);
    alone = false;
    joined.put(PARTITION, group);
    late.over().countDown();

    failed(Errno.ENOENT, lookup(volume(), "a"));
  }

  @Test
  void aDiskThatIsFullBehindABatchCostsNoMastership() throws Exception {
    serves(Epoch.NONE);
    Epoch epoch = group.mastership().epoch();
    ActorRef<VolumeCommand> volume = volume();
    this.<Done>ask(volume, r -> new VolumeCommand.Initialize(POLICY, r))
        .expectMessage(TestNode.LIMIT, Result.ok(Done.DONE));
    Pause late = Pause.begun();
    pause = late;
    TestProbe<Result<CreatedFile>> created = create(volume, "a");
    assertThat(late.reached().await(TestNode.LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();

    full = true;
    late.over().countDown();

    failed(Errno.EAGAIN, created.receiveMessage(TestNode.LIMIT)); // the retry learns the cause
    failed(Errno.ENOSPC, create(volume, "a").receiveMessage(TestNode.LIMIT));
    failed(Errno.ENOENT, lookup(volume, "a"));
    full = false;
    Eventually.holds(
        "room",
        TestNode.LIMIT,
        () -> {
          node.pass(Duration.ofMillis(200));
          return group.hasRoom();
        });
    assertThat(create(volume, "a").receiveMessage(TestNode.LIMIT)).isInstanceOf(Result.Ok.class);
    assertThat(group.mastership().epoch()).isEqualTo(epoch);
  }

  private static void failed(Errno errno, Result<?> result) {
    assertThat(result)
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  /** Otherwise this node's later writes to the partition would wait forever behind the proposal. */
  @Test
  void whatIsProposedToAMemberThatIsGoneFails() throws Exception {
    serves(Epoch.NONE);
    assertThat(
            groups
                .leave(GroupIds.of(PARTITION), PartitionRanges.of(PARTITION), Integer.MAX_VALUE)
                .toCompletableFuture()
                .get(TestNode.LIMIT.toSeconds(), TimeUnit.SECONDS))
        .isTrue();

    assertThat(group.propose(new WriteBatch(), new Epoch(2)).toCompletableFuture())
        .failsWithin(TestNode.LIMIT)
        .withThrowableThat()
        .withMessageContaining("has left");
  }
}

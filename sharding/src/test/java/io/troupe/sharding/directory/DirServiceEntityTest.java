package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.pekko.LsmPluginConfig;
import io.troupe.sharding.NodeRegistrationFixtures;
import io.troupe.sharding.StreamEndpoints;
import io.troupe.sharding.group.GroupMasterLease;
import io.troupe.sharding.group.ReplicationGroup;
import io.troupe.sharding.group.ReplicationGroupStatus;
import io.troupe.testkit.TestConditionPoller;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the DIR on a real store, with a probe in place of the Volume entities. */
final class DirServiceEntityTest {
  private static final Duration LIMIT = Duration.ofSeconds(15);
  private static final Duration QUIET = Duration.ofMillis(100);
  private static final VolumePolicy POLICY =
      new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
  private static final List<NodeId> MEMBERS =
      LongStream.rangeClosed(1, 3).mapToObj(n -> new NodeId(new UUID(0, n))).toList();

  @TempDir Path dir;
  private ActorTestKit kit;
  private TestProbe<VolumeCommand> volumes;
  private ActorRef<DirServiceCommand> directory;

  @BeforeEach
  void start() {
    kit =
        ActorTestKit.create(
            "directory",
            LsmPluginConfig.forDirectory(dir)
                .withFallback(
                    ConfigFactory.parseString(
                        "lsm-journal.store { wal-segment-size = 1MiB, memtable-size = 2MiB,"
                            + " reserve = 8MiB }"))
                .withFallback(ConfigFactory.load()));
    volumes = kit.createTestProbe(VolumeCommand.class);
    directory =
        kit.spawn(
            DirServiceEntity.create(
                (partition, command) -> volumes.ref().tell(command),
                new DirServiceSettings(
                    Duration.ofMinutes(1),
                    Duration.ofDays(1),
                    100,
                    Duration.ZERO,
                    Duration.ofMinutes(10)),
                () -> ReplicationGroup.SOLE,
                Clock.systemUTC()));
    register();
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private void register() {
    TestProbe<ClusterViewDelta> probe = kit.createTestProbe(ClusterViewDelta.class);
    directory.tell(
        new DirServiceCommand.Heartbeat(
            NodeRegistrationFixtures.create(
                new NodeId(new UUID(0, 1)),
                List.of(Role.MRC, Role.OSD),
                "h:1",
                StreamEndpoints.LISTENING,
                1_000,
                10),
            ViewVersion.NONE,
            probe.ref(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of()));
    assertThat(probe.receiveMessage(LIMIT).services()).hasSize(1);
  }

  private ClusterView view() {
    TestProbe<ClusterViewDelta> probe = kit.createTestProbe(ClusterViewDelta.class);
    directory.tell(new DirServiceCommand.GetNews(ViewVersion.NONE, probe.ref(), true));
    return ClusterView.EMPTY.with(probe.receiveMessage(LIMIT));
  }

  private TestProbe<Result<RegisteredVolume>> create(String name) {
    TestProbe<Result<RegisteredVolume>> creator = kit.createTestProbe();
    directory.tell(
        new DirServiceCommand.CreateVolume(name, POLICY, 1, 1, creator.ref(), 0, Optional.empty()));
    return creator;
  }

  private TestProbe<Result<Done>> remove(String name) {
    TestProbe<Result<Done>> remover = kit.createTestProbe();
    directory.tell(new DirServiceCommand.RemoveVolume(name, remover.ref()));
    return remover;
  }

  private <T extends VolumeCommand> T expectRequest(Class<T> type) {
    VolumeCommand next = volumes.receiveMessage(LIMIT);
    while (!type.isInstance(next)) {
      next = volumes.receiveMessage(LIMIT);
    }
    return type.cast(next);
  }

  private void createActiveVolume(String name) {
    TestProbe<Result<RegisteredVolume>> creator = create(name);
    expectRequest(VolumeCommand.Initialize.class).replyTo().tell(Result.ok(Done.DONE));
    assertThat(creator.receiveMessage(LIMIT).orThrow().state())
        .isEqualTo(VolumeRecord.State.ACTIVE);
  }

  @Test
  void nodesLearnOfAnIdleOlderClient() {
    view();
    assertThat(upgradedHeartbeat().hasOlderClients()).isFalse();

    TestConditionPoller.holds(
        "the client is reported",
        LIMIT,
        () -> {
          directory.tell(
              new DirServiceCommand.GetNews(ViewVersion.NONE, kit.system().ignoreRef(), false));
          return upgradedHeartbeat().hasOlderClients();
        });
  }

  @Test
  void noPartitionIsAddedWhileAnOlderClientIsConnected() {
    createActiveVolume("v");
    var volume = view().volume("v").orElseThrow().id();
    TestProbe<Result<Done>> admin = kit.createTestProbe();

    directory.tell(
        new DirServiceCommand.GetNews(ViewVersion.NONE, kit.system().ignoreRef(), false));
    directory.tell(new DirServiceCommand.AddPartitions(volume, 2, admin.ref()));

    assertThat(admin.receiveMessage(LIMIT))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EBUSY));
  }

  private ClusterUpdate upgradedHeartbeat() {
    var node =
        NodeRegistrationFixtures.create(
            new NodeId(new UUID(0, 1)),
            List.of(Role.MRC, Role.OSD),
            "h:1",
            StreamEndpoints.LISTENING,
            1_000,
            10,
            Optional.of(Build.ofThisProcess()));
    TestProbe<Record> replies = kit.createTestProbe();
    // The DIR replies with bare news until it has raised the protocol.
    return replies.awaitAssert(
        LIMIT,
        () -> {
          directory.tell(
              new DirServiceCommand.Heartbeat(
                  node,
                  ViewVersion.NONE,
                  replies.ref().narrow(),
                  Optional.empty(),
                  Optional.empty(),
                  Optional.of(replies.ref().narrow()),
                  List.of()));
          return replies.expectMessageClass(ClusterUpdate.class, LIMIT);
        });
  }

  @Test
  void creationIsAbortedIfMrcIsFull() {
    TestProbe<Result<RegisteredVolume>> creator = create("v");

    expectRequest(VolumeCommand.Initialize.class)
        .replyTo()
        .tell(Result.failed(Errno.ENOSPC, "the MRC's disk is full"));

    assertThat(creator.receiveMessage(LIMIT))
        .isEqualTo(Result.failed(Errno.ENOSPC, "the MRC's disk is full"));
    expectRequest(VolumeCommand.Destroy.class).replyTo().tell(Result.ok(Done.DONE));
    TestConditionPoller.holds("the volume to go", LIMIT, () -> view().volumes().isEmpty());
    createActiveVolume("v");
  }

  @Test
  void lateInitializeReplyDoesNotCompleteRemoval() {
    TestProbe<Result<RegisteredVolume>> creator = create("v");
    VolumeCommand.Initialize initialize = expectRequest(VolumeCommand.Initialize.class);
    TestProbe<Result<Done>> remover = remove("v");
    VolumeCommand.Destroy destroy = expectRequest(VolumeCommand.Destroy.class);

    initialize.replyTo().tell(Result.ok(Done.DONE));

    remover.expectNoMessage(QUIET);
    assertThat(view().volume("v").orElseThrow().state()).isEqualTo(VolumeRecord.State.REMOVING);
    assertThat(creator.receiveMessage(LIMIT))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ENOENT));
    destroy.replyTo().tell(Result.ok(Done.DONE));
    assertThat(remover.receiveMessage(LIMIT)).isEqualTo(Result.ok(Done.DONE));
    assertThat(view().volumes()).isEmpty();
    creator.expectNoMessage(QUIET);
  }

  @Test
  void volumeBecomesActiveAfterAllPartitions() {
    TestProbe<Result<RegisteredVolume>> creator = kit.createTestProbe();
    directory.tell(
        new DirServiceCommand.CreateVolume(
            "wide", POLICY, 1, 3, creator.ref(), 0, Optional.empty()));

    for (int i = 0; i < 3; i++) {
      assertThat(view().volume("wide").orElseThrow().state())
          .isEqualTo(VolumeRecord.State.CREATING);
      expectRequest(VolumeCommand.Initialize.class).replyTo().tell(Result.ok(Done.DONE));
    }

    assertThat(creator.receiveMessage(LIMIT).orThrow().partitions()).hasSize(3);
  }

  @Test
  void silentPartitionIsRetriedLessOftenThanBusyOne() {
    LongAdder busy = new LongAdder();
    LongAdder silent = new LongAdder();
    kit.stop(directory);
    directory =
        kit.spawn(
            DirServiceEntity.create(
                (partition, command) -> {
                  if (partition.number() == 0
                      && command instanceof VolumeCommand.Initialize initialize) {
                    busy.increment();
                    initialize.replyTo().tell(Result.failed(Errno.EAGAIN));
                  } else {
                    silent.increment();
                  }
                },
                new DirServiceSettings(
                    Duration.ofMinutes(1),
                    Duration.ofDays(1),
                    100,
                    Duration.ZERO,
                    Duration.ofMinutes(10)),
                () -> ReplicationGroup.SOLE,
                Clock.systemUTC()));
    register();
    TestProbe<Result<RegisteredVolume>> creator = kit.createTestProbe();
    directory.tell(
        new DirServiceCommand.CreateVolume(
            "wide", POLICY, 1, 2, creator.ref(), 0, Optional.empty()));

    TestConditionPoller.holds("requests", LIMIT, () -> busy.sum() >= 12);

    assertThat(silent.sum()).isBetween(1L, busy.sum() / 2);
  }

  @Test
  void timeoutIsNotLoggedAfterRetrySucceeded() {
    TestProbe<Result<RegisteredVolume>> creator = create("v");
    VolumeCommand.Initialize lost = expectRequest(VolumeCommand.Initialize.class);
    VolumeCommand.Initialize again = expectRequest(VolumeCommand.Initialize.class);
    again.replyTo().tell(Result.ok(Done.DONE));
    creator.receiveMessage(LIMIT).orThrow();

    LoggingTestKit.warn("volume=v")
        .withOccurrences(0)
        .expect(
            kit.system(),
            () -> {
              lost.replyTo().tell(Result.failed(Errno.ETIMEDOUT));
              return Done.DONE;
            });
  }

  @Test
  void everyRemoverIsAnsweredOnceAndTooManyAreRefused() {
    createActiveVolume("v");
    List<TestProbe<Result<Done>>> removers =
        java.util.stream.IntStream.range(0, VolumeLifecycleWaiters.MAX_PER_VOLUME)
            .mapToObj(i -> remove("v"))
            .toList();

    assertThat(remove("v").receiveMessage(LIMIT))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EAGAIN));
    VolumeCommand.Destroy destroy = expectRequest(VolumeCommand.Destroy.class);
    destroy.replyTo().tell(Result.ok(Done.DONE));

    for (TestProbe<Result<Done>> remover : removers) {
      assertThat(remover.receiveMessage(LIMIT)).isEqualTo(Result.ok(Done.DONE));
    }
    removers.getFirst().expectNoMessage(QUIET);
  }

  @Test
  void restartResumesRemovalAndPublishesNewerViews() {
    createActiveVolume("stays");
    TestProbe<Result<Done>> unanswered = remove("stays");
    expectRequest(VolumeCommand.Destroy.class);
    unanswered.expectNoMessage(QUIET);
    ClusterView before = view();

    stop();
    start();

    ClusterView after = view();
    assertThat(after.version()).isGreaterThan(before.version());
    assertThat(after.volumes()).isEqualTo(before.volumes());
    TestProbe<Result<Done>> remover = remove("stays");
    expectRequest(VolumeCommand.Destroy.class).replyTo().tell(Result.ok(Done.DONE));
    assertThat(remover.receiveMessage(LIMIT)).isEqualTo(Result.ok(Done.DONE));
    assertThat(view().volumes()).isEmpty();
  }

  private static GroupMasterLease mastershipOf(long epoch) {
    return new GroupMasterLease(new MasterEpoch(epoch), Instant.MAX);
  }

  private Result<RegisteredVolume> refusal() {
    return create("refused").receiveMessage(LIMIT);
  }

  private ActorRef<DirServiceCommand> member(AtomicReference<GroupMasterLease> mastership) {
    return member(() -> Objects.requireNonNull(mastership.get()));
  }

  /** A replicated DIR whose group has reported its members. */
  private interface ReportedGroup extends ReplicationGroup {
    @Override
    default ReplicationGroupStatus status() {
      return new ReplicationGroupStatus(
          1, MEMBERS.stream().map(node -> new MemberStatus(node, true, 100)).toList());
    }
  }

  private ActorRef<DirServiceCommand> member(ReportedGroup group) {
    return kit.spawn(behavior(group));
  }

  private Behavior<DirServiceCommand> behavior(ReplicationGroup group) {
    return DirServiceEntity.create(
        (partition, command) -> volumes.ref().tell(command),
        new DirServiceSettings(
            Duration.ofMinutes(1), Duration.ofDays(1), 100, Duration.ZERO, Duration.ofMinutes(10)),
        () -> group,
        Clock.systemUTC());
  }

  /** A master on which each request for a new volume crashes the entity. */
  private static final class CrashingGroup implements ReportedGroup {
    final LongAdder handovers = new LongAdder();
    volatile int epoch = 7;

    @Override
    public GroupMasterLease mastership() {
      return mastershipOf(epoch);
    }

    @Override
    public boolean hasSpace() {
      throw new IllegalStateException("injected failure");
    }

    @Override
    public boolean tryHandOver() {
      handovers.increment();
      return true;
    }
  }

  private void startAndCrash(Behavior<DirServiceCommand> entity) {
    directory = kit.spawn(entity);
    register();
    create("v");
    kit.createTestProbe().expectTerminated(directory, LIMIT);
  }

  @Test
  void masterHandsOverAfterRepeatedCrashesInOneEpoch() {
    kit.stop(directory, LIMIT);
    CrashingGroup group = new CrashingGroup();
    Behavior<DirServiceCommand> entity = behavior(group);

    for (int i = 0; i < DirServiceEntity.RESTARTS_BEFORE_HANDOVER; i++) {
      startAndCrash(entity);
    }
    assertThat(group.handovers.sum()).isZero();

    startAndCrash(entity);
    assertThat(group.handovers.sum()).isOne();

    group.epoch = 8;
    startAndCrash(entity);
    assertThat(group.handovers.sum()).isOne();
  }

  /** The master of a replicated DIR whose disks are nearly full. */
  private record FullDiskGroup(boolean isHandingOverForSpace) implements ReportedGroup {
    @Override
    public GroupMasterLease mastership() {
      return mastershipOf(7);
    }

    @Override
    public boolean hasSpace() {
      return false;
    }
  }

  @Test
  void fullMasterReturnsEagainWhileHandingOver() {
    kit.stop(directory);

    directory = member(new FullDiskGroup(true));
    assertThat(((Result.Failed<RegisteredVolume>) refusal()).errno()).isEqualTo(Errno.EAGAIN);
    kit.stop(directory);

    directory = member(new FullDiskGroup(false));
    assertThat(((Result.Failed<RegisteredVolume>) refusal()).errno()).isEqualTo(Errno.ENOSPC);
  }

  /** A master whose group reports the members only when it is asked for the third time. */
  private static final class LateReportingGroup implements ReportedGroup {
    private final AtomicInteger requests = new AtomicInteger();

    @Override
    public GroupMasterLease mastership() {
      return mastershipOf(7);
    }

    @Override
    public ReplicationGroupStatus status() {
      return requests.incrementAndGet() < 3
          ? ReplicationGroupStatus.NONE
          : ReportedGroup.super.status();
    }
  }

  @Test
  void firstViewOfANewReplicatedDirHasItsMembers() {
    kit.stop(directory);
    directory = member(new LateReportingGroup());

    assertThat(view().keepers()).contains(PartitionRecord.first(MEMBERS));
  }

  @Test
  void memberServesOnlyWhileMaster() {
    AtomicReference<GroupMasterLease> mastership = new AtomicReference<>(GroupMasterLease.NONE);
    kit.stop(directory);
    directory = member(mastership);
    assertThat(refusal()).isInstanceOf(Result.Failed.class);

    mastership.set(mastershipOf(7));
    directory.tell(new DirServiceEntity.Begin());
    register();
    createActiveVolume("v");
    ClusterView before = view();

    mastership.set(new GroupMasterLease(new MasterEpoch(7), Instant.EPOCH));
    assertThat(refusal()).isInstanceOf(Result.Failed.class);
    TestProbe<ClusterViewDelta> unanswered = kit.createTestProbe(ClusterViewDelta.class);
    directory.tell(new DirServiceCommand.GetNews(ViewVersion.NONE, unanswered.ref(), true));
    unanswered.expectNoMessage(QUIET);

    mastership.set(mastershipOf(7));
    assertThat(view().version().incarnation()).isEqualTo(before.version().incarnation());

    mastership.set(mastershipOf(8));
    directory.tell(new DirServiceEntity.Begin());
    kit.createTestProbe().expectTerminated(directory, LIMIT);
    directory = member(mastership);
    ClusterView after = view();
    assertThat(after.version().incarnation()).isGreaterThan(before.version().incarnation());
    assertThat(after.volumes()).isEqualTo(before.volumes());
    assertThat(after.services()).allMatch(RegisteredNode::online);
  }

  @Test
  void readsLegacyStateFormat() {
    createActiveVolume("v");
    kit.stop(directory);
    DurableStateUpdateStore<Object> store = store();
    GetObjectResult<Object> now = store.getObject("Directory").toCompletableFuture().join();
    ClusterCatalogState state = ((CatalogFormat.Stored) now.value().orElseThrow()).state();

    store
        .upsertObject(
            "Directory",
            now.revision() + 1,
            new ClusterCatalogState.Former(state.services(), state.volumes()),
            "")
        .toCompletableFuture()
        .join();
    directory = member(new AtomicReference<>(mastershipOf(1)));

    assertThat(view().volumes()).isEqualTo(state.volumes());
  }

  @SuppressWarnings("unchecked") // the registry is untyped
  private DurableStateUpdateStore<Object> store() {
    return DurableStateStoreRegistry.get(kit.system().classicSystem())
        .getDurableStateStoreFor(
            DurableStateUpdateStore.class,
            kit.system().settings().config().getString("pekko.persistence.state.plugin"));
  }

  @Test
  void theSizeOfTheStateIsNotUnderestimated() {
    String text = "x".repeat(50);
    ClusterCatalogState state = ClusterCatalogState.EMPTY;
    for (int n = 0; n < 50; n++) {
      NodeId node = new NodeId(UUID.randomUUID());
      state =
          state
              .with(
                  NodeRegistrationFixtures.create(
                      node,
                      List.of(Role.values()),
                      text,
                      Optional.of(new StreamEndpoint(text, text, text)),
                      Long.MAX_VALUE,
                      Long.MAX_VALUE))
              .with(
                  new RegisteredVolume(
                      new VolumeId(UUID.randomUUID()),
                      text,
                      new VolumePolicy(new StripingPolicy(1 << 20, 256), 0777, -1, -1),
                      List.of(PartitionRecord.first(List.of(node, node, node))),
                      VolumeRecord.State.REMOVING));
    }

    byte[] serialized =
        SerializationExtension.get(kit.system().classicSystem()).serialize(state).get();

    assertThat(state.sizeBytes()).isBetween((long) serialized.length, 2L * serialized.length);
  }

  @Test
  void aRepeatedRequestGetsTheSameVolumeFromTheNextDir() {
    TestProbe<Result<RegisteredVolume>> lost = kit.createTestProbe();
    directory.tell(
        new DirServiceCommand.CreateVolume("v", POLICY, 1, 1, lost.ref(), 7, Optional.empty()));
    VolumeId id = view().volume("v").orElseThrow().id();
    stop();
    start();

    TestProbe<Result<RegisteredVolume>> creator = kit.createTestProbe();
    var again =
        new DirServiceCommand.CreateVolume("v", POLICY, 1, 1, creator.ref(), 7, Optional.empty());
    directory.tell(again);
    expectRequest(VolumeCommand.Initialize.class).replyTo().tell(Result.ok(Done.DONE));

    assertThat(creator.receiveMessage(LIMIT).orThrow().id()).isEqualTo(id);
    directory.tell(again);
    assertThat(creator.receiveMessage(LIMIT).orThrow().id()).isEqualTo(id);
    directory.tell(
        new DirServiceCommand.CreateVolume("v", POLICY, 1, 1, creator.ref(), 8, Optional.empty()));
    assertThat(creator.receiveMessage(LIMIT))
        .isEqualTo(Result.failed(Errno.EEXIST, "volume v exists"));
  }
}

package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.BootId;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.pekko.LsmPluginConfig;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.lsm.pekko.StateMapping;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.ShardedEntityIds;
import io.troupe.sharding.ShardedEntityTypes;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.GroupMasterLease;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.transport.ObjectResponder;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ObjectStreamSettings;
import io.troupe.transport.ReadRedirect;
import java.io.File;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReplicaEntityTest {
  private static final int OBJECT = 8192;
  private static final FileId FILE = new FileId(new VolumeId(new UUID(7, 8)), 42);
  private static final ReplicaLocation LOCATION =
      new ReplicaLocation(new StripingPolicy(OBJECT, 1), List.of(SimObjectStore.OSD));
  private static final OsdSettings SETTINGS =
      new OsdSettings(
          1 << 20,
          0,
          1 << 20,
          Duration.ofHours(1),
          8,
          4,
          10,
          Duration.ofSeconds(3),
          Duration.ZERO,
          true,
          Long.MAX_VALUE,
          100,
          Duration.ZERO,
          0);
  private static final Duration SHORT_WAIT = Duration.ofMillis(60);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final ActorTestKit kit;

  private final SimObjectStore store = new SimObjectStore();
  private final TestProbe<Result<Done>> done;
  private ActorRef<ReplicaCommand> replica;

  ReplicaEntityTest(@TempDir Path directory) throws IOException {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    """
    lsm-journal.store { reserve = 1MiB, wal-segment-size = 1MiB }
    pekko.actor.testkit.typed.default-timeout = 60s
    """)
                .withFallback(LsmPluginConfig.forDirectory(directory)));
    done = kit.createTestProbe();
    map(mappingOf(store));
    replica = start(Runnable::run);
  }

  private static StateMapping mappingOf(SimObjectStore served) {
    return new ReplicaStateMapping(_ -> Optional.of(served.current()));
  }

  private void map(StateMapping mapping) {
    LsmStores.get(kit.system()).mapStates(ReplicaStateMapping.ENTITY_TYPE, mapping);
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private ActorRef<ReplicaCommand> start(Executor disk) {
    return kit.spawn(
        ReplicaEntity.create(
            ObjectStoreWithLeadership.sole(store.current(), SETTINGS),
            FILE,
            disk,
            self -> self.tell(new ReplicaEntity.Stop()),
            Optional.empty()));
  }

  @Test
  void aBulkDeleteReachesARunningEntity() {
    replica.tell(new ReplicaCommand.Truncate(1, 0, LOCATION, done.ref()));
    done.expectMessage(Result.ok(Done.DONE));
    TestProbe<ShardingEnvelope<ReplicaCommand>> region = kit.createTestProbe();
    TestProbe<Result<List<Long>>> deleted = kit.createTestProbe();
    FileId rootFile = new FileId(FILE.volume(), FileId.ROOT_INODE);
    MigrationClient client = new MigrationClient(1);
    try (ObjectStreamClient streams =
        ObjectStreamClient.start(
            ObjectStreamSettings.of(
                ConfigFactory.parseFile(new File("../application.conf"))
                    .getConfig("troupe.stream")
                    .withFallback(ConfigFactory.defaultReference().getConfig("troupe.stream"))
                    .resolve()))) {
      client.connect(
          Entities.over(
              kit.system(),
              SimObjectStore.OSD.node(),
              Map.of(ShardedEntityTypes.REPLICA, region.ref())),
          ClusterViewCache.get(kit.system()),
          streams);
      ActorRef<ReplicaCommand> root =
          kit.spawn(
              ReplicaEntity.create(
                  ObjectStoreWithLeadership.sole(store.current(), SETTINGS),
                  rootFile,
                  Runnable::run,
                  _ -> {},
                  Optional.of(
                      new ReplicaEntity.MigrationContext(
                          SimObjectStore.OSD, rootFile, client, 0))));

      root.tell(new ReplicaCommand.DeleteFiles(List.of(FILE.inode(), 43L), deleted.ref()));

      ShardingEnvelope<ReplicaCommand> forwarded = region.receiveMessage();
      assertThat(ShardedEntityIds.replica(forwarded.entityId()).file()).isEqualTo(FILE);
      assertThat(forwarded.message()).isInstanceOf(ReplicaCommand.Delete.class);
      deleted.expectMessage(Result.ok(List.of(43L))); // the entity has not answered
    }
  }

  @Test
  void repliesUntilPassivated() {
    TestProbe<ActorRef<ReplicaCommand>> shard = kit.createTestProbe();
    FileId other = new FileId(FILE.volume(), 43);
    ActorRef<ReplicaCommand> leaving =
        kit.spawn(
            ReplicaEntity.create(
                ObjectStoreWithLeadership.sole(store.current(), SETTINGS),
                other,
                Runnable::run,
                shard.ref()::tell,
                Optional.empty()));

    leaving.tell(new ReplicaEntity.Passivate());
    leaving.tell(new ReplicaCommand.Delete(done.ref()));

    shard.expectMessage(Duration.ofSeconds(60), leaving);
    done.expectMessage(Duration.ofSeconds(60), Result.ok(Done.DONE));
  }

  /** Records a reply: data or an errno. */
  private static final class RecordingResponder implements ObjectResponder {
    boolean knowsSpans = true;

    @Override
    public boolean knowsSpans() {
      return knowsSpans;
    }

    @Override
    public boolean begin() {
      return true;
    }

    final CompletableFuture<byte[]> bytes = new CompletableFuture<>();
    final CompletableFuture<Long> incarnation = new CompletableFuture<>();
    final CompletableFuture<Errno> errno = new CompletableFuture<>();
    final CompletableFuture<Integer> truncateEpoch = new CompletableFuture<>();

    @Override
    public void ok(MemorySegment answer, ObjectIoResult result) {
      if (result instanceof ObjectIoResult.Read read) {
        truncateEpoch.complete(read.truncateEpoch());
      }
      ok(answer, result.incarnation());
    }

    @Override
    public void ok(MemorySegment answer, long by) {
      incarnation.complete(by);
      bytes.complete(answer.toArray(ValueLayout.JAVA_BYTE));
    }

    @Override
    public void failed(Errno e, String detail) {
      errno.complete(e);
    }

    byte[] ok() throws Exception {
      return bytes.get(60, TimeUnit.SECONDS);
    }

    Errno failed() throws Exception {
      return errno.get(60, TimeUnit.SECONDS);
    }
  }

  private RecordingResponder send(
      ObjectRequest.Kind kind, int object, int at, int length, int epoch, MemorySegment payload) {
    RecordingResponder a = new RecordingResponder();
    replica.tell(
        new ObjectRequestWithPayload(
            ObjectRequest.of(
                kind, ObjectTarget.live(FILE, epoch, 1), new ObjectExtent(object, at, length)),
            payload,
            a));
    return a;
  }

  private RecordingResponder read(int object, int at, int length) {
    return send(ObjectRequest.Kind.READ, object, at, length, 0, MemorySegment.NULL);
  }

  private RecordingResponder write(int epoch, int object, int at, int... values) {
    byte[] data = new byte[values.length];
    for (int i = 0; i < values.length; i++) {
      data[i] = (byte) values[i];
    }
    return send(
        ObjectRequest.Kind.WRITE, object, at, data.length, epoch, MemorySegment.ofArray(data));
  }

  private TestProbe<Result<DataSyncReply>> sync() {
    return sync(false);
  }

  private TestProbe<Result<DataSyncReply>> sync(boolean soon) {
    TestProbe<Result<DataSyncReply>> probe = kit.createTestProbe();
    replica.tell(new ReplicaCommand.Sync(soon, probe.getRef()));
    return probe;
  }

  private TestProbe<Result<Done>> truncate(int epoch, long size) {
    TestProbe<Result<Done>> probe = kit.createTestProbe();
    replica.tell(new ReplicaCommand.Truncate(epoch, size, LOCATION, probe.getRef()));
    return probe;
  }

  private static <T> void assertOk(TestProbe<Result<T>> probe) {
    assertThat(probe.receiveMessage(TIMEOUT)).isInstanceOf(Result.Ok.class);
  }

  private static <T> void assertFailed(TestProbe<Result<T>> probe, Errno errno) {
    assertThat(probe.receiveMessage(TIMEOUT))
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  /** Discards all unsynced data and restarts the entity. */
  private void crash() throws IOException {
    kit.stop(replica);
    store.losePower();
    replica = start(Runnable::run);
  }

  /** The redirect could point to stale blocks, because the next master may have written. */
  @Test
  void deposedMasterDoesNotRedirectReads() throws Exception {
    write(0, 0, 0, 1, 1).ok();
    AtomicBoolean serves = new AtomicBoolean(true);
    AtomicBoolean isDeposed = new AtomicBoolean();
    GroupMasterLease elected = new GroupMasterLease(new MasterEpoch(2), Instant.MAX);
    ObjectStoreWithLeadership served =
        new ObjectStoreWithLeadership(
            store.current(),
            SETTINGS,
            GroupLeadershipTerm.inCurrentEpoch(
                () -> serves.get() ? elected : GroupMasterLease.NONE),
            (range, reader) -> {
              serves.set(!isDeposed.get());
              return Optional.of(
                  new ReadRedirect(
                      new NodeId(new UUID(0, 1)), 0, range.replyMetadata(), List.of()));
            },
            0);
    kit.stop(replica);
    replica =
        kit.spawn(
            ReplicaEntity.create(
                served,
                FILE,
                Runnable::run,
                self -> self.tell(new ReplicaEntity.Stop()),
                Optional.empty()));

    assertThat(readAllowingRedirect().failed()).isEqualTo(Errno.EREMOTE);
    isDeposed.set(true);
    assertThat(readAllowingRedirect().failed()).isEqualTo(Errno.EREMCHG);
  }

  private RecordingResponder readAllowingRedirect() {
    RecordingResponder a = new RecordingResponder();
    ObjectRequest request =
        new ObjectRequest.Read(
            ObjectTarget.live(FILE, 0, 1),
            ObjectExtent.ofLength(2),
            Optional.of(new ReadRedirectRequestFields(ReadRedirectRequestFields.Step.ASKS, 1, 1)));
    replica.tell(new ObjectRequestWithPayload(request, MemorySegment.NULL, a));
    return a;
  }

  @Test
  void writeWaitsForEarlierReadsAndBlocksLaterOnes() throws Exception {
    write(0, 0, 0, 1, 1).ok();
    LinkedBlockingQueue<Runnable> disk = new LinkedBlockingQueue<>();
    assertOk(sync());
    kit.stop(replica);
    replica = start(disk::add);

    RecordingResponder first = read(0, 0, 2);
    RecordingResponder beside = read(0, 0, 2);
    RecordingResponder write = write(0, 0, 0, 2, 2);
    RecordingResponder behind = read(0, 0, 2);

    Runnable one = disk.poll(5, TimeUnit.SECONDS);
    Runnable two = disk.poll(5, TimeUnit.SECONDS);
    assertThat(one).isNotNull();
    assertThat(two).isNotNull();
    assertThat(write.bytes).isNotDone();
    one.run();
    assertThat(disk.poll(SHORT_WAIT.toMillis(), TimeUnit.MILLISECONDS)).isNull();
    assertThat(write.bytes).isNotDone();
    two.run();
    write.ok();
    Runnable three = disk.poll(5, TimeUnit.SECONDS);
    assertThat(three).isNotNull();
    three.run();
    assertThat(first.ok()).containsExactly(1, 1);
    assertThat(beside.ok()).containsExactly(1, 1);
    assertThat(behind.ok()).containsExactly(2, 2);
  }

  @Test
  void fullQueueRefusesRequests() throws Exception {
    LinkedBlockingQueue<Runnable> disk = new LinkedBlockingQueue<>();
    kit.stop(replica);
    replica = start(disk::add);
    RecordingResponder held = read(0, 0, 1);
    for (int i = 0; i < SETTINGS.maxWaiting(); i++) {
      write(0, 0, 0, i);
    }

    assertThat(write(0, 0, 0, 99).failed()).isEqualTo(Errno.EBUSY);
    Runnable read = disk.poll(5, TimeUnit.SECONDS);
    assertThat(read).isNotNull();
    read.run();
    held.ok();
    write(0, 0, 0, 100).ok();
  }

  @Test
  void ioContinuesDuringASyncAndTheNextSyncCommitsSeparately() throws Exception {
    write(0, 0, 0, 1).ok();
    store.hold(true);
    TestProbe<Result<DataSyncReply>> first = sync();
    write(0, 0, 1, 2).ok();
    assertThat(read(0, 0, 2).ok()).containsExactly(1, 2);
    TestProbe<Result<DataSyncReply>> second = sync();
    first.expectNoMessage(SHORT_WAIT);
    assertThat(store.heldCommits()).isEqualTo(1);

    store.hold(false);

    assertOk(first);
    assertOk(second);
    crash();
    assertThat(read(0, 0, 2).ok()).containsExactly(1, 2);
  }

  @Test
  void truncateWaitsForTheRunningSyncAndBlocksWrites() throws Exception {
    write(0, 0, 0, 1, 1).ok();
    write(0, 5, 0, 5).ok();
    store.hold(true);
    TestProbe<Result<DataSyncReply>> sync = sync();
    TestProbe<Result<Done>> truncate = truncate(1, 1);
    RecordingResponder late = write(0, 0, 1, 9);
    RecordingResponder next = write(1, 0, 2, 3);
    truncate.expectNoMessage(SHORT_WAIT);
    assertOk(truncate(0, 0)); // a liveness probe does not wait for the disk
    assertThat(store.heldCommits()).isEqualTo(1);
    assertThat(late.errno).isNotDone();

    store.hold(false);

    assertOk(sync);
    assertOk(truncate);
    assertThat(late.failed()).isEqualTo(Errno.EAGAIN);
    next.ok();
    assertOk(sync());
    crash();
    assertThat(read(0, 0, 3).ok()).containsExactly(1, 0, 3);
    assertThat(read(5, 0, 1).ok()).containsExactly(0);
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void aDeleteWaitsForTheSyncUnderWayAndLeavesNothing() throws Exception {
    write(0, 0, 0, 1).ok();
    store.hold(true);
    TestProbe<Result<DataSyncReply>> sync = sync();
    write(0, 3, 0, 1).ok();
    replica.tell(new ReplicaCommand.Delete(done.getRef()));
    done.expectNoMessage(SHORT_WAIT);

    store.hold(false);

    assertOk(sync);
    assertOk(done);
    assertThat(write(0, 0, 0, 1).failed()).isEqualTo(Errno.ESTALE);
    crash();
    assertThat(write(0, 0, 0, 1).failed()).isEqualTo(Errno.ESTALE);
    assertThat(read(0, 0, 1).failed()).isEqualTo(Errno.ESTALE);
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void deletesOtherFilesAndNoneThatIsOpen() throws Exception {
    write(0, 0, 0, 1).ok();
    TestProbe<Result<List<Long>>> deleted = kit.createTestProbe();
    long other = FILE.inode() + 1;

    replica.tell(new ReplicaCommand.DeleteFiles(List.of(FILE.inode(), other), deleted.ref()));

    deleted.expectMessage(Duration.ofSeconds(60), Result.ok(List.of(other)));
    write(0, 0, 0, 2).ok();
  }

  @Test
  void aSyncAndARepeatedTruncateWaitForTheTruncateUnderWay() throws Exception {
    write(0, 0, 0, 1, 1).ok();
    store.hold(true);
    TestProbe<Result<Done>> truncate = truncate(1, 1);
    TestProbe<Result<Done>> again = truncate(1, 1);
    TestProbe<Result<DataSyncReply>> sync = sync();
    RecordingResponder read = read(0, 0, 2);
    again.expectNoMessage(SHORT_WAIT);
    sync.expectNoMessage(Duration.ZERO);
    assertThat(read.bytes).isNotDone();

    store.hold(false);

    assertOk(truncate);
    assertOk(again);
    assertOk(sync);
    assertThat(read.ok()).containsExactly(1, 0);
  }

  @Test
  void fullIndexReturnsEnospcAndALaterSyncSucceeds() throws Exception {
    write(0, 0, 0, 1, 1).ok();
    store.refuse(Optional.of(StoreException.Kind.NO_SPACE));
    assertFailed(sync(), Errno.ENOSPC);
    assertFailed(truncate(1, 1), Errno.ENOSPC);
    assertThat(read(0, 0, 2).ok()).containsExactly(1, 1);
    write(0, 0, 1, 2).ok();

    store.refuse(Optional.empty());
    assertOk(sync());

    crash();
    assertThat(read(0, 0, 2).ok()).containsExactly(1, 2);
  }

  @Test
  void dirtyObjectsAreBoundedWhileTheIndexIsFull() throws Exception {
    read(0, 0, 1).ok(); // opening a new file needs a commit, too
    store.refuse(Optional.of(StoreException.Kind.NO_SPACE));
    for (int o = 0; o < SETTINGS.maxDirtyObjects(); o++) {
      write(0, o, 0, 1).ok();
    }

    assertFailed(sync(), Errno.ENOSPC);
    assertThat(write(0, 99, 0, 1).failed()).isEqualTo(Errno.ENOSPC);
  }

  @Test
  void punchesDoNotRewriteMoreInlineDataThanACommitHolds() throws Exception {
    SimObjectStore inlining = new SimObjectStore(64);
    inlining.limitCommits(5_000);
    kit.stop(replica);
    map(mappingOf(inlining));
    replica =
        kit.spawn(
            ReplicaEntity.create(
                ObjectStoreWithLeadership.sole(inlining.current(), SETTINGS),
                FILE,
                Runnable::run,
                self -> {},
                Optional.empty()));
    MemorySegment block = MemorySegment.ofArray(new byte[4096]).fill((byte) 7);
    for (int o = 0; o < 7; o++) {
      send(ObjectRequest.Kind.WRITE, o, 0, 4096, 0, block).ok();
      assertOk(sync());
    }

    for (int o = 0; o < 7; o++) {
      send(ObjectRequest.Kind.PUNCH, o, 4096, 4096, 0, MemorySegment.ofArray(new byte[4096])).ok();
    }

    assertOk(sync());
  }

  @Test
  void aStopWaitsForTheCommitUnderWayAndSyncsTheRest() throws Exception {
    write(0, 0, 0, 1).ok();
    store.hold(true);
    TestProbe<Result<DataSyncReply>> sync = sync();
    write(0, 0, 1, 2).ok();
    replica.tell(new ReplicaEntity.Stop());
    done.expectNoMessage(SHORT_WAIT);

    store.hold(false);

    assertOk(sync);
    done.expectTerminated(replica, Duration.ofSeconds(5));
    crash();
    assertThat(read(0, 0, 2).ok()).containsExactly(1, 2);
  }

  @Test
  void readReturnsTheTruncateEpoch() throws Exception {
    write(0, 0, 0, 1, 2).ok();
    assertThat(read(0, 0, 2).truncateEpoch.get(60, TimeUnit.SECONDS)).isZero();

    assertOk(truncate(3, 1));

    assertThat(read(0, 0, 2).truncateEpoch.get(60, TimeUnit.SECONDS)).isEqualTo(3);
  }

  /** A continuous writer must not keep the entity from stopping. */
  @Test
  void stoppingEntityAcceptsOnlySyncs() throws Exception {
    write(0, 0, 0, 1).ok();
    store.hold(true);
    replica.tell(new ReplicaEntity.Stop());

    assertThat(write(0, 0, 1, 2).failed()).isEqualTo(Errno.EBUSY);
    assertThat(read(0, 0, 1).failed()).isEqualTo(Errno.EBUSY);
    TestProbe<Result<DataSyncReply>> sync = sync();
    sync.expectNoMessage(SHORT_WAIT);
    store.hold(false);

    assertOk(sync);
    done.expectTerminated(replica, Duration.ofSeconds(5));
  }

  @Test
  void strictSyncFlushesAfterADeferredSync() throws Exception {
    write(0, 0, 0, 1).ok();
    assertOk(sync(true));
    assertThat(store.isSynced()).isFalse();

    assertOk(sync(false));

    assertThat(store.isSynced()).isTrue();
  }

  /** Entities are passivated by the thousand, and no client waits for their syncs. */
  @Test
  void stopCommitsWithoutFlushingTheDisk() throws Exception {
    write(0, 0, 0, 1).ok();

    replica.tell(new ReplicaEntity.Stop());

    done.expectTerminated(replica, Duration.ofSeconds(5));
    assertThat(store.isSynced()).isFalse();
    replica = start(Runnable::run);
    assertThat(read(0, 0, 1).ok()).containsExactly(1);
  }

  @Test
  void groupedSyncsUseTheStrictestDurability() throws Exception {
    write(0, 0, 0, 1).ok();
    store.hold(true);
    TestProbe<Result<DataSyncReply>> first = sync(true);
    TestConditionPoller.holds("the sync is held", TIMEOUT, () -> store.heldCommits() == 1);
    write(0, 0, 1, 2).ok();
    TestProbe<Result<DataSyncReply>> atOnce = sync(false);
    TestProbe<Result<DataSyncReply>> soon = sync(true);

    store.hold(false);

    assertOk(first);
    assertOk(atOnce);
    assertOk(soon);
    assertThat(store.isSynced()).isTrue();
  }

  @Test
  void stopDropsUnsyncedDataIfTheIndexStaysFull() throws Exception {
    long incarnation = incarnation();
    write(0, 0, 0, 1).ok();
    assertOk(sync());
    write(0, 0, 1, 2).ok();
    store.refuse(Optional.of(StoreException.Kind.NO_SPACE));

    replica.tell(new ReplicaEntity.Stop());

    done.expectTerminated(replica, Duration.ofSeconds(10));
    assertThat(incarnation()).isNotEqualTo(incarnation);
    store.refuse(Optional.empty());
    replica = start(Runnable::run);
    assertThat(read(0, 0, 2).ok()).containsExactly(1, 0);
  }

  @Test
  void incarnationSurvivesACleanStopButNotACrash() throws Exception {
    RecordingResponder write = write(0, 0, 0, 1);
    long incarnation = write.incarnation.get(60, TimeUnit.SECONDS);
    assertThat(sync().receiveMessage(TIMEOUT))
        .isEqualTo(Result.ok(new DataSyncReply(incarnation, BootId.ID, true)));
    write(0, 0, 0, 2).ok();
    replica.tell(new ReplicaEntity.Stop());
    done.expectTerminated(replica, Duration.ofSeconds(5));
    replica = start(Runnable::run);
    assertThat(sync().receiveMessage(TIMEOUT))
        .isEqualTo(Result.ok(new DataSyncReply(incarnation, BootId.ID, true)));
    assertThat(read(0, 0, 1).ok()).containsExactly(2);

    write(0, 0, 0, 3).ok();
    kit.stop(replica); // without a Stop, as if it had failed
    replica = start(Runnable::run);

    assertThat(sync().receiveMessage(TIMEOUT))
        .isNotEqualTo(Result.ok(new DataSyncReply(incarnation, BootId.ID, true)));
    assertThat(read(0, 0, 1).ok()).containsExactly(2);
  }

  @Test
  void failedCommitStopsTheEntityAndChangesTheIncarnation() throws Exception {
    write(0, 0, 0, 1).ok();
    assertOk(sync());
    RecordingResponder lost = write(0, 0, 0, 2);
    lost.ok();
    store.hold(true);
    TestProbe<Result<Done>> truncate = truncate(1, 0);
    RecordingResponder waits = write(1, 0, 0, 1);
    truncate.expectNoMessage(SHORT_WAIT);
    TestConditionPoller.holds("the truncate is held", TIMEOUT, () -> store.heldCommits() > 0);
    store.failHeld(StoreException.Kind.FAILED);

    assertFailed(truncate, Errno.EIO);
    assertThat(waits.failed()).isEqualTo(Errno.EBUSY);
    done.expectTerminated(replica, Duration.ofSeconds(5));
    store.hold(false);
    replica = start(Runnable::run);
    assertThat(read(0, 0, 1).ok()).containsExactly(1);
    assertThat(sync().receiveMessage(TIMEOUT))
        .isInstanceOfSatisfying(
            Result.Ok.class,
            ok ->
                assertThat(((DataSyncReply) ok.value()).incarnation())
                    .isNotEqualTo(lost.incarnation.join()));
    write(0, 0, 0, 3).ok();
    assertOk(sync());
  }

  @Test
  void syncIsRetriedWhileTheLogIsOverloaded() throws Exception {
    write(0, 0, 0, 1).ok();
    store.refuse(Optional.of(StoreException.Kind.OVERLOADED));
    TestProbe<Result<DataSyncReply>> sync = sync();
    sync.expectNoMessage(Duration.ofMillis(200));

    store.refuse(Optional.empty());

    assertOk(sync);
    assertThat(store.isSynced()).isTrue();
  }

  /** Otherwise the retried commit would grow until it is too large for the log. */
  @Test
  void dirtyObjectsAreBoundedWhileTheLogIsOverloaded() throws Exception {
    write(0, 0, 0, 1).ok(); // waits until the entity has opened the file, which needs a commit
    store.refuse(Optional.of(StoreException.Kind.OVERLOADED));
    int most = 2 * SETTINGS.maxDirtyObjects();
    List<RecordingResponder> writes = new ArrayList<>();
    for (int o = 0; o < 2 * most; o++) {
      writes.add(write(0, o, 0, 1));
      done.expectNoMessage(Duration.ofMillis(10)); // lets some retries run
    }
    writes.getFirst().ok();
    assertThat(writes.stream().filter(w -> w.bytes.isDone())).hasSizeBetween(1, most);

    store.refuse(Optional.empty());

    for (RecordingResponder w : writes) {
      CompletableFuture.anyOf(w.bytes, w.errno).get(60, TimeUnit.SECONDS);
    }
    assertOk(sync());
  }

  @Test
  void eachPersistedStateIsTheOneThatItsIdReadsBack() throws Exception {
    LinkedBlockingQueue<ReplicaState> persisted = new LinkedBlockingQueue<>();
    map(
        new StateMapping() {
          @Override
          public Optional<Object> read(String id, Optional<Object> own) {
            return mappingOf(store).read(id, own);
          }

          @Override
          public Optional<CompletionStage<Void>> write(String id, Object update) {
            persisted.add(((ReplicaStateMapping.Update) update).state());
            return mappingOf(store).write(id, update);
          }
        });

    write(0, 1, 0, 1, 2, 3).ok();
    assertOk(sync());
    ReplicaState synced = storedState();
    assertThat(persisted.remove()).usingRecursiveComparison().isEqualTo(synced);
    assertThat(synced.sizeBytes(OBJECT)).hasValue(OBJECT + 3);

    assertOk(truncate(1, OBJECT + 1));
    ReplicaState truncated = storedState();
    assertThat(persisted.remove()).usingRecursiveComparison().isEqualTo(truncated);
    assertThat(truncated.sizeBytes(OBJECT)).hasValue(OBJECT + 1);
    assertThat(truncated.truncateEpoch()).isEqualTo(1);

    store.refuse(Optional.of(StoreException.Kind.NO_SPACE));
    assertFailed(truncate(2, 0), Errno.ENOSPC);
    store.refuse(Optional.empty());
    persisted.clear();
    write(1, 0, 0, 4).ok();
    assertOk(sync());
    assertThat(persisted.remove()).usingRecursiveComparison().isEqualTo(storedState());
    assertThat(storedState().truncateEpoch()).isEqualTo(1);
    assertThat(storedState().version()).isGreaterThan(synced.version());
  }

  @Test
  void takesItsStateFromThePluginOnly() throws Exception {
    assertOk(truncate(3, 0));
    ReplicaState older = storedState();
    assertOk(truncate(4, 0));

    map((id, own) -> Optional.of(older));
    crash();

    assertThat(read(0, 0, 1).truncateEpoch.get(60, TimeUnit.SECONDS)).isEqualTo(3);
  }

  @Test
  void anUnreadableStateFailsRequestsAndReleasesTheFile() throws Exception {
    kit.stop(replica);
    map((id, own) -> Optional.of(Result.failed(Errno.EIO, "unreadable")));
    TestProbe<ActorRef<ReplicaCommand>> shard = kit.createTestProbe();
    replica =
        kit.spawn(
            ReplicaEntity.create(
                ObjectStoreWithLeadership.sole(store.current(), SETTINGS),
                FILE,
                Runnable::run,
                shard.ref()::tell,
                Optional.empty()));

    assertThat(read(0, 0, 1).failed()).isEqualTo(Errno.EIO);
    shard.receiveMessage(TIMEOUT).tell(new ReplicaEntity.Stop());

    done.expectTerminated(replica, TIMEOUT);
    assertThat(store.current().stopOpening()).isEmpty();
  }

  @Test
  void aQueuedSyncStartsBeforeTheNextRequestRuns() throws Exception {
    kit.stop(replica);
    LinkedBlockingQueue<Integer> persistsAtRead = new LinkedBlockingQueue<>();
    AtomicInteger persists = new AtomicInteger();
    map(
        new StateMapping() {
          @Override
          public Optional<Object> read(String id, Optional<Object> own) {
            return mappingOf(store).read(id, own);
          }

          @Override
          public Optional<CompletionStage<Void>> write(String id, Object update) {
            persists.incrementAndGet();
            return mappingOf(store).write(id, update);
          }
        });
    Semaphore reads = new Semaphore(0);
    replica =
        start(
            read -> {
              persistsAtRead.add(persists.get());
              reads.acquireUninterruptibly();
              read.run();
            });
    write(0, 0, 0, 1).ok();
    store.hold(true);
    sync();
    write(0, 0, 1, 2).ok();
    TestProbe<Result<DataSyncReply>> queued = sync();
    read(0, 0, 1);
    assertThat(persistsAtRead.poll(60, TimeUnit.SECONDS)).isEqualTo(1);

    store.hold(false); // the end of the first sync enters the blocked entity's mailbox
    read(0, 0, 1);
    reads.release(2);

    assertThat(persistsAtRead.poll(60, TimeUnit.SECONDS)).isEqualTo(2);
    assertOk(queued);
  }

  @Test
  void aRecoveryOutlastsAStalledDisk(@TempDir Path directory) throws Exception {
    kit.stop(replica);
    ActorTestKit timed =
        ActorTestKit.create(
            ManualTime.config()
                .withFallback(LsmPluginConfig.forDirectory(directory))
                .withFallback(kit.system().settings().config()));
    try {
      LsmStores.get(timed.system())
          .mapStates(
              ReplicaStateMapping.ENTITY_TYPE,
              (id, own) -> {
                ManualTime.get(timed.system()).timePasses(Duration.ofMinutes(1));
                return mappingOf(store).read(id, own);
              });

      replica =
          timed.spawn(
              ReplicaEntity.create(
                  ObjectStoreWithLeadership.sole(store.current(), SETTINGS),
                  FILE,
                  Runnable::run,
                  self -> {},
                  Optional.empty()));

      assertThat(read(0, 0, 1).ok()).containsExactly(0);
    } finally {
      timed.shutdownTestKit();
    }
  }

  private ReplicaState storedState() throws Exception {
    DurableStateStore<?> plugin =
        DurableStateStoreRegistry.get(kit.system().classicSystem())
            .getDurableStateStoreFor(DurableStateStore.class, "lsm-journal.durable-state");
    String id = ReplicaStateMapping.persistenceId(SimObjectStore.OSD, FILE).id();
    return (ReplicaState)
        plugin.getObject(id).toCompletableFuture().get(60, TimeUnit.SECONDS).value().orElseThrow();
  }

  private long incarnation() throws ObjectStoreException {
    return store.open(FILE).incarnation();
  }

  @Test
  void anOlderClientGetsNoZerosOrHolesBeyondAFence() throws Exception {
    write(0, 0, 0, 7).ok();
    TestProbe<Result<Long>> fenced = kit.createTestProbe();
    replica.tell(new ReplicaCommand.Fence(new LayoutFence(2, 1), false, fenced.ref()));
    assertOk(fenced);

    assertThat(askAsOlderClient(ObjectRequest.Kind.READ, 0, 1).ok()).containsExactly(7);
    assertThat(askAsOlderClient(ObjectRequest.Kind.READ, 1, 1).failed()).isEqualTo(Errno.EAGAIN);
    assertThat(askAsOlderClient(ObjectRequest.Kind.CACHE, 0, 1).failed()).isEqualTo(Errno.EAGAIN);
    askAsOlderClient(ObjectRequest.Kind.READ, 1, 2).ok();
    read(1, 0, 1).ok();

    TestProbe<Result<ReplicaExtents>> extents = kit.createTestProbe();
    replica.tell(new ReplicaCommand.FindExtents(0, extents.ref(), false, false));
    assertFailed(extents, Errno.EAGAIN);
    replica.tell(new ReplicaCommand.FindExtents(0, extents.ref(), false, true));
    assertOk(extents);
  }

  @Test
  void aSharedFileIsNotFencedBeforeLostWritesAreReplayed() {
    FileId other = new FileId(FILE.volume(), 43);
    var justStarted =
        new ReplicaEntity.MigrationContext(
            SimObjectStore.OSD, other, new MigrationClient(1 << 20), System.nanoTime());
    ActorRef<ReplicaCommand> restarted =
        kit.spawn(
            ReplicaEntity.create(
                ObjectStoreWithLeadership.sole(store.current(), SETTINGS),
                other,
                Runnable::run,
                _ -> {},
                Optional.of(justStarted)));
    TestProbe<Result<Long>> fenced = kit.createTestProbe();

    restarted.tell(new ReplicaCommand.Fence(new LayoutFence(2, 1), true, fenced.ref()));
    assertFailed(fenced, Errno.EBUSY);
    restarted.tell(new ReplicaCommand.Fence(new LayoutFence(2, 1), false, fenced.ref()));
    assertOk(fenced);
  }

  private RecordingResponder askAsOlderClient(
      ObjectRequest.Kind kind, int object, int layoutVersion) {
    RecordingResponder responder = new RecordingResponder();
    responder.knowsSpans = false;
    ObjectRequest request =
        ObjectRequest.of(
            kind, ObjectTarget.live(FILE, 0, layoutVersion), new ObjectExtent(object, 0, 1));
    replica.tell(new ObjectRequestWithPayload(request, MemorySegment.NULL, responder));
    return responder;
  }
}

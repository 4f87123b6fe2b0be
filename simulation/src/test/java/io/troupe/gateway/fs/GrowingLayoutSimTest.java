package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.NodeRegistrationFixtures;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.VolumeCommandFixtures;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.mrc.volume.SimMrc;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.transport.ObjectResponder;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the cluster simulators with files whose first span has one object. */
final class GrowingLayoutSimTest {
  private static final ClusterSimSettings SETTINGS = ClusterSimSettings.DEFAULT.withShortSpans();
  private static final int OBJECT = ClusterSim.OBJECT_BYTES;

  @Test
  void mountsStayCoherentAndKeepWhatWasSynced() {
    SeededSimulationRunner.each(
        120,
        seed ->
            new ClusterSim(
                    seed,
                    ClusterSimSafetyRules.ALL,
                    SETTINGS,
                    events -> SimScenarioFocus.of(seed).narrow(ClusterSimScenario.draw(events)))
                .run());
  }

  @Test
  void snapshotsSurviveTruncatesMigrationsCodesAndFullDisks() {
    AtomicLong parts = new AtomicLong();
    SeededSimulationRunner.each(
        120,
        seed -> {
          List<SimOsd> osds = new ArrayList<>();
          new SnapshotSim(
                  seed,
                  ClusterSimSafetyRules.ALL,
                  SnapshotSimFocus.of(seed),
                  SETTINGS,
                  cluster -> {
                    osds.addAll(cluster.osds);
                    if (seed % 3 == 0) {
                      osds.forEach(osd -> osd.useCode(new ErasureCode(2, 1)));
                    }
                  })
              .run();
          osds.forEach(osd -> parts.addAndGet(osd.transfersOfParts()));
        });

    assertThat(parts).hasPositiveValue();
  }

  @Test
  void aClientWithAnOldLayoutReadsAndWritesTheNewSpans() throws IOException {
    Run run = new Run();
    ScriptedClusterSim.File stale = run.sim.open(run.sim.second);

    run.write(run.file, 0, 20, 1).orThrow();
    run.sim.call(stale.mount, fs -> fs.getAttributes(run.sim.inode)).orThrow();

    assertThat(run.layout().isSpread()).isTrue();
    assertThat(run.read(stale, 0, 20)).containsOnly(1);
    run.write(run.file, 100, 9, 2).orThrow();
    run.write(stale, 100, 9, 3).orThrow();
    assertThat(run.read(run.file, 100, 9)).containsOnly(3);
  }

  @Test
  void theOnlyOpenerLeavesAFullOsd() throws IOException {
    Run run = new Run();
    run.write(run.file, 0, 40, 1).orThrow();
    run.truncate(10L * OBJECT);
    run.fillOsdOf(10);

    run.write(run.file, 10, 1, 2).orThrow();
    run.write(run.file, 11, 9, 2).orThrow();

    assertThat(run.read(run.file, 0, 10)).containsOnly(1);
    assertThat(run.read(run.file, 10, 10)).containsOnly(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 11})
  void aWriteOfSeveralObjectsAvoidsAnOsdThatIsKnownToBeFull(int fullObject) throws IOException {
    Run run = withUnwrittenSpans();
    run.fillOsdOf(fullObject);
    NodeRegistration full =
        NodeRegistrationFixtures.create(
            run.layout().osdOf(fullObject).store().node(),
            List.of(Role.OSD),
            "simulated",
            Optional.empty(),
            1L << 30,
            0);
    ClusterView view = run.sim.cluster.view;
    run.sim.cluster.view =
        new ClusterView(
            view.version(),
            view.services().stream()
                .map(
                    osd ->
                        osd.record().node().equals(full.node())
                            ? new RegisteredNode(full, true, 0, 0, false, false, 0, false)
                            : osd)
                .toList(),
            view.volumes(),
            view.keepers(),
            view.protocol(),
            view.sets());

    run.write(run.file, 10, 10, 2).orThrow();

    assertThat(run.read(run.file, 10, 10)).containsOnly(2);
  }

  @Test
  void anOpenThatArrivesAfterItsTruncateGetsTheCurrentLayout() throws IOException {
    Run run = new Run();
    run.write(run.file, 0, 40, 1).orThrow();
    run.sim.cluster.mrc.rewriteRequests(
        c ->
            c instanceof VolumeCommand.Once(_, VolumeCommand.OpenFile _)
                ? new VolumeCommand.Describe(FileId.ROOT_INODE, SimActorRefs.to(_ -> {}))
                : c);
    var opening = run.sim.start(run.sim.second, fs -> fs.open(run.sim.inode, true));
    run.sim.pass(1);
    run.write(run.file, 0, 10, 1).orThrow();
    run.fillOsdOf(10);
    run.write(run.file, 10, 1, 2).orThrow();
    run.write(run.file, 11, 9, 2).orThrow();
    assertThat(opening).isNotDone();

    run.sim.cluster.mrc.rewriteRequests(c -> c);
    long handle = run.sim.await(opening).orThrow().handle();
    run.write(run.sim.new File(run.sim.second, handle), 10, 10, 3).orThrow();

    assertThat(run.read(run.file, 10, 10)).containsOnly(3);
  }

  @Test
  void aWriterLeavesAFullOsdWhileAnotherClientFollowsTheFile() throws IOException {
    Run run = withUnwrittenSpans();
    ScriptedClusterSim.File reader = run.sim.open(run.sim.second);
    run.fillOsdOf(10);

    run.write(run.file, 10, 1, 2).orThrow();
    run.write(run.file, 11, 9, 2).orThrow();
    run.sim.call(reader.mount, fs -> fs.getAttributes(run.sim.inode)).orThrow();

    assertThat(run.read(reader, 10, 10)).containsOnly(2);
  }

  @Test
  void objectsKeepTheirPlacesForASnapshot() throws IOException {
    Run run = new Run();
    run.write(run.file, 0, 40, 1).orThrow();
    run.sim
        .call(run.sim.second, fs -> fs.snapshots().create("s", SnapshotInfo.Origin.MANUAL))
        .orThrow();
    run.truncate(10L * OBJECT);

    run.assertKeepsPlacesOnAFullOsd();
  }

  @Test
  void aTruncateSpreadsASparseFile() throws IOException {
    Run run = new Run();
    long far = 1L << 27;

    run.truncate(1L << 40);
    run.write(run.file, far, 3, 1).orThrow();

    assertThat(run.layout().isSpread()).isTrue();
    assertThat(run.read(run.file, far, 3)).containsOnly(1);
    assertThat(run.read(run.file, far / 2, 3)).containsOnly(0);
    assertThat(run.sim.call(run.file.mount, fs -> fs.seek(run.file.handle, 0, false)))
        .isEqualTo(Result.ok(far * OBJECT));
    assertThat(run.sim.call(run.file.mount, fs -> fs.seek(run.file.handle, far * OBJECT, true)))
        .isEqualTo(Result.ok((far + 3) * OBJECT));
  }

  @Test
  void anOlderClientKeepsAFileInOneSpanAndIsLaterToldToUpgrade() throws IOException {
    Run run = new Run();
    ActorRef<SessionEvent> older = SimActorRefs.to(_ -> {});
    run.openAsOlderClient(older).orThrow();
    run.sim.pass(60);

    run.write(run.file, 0, 20, 1).orThrow();
    assertThat(run.layout().isSpread()).isFalse();
    assertThat(run.layout().first().osds()).isEqualTo(run.layout().osds());

    run.sim.cluster.mrc.sessionDied(older);
    run.sim.pass(120);
    run.write(run.file, 20, 40, 1).orThrow();
    assertThat(run.read(run.file, 0, 60)).containsOnly(1);
    assertThat(run.layout().first().osds()).doesNotContainAnyElementsOf(run.sim.cluster.stores());
    assertThat(run.openAsOlderClient(SimActorRefs.to(_ -> {})).toString()).contains("upgrade");
  }

  @Test
  void anOlderClientCannotTruncateASpreadFile() throws IOException {
    Run run = new Run();
    run.write(run.file, 0, 20, 1).orThrow();
    var attempt = VolumeCommandFixtures.attempt(new OperationId(new UUID(9, 9), 0, 1), false);
    CompletableFuture<Result<AttributesAndLayout>> reply = new CompletableFuture<>();

    run.sim.cluster.mrc.askFile(
        new FileId(SimMrc.PARTITION.volume(), run.sim.inode),
        new FileCommand.Truncate(
            attempt,
            0,
            Optional.empty(),
            0,
            SimActorRefs.to(reply::complete),
            Optional.empty(),
            0,
            false));

    assertThat(run.sim.await(reply).toString()).contains("upgrade");
    assertThat(run.read(run.file, 0, 20)).containsOnly(1);
  }

  /** Returns a file of 10 objects whose layout places at least 40. */
  private static Run withUnwrittenSpans() throws IOException {
    Run run = new Run();
    run.write(run.file, 0, 40, 1).orThrow();
    run.truncate(10L * OBJECT);
    run.sim.pass(5); // a fence may count truncated objects until they are purged
    return run;
  }

  @Test
  void unreportedWritesOfAnEvictedClientKeepTheirPlaces() throws IOException {
    Run run = withUnwrittenSpans();
    run.drop(
        c ->
            c instanceof VolumeCommand.RenewSession
                || c instanceof VolumeCommand.Once(_, VolumeCommand.ReportSize _));
    MemorySegment data = MemorySegment.ofArray(new byte[10 * OBJECT]).fill((byte) 2);
    run.sim
        .call(run.file.mount, fs -> fs.write(run.file.handle, 10L * OBJECT, data, false))
        .orThrow();
    run.evictAll();
    run.sim.pass(6);

    run.moveAwayFrom(20);
    run.drop(_ -> false);
    run.sim.await(run.file.close()).orThrow();

    assertThat(run.read(run.sim.open(run.sim.second), 10, 10)).containsOnly(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWriterWithAnOutdatedLayoutFindsTheNewPlaces(boolean buffers) throws IOException {
    Run run = withUnwrittenSpans();
    run.sim.await(run.file.close()).orThrow();
    ScriptedClusterSim.File stale = run.sim.open(buffers ? run.sim.first : run.file.mount);
    run.write(stale, 0, 1, 1).orThrow();

    run.moveAwayFrom(10);
    run.write(stale, 10, 10, 2).orThrow();

    assertThat(run.read(run.sim.open(run.sim.second), 10, 10)).containsOnly(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWriterPassesAFenceWhoseLayoutWasNeverStored(boolean buffers) throws IOException {
    Run run = withUnwrittenSpans();
    run.sim.await(run.file.close()).orThrow();
    int version = run.layout().version();
    for (OsdId part : run.layout().osds()) {
      run.osd(part)
          .tell(
              run.id().inPart(part.part()),
              new ReplicaCommand.Fence(
                  new LayoutFence(version + 1, 10), false, SimActorRefs.to(Result::orThrow)));
    }
    run.sim.pass(1);
    ScriptedClusterSim.File writer = run.sim.open(buffers ? run.sim.first : run.file.mount);
    run.write(writer, 0, 1, 1).orThrow();

    run.write(writer, 10, 2, 2).orThrow();

    assertThat(run.layout().version()).isGreaterThan(version);
    assertThat(run.read(run.sim.open(run.sim.second), 10, 2)).containsOnly(2);
  }

  @Test
  void anOlderClientStaysFencedAfterAMigrationAndAPowerLoss() throws IOException {
    Run run = new Run();
    ReplicaLocationList endless = run.layout();
    run.write(run.file, 0, 20, 1).orThrow();
    int column = endless.osds().indexOf(endless.osdOf(1_000));
    OsdId source = endless.osds().get(column);
    run.sim.cluster.mrc.askFile(
        run.id(), new FileCommand.MoveFrom(source, SimActorRefs.to(Result::orThrow)));
    run.sim.pass(30);
    OsdId target = run.layout().osds().get(column);
    run.osd(target).losePower();
    run.sim.pass(30);

    var write =
        new ObjectRequest.Write(
            ObjectTarget.live(run.id().inPart(target.part()), 0, endless.version()),
            new ObjectExtent(1_000, 0, 1));

    assertThat(target).isNotEqualTo(source);
    assertThat(run.sendAsOlderClient(target, write))
        .isEqualTo(Result.failed(Errno.EAGAIN, LayoutFence.REJECTION));
  }

  @Test
  void anOlderClientReadsNoZerosFromAFileThatMigratedAndThenGrew() throws IOException {
    Run run = new Run();
    run.write(run.file, 0, 1, 1).orThrow();
    ReplicaLocationList endless = run.layout();
    OsdId source = endless.osdOf(19);
    run.sim.cluster.mrc.askFile(
        run.id(), new FileCommand.MoveFrom(source, SimActorRefs.to(Result::orThrow)));
    run.sim.pass(30);
    run.write(run.file, 0, 20, 1).orThrow();

    var read =
        ObjectRequest.of(
            ObjectRequest.Kind.READ,
            ObjectTarget.live(run.id(), 0, endless.version()),
            new ObjectExtent(19, 0, 1));

    assertThat(run.sendAsOlderClient(source, read))
        .isEqualTo(Result.failed(Errno.EAGAIN, "the data has migrated to another OSD"));
  }

  @Test
  void aFailedWriteDoesNotMoveTheUnreportedDataOfAnotherClient() throws IOException {
    Run run = withUnwrittenSpans();
    ScriptedClusterSim.File other = run.sim.open(run.sim.second);
    run.drop(c -> c instanceof VolumeCommand.Once(_, VolumeCommand.ReportSize _));
    MemorySegment data = MemorySegment.ofArray(new byte[OBJECT]).fill((byte) 2);
    run.sim.call(other.mount, fs -> fs.write(other.handle, 10L * OBJECT, data, false)).orThrow();
    OsdId part = run.layout().osdOf(10);
    run.osd(part).fill();

    var failed =
        run.sim.call(run.file.mount, fs -> fs.write(run.file.handle, 10L * OBJECT, data, false));
    run.osd(part).heal();
    run.drop(_ -> false);
    run.sim.await(other.close()).orThrow();

    assertThat(run.layout().osdOf(10)).isEqualTo(part);
    assertThat(failed.toString()).contains("ENOSPC");
    assertThat(run.read(run.sim.open(run.sim.first), 10, 1)).containsOnly(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTruncateThatDropsAPartWaitsForWritersAfterAnMrcRestart(boolean isRetried)
      throws IOException {
    Run run = withUnwrittenSpans();
    run.truncate(OBJECT);
    run.sim.await(run.file.close()).orThrow();
    run.sim.pass(60);
    run.osd(run.partOnAFurtherOsd()).dropCommands(_ -> true);
    SimMrc mrc = run.sim.cluster.mrc;
    mrc.askFile(run.id(), truncateToZero(false, _ -> {}));
    run.sim.pass(3);
    assertThat(mrc.describeDurable(run.sim.inode).truncatePending()).isTrue();

    run.sim.restartMrc();
    long noticeEnd = run.sim.in(FileCommand.TRUNCATE_NOTICE.toSeconds());
    CompletableFuture<Result<AttributesAndLayout>> reply = new CompletableFuture<>();
    mrc.askFile(
        run.id(),
        isRetried
            ? truncateToZero(true, reply::complete)
            : new FileCommand.FinishCut(SimActorRefs.to(reply::complete)));

    assertThat(run.sim.await(reply).orThrow().truncatePending()).isFalse();
    assertThat(run.sim.in(0)).isBetween(noticeEnd, noticeEnd + Duration.ofSeconds(2).toNanos());
  }

  private static FileCommand truncateToZero(
      boolean again, Consumer<Result<AttributesAndLayout>> reply) {
    var attempt = VolumeCommandFixtures.attempt(new OperationId(new UUID(9, 9), 0, 1), again);
    return new FileCommand.Truncate(
        attempt, 0, Optional.empty(), 0, SimActorRefs.to(reply), Optional.empty(), 0, true);
  }

  @Test
  void objectsKeepTheirPlacesIfAPartCannotBeFenced() throws IOException {
    Run run = withUnwrittenSpans();
    run.osd(run.layout().osdOf(10)).dropCommands(ReplicaCommand.Fence.class::isInstance);

    run.assertKeepsPlacesOnAFullOsd();
  }

  @Test
  void aPartThatAwaitsReplaysKeepsItsObjectsOnlyWhileTheFileIsShared() throws IOException {
    Run run = withUnwrittenSpans();
    ScriptedClusterSim.File other = run.sim.open(run.sim.second);
    OsdId part = run.layout().osdOf(10);
    run.osd(part).dropCommands(c -> c instanceof ReplicaCommand.Fence f && f.mayBeShared());
    run.osd(part).fill();

    assertThat(run.release().osdOf(10)).isEqualTo(part);
    run.sim.await(other.close()).orThrow();
    run.sim.pass(60);
    assertThat(run.release().osdOf(10)).isNotEqualTo(part);
  }

  @Test
  void anOfflinePartBlocksATruncateOnlyIfItHasData() throws IOException {
    Run run = withUnwrittenSpans();
    SimOsd offline = run.osd(run.partOnAFurtherOsd());
    offline.dropCommands(_ -> true);
    assertThat(run.sim.call(run.file.mount, fs -> fs.truncate(run.sim.inode, OBJECT)))
        .isInstanceOf(Result.Failed.class);
    offline.dropCommands(_ -> false);
    run.truncate(OBJECT);
    run.sim.pass(5);
    offline.dropCommands(_ -> true);

    run.sim.call(run.sim.second, fs -> fs.open(run.sim.inode, true)).orThrow();
    offline.dropCommands(_ -> false);
    run.write(run.file, 1, 39, 2).orThrow();

    ScriptedClusterSim.File reader = run.sim.open(run.sim.second);
    assertThat(run.read(reader, 0, 1)).containsOnly(0);
    assertThat(run.read(reader, 1, 39)).containsOnly(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {6, 30})
  void anOfflinePartBeyondTheSizeDoesNotBlockItsRecovery(int syncs) throws IOException {
    Run run = withUnwrittenSpans();
    run.truncate(0);
    run.sim.await(run.file.close()).orThrow();
    ScriptedClusterSim.File log = run.sim.open(run.sim.first);
    MemorySegment data = MemorySegment.ofArray(new byte[OBJECT / 8]);
    long size = syncs * data.byteSize();
    for (long at = 0; at < size; at += data.byteSize()) {
      long offset = at;
      run.sim.call(log.mount, fs -> fs.write(log.handle, offset, data, false)).orThrow();
      run.sim.await(log.fsync()).orThrow();
    }
    if (size < OBJECT) {
      run.osd(run.partOnAFurtherOsd()).dropCommands(_ -> true);
    }

    log.mount.killFor(Duration.ofHours(1));
    run.sim.pass(60);

    run.sim.open(run.sim.second);
    assertThat(run.sim.cluster.mrc.describe(run.sim.inode).attributes().sizeBytes())
        .isEqualTo(size);
  }

  @Test
  void anOsdIsDrainedOntoOsdsThatHaveOtherParts() throws IOException {
    Run run = new Run();
    for (int object = 0; object < 60; object += 5) {
      run.write(run.file, object, 5, 1).orThrow();
    }
    assertThat(run.sim.cluster.stores()).allMatch(run.layout()::usesStore);
    OsdId drained = run.layout().osds().getLast().store();

    run.sim.cluster.mrc.askFile(
        new FileId(SimMrc.PARTITION.volume(), run.sim.inode),
        new FileCommand.MoveFrom(drained, SimActorRefs.to(Result::orThrow)));
    run.sim.pass(30);

    assertThat(run.layout().usesStore(drained)).isFalse();
    run.write(run.file, 30, 30, 2).orThrow();
    assertThat(run.read(run.file, 0, 30)).containsOnly(1);
    assertThat(run.read(run.file, 30, 30)).containsOnly(2);
  }

  /** A Java client that has a file open. Positions and lengths count objects. */
  private static final class Run {
    final ScriptedClusterSim sim;
    final ScriptedClusterSim.File file;

    Run() throws IOException {
      sim = new ScriptedClusterSim(2, true, ClusterSimSafetyRules.ALL, SETTINGS);
      sim.cluster.osds.forEach(
          osd -> osd.enableSnapshots(sim.cluster, ClusterSimSafetyRules.ALL.ofSnapshots()));
      file = sim.open(sim.cluster.mounts.getLast());
      sim.pass(5);
    }

    ReplicaLocationList layout() {
      return sim.cluster.mrc.describe(sim.inode).xlocs().orElseThrow();
    }

    Result<Integer> write(ScriptedClusterSim.File to, long first, int objects, int value) {
      MemorySegment data = MemorySegment.ofArray(new byte[objects * OBJECT]).fill((byte) value);
      Result<Integer> written =
          sim.call(to.mount, fs -> fs.write(to.handle, first * OBJECT, data, false));
      sim.await(to.fsync()).orThrow();
      return written;
    }

    byte[] read(ScriptedClusterSim.File from, long first, int objects) {
      byte[] data = new byte[objects * OBJECT];
      MemorySegment into = MemorySegment.ofArray(data);
      assertThat(sim.call(from.mount, fs -> fs.read(from.handle, first * OBJECT, into)))
          .isEqualTo(Result.ok(data.length));
      return data;
    }

    void truncate(long bytes) {
      sim.call(file.mount, fs -> fs.truncate(sim.inode, bytes)).orThrow();
    }

    void fillOsdOf(long object) {
      osd(layout().osdOf(object)).fill();
    }

    OsdId partOnAFurtherOsd() {
      return layout().osdsInUse().stream()
          .filter(part -> !layout().osdsInUse(0).contains(part.store()))
          .findFirst()
          .orElseThrow();
    }

    SimOsd osd(OsdId part) {
      return sim.cluster.runningOsd(part.store()).orElseThrow();
    }

    FileId id() {
      return new FileId(SimMrc.PARTITION.volume(), sim.inode);
    }

    void drop(Predicate<VolumeCommand> requests) {
      sim.cluster.mrc.rewriteRequests(
          c ->
              requests.test(c)
                  ? new VolumeCommand.Describe(FileId.ROOT_INODE, SimActorRefs.to(_ -> {}))
                  : c);
    }

    /** Has another client place an object elsewhere, while its OSD is briefly full. */
    void moveAwayFrom(long object) {
      OsdId before = layout().osdOf(object);
      osd(before).fill();
      assertThat(release().osdOf(object)).isNotEqualTo(before);
      osd(before).heal();
    }

    void evictAll() {
      CompletableFuture<Result<List<ClientStatus>>> listed = new CompletableFuture<>();
      sim.cluster.mrc.ask(
          new VolumeCommand.ListClients("", false, SimActorRefs.to(listed::complete)));
      for (ClientStatus client : sim.await(listed).orThrow()) {
        sim.cluster.mrc.ask(new VolumeCommand.EvictClient(client.id(), SimActorRefs.to(_ -> {})));
      }
    }

    /** Releases the objects beyond the file's size, as another client. */
    ReplicaLocationList release() {
      CompletableFuture<Result<ReplicaLocationList>> reply = new CompletableFuture<>();
      sim.cluster.mrc.askFile(
          new FileId(SimMrc.PARTITION.volume(), sim.inode),
          new FileCommand.Grow(layout().version(), 0, 0, true, SimActorRefs.to(reply::complete)));
      return sim.await(reply).orThrow();
    }

    void assertKeepsPlacesOnAFullOsd() {
      ReplicaLocationList before = layout();
      fillOsdOf(10);

      assertThat(write(file, 10, 1, 2).toString()).contains("ENOSPC");
      assertThat(write(file, 10, 30, 2).toString()).contains("ENOSPC");

      assertThat(layout().endingAt(40)).isEqualTo(before.endingAt(40));
    }

    Result<Long> sendAsOlderClient(OsdId part, ObjectRequest request) {
      CompletableFuture<Result<Long>> reply = new CompletableFuture<>();
      osd(part)
          .transfer(
              request,
              MemorySegment.ofArray(new byte[1]),
              new ObjectResponder() {
                @Override
                public boolean knowsSpans() {
                  return false;
                }

                @Override
                public boolean begin() {
                  return true;
                }

                @Override
                public void ok(MemorySegment data, long incarnation) {
                  reply.complete(Result.ok(incarnation));
                }

                @Override
                public void failed(Errno errno, String detail) {
                  reply.complete(Result.failed(errno, detail));
                }
              });
      return sim.await(reply);
    }

    Result<AttributesAndLayout> openAsOlderClient(ActorRef<SessionEvent> session) {
      CompletableFuture<Result<AttributesAndLayout>> reply = new CompletableFuture<>();
      sim.cluster.mrc.ask(
          new VolumeCommand.OpenFile(sim.inode, session, SimActorRefs.to(reply::complete), false));
      return sim.await(reply);
    }
  }
}

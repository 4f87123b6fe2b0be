package io.troupe.mrc.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaObjectSummary;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.actors.volume.LayoutGrowthLimits;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.EntityProbes;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.ShardedEntityIds;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the choice of a migration's target against scripted OSDs. */
final class FileMigrationDriverTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(3, 3)), 7);
  private static final OsdId SOURCE = new OsdId(new UUID(0x4007, Long.MIN_VALUE + 1));
  private static final OsdId LARGE = new OsdId(new UUID(0x4007, Long.MIN_VALUE + 2));
  private static final OsdId SMALL = new OsdId(new UUID(0x4007, Long.MIN_VALUE + 3));
  private static final FileMigrationProgress NOTHING =
      new FileMigrationProgress(Optional.empty(), false, 0, List.of());
  private static final long SIZE = 3L << 30;

  @TempDir static Path dir;
  @AutoClose private static MrcNodeFixture node;
  private static long views;

  private final List<Integer> requestedSets = new CopyOnWriteArrayList<>();
  private EntityProbes entityProbes;
  private FileMigrationDriver fileMigrationDriver;

  @BeforeAll
  static void start() {
    node = MrcNodeFixture.start(dir);
  }

  @BeforeEach
  void begin() {
    entityProbes = new EntityProbes(node);
    TruncateCoordinator file =
        new TruncateCoordinator(
            FILE,
            new ActorBackedFileServices(
                node.system(),
                entityProbes.startFile(FILE, entityProbes.volume.ref()),
                entityProbes.entities()),
            Duration.ofSeconds(30));
    fileMigrationDriver =
        new FileMigrationDriver(
            file,
            ClusterViewCache.get(node.system()),
            PlacementEvaluator.get(node.system()),
            (replicas, width) -> {
              requestedSets.add(replicas);
              return CompletableFuture.completedFuture(Result.ok(Done.DONE));
            });
  }

  private static RegisteredNode osd(OsdId id, long freeBytes, boolean drains) {
    Build build = new Build("1", ProtocolVersions.NEWEST, Instant.EPOCH);
    NodeRegistration record =
        new NodeRegistration(
            id.node(),
            List.of(Role.OSD),
            "127.0.0.1:1",
            Optional.empty(),
            1L << 50,
            freeBytes,
            Optional.of(build),
            "",
            Optional.empty(),
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            List.of());
    return new RegisteredNode(record, true, 0, 0, drains, false, 0, false);
  }

  private static void publishView(boolean drains, long roomy, long small) {
    ClusterViewCache.get(node.system())
        .publish(
            new ClusterView(
                new ViewVersion(2, ++views),
                List.of(
                    osd(SOURCE, 1L << 40, drains),
                    osd(LARGE, roomy, false),
                    osd(SMALL, small, false)),
                List.of(),
                Optional.empty(),
                ProtocolVersions.NEWEST,
                List.of()),
            ClusterPolicies.NONE);
  }

  private void describe(int view, OsdId at) {
    describe(layout(view, at));
  }

  private void describe(ReplicaLocationList layout) {
    entityProbes
        .expectVolumeCommand(VolumeCommand.Describe.class)
        .replyTo()
        .tell(Result.ok(file(layout)));
  }

  private static ReplicaLocationList layout(int view, OsdId at) {
    return new ReplicaLocationList(
        view, List.of(new ReplicaLocation(new StripingPolicy(4096, 1), List.of(at))));
  }

  private static AttributesAndLayout file(ReplicaLocationList layout) {
    FileTime t = FileTime.EPOCH;
    return new AttributesAndLayout(
        new Attributes(FILE.inode(), FileType.REGULAR.bits() | 0644, 1, 0, 0, 0, SIZE, 0, t, t, t),
        Optional.of(layout),
        Optional.empty());
  }

  /** Expects a status query, or a request to start a migration, at an OSD. */
  private void expectMove(OsdId osd, Optional<OsdId> to, FileMigrationProgress answer) {
    ShardingEnvelope<ReplicaCommand> asked = entityProbes.expectReplicaCommand();
    assertThat(ShardedEntityIds.replica(asked.entityId()).osd()).isEqualTo(osd);
    ReplicaCommand.Move move = (ReplicaCommand.Move) asked.message();
    assertThat(move.to()).isEqualTo(to);
    move.replyTo().tell(Result.ok(answer));
  }

  private CompletableFuture<Result<ReplicasStatus>> oneCopy() {
    return fileMigrationDriver.migrateTo(1).toCompletableFuture();
  }

  @Test
  void correctlyPlacedFileStays() {
    publishView(false, 1L << 40, 1L << 40);
    CompletableFuture<Result<ReplicasStatus>> answer = oneCopy();
    describe(1, SOURCE);

    assertThat(answer.join()).isEqualTo(Result.ok(new ReplicasStatus(1, 1, 0)));
  }

  @Test
  void osdWithRedirectIsSkipped() {
    publishView(true, 1L << 40, 1L << 33);
    CompletableFuture<Result<ReplicasStatus>> answer = oneCopy();
    describe(1, SOURCE);
    expectMove(SOURCE, Optional.empty(), NOTHING);
    expectMove(
        LARGE,
        Optional.empty(),
        new FileMigrationProgress(Optional.of(SOURCE), true, 0, List.of()));
    expectMove(SMALL, Optional.empty(), NOTHING);
    expectMove(
        SOURCE,
        Optional.of(SMALL),
        new FileMigrationProgress(Optional.of(SMALL), false, 5, List.of()));

    assertThat(answer.join()).isEqualTo(Result.ok(new ReplicasStatus(1, 0, 5)));
  }

  @Test
  void finishedMigrationIsRecordedAndRechecked() {
    publishView(true, 1L << 40, 1L << 40);
    CompletableFuture<Result<ReplicasStatus>> answer = oneCopy();
    describe(4, SOURCE);
    expectMove(
        SOURCE,
        Optional.empty(),
        new FileMigrationProgress(Optional.of(SMALL), true, 5, List.of()));
    VolumeCommand.Relocate noted = entityProbes.expectVolumeCommand(VolumeCommand.Relocate.class);
    assertThat(noted)
        .isEqualTo(
            new VolumeCommand.Relocate(FILE.inode(), 4, SOURCE, SMALL, noted.replyTo(), List.of()));
    noted.replyTo().tell(Result.ok(new FileLocationUpdateAck(true)));
    describe(5, SMALL);

    assertThat(answer.join()).isEqualTo(Result.ok(new ReplicasStatus(1, 1, 5)));
  }

  @Test
  void failsIfNoTargetHasSpace() {
    publishView(true, 1L << 30, 1L << 30);
    CompletableFuture<Result<ReplicasStatus>> answer = oneCopy();
    describe(1, SOURCE);
    expectMove(SOURCE, Optional.empty(), NOTHING);
    // The file may be sparse.
    ReplicaCommand.Describe d =
        (ReplicaCommand.Describe) entityProbes.expectReplicaCommand().message();
    d.replyTo().tell(Result.ok(new ReplicaObjectSummary(0, 1, List.of(0L), 2L << 30)));

    assertThat(answer.join())
        .isEqualTo(Result.failed(Errno.ENOSPC, "no other OSD has 2048 MiB free for the file"));
  }

  @Test
  void requestsTheSetsThatAnOlderClientHasNotCreated() {
    publishView(false, 1L << 40, 1L << 40);
    ClusterViewCache cluster = ClusterViewCache.get(node.system());
    cluster.publish(
        cluster.view(),
        ClusterPolicies.NONE.with(
            FILE.volume(), VolumePolicyNames.DEFAULT.withPlacement("label:disk=ssd")));

    CompletableFuture<Result<ReplicasStatus>> answer =
        fileMigrationDriver.migrateTo(2).toCompletableFuture();
    describe(1, SOURCE);

    assertThat(answer.join())
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EAGAIN));
    assertThat(requestedSets).containsExactly(2);
  }

  @Test
  void balancingUsesOnlyTheNamedTarget() {
    publishView(false, 1L << 40, 1L << 33);

    var answer =
        fileMigrationDriver.rebalance(SOURCE, Optional.of(SMALL), SIZE).toCompletableFuture();
    describe(1, SOURCE);
    expectMove(SOURCE, Optional.empty(), NOTHING);
    expectMove(SMALL, Optional.empty(), NOTHING);
    expectMove(
        SOURCE,
        Optional.of(SMALL),
        new FileMigrationProgress(Optional.of(SMALL), false, 5, List.of()));

    assertThat(answer.join()).isEqualTo(Result.ok(new ReplicasStatus(1, 0, 5)));
  }

  @Test
  void balancingRefusesADrainingTarget() {
    publishView(true, 1L << 40, 1L << 40);

    var answer =
        fileMigrationDriver.rebalance(LARGE, Optional.of(SOURCE), SIZE).toCompletableFuture();
    describe(1, LARGE);
    expectMove(LARGE, Optional.empty(), NOTHING);

    assertThat(answer.join())
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ENOSPC));
  }

  @Test
  void aDrainSplitsAFileThatFitsOnNoOsd() {
    checkSplit(() -> fileMigrationDriver.migrateFrom(SOURCE));
  }

  @Test
  void settingTheReplicasSplitsAFileThatFitsOnNoOsd() {
    checkSplit(this::oneCopy);
  }

  private void checkSplit(Supplier<CompletionStage<Result<ReplicasStatus>>> request) {
    publishView(true, 2L << 30, 2L << 30);
    var started = request.get().toCompletableFuture();
    describe(1, SOURCE);
    expectMove(SOURCE, Optional.empty(), NOTHING);
    ((ReplicaCommand.Describe) entityProbes.expectReplicaCommand().message())
        .replyTo()
        .tell(Result.ok(new ReplicaObjectSummary(0, 1, List.of(0L), SIZE)));
    entityProbes
        .expectVolumeCommand(VolumeCommand.GetGrowthLimits.class)
        .replyTo()
        .tell(Result.ok(new LayoutGrowthLimits(file(layout(1, SOURCE)), SIZE, true, false)));
    nextMove().replyTo().tell(Result.ok(NOTHING));
    nextMove().replyTo().tell(Result.ok(NOTHING));
    VolumeCommand.SetLayout spread =
        entityProbes.expectVolumeCommand(VolumeCommand.SetLayout.class);
    assertThat(spread.layout().isSpread()).isTrue();
    spread.replyTo().tell(Result.ok(spread.layout()));
    ReplicaCommand.Move move = nextMove();
    move.replyTo().tell(Result.ok(new FileMigrationProgress(move.to(), false, 5, move.splits())));
    assertThat(started.join()).isEqualTo(Result.ok(new ReplicasStatus(1, 0, 5)));

    var ended = request.get().toCompletableFuture();
    describe(spread.layout());
    expectMove(
        SOURCE, Optional.empty(), new FileMigrationProgress(move.to(), true, SIZE, move.splits()));
    VolumeCommand.Relocate noted = entityProbes.expectVolumeCommand(VolumeCommand.Relocate.class);
    noted.replyTo().tell(Result.ok(new FileLocationUpdateAck(false)));
    ReplicaLocationList after = spread.layout().moved(noted.from(), noted.to(), noted.splits());
    describe(after);

    assertThat(ended.join()).isEqualTo(Result.ok(new ReplicasStatus(2, 2, SIZE)));
    assertThat(after.osds())
        .allMatch(part -> after.bytesOn(part, 0, SIZE) == SIZE / 2)
        .map(OsdId::store)
        .containsExactlyInAnyOrder(LARGE, SMALL);
  }

  private ReplicaCommand.Move nextMove() {
    return (ReplicaCommand.Move) entityProbes.expectReplicaCommand().message();
  }
}

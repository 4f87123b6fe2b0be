package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIoFixtures;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FileFlusherTest {
  private static final OsdId ONE = new OsdId(new UUID(1, 1));
  private static final OsdId TWO = new OsdId(new UUID(1, 2));
  private static final long BOOT = 1;
  private static final FileTime TIME = new FileTime(10, 0);

  private static final Attributes ATTRIBUTES =
      new Attributes(9, 0100644, 1, 0, 0, 0, 0, 0, TIME, TIME, TIME);

  private static final AttributesAndLayout DESCRIPTION =
      new AttributesAndLayout(
          ATTRIBUTES,
          Optional.of(
              new ReplicaLocationList(
                  1, List.of(new ReplicaLocation(new StripingPolicy(4096, 2), List.of(ONE, TWO))))),
          Optional.empty());

  /** Gives scripted, optionally delayed replies to OSD syncs and MRC reports. */
  private static final class ScriptedCluster extends StubClusterRpcClient {
    final Map<OsdId, Result<DataSyncReply>> answers = new HashMap<>();
    final CompletableFuture<Result<DataSyncReply>> lateSync = new CompletableFuture<>();
    boolean late;
    final List<VolumeCommand.ReportSize> reports = new ArrayList<>();

    /** OSDs that were asked to sync at once. */
    final Set<OsdId> syncedImmediately = new HashSet<>();

    /** The commands that asked the MRC to sync. */
    final List<VolumeCommand> synced = new ArrayList<>();

    /** The file size at the MRC. */
    long size;

    Optional<Result<Attributes>> refusal = Optional.empty();
    Result<Done> syncAnswer = Result.ok(Done.DONE);

    @Override
    @SuppressWarnings("unchecked") // the command is a Sync
    public <T> CompletionStage<Result<T>> askReplica(
        OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
      if (command.apply(TestInbox.<Result<T>>create().getRef()) instanceof ReplicaCommand.Sync sync
          && !sync.soon()) {
        syncedImmediately.add(osd);
      }
      if (late) {
        return lateSync.thenApply(r -> (Result<T>) r);
      }
      Result<DataSyncReply> answer = answers.getOrDefault(osd, Result.failed(Errno.EIO, "none"));
      return CompletableFuture.completedFuture((Result<T>) answer);
    }

    @Override
    @SuppressWarnings("unchecked") // each reply matches its command
    public <T> CompletionStage<Result<T>> askVolume(
        PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
      VolumeCommand asked = command.apply(TestInbox.<Result<T>>create().getRef());
      switch (asked) {
        case VolumeCommand.GetIncarnation get -> {
          return CompletableFuture.completedFuture(
              (Result<T>) Result.ok(new PartitionServerIncarnation(new MasterEpoch(1), 7, 0)));
        }
        case VolumeCommand.Once(var id, VolumeCommand.ReportSize report) -> onReport(report);
        case VolumeCommand.Once(var id, VolumeCommand.Durable(VolumeCommand.ReportSize report)) -> {
          onReport(report);
          synced.add(report);
        }
        case VolumeCommand.GetAttributes get -> {}
        case VolumeCommand.Sync sync -> {
          synced.add(sync);
          return CompletableFuture.completedFuture((Result<T>) syncAnswer);
        }
        default -> throw new AssertionError(asked);
      }
      return CompletableFuture.completedFuture(
          (Result<T>) refusal.orElse(Result.ok(ATTRIBUTES.withSize(size, 0))));
    }

    private void onReport(VolumeCommand.ReportSize report) {
      reports.add(report);
      if (refusal.isEmpty()) {
        size = Math.max(size, report.sizeBytes());
      }
    }
  }

  private final ScriptedCluster scriptedCluster = new ScriptedCluster();
  private final RetryExecutor retry = new RetryExecutor(new SimTimer(0), Duration.ofSeconds(5));
  private final FileFlusher flush =
      flush(scriptedCluster, retry, MetadataDurability.ALWAYS, osd -> false);
  private OpenInode open = open(flush);

  /** Creates a flusher that keeps no copies of writes. */
  private static FileFlusher flush(
      ClusterRpcClient cluster,
      RetryExecutor retry,
      MetadataDurability durability,
      Predicate<OsdId> isAlive) {
    ObjectIo none =
        (osd, request, memory, patience) -> {
          throw new AssertionError("nothing is to be written again");
        };
    return new FileFlusher(
        cluster,
        new MetadataRpcClient(cluster, retry, durability),
        retry,
        isAlive,
        FlushSafetyRules.ALL,
        new UncommittedWriteReplayer(
            new StripedIo(ThrottledObjectIoFixtures.create(none, retry)),
            new WriteMemoryBudget(0, retry.limit(), retry.timer()),
            GatewayMailbox.NONE));
  }

  private static OpenInode open(FileFlusher by) {
    return by.opened(new FileId(new VolumeId(new UUID(0, 1)), 9), DESCRIPTION);
  }

  /** Records an acknowledged write that needs no size report. */
  private void write(OsdId osd, long incarnation) {
    FileWriteState.Target t = open.content().target();
    open.content().beginWrite(List.of(osd), 1);
    open.content().acknowledged(osd, incarnation);
    open.content().endWrite(t, 1, false, TIME);
  }

  private Result<Done> flush() {
    return flush.flush(open, FlushDurabilityLevel.CLOSE).toCompletableFuture().join();
  }

  private static void assertEio(Result<Done> r) {
    assertThat(r)
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EIO));
  }

  @Test
  void succeedsIfNoOsdHasRestarted() {
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(5, BOOT, false)));
    scriptedCluster.answers.put(TWO, Result.ok(new DataSyncReply(6, BOOT, false)));
    write(ONE, 5);
    write(TWO, 6);

    assertThat(flush()).isEqualTo(Result.ok(Done.DONE));
    assertThat(open.isClean()).isTrue();
  }

  @Test
  void writesLostByARestartFailOnce() {
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(7, BOOT, false)));
    scriptedCluster.answers.put(TWO, Result.ok(new DataSyncReply(6, BOOT, false)));
    write(ONE, 5);
    write(TWO, 6);

    assertEio(flush());

    write(ONE, 7);
    assertThat(flush()).isEqualTo(Result.ok(Done.DONE));
  }

  @Test
  void writesBeforeAndAfterARestartFail() {
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(7, BOOT, false)));
    write(ONE, 5);
    write(ONE, 7);

    assertEio(flush());
  }

  @Test
  void retriedSyncStillDetectsARestart() {
    scriptedCluster.answers.put(TWO, Result.ok(new DataSyncReply(6, BOOT, false)));
    write(ONE, 5);
    write(TWO, 6);

    assertEio(flush());

    assertThat(open.isClean()).isFalse();
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(7, BOOT, false)));
    write(ONE, 7);
    assertEio(flush());
    assertThat(flush()).isEqualTo(Result.ok(Done.DONE));
  }

  @Test
  void unacknowledgedWriteIsStillSynced() {
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(7, BOOT, false)));
    open.content().beginWrite(List.of(ONE), 1);

    assertThat(flush()).isEqualTo(Result.ok(Done.DONE));
  }

  /** An OSD whose syncs take longer than the usual request timeout. */
  private static final class SlowOsd extends StubClusterRpcClient {
    private final SimTimer timer;
    private final Duration latency;
    private boolean losesNext;

    SlowOsd(SimTimer timer, Duration latency, boolean losesFirst) {
      this.timer = timer;
      this.latency = latency;
      this.losesNext = losesFirst;
    }

    @Override
    public <T> CompletionStage<Result<T>> askReplica(
        OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
      return askReplica(osd, file, command, Duration.ofSeconds(5));
    }

    @Override
    @SuppressWarnings("unchecked") // the command is a Sync
    public <T> CompletionStage<Result<T>> askReplica(
        OsdId osd,
        FileId file,
        Function<ActorRef<Result<T>>, ReplicaCommand> command,
        Duration limit) {
      CompletableFuture<Result<T>> answer = new CompletableFuture<>();
      timer.after(limit, () -> answer.complete(Result.failed(Errno.ETIMEDOUT, "no answer")));
      if (!losesNext) {
        timer.after(
            latency,
            () -> answer.complete((Result<T>) Result.ok(new DataSyncReply(5, BOOT, false))));
      }
      losesNext = false;
      return answer;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSyncIsWaitedForHoweverLongItTakes(boolean losesFirst) {
    assertThat(synced(Duration.ofSeconds(7), losesFirst, false)).isEqualTo(Result.ok(Done.DONE));
  }

  /** The set's master dies with the first request, and a new one serves after three seconds. */
  @Test
  void syncIsResentToAReplicaSetSoonAfterAFailover() {
    SimTimer timer = new SimTimer(0);
    List<Duration> asked = new ArrayList<>();
    StubClusterRpcClient set =
        new StubClusterRpcClient() {
          @Override
          @SuppressWarnings("unchecked") // the command is a Sync
          public <T> CompletionStage<Result<T>> askReplica(
              OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
            asked.add(Duration.ofNanos(timer.nanos()));
            return asked.getLast().minus(asked.getFirst()).toSeconds() < 3
                ? new CompletableFuture<>()
                : CompletableFuture.completedFuture(
                    (Result<T>) Result.ok(new DataSyncReply(5, BOOT, false)));
          }
        };
    RetryExecutor retry = new RetryExecutor(timer, Duration.ofSeconds(30));
    FileFlusher ofSet = flush(set, retry, MetadataDurability.ALWAYS, osd -> true);
    var location = new ReplicaLocation(new StripingPolicy(4096, 1), List.of(OsdId.ofSet(1)));
    open =
        ofSet.opened(
            open.file(),
            new AttributesAndLayout(
                ATTRIBUTES,
                Optional.of(new ReplicaLocationList(1, List.of(location))),
                Optional.empty()));
    write(OsdId.ofSet(1), 5);

    var synced = ofSet.flush(open, FlushDurabilityLevel.CLOSE).toCompletableFuture();
    timer.run();

    assertThat(synced).isCompletedWithValue(Result.ok(Done.DONE));
    assertThat(asked.getLast().minus(asked.getFirst())).isLessThan(Duration.ofMillis(3250));
    assertThat(asked).hasSizeLessThan(25);
  }

  /** Each request times out after 30 s, and is resent before that. */
  @Test
  void waitsForTheStalledDiskOfALiveOsd() {
    assertThat(synced(Duration.ofSeconds(28), true, true)).isEqualTo(Result.ok(Done.DONE));
    assertEio(synced(Duration.ofSeconds(28), true, false));
    assertEio(synced(Duration.ofHours(1), false, true));
  }

  /**
   * Syncs a write on a slow OSD.
   *
   * @param isAlive whether the OSD counts as alive while it does not reply
   */
  private Result<Done> synced(Duration latency, boolean losesFirst, boolean isAlive) {
    SimTimer timer = new SimTimer(0);
    SlowOsd slow = new SlowOsd(timer, latency, losesFirst);
    RetryExecutor p =
        new RetryExecutor(timer, Duration.ofSeconds(30), Duration.ofMinutes(10), false);
    FileFlusher patient = flush(slow, p, MetadataDurability.ALWAYS, osd -> isAlive);
    open = open(patient);
    write(ONE, 5);
    CompletableFuture<Result<Done>> synced =
        patient.flush(open, FlushDurabilityLevel.CLOSE).toCompletableFuture();
    timer.run();
    assertThat(synced).isCompleted();
    return synced.join();
  }

  private static void writeTo(OpenInode open, long endOffset) {
    FileWriteState.Target t = open.content().target();
    open.content().beginWrite(List.of(ONE), endOffset);
    open.content().acknowledged(ONE, 5);
    open.content().endWrite(t, endOffset, true, TIME);
  }

  private CompletableFuture<Result<Done>> written(long endOffset) {
    writeTo(open, endOffset);
    return flush.flush(open, FlushDurabilityLevel.CLOSE).toCompletableFuture();
  }

  @Test
  void reportsSizeInParallelWithTheDataSync() {
    scriptedCluster.late = true;

    CompletableFuture<Result<Done>> flushed = written(100);

    assertThat(scriptedCluster.reports).hasSize(1);
    assertThat(scriptedCluster.reports.getFirst().sizeBytes()).isEqualTo(100);
    assertThat(flushed).isNotDone();
    scriptedCluster.lateSync.complete(Result.ok(new DataSyncReply(5, BOOT, false)));
    assertThat(flushed).isCompletedWithValue(Result.ok(Done.DONE));
    assertThat(open.isClean()).isTrue();
  }

  @Test
  void failedDataSyncFailsTheFlushAndIsRepeated() {
    assertEio(written(100).join());

    assertThat(open.content().sizeBytes()).isEqualTo(100);
    assertThat(open.isClean()).isFalse();
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(5, BOOT, false)));
    assertThat(flush.flush(open, FlushDurabilityLevel.CLOSE).toCompletableFuture().join())
        .isEqualTo(Result.ok(Done.DONE));
    assertThat(scriptedCluster.reports).hasSize(1);
    assertThat(open.isClean()).isTrue();
  }

  @Test
  void failedSizeReportFailsTheFlushAndIsRepeated() {
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(5, BOOT, false)));
    scriptedCluster.refusal = Optional.of(Result.failed(Errno.ENOSPC, "full"));

    assertThat(written(100).join())
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ENOSPC));

    assertThat(open.isClean()).isFalse();
    scriptedCluster.refusal = Optional.empty();
    assertThat(flush.flush(open, FlushDurabilityLevel.CLOSE).toCompletableFuture().join())
        .isEqualTo(Result.ok(Done.DONE));
    assertThat(open.isClean()).isTrue();
  }

  // ---- the MRC acknowledges changes before they are durable

  private final FileFlusher lazily =
      flush(scriptedCluster, retry, MetadataDurability.INTERVAL, osd -> false);
  private final OpenInode openLazily = open(lazily);

  private void wrote(long endOffset) {
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(5, BOOT, false)));
    scriptedCluster.answers.put(TWO, Result.ok(new DataSyncReply(5, BOOT, false)));
    writeTo(openLazily, endOffset);
  }

  private static void assertDone(CompletionStage<Result<Done>> flushed) {
    assertThat(flushed.toCompletableFuture()).isCompletedWithValue(Result.ok(Done.DONE));
  }

  @Test
  void aCloseDoesNotWaitForDisks() {
    wrote(100);

    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.CLOSE));
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.CLOSE));

    assertThat(scriptedCluster.reports).hasSize(1);
    assertThat(scriptedCluster.synced).isEmpty();
    assertThat(scriptedCluster.syncedImmediately).isEmpty();
  }

  @Test
  void fsyncSyncsEveryOsdWithData() {
    wrote(100);
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.CLOSE));

    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.FSYNC));
    assertThat(scriptedCluster.syncedImmediately).containsExactly(ONE);

    scriptedCluster.size = 5000; // written by another client
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.FSYNC));
    assertThat(scriptedCluster.syncedImmediately).containsExactlyInAnyOrder(ONE, TWO);
  }

  @Test
  void fsyncFailsIfAnOsdRebootedWithAPendingSync() {
    wrote(100);
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.CLOSE));
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(6, BOOT + 1, false)));

    assertEio(lazily.flush(openLazily, FlushDurabilityLevel.FSYNC).toCompletableFuture().join());
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.FSYNC));
  }

  @Test
  void osdProcessRestartLosesNoClosedData() {
    wrote(100);
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.CLOSE));
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(6, BOOT, false)));

    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.FSYNC));
  }

  @Test
  void aPendingSyncIsSentOnceAndReportsTheLossOfWritesWithoutACopy() {
    wrote(100);
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.CLOSE));
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.STABLE));
    assertThat(scriptedCluster.syncedImmediately).containsExactly(ONE);
    scriptedCluster.syncedImmediately.clear();
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.STABLE));
    assertThat(scriptedCluster.syncedImmediately).isEmpty();

    wrote(200);
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.CLOSE));
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(6, BOOT + 1, false)));
    assertEio(lazily.flush(openLazily, FlushDurabilityLevel.STABLE).toCompletableFuture().join());
    assertThat(openLazily.hasUnreportedLoss()).isTrue();
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.FSYNC));
  }

  @Test
  void aReplicaSetLeavesNoPendingSync() {
    OsdId set = OsdId.ofSet(1);
    var location = new ReplicaLocation(new StripingPolicy(4096, 1), List.of(set));
    var xlocs = Optional.of(new ReplicaLocationList(1, List.of(location)));
    OpenInode file =
        lazily.opened(open.file(), new AttributesAndLayout(ATTRIBUTES, xlocs, Optional.empty()));
    scriptedCluster.answers.put(set, Result.ok(new DataSyncReply(5, BOOT, false)));
    file.content().acknowledged(set, 5);

    assertDone(lazily.flush(file, FlushDurabilityLevel.CLOSE));

    assertThat(file.isStable()).isTrue();
  }

  @Test
  void aCloseWaitsForTheDiskIfMemoryWasTooShortForACopy() {
    wrote(100);
    openLazily.content().uncommitted().notCopied(ONE);

    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.CLOSE));

    assertThat(scriptedCluster.syncedImmediately).containsExactly(ONE);
    assertThat(openLazily.hasPendingSyncs()).isFalse();
  }

  @Test
  void fsyncWithoutAReportSyncsEarlierMetadata() {
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.FSYNC));
    assertThat(scriptedCluster.synced).hasExactlyElementsOfTypes(VolumeCommand.Sync.class);

    wrote(100);
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.REPORT));
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.FSYNC));

    assertThat(scriptedCluster.reports).hasSize(1);
    assertThat(scriptedCluster.synced)
        .hasExactlyElementsOfTypes(VolumeCommand.Sync.class, VolumeCommand.Sync.class);
  }

  @Test
  void fsyncRepeatsAReportThatTheMrcLost() {
    wrote(100);
    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.REPORT));
    scriptedCluster.size = 0;

    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.FSYNC));

    assertThat(scriptedCluster.size).isEqualTo(100);
    assertThat(scriptedCluster.synced)
        .hasExactlyElementsOfTypes(VolumeCommand.Sync.class, VolumeCommand.ReportSize.class);
  }

  @Test
  void fsyncSendsADurableSizeReport() {
    wrote(100);

    assertDone(lazily.flush(openLazily, FlushDurabilityLevel.FSYNC));

    assertThat(scriptedCluster.reports).hasSize(1);
    assertThat(scriptedCluster.synced).isEqualTo(scriptedCluster.reports);
  }

  @Test
  void fsyncFailsIfTheMrcCannotSync() {
    scriptedCluster.syncAnswer = Result.failed(Errno.EIO, "disk");

    assertEio(lazily.flush(openLazily, FlushDurabilityLevel.FSYNC).toCompletableFuture().join());
  }

  @Test
  void fsyncDoesNotJoinAQueuedClose() {
    wrote(100);
    scriptedCluster.late = true;
    var running = lazily.flush(openLazily, FlushDurabilityLevel.CLOSE);
    var closing = lazily.flush(openLazily, FlushDurabilityLevel.CLOSE);

    var fsync = lazily.flush(openLazily, FlushDurabilityLevel.FSYNC);

    assertThat(running.toCompletableFuture()).isNotDone();
    scriptedCluster.lateSync.complete(Result.ok(new DataSyncReply(5, BOOT, false)));
    assertDone(closing);
    assertDone(fsync);
    assertThat(scriptedCluster.synced).hasExactlyElementsOfTypes(VolumeCommand.Sync.class);
  }

  /** The durability may just have changed. */
  @Test
  void fsyncSyncsTheMrcEvenWithDurabilityAlways() {
    assertDone(flush.flush(open, FlushDurabilityLevel.FSYNC));
    scriptedCluster.answers.put(ONE, Result.ok(new DataSyncReply(5, BOOT, false)));
    assertDone(written(100));
    assertDone(flush.flush(open, FlushDurabilityLevel.FSYNC));

    assertThat(scriptedCluster.reports).hasSize(1);
    assertThat(scriptedCluster.synced)
        .hasExactlyElementsOfTypes(VolumeCommand.Sync.class, VolumeCommand.Sync.class);
  }
}

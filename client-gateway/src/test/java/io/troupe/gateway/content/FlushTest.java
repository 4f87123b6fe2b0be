package io.troupe.gateway.content;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.Synced;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.gateway.io.BoundedIo;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.io.Retry;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.ports.ClusterPort;
import io.troupe.gateway.ports.Mrc;
import io.troupe.gateway.ports.NoCluster;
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

final class FlushTest {
  private static final OsdId ONE = new OsdId(new UUID(1, 1));
  private static final OsdId TWO = new OsdId(new UUID(1, 2));
  private static final long BOOT = 1;
  private static final FileTime TIME = new FileTime(10, 0);

  private static final Attributes ATTRIBUTES =
      new Attributes(9, 0100644, 1, 0, 0, 0, 0, 0, TIME, TIME, TIME);

  private static final FileDescription DESCRIPTION =
      new FileDescription(
          ATTRIBUTES,
          Optional.of(
              new XLocSet(
                  1, List.of(new ReplicaLocation(new StripingPolicy(4096, 2), List.of(ONE, TWO))))),
          Optional.empty());

  /** Gives scripted, optionally delayed replies to OSD syncs and MRC reports. */
  private static final class Osds extends NoCluster {
    final Map<OsdId, Result<Synced>> answers = new HashMap<>();
    final CompletableFuture<Result<Synced>> lateSync = new CompletableFuture<>();
    boolean late;
    final List<VolumeCommand.ReportSize> reports = new ArrayList<>();

    /** OSDs that were asked to sync at once. */
    final Set<OsdId> atOnce = new HashSet<>();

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
        atOnce.add(osd);
      }
      if (late) {
        return lateSync.thenApply(r -> (Result<T>) r);
      }
      Result<Synced> answer = answers.getOrDefault(osd, Result.failed(Errno.EIO, "none"));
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
              (Result<T>) Result.ok(new Incarnation(new Epoch(1), 7)));
        }
        case VolumeCommand.Once(var id, VolumeCommand.ReportSize report) -> told(report);
        case VolumeCommand.Once(var id, VolumeCommand.Durable(VolumeCommand.ReportSize report)) -> {
          told(report);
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

    private void told(VolumeCommand.ReportSize report) {
      reports.add(report);
      if (refusal.isEmpty()) {
        size = Math.max(size, report.sizeBytes());
      }
    }
  }

  private final Osds osds = new Osds();
  private final Retry retry = new Retry(new SimTimer(0), Duration.ofSeconds(5));
  private final Flush flush = flush(osds, retry, MetadataDurability.ALWAYS, osd -> false);
  private OpenInode open = open(flush);

  /** Creates a flusher that keeps no copies of writes. */
  private static Flush flush(
      ClusterPort cluster, Retry retry, MetadataDurability durability, Predicate<OsdId> isThere) {
    ObjectIo none =
        (osd, request, memory, patience) -> {
          throw new AssertionError("nothing is to be written again");
        };
    return new Flush(
        cluster,
        new Mrc(cluster, retry, durability),
        retry,
        isThere,
        Rules.ALL,
        new Rewrites(
            new StripedIo(new BoundedIo(none, retry)),
            new KeptMemory(0, retry.limit(), retry.timer())));
  }

  private static OpenInode open(Flush by) {
    return by.opened(new FileId(new VolumeId(new UUID(0, 1)), 9), DESCRIPTION);
  }

  /** Records an acknowledged write that needs no size report. */
  private void write(OsdId osd, long incarnation) {
    KnownContent.Target t = open.content().target();
    open.content().writeBegins(List.of(osd), 1);
    open.content().acknowledged(osd, incarnation);
    open.content().writeEnds(t, 1, false, TIME);
  }

  private Result<Done> flush() {
    return flush.of(open, Flushing.CLOSE).toCompletableFuture().join();
  }

  private static void assertEio(Result<Done> r) {
    assertThat(r)
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EIO));
  }

  @Test
  void succeedsWhereTheIncarnationsAreThoseOfTheWrites() {
    osds.answers.put(ONE, Result.ok(new Synced(5, BOOT)));
    osds.answers.put(TWO, Result.ok(new Synced(6, BOOT)));
    write(ONE, 5);
    write(TWO, 6);

    assertThat(flush()).isEqualTo(Result.ok(Done.DONE));
    assertThat(open.isClean()).isTrue();
  }

  @Test
  void writesLostByARestartFailOnce() {
    osds.answers.put(ONE, Result.ok(new Synced(7, BOOT)));
    osds.answers.put(TWO, Result.ok(new Synced(6, BOOT)));
    write(ONE, 5);
    write(TWO, 6);

    assertEio(flush());

    write(ONE, 7);
    assertThat(flush()).isEqualTo(Result.ok(Done.DONE));
  }

  @Test
  void writesBeforeAndAfterARestartFail() {
    osds.answers.put(ONE, Result.ok(new Synced(7, BOOT)));
    write(ONE, 5);
    write(ONE, 7);

    assertEio(flush());
  }

  @Test
  void anUnansweredSyncIsAskedAgainAndForgetsNoIncarnation() {
    osds.answers.put(TWO, Result.ok(new Synced(6, BOOT)));
    write(ONE, 5);
    write(TWO, 6);

    assertEio(flush());

    assertThat(open.isClean()).isFalse();
    osds.answers.put(ONE, Result.ok(new Synced(7, BOOT)));
    write(ONE, 7);
    assertEio(flush());
    assertThat(flush()).isEqualTo(Result.ok(Done.DONE));
  }

  @Test
  void aWriteThatWasNeverAnsweredIsSyncedWhereverItWent() {
    osds.answers.put(ONE, Result.ok(new Synced(7, BOOT)));
    open.content().writeBegins(List.of(ONE), 1);

    assertThat(flush()).isEqualTo(Result.ok(Done.DONE));
  }

  /** An OSD whose syncs take longer than the usual request timeout. */
  private static final class SlowOsd extends NoCluster {
    private final SimTimer timer;
    private final Duration takes;
    private boolean losesNext;

    SlowOsd(SimTimer timer, Duration takes, boolean losesFirst) {
      this.timer = timer;
      this.takes = takes;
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
        timer.after(takes, () -> answer.complete((Result<T>) Result.ok(new Synced(5, BOOT))));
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
  void aSetIsAskedAgainAsSoonAsAnotherMasterMayServe() {
    SimTimer timer = new SimTimer(0);
    List<Duration> asked = new ArrayList<>();
    NoCluster set =
        new NoCluster() {
          @Override
          @SuppressWarnings("unchecked") // the command is a Sync
          public <T> CompletionStage<Result<T>> askReplica(
              OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
            asked.add(Duration.ofNanos(timer.nanos()));
            return asked.getLast().minus(asked.getFirst()).toSeconds() < 3
                ? new CompletableFuture<>()
                : CompletableFuture.completedFuture((Result<T>) Result.ok(new Synced(5, BOOT)));
          }
        };
    Retry retry = new Retry(timer, Duration.ofSeconds(30));
    Flush ofSet = flush(set, retry, MetadataDurability.ALWAYS, osd -> true);
    var location = new ReplicaLocation(new StripingPolicy(4096, 1), List.of(OsdId.ofSet(1)));
    open =
        ofSet.opened(
            open.file(),
            new FileDescription(
                ATTRIBUTES, Optional.of(new XLocSet(1, List.of(location))), Optional.empty()));
    write(OsdId.ofSet(1), 5);

    var synced = ofSet.of(open, Flushing.CLOSE).toCompletableFuture();
    timer.run();

    assertThat(synced).isCompletedWithValue(Result.ok(Done.DONE));
    assertThat(asked.getLast().minus(asked.getFirst())).isLessThan(Duration.ofMillis(3250));
    assertThat(asked).hasSizeLessThan(25);
  }

  /** Each request times out after 30 s, and is resent before that. */
  @Test
  void whereTheOsdIsThereItsDiskMayStandStill() {
    assertThat(synced(Duration.ofSeconds(28), true, true)).isEqualTo(Result.ok(Done.DONE));
    assertEio(synced(Duration.ofSeconds(28), true, false));
    assertEio(synced(Duration.ofHours(1), false, true));
  }

  /**
   * Syncs a write on a slow OSD.
   *
   * @param isThere whether the OSD counts as alive while it does not reply
   */
  private Result<Done> synced(Duration takes, boolean losesFirst, boolean isThere) {
    SimTimer timer = new SimTimer(0);
    SlowOsd slow = new SlowOsd(timer, takes, losesFirst);
    Retry p = new Retry(timer, Duration.ofSeconds(30), Duration.ofMinutes(10));
    Flush patient = flush(slow, p, MetadataDurability.ALWAYS, osd -> isThere);
    open = open(patient);
    write(ONE, 5);
    CompletableFuture<Result<Done>> synced = patient.of(open, Flushing.CLOSE).toCompletableFuture();
    timer.run();
    assertThat(synced).isCompleted();
    return synced.join();
  }

  private static void writeTo(OpenInode open, long endOffset) {
    KnownContent.Target t = open.content().target();
    open.content().writeBegins(List.of(ONE), endOffset);
    open.content().acknowledged(ONE, 5);
    open.content().writeEnds(t, endOffset, true, TIME);
  }

  private CompletableFuture<Result<Done>> written(long endOffset) {
    writeTo(open, endOffset);
    return flush.of(open, Flushing.CLOSE).toCompletableFuture();
  }

  @Test
  void theSizeIsOnItsWayWhileTheBytesAreSynced() {
    osds.late = true;

    CompletableFuture<Result<Done>> flushed = written(100);

    assertThat(osds.reports).hasSize(1);
    assertThat(osds.reports.getFirst().sizeBytes()).isEqualTo(100);
    assertThat(flushed).isNotDone();
    osds.lateSync.complete(Result.ok(new Synced(5, BOOT)));
    assertThat(flushed).isCompletedWithValue(Result.ok(Done.DONE));
    assertThat(open.isClean()).isTrue();
  }

  @Test
  void whereOnlyTheSizeArrivesTheFlushFailsAndBytesAreToBeSyncedAgain() {
    assertEio(written(100).join());

    assertThat(open.content().sizeBytes()).isEqualTo(100);
    assertThat(open.isClean()).isFalse();
    osds.answers.put(ONE, Result.ok(new Synced(5, BOOT)));
    assertThat(flush.of(open, Flushing.CLOSE).toCompletableFuture().join())
        .isEqualTo(Result.ok(Done.DONE));
    assertThat(osds.reports).hasSize(1);
    assertThat(open.isClean()).isTrue();
  }

  @Test
  void whereOnlyTheBytesAreSyncedTheFlushFailsAndReportsAgain() {
    osds.answers.put(ONE, Result.ok(new Synced(5, BOOT)));
    osds.refusal = Optional.of(Result.failed(Errno.ENOSPC, "full"));

    assertThat(written(100).join())
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ENOSPC));

    assertThat(open.isClean()).isFalse();
    osds.refusal = Optional.empty();
    assertThat(flush.of(open, Flushing.CLOSE).toCompletableFuture().join())
        .isEqualTo(Result.ok(Done.DONE));
    assertThat(open.isClean()).isTrue();
  }

  // ---- the MRC acknowledges changes before they are durable

  private final Flush lazily = flush(osds, retry, MetadataDurability.INTERVAL, osd -> false);
  private final OpenInode openLazily = open(lazily);

  private void wrote(long endOffset) {
    osds.answers.put(ONE, Result.ok(new Synced(5, BOOT)));
    osds.answers.put(TWO, Result.ok(new Synced(5, BOOT)));
    writeTo(openLazily, endOffset);
  }

  private static void assertDone(CompletionStage<Result<Done>> flushed) {
    assertThat(flushed.toCompletableFuture()).isCompletedWithValue(Result.ok(Done.DONE));
  }

  @Test
  void aCloseDoesNotWaitForDisks() {
    wrote(100);

    assertDone(lazily.of(openLazily, Flushing.CLOSE));
    assertDone(lazily.of(openLazily, Flushing.CLOSE));

    assertThat(osds.reports).hasSize(1);
    assertThat(osds.synced).isEmpty();
    assertThat(osds.atOnce).isEmpty();
  }

  @Test
  void anFsyncAsksAllOsdsThatHaveSomethingSinceAnybodyMayHaveClosedTheFileBefore() {
    wrote(100);
    assertDone(lazily.of(openLazily, Flushing.CLOSE));

    assertDone(lazily.of(openLazily, Flushing.FSYNC));
    assertThat(osds.atOnce).containsExactly(ONE);

    osds.size = 5000; // written by another client
    assertDone(lazily.of(openLazily, Flushing.FSYNC));
    assertThat(osds.atOnce).containsExactlyInAnyOrder(ONE, TWO);
  }

  @Test
  void anFsyncTellsWhenAnOsdsMachineMayHaveLostWhatACloseLeftToIt() {
    wrote(100);
    assertDone(lazily.of(openLazily, Flushing.CLOSE));
    osds.answers.put(ONE, Result.ok(new Synced(6, BOOT + 1)));

    assertEio(lazily.of(openLazily, Flushing.FSYNC).toCompletableFuture().join());
    assertDone(lazily.of(openLazily, Flushing.FSYNC));
  }

  @Test
  void theEndOfAnOsdsProcessTakesNothingThatACloseLeftToIt() {
    wrote(100);
    assertDone(lazily.of(openLazily, Flushing.CLOSE));
    osds.answers.put(ONE, Result.ok(new Synced(6, BOOT)));

    assertDone(lazily.of(openLazily, Flushing.FSYNC));
  }

  @Test
  void whatClosesLeaveIsConfirmedForAllFilesAtOnceAndALossIsToldByTheNextFsync() {
    wrote(100);
    assertDone(lazily.of(openLazily, Flushing.CLOSE));
    assertDone(lazily.confirm());
    assertThat(osds.atOnce).containsExactly(ONE);
    osds.atOnce.clear();
    assertDone(lazily.confirm());
    assertThat(osds.atOnce).isEmpty();

    wrote(200);
    assertDone(lazily.of(openLazily, Flushing.CLOSE));
    osds.answers.put(ONE, Result.ok(new Synced(6, BOOT + 1)));
    assertEio(lazily.confirm().toCompletableFuture().join());

    assertEio(lazily.of(openLazily, Flushing.FSYNC).toCompletableFuture().join());
    assertDone(lazily.of(openLazily, Flushing.FSYNC));
  }

  @Test
  void anFsyncWithNothingToReportHasWhatIsBeforeItSynced() {
    assertDone(lazily.of(openLazily, Flushing.FSYNC));
    assertThat(osds.synced).hasExactlyElementsOfTypes(VolumeCommand.Sync.class);

    wrote(100);
    assertDone(lazily.of(openLazily, Flushing.REPORT));
    assertDone(lazily.of(openLazily, Flushing.FSYNC));

    assertThat(osds.reports).hasSize(1);
    assertThat(osds.synced)
        .hasExactlyElementsOfTypes(VolumeCommand.Sync.class, VolumeCommand.Sync.class);
  }

  @Test
  void anFsyncTellsTheMrcAgainWhatThatHasForgotten() {
    wrote(100);
    assertDone(lazily.of(openLazily, Flushing.REPORT));
    osds.size = 0;

    assertDone(lazily.of(openLazily, Flushing.FSYNC));

    assertThat(osds.size).isEqualTo(100);
    assertThat(osds.synced)
        .hasExactlyElementsOfTypes(VolumeCommand.Sync.class, VolumeCommand.ReportSize.class);
  }

  @Test
  void anFsyncHasItsReportSynced() {
    wrote(100);

    assertDone(lazily.of(openLazily, Flushing.FSYNC));

    assertThat(osds.reports).hasSize(1);
    assertThat(osds.synced).isEqualTo(osds.reports);
  }

  @Test
  void anFsyncFailsWhereTheMrcCannotSync() {
    osds.syncAnswer = Result.failed(Errno.EIO, "disk");

    assertEio(lazily.of(openLazily, Flushing.FSYNC).toCompletableFuture().join());
  }

  @Test
  void anFsyncDoesNotTakeACloseForItself() {
    wrote(100);
    osds.late = true;
    var running = lazily.of(openLazily, Flushing.CLOSE);
    var closing = lazily.of(openLazily, Flushing.CLOSE);

    var fsync = lazily.of(openLazily, Flushing.FSYNC);

    assertThat(running.toCompletableFuture()).isNotDone();
    osds.lateSync.complete(Result.ok(new Synced(5, BOOT)));
    assertDone(closing);
    assertDone(fsync);
    assertThat(osds.synced).hasExactlyElementsOfTypes(VolumeCommand.Sync.class);
  }

  /** The durability may just have changed. */
  @Test
  void whereEachChangeIsSaidToBeOnTheDiskAnFsyncAsksAllTheSame() {
    assertDone(flush.of(open, Flushing.FSYNC));
    osds.answers.put(ONE, Result.ok(new Synced(5, BOOT)));
    assertDone(written(100));
    assertDone(flush.of(open, Flushing.FSYNC));

    assertThat(osds.reports).hasSize(1);
    assertThat(osds.synced)
        .hasExactlyElementsOfTypes(VolumeCommand.Sync.class, VolumeCommand.Sync.class);
  }
}

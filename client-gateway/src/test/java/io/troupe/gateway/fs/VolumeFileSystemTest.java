package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.testkit.LogbackLoggers;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Isolated("it reads the log")
final class VolumeFileSystemTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final SimTimer sim = new SimTimer(1);
  private final FakeSingleFileCluster cluster = new FakeSingleFileCluster(sim);
  private final RetryExecutor retry = new RetryExecutor(sim, TIMEOUT);
  private final VolumeFileSystem fs = fileSystem(MetadataDurability.ALWAYS);

  private VolumeFileSystem fileSystem(MetadataDurability durability) {
    return cluster.client(retry, durability);
  }

  private <T> Result<T> await(CompletionStage<Result<T>> stage) {
    sim.run();
    return stage.toCompletableFuture().getNow(Result.failed(Errno.ENOSYS, "not done"));
  }

  private long open() {
    return await(fs.open(FakeSingleFileCluster.INODE, false)).orThrow().handle();
  }

  private Result<Integer> write(long handle, int offset, int length) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) 7);
    return await(fs.write(handle, offset, MemorySegment.ofArray(bytes), false));
  }

  private static void assertFails(Result<?> r, Errno errno) {
    assertThat(r)
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  private long sizeSeen() {
    return await(fs.getAttributes(FakeSingleFileCluster.INODE)).orThrow().sizeBytes();
  }

  @Test
  void aLookupThatACloseOvertakesShowsTheWrittenSizeAndTime() {
    long handle = open();
    write(handle, 0, 5000);
    FileTime written = await(fs.getAttributes(FakeSingleFileCluster.INODE)).orThrow().mtime();
    cluster.lookupsHeld = new CompletableFuture<>();
    CompletionStage<Result<Attributes>> found = fs.lookup(FileId.ROOT_INODE, Name.of("file"));
    sim.run();

    await(fs.release(handle)).orThrow();
    cluster.lookupsHeld.complete(Done.DONE);

    assertThat(await(found).orThrow().sizeBytes()).isEqualTo(5000);
    assertThat(await(found).orThrow().mtime()).isEqualTo(written);
  }

  @Test
  void noTimeoutAbandonsTheWritesOfAClosedFile() {
    long handle = open();
    write(handle, 0, 5000);
    cluster.osds.get(0).broken = true;
    assertFails(await(fs.release(handle)), Errno.EIO);
    sim.advance(Duration.ofDays(1));
    tick();
    assertFails(await(fs.sync()), Errno.EIO);

    cluster.osds.get(0).broken = false;
    tick();

    assertThat(cluster.durableAt(0)).isEqualTo((byte) 7);
    await(fs.fsync(open())).orThrow();
  }

  @Test
  void anUnlinkFreesAClosedFileThatCannotBeFlushed() {
    long handle = open();
    write(handle, 0, 5000);
    cluster.osds.get(0).broken = true;
    assertFails(await(fs.release(handle)), Errno.EIO);
    await(fs.unlink(FileId.ROOT_INODE, Name.of("file"))).orThrow();
    fs.close();

    sim.advance(Duration.ofMinutes(1));
    tick();

    assertThat(fs.isDone()).isTrue();
  }

  @Test
  void failedReleaseIsFlushedLater() {
    long handle = open();
    write(handle, 0, 5000);
    cluster.osds.get(0).broken = true;

    assertFails(await(fs.release(handle)), Errno.EIO);
    assertThat(sizeSeen()).isEqualTo(5000);
    assertFails(await(fs.flush(handle)), Errno.EBADF);

    cluster.osds.get(0).broken = false;
    fs.report();
    sim.run();
    assertThat(cluster.durableAt(0)).isEqualTo((byte) 7);
    assertThat(cluster.size).isEqualTo(5000);
    fs.close();
    assertThat(fs.isDone()).isTrue();
  }

  /** Otherwise a power loss could destroy both files. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void fileIsSyncedBeforeItReplacesAnother(boolean closed) {
    VolumeFileSystem later = fileSystem(MetadataDurability.INTERVAL);
    long handle = await(later.open(FakeSingleFileCluster.INODE, false)).orThrow().handle();
    await(later.write(handle, 0, MemorySegment.ofArray(new byte[] {7}), false)).orThrow();
    if (closed) {
      await(later.release(handle)).orThrow();
    }
    assertThat(cluster.durableAt(0)).isZero();

    await(replace(later)).orThrow();

    assertThat(cluster.renamedWhenDurable).isTrue();
    assertThat(cluster.durableAt(0)).isEqualTo((byte) 7);
  }

  /** Otherwise both the old and the new data would be gone. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void fileWithLostWritesDoesNotReplaceAnother(boolean known) {
    VolumeFileSystem later = fileSystem(MetadataDurability.INTERVAL);
    long handle = await(later.open(FakeSingleFileCluster.INODE, false)).orThrow().handle();
    await(later.write(handle, 0, MemorySegment.ofArray(new byte[] {7}), false)).orThrow();
    await(later.release(handle)).orThrow();
    cluster.osds.getFirst().restart();
    if (known) {
      later.report();
      sim.run();
    }

    assertFails(await(replace(later)), Errno.EIO);
    assertThat(cluster.requests).noneMatch(VolumeCommand.Rename.class::isInstance);

    await(replace(later)).orThrow(); // after the error, the caller may still choose to rename
  }

  private static CompletionStage<Result<Done>> replace(VolumeFileSystem in) {
    return in.rename(1, Name.of("new"), 1, Name.of("old"), RenameMode.REPLACE);
  }

  @Test
  void aRenameWaitsForAnMrcNoLongerThanOtherCalls() {
    VolumeFileSystem later = fileSystem(MetadataDurability.INTERVAL);
    await(later.open(FakeSingleFileCluster.INODE, false)).orThrow();
    cluster.stallDisks(TIMEOUT.multipliedBy(10));
    long begun = sim.nanos();
    AtomicLong ended = new AtomicLong();

    assertFails(
        await(replace(later).whenComplete((r, failure) -> ended.set(sim.nanos()))), Errno.EIO);

    assertThat(Duration.ofNanos(ended.get() - begun)).isLessThan(TIMEOUT.multipliedBy(2));
  }

  @Test
  void aFileGrowsByAllocationAndNeverShrinks() {
    long handle = open();
    write(handle, 0, 100);

    await(fs.allocate(handle, 50, 10, false, false)).orThrow();
    await(fs.allocate(handle, 50, 9_000, true, false)).orThrow();
    assertThat(sizeSeen()).isEqualTo(100);
    await(fs.allocate(handle, 50, 9_000, false, false)).orThrow();
    assertThat(sizeSeen()).isEqualTo(9_050);
    assertFails(await(fs.allocate(handle, 1, Long.MAX_VALUE - 1, false, false)), Errno.EFBIG);

    await(fs.flush(handle)).orThrow();
    assertThat(cluster.size).isEqualTo(9_050);
    assertThat(cluster.byteAt(99)).isEqualTo((byte) 7);
    assertThat(cluster.byteAt(100)).isZero();
  }

  @Test
  void punchZeroesTheRangeWithoutExtendingTheFile() {
    long handle = open();
    write(handle, 0, 50_000);

    await(fs.punch(handle, 100, 40_000, false)).orThrow();
    await(fs.punch(handle, 49_000, 1L << 50, false)).orThrow();

    assertThat(sizeSeen()).isEqualTo(50_000);
    await(fs.flush(handle)).orThrow();
    assertThat(cluster.size).isEqualTo(50_000);
    assertThat(cluster.byteAt(99)).isEqualTo((byte) 7);
    assertThat(cluster.byteAt(100)).isZero();
    assertThat(cluster.byteAt(40_099)).isZero();
    assertThat(cluster.byteAt(40_100)).isEqualTo((byte) 7);
    assertThat(cluster.byteAt(48_999)).isEqualTo((byte) 7);
    assertThat(cluster.byteAt(49_999)).isZero();
    assertFails(await(fs.punch(handle, 0, 0, false)), Errno.EINVAL);
    assertFails(await(fs.punch(handle, 5, Long.MAX_VALUE, false)), Errno.EINVAL);
  }

  @Test
  void allocateExtendsAFileThatAnotherClientTruncated() {
    cluster.size = 100_000;
    long handle = open();
    cluster.isShared = true;
    var unused = cluster.truncate(0);
    sim.run();

    await(fs.allocate(handle, 0, 9_000, false, false)).orThrow();
    await(fs.fsync(handle)).orThrow();

    assertThat(cluster.size).isEqualTo(9_000);
  }

  @Test
  void openThatRacesWithACloseSeesTheWrites() {
    long writer = open();
    write(writer, 0, 100);
    CompletableFuture<Done> late = new CompletableFuture<>();
    cluster.opensAndSetsHeld = late;
    CompletionStage<Result<OpenedFile>> opening = fs.open(FakeSingleFileCluster.INODE, false);
    sim.run(); // the MRC has replied without the written size

    await(fs.release(writer)).orThrow();
    late.complete(Done.DONE);

    OpenedFile opened = await(opening).orThrow();
    assertThat(opened.attributes().sizeBytes()).isEqualTo(100);
    byte[] read = new byte[200];
    assertThat(await(fs.read(opened.handle(), 0, MemorySegment.ofArray(read))))
        .isEqualTo(Result.ok(100));
    await(fs.release(opened.handle())).orThrow();
    fs.report();
    fs.close();
    sim.run();
    assertThat(cluster.opens).isZero();
  }

  @Test
  void writeBeyondTheMaximumSizeFailsWithoutAffectingOthers() {
    long handle = open();
    byte[] two = {1, 2};

    assertFails(
        await(fs.write(handle, Attributes.MAX_SIZE_BYTES - 1, MemorySegment.ofArray(two), false)),
        Errno.EFBIG);

    write(handle, 0, 100);
    await(fs.fsync(handle)).orThrow();
    assertThat(cluster.size).isEqualTo(100);
  }

  @Test
  void writeDuringSetattrAdvancesTheMtime() {
    long handle = open();
    FileTime old = new FileTime(5, 0);
    CompletableFuture<Done> late = new CompletableFuture<>();
    cluster.opensAndSetsHeld = late;
    CompletionStage<Result<Attributes>> set =
        fs.setAttributes(FakeSingleFileCluster.INODE, AttributeChange.NONE.withMtime(old));
    write(handle, 0, 10).orThrow();
    late.complete(Done.DONE);
    await(set).orThrow();

    await(fs.fsync(handle)).orThrow();

    assertThat(cluster.requests.getLast())
        .isInstanceOfSatisfying(
            VolumeCommand.Durable.class,
            d -> assertThat(((VolumeCommand.ReportSize) d.change()).mtime()).isGreaterThan(old));
  }

  @Test
  void unflushableFileIsLoggedWhenTheClientGivesUp() {
    Logger logger = LogbackLoggers.of(OpenFileTable.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      long handle = open();
      write(handle, 0, 5000);
      cluster.osds.get(0).broken = true;
      assertFails(await(fs.release(handle)), Errno.EIO);
      fs.close();

      fs.report();
      sim.run();
      assertThat(fs.isDone()).isFalse();
      fs.giveUp();
      assertThat(log.list)
          .singleElement()
          .satisfies(e -> assertThat(e.getFormattedMessage()).contains(":9 size=5000"));
    } finally {
      logger.detachAppender(log);
    }
  }

  @Test
  void reopenedFileInheritsUnflushedWrites() {
    long handle = open();
    write(handle, 0, 5000);
    cluster.osds.get(0).broken = true;
    await(fs.release(handle));
    cluster.osds.get(0).broken = false;

    long again = open();
    await(fs.flush(again));

    assertThat(cluster.durableAt(0)).isEqualTo((byte) 7);
    assertThat(cluster.size).isEqualTo(5000);
  }

  /** A sparse copy then reads the range, and waits for the OSD like any read. */
  @Test
  void seekReportsNoHolesWhileAnOsdIsUnreachable() {
    long handle = open();
    write(handle, 5 * 4096, 100).orThrow();
    assertThat(await(fs.seek(handle, 0, false))).isEqualTo(Result.ok(5L * 4096));
    assertThat(await(fs.seek(handle, 0, true))).isEqualTo(Result.ok(0L));

    cluster.osds.get(1).broken = true;

    assertThat(await(fs.seek(handle, 0, false))).isEqualTo(Result.ok(0L));
    assertThat(await(fs.seek(handle, 0, true))).isEqualTo(Result.ok(5L * 4096 + 100));
  }

  @Test
  void aWriteThatFailsOnOneOsdAdvancesNoSizeAndIsSyncedOnTheOthers() {
    long handle = open();
    cluster.osds.get(1).broken = true;

    assertFails(write(handle, 0, 3 * 4096), Errno.EIO);
    assertThat(sizeSeen()).isZero();
    assertFails(await(fs.flush(handle)), Errno.EIO);

    cluster.osds.get(1).broken = false;
    await(fs.flush(handle)).orThrow();
    assertThat(cluster.durableAt(0)).isEqualTo((byte) 7);
    assertThat(cluster.durableAt(2 * 4096)).isEqualTo((byte) 7);
    assertThat(cluster.size).isZero();
  }

  @Test
  void truncateKeepsUnreportedWritesBelowTheNewSize() {
    long handle = open();
    write(handle, 0, 5000);

    await(fs.truncate(FakeSingleFileCluster.INODE, 3000)).orThrow();

    await(fs.flush(handle)).orThrow();
    assertThat(cluster.durableAt(2999)).isEqualTo((byte) 7);
    assertThat(cluster.size).isEqualTo(3000);
  }

  @Test
  void writeWaitsForAPendingTruncate() {
    long handle = open();
    cluster.holdsTruncates = true;
    var unused = cluster.truncate(0);
    sim.run();
    assertThat(sizeSeen()).isZero();

    var write = fs.write(handle, 0, MemorySegment.ofArray(new byte[] {7}), false);
    sim.run();
    assertThat(write.toCompletableFuture()).isNotDone();
    cluster.heldTruncates.forEach(Runnable::run);

    await(write).orThrow();
    await(fs.flush(handle)).orThrow();
    assertThat(cluster.durableAt(0)).isEqualTo((byte) 7);
    assertThat(cluster.size).isEqualTo(1);
  }

  @Test
  void aNewerXLocSetIsTakenFromADescription() {
    long handle = open();
    cluster.xlocs = new ReplicaLocationList(2, cluster.xlocs.replicas());
    open();

    write(handle, 0, 1);
    assertThat(cluster.viewVersion).isEqualTo(2);

    cluster.xlocs = new ReplicaLocationList(3, cluster.xlocs.replicas());
    await(fs.truncate(FakeSingleFileCluster.INODE, 0)).orThrow();
    write(handle, 0, 1);
    assertThat(cluster.viewVersion).isEqualTo(3);
  }

  @Test
  void aBusyOsdIsWaitedForUntilTheRequestTimeout() {
    long handle = open();
    cluster.busyPercent = 100;
    long begun = sim.nanos();

    assertFails(write(handle, 0, 1), Errno.EIO);
    assertThat(Duration.ofNanos(sim.nanos() - begun)).isBetween(TIMEOUT.minusMillis(500), TIMEOUT);

    cluster.busyPercent = 50;
    write(handle, 0, 1).orThrow();
    await(fs.flush(handle)).orThrow();
  }

  @Test
  void unlinkIsSentAfterEarlierCloses() {
    long handle = open();
    long another = open();
    var first = fs.release(handle);
    var second = fs.release(another);
    assertThat(first.toCompletableFuture()).isDone();
    assertThat(second.toCompletableFuture()).isDone();
    cluster.requests.clear();

    var unlinked = fs.unlink(1, Name.of("f"));

    assertThat(cluster.requests)
        .satisfiesExactly(
            c ->
                assertThat(c)
                    .isInstanceOfSatisfying(
                        VolumeCommand.CloseFiles.class,
                        closes ->
                            assertThat(closes.inodes())
                                .containsExactly(
                                    FakeSingleFileCluster.INODE, FakeSingleFileCluster.INODE)),
            c -> assertThat(c).isInstanceOf(VolumeCommand.Unlink.class));
    await(unlinked).orThrow();
    assertThat(cluster.deleted).isTrue();
  }

  @Test
  void aClosedVolumeReleasesItsFilesAndOpensNoMore() {
    long handle = open();
    write(handle, 0, 1);

    fs.close();
    sim.run();

    assertThat(fs.isDone()).isTrue();
    assertThat(cluster.opens).isZero();
    assertThat(cluster.size).isEqualTo(1);
    assertFails(await(fs.open(FakeSingleFileCluster.INODE, false)), Errno.EIO);
    assertThat(cluster.opens).isZero();
  }

  @Test
  void partitionWithoutAMasterCountsWithItsLastUsage() {
    assertThat(await(fs.statistics()).orThrow().inodes()).isEqualTo(7);
    cluster.lossPercent = 100;
    long before = sim.nanos();
    CompletableFuture<Result<VolumeStatistics>> asked = fs.statistics().toCompletableFuture();

    while (!asked.isDone()) {
      sim.step();
    }

    assertThat(asked.join().orThrow().inodes()).isEqualTo(7);
    assertThat(Duration.ofNanos(sim.nanos() - before)).isLessThan(TIMEOUT);
  }

  @Test
  void statfsWaitsForASilentDirOnlyOnce() {
    cluster.viewsHeld = new CompletableFuture<>();
    assertThat(statfsLatency()).isGreaterThanOrEqualTo(VolumeUsageCollector.VIEW_TIMEOUT);

    assertThat(statfsLatency()).isLessThan(VolumeUsageCollector.VIEW_TIMEOUT);

    cluster.viewsHeld.complete(Done.DONE);
    cluster.viewsHeld = new CompletableFuture<>();
    assertThat(statfsLatency()).isGreaterThanOrEqualTo(VolumeUsageCollector.VIEW_TIMEOUT);
  }

  /** Returns the simulated time that a statfs takes. */
  private Duration statfsLatency() {
    long before = sim.nanos();
    CompletableFuture<Result<VolumeStatistics>> asked = fs.statistics().toCompletableFuture();
    while (!asked.isDone()) {
      assertThat(sim.step()).isTrue();
    }
    asked.join().orThrow();
    return Duration.ofNanos(sim.nanos() - before);
  }

  @Test
  void truncateRunsInParallelWithItsOpen() {
    open();
    cluster.requests.clear();
    cluster.size = 10;
    CompletableFuture<Done> late = new CompletableFuture<>();
    cluster.opensAndSetsHeld = late;

    CompletionStage<Result<OpenedFile>> opening = fs.open(FakeSingleFileCluster.INODE, true);
    sim.run();

    assertThat(cluster.size).isZero();
    late.complete(Done.DONE);
    assertThat(await(opening).orThrow().attributes().sizeBytes()).isZero();
  }

  @Test
  void directoriesAreSyncedRegardlessOfDurability() {
    await(fs.fsyncDirectory(1)).orThrow();
    await(fileSystem(MetadataDurability.INTERVAL).fsyncDirectory(1)).orThrow();

    assertThat(cluster.requests)
        .hasExactlyElementsOfTypes(VolumeCommand.Sync.class, VolumeCommand.Sync.class);
  }

  @Test
  void aSyncOfTheVolumeFlushesOpenFilesFirst() {
    VolumeFileSystem lazy = fileSystem(MetadataDurability.INTERVAL);
    long handle = await(lazy.open(FakeSingleFileCluster.INODE, false)).orThrow().handle();
    byte[] bytes = new byte[5000];
    Arrays.fill(bytes, (byte) 7);
    await(lazy.write(handle, 0, MemorySegment.ofArray(bytes), false)).orThrow();

    await(lazy.sync()).orThrow();

    assertThat(cluster.durableAt(4999)).isEqualTo((byte) 7);
    assertThat(cluster.size).isEqualTo(5000);
    assertThat(cluster.requests.getLast()).isInstanceOf(VolumeCommand.Sync.class);
    cluster.osds.get(0).broken = true;
    await(lazy.write(handle, 0, MemorySegment.ofArray(bytes), false));
    assertFails(await(lazy.sync()), Errno.EIO);
  }

  // ---- MRC restarts

  private void tick() {
    fs.report();
    sim.run();
  }

  @Test
  void pollsTheMrcIncarnationOnlyWhileFilesAreOpen() {
    tick();
    assertThat(cluster.requests).isEmpty();
    long handle = open();
    assertThat(cluster.requests.getFirst()).isInstanceOf(VolumeCommand.GetIncarnation.class);
    cluster.requests.clear();

    tick();
    tick();
    assertThat(cluster.requests)
        .hasExactlyElementsOfTypes(
            VolumeCommand.GetIncarnation.class, VolumeCommand.GetIncarnation.class);

    await(fs.release(handle));
    cluster.requests.clear();
    tick();
    assertThat(cluster.requests).isEmpty();
  }

  @Test
  void timestampsFollowTheMrcClock() {
    cluster.clockAhead = Duration.ofHours(1);

    open();

    Duration ahead = Duration.between(sim.instant(), fs.clock().instant());
    assertThat(ahead).isBetween(Duration.ofMinutes(59), Duration.ofMinutes(61));
  }

  @Test
  void reportsOpensToARestartedVolume() {
    long handle = open();
    open();
    cluster.restartMrc();

    tick();

    assertThat(cluster.opens).isEqualTo(2);
    await(fs.release(handle));
    await(fs.unlink(1, Name.of("f"))).orThrow();
    assertThat(cluster.opens).isEqualTo(1);
    assertThat(cluster.deleted).isFalse();
  }

  @Test
  void repeatsAnUnacknowledgedOpenReport() {
    open();
    cluster.restartMrc();
    tick();
    cluster.restartMrc();
    cluster.lossPercent = 100;
    tick();
    tick();
    assertThat(cluster.opens).isBetween(0, 1);

    cluster.lossPercent = 0;
    tick();
    tick();

    assertThat(cluster.opens).isEqualTo(1);
    cluster.requests.clear();
    tick();
    assertThat(cluster.requests).hasExactlyElementsOfTypes(VolumeCommand.GetIncarnation.class);
  }
}

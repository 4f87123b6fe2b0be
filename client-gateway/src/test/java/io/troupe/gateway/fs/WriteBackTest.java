package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.data.DataWriteBack;
import io.troupe.gateway.data.DataWriteBackSafetyRule;
import io.troupe.gateway.data.FileAllocationQueries;
import io.troupe.gateway.data.FileAppender;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.FlushDurabilityLevel;
import io.troupe.gateway.data.FlushSafetyRules;
import io.troupe.gateway.data.LayoutGrowthClient;
import io.troupe.gateway.data.OpenFileIo;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.data.PendingTruncateCheck;
import io.troupe.gateway.data.QuotaVoucherClient;
import io.troupe.gateway.data.ReplayGracePeriod;
import io.troupe.gateway.data.UncommittedWriteReplayer;
import io.troupe.gateway.data.WriteBackDelegationView;
import io.troupe.gateway.data.WriteDrainReason;
import io.troupe.gateway.data.WriteJournalRecovery;
import io.troupe.gateway.data.WriteMemoryBudget;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIoFixtures;
import io.troupe.gateway.journal.JournalFile;
import io.troupe.gateway.journal.VolatileJournalFile;
import io.troupe.gateway.journal.WriteJournal;
import io.troupe.gateway.journal.WriteJournalEntry;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which requests result from buffered writes, and when. The objects have 4 KiB, on three
 * OSDs.
 */
final class WriteBackTest {
  private static final FileId FILE =
      new FileId(new VolumeId(new UUID(0, 1)), FakeSingleFileCluster.INODE);
  private static final int OBJECT = FakeSingleFileCluster.STRIPING.objectSizeBytes();
  private static final Duration LEASE = Duration.ofSeconds(2);
  private static final Result<Done> OK = Result.ok(Done.DONE);

  private record Sent(OsdId osd, ObjectRequest request, Duration timeout) {}

  private final SimTimer sim = new SimTimer(1);
  private final FakeSingleFileCluster cluster = new FakeSingleFileCluster(sim);
  private final RetryExecutor retry =
      new RetryExecutor(sim, Duration.ofSeconds(30), Duration.ofMinutes(10), false);
  private final List<Sent> sent = new ArrayList<>();
  private final Leases leases = new Leases();
  private final JournalFile journalFile = new RecoverableJournalFile();
  private Optional<Errno> refusal = Optional.empty();
  private boolean hasSpace = true;
  private boolean syncsWrites;

  private final StripedIo io =
      new StripedIo(ThrottledObjectIoFixtures.create(this::transfer, retry));
  private final MetadataRpcClient mrc =
      new MetadataRpcClient(cluster, retry, MetadataDurability.INTERVAL);
  private final WriteMemoryBudget memory = new WriteMemoryBudget(8 << 20, retry.limit(), sim);
  private final UncommittedWriteReplayer writeReplayer =
      new UncommittedWriteReplayer(io, memory, GatewayMailbox.NONE);
  private final FileFlusher flush =
      new FileFlusher(cluster, mrc, retry, io::isAlive, FlushSafetyRules.ALL, writeReplayer);
  private final DataWriteBack writeBack =
      new DataWriteBack(
          new OpenFileIo(
              mrc,
              io,
              retry,
              sim,
              writeReplayer,
              new QuotaVoucherClient(() -> false, mrc, sim, Optional.empty()),
              new ReplayGracePeriod(sim),
              new PendingTruncateCheck(cluster, mrc, retry),
              new LayoutGrowthClient(
                  new FileAllocationQueries(cluster, mrc),
                  sim,
                  () -> AsyncResultCombinators.ok(0L))),
          memory,
          leases,
          osd -> hasSpace,
          EnumSet.allOf(DataWriteBackSafetyRule.class));
  private final OpenInode open;

  WriteBackTest() {
    sim.stepsPerTimeAdvance = Integer.MAX_VALUE; // no message is late
    writeBack.useJournal(() -> Optional.of(journalFile), true);
    CompletionStage<Result<AttributesAndLayout>> described =
        mrc.ask(FILE.partition(), r -> new VolumeCommand.Describe(FILE.inode(), r));
    open = flush.opened(FILE, await(described).orThrow());
  }

  private static final class RecoverableJournalFile implements JournalFile {
    private final List<MemorySegment> slabs = new ArrayList<>();

    @Override
    public List<MemorySegment> existingSlabs() {
      return slabs;
    }

    @Override
    public Optional<MemorySegment> addSlab() {
      slabs.add(new VolatileJournalFile().addSlab().orElseThrow());
      return Optional.of(slabs.getLast());
    }

    @Override
    public void removeSlab() {
      slabs.removeLast();
    }

    @Override
    public void close(boolean isEmpty) {}
  }

  private static final class Leases implements WriteBackDelegationView {
    long generation = 1;
    boolean isExclusive = true;
    boolean isClaimed;
    boolean isUnpublished;

    @Override
    public long holderId() {
      return 1;
    }

    @Override
    public long leaseGeneration(long inode) {
      return generation;
    }

    @Override
    public long leaseNumber(long inode) {
      return generation;
    }

    @Override
    public long leaseRemainingNanos(long inode) {
      return LEASE.toNanos();
    }

    @Override
    public long soleWriterSince(long inode) {
      return 1;
    }

    @Override
    public boolean mayHaveSilentOpener(long inode) {
      return false;
    }

    @Override
    public boolean isExclusive(long inode) {
      return isExclusive;
    }

    @Override
    public boolean hasBufferedChanges(long inode) {
      return false;
    }

    @Override
    public boolean isClaimed(long inode) {
      return isClaimed;
    }

    @Override
    public boolean isUnpublished(long inode) {
      return isUnpublished;
    }

    @Override
    public boolean expectsDelegations() {
      return true;
    }
  }

  private CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment bytes, Duration timeout) {
    sent.add(new Sent(osd, request, timeout));
    return refusal.isPresent()
        ? CompletableFuture.completedFuture(Result.failed(refusal.get()))
        : cluster
            .transfer(osd, request, bytes, timeout)
            .thenApply(
                r ->
                    r.map(
                        t ->
                            syncsWrites && t instanceof ObjectIoResult.Transferred
                                ? new ObjectIoResult.Written(t.bytes(), t.incarnation(), 0, true)
                                : t));
  }

  private <T> T await(CompletionStage<T> stage) {
    while (!stage.toCompletableFuture().isDone()) {
      assertThat(sim.step()).isTrue();
    }
    return stage.toCompletableFuture().join();
  }

  private static MemorySegment bytes(int length, int value) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) value);
    return MemorySegment.ofArray(bytes);
  }

  private CompletableFuture<Result<Integer>> write(long offset, int length, int value) {
    return writeBack.write(open, offset, bytes(length, value)).toCompletableFuture();
  }

  private static Errno errno(Result<?> result) {
    return ((Result.Failed<?>) result).errno();
  }

  @Test
  void writesReturnAtOnceAndKeepAllOsdsOfTheStripeBusy() {
    for (int object = 0; object < 6; object++) {
      assertThat(write((long) object * OBJECT, OBJECT, 1)).isCompletedWithValue(Result.ok(OBJECT));
    }

    assertThat(sent).hasSize(6);
    assertThat(sent.stream().map(Sent::osd).distinct()).hasSize(3);
  }

  @Test
  void theReplayOfAJournalWaitsLongerForADistantOsd() {
    cluster.topology =
        new SiteTopology(
            "",
            ClusterPolicies.NONE,
            new SiteDistances(List.of(new SiteDistances.Pair("a", "b", 300_000))));
    assertThat(write(0, 100, 1)).isCompleted();
    WriteJournal.recover(journalFile)
        .entries()
        .forEach(entry -> entry.setState(WriteJournalEntry.State.UNPUBLISHED));
    WriteJournalRecovery recovery = new WriteJournalRecovery(FILE.volume(), writeBack);
    recovery.read(List.of(journalFile));

    var unused = recovery.sendProtected(FILE.inode(), Optional.empty());

    assertThat(sent).extracting(Sent::timeout).containsExactly(Duration.ofMillis(3_400));
  }

  @Test
  void aBufferedAppendIsSentOnlyWhenTheEarlierOneIsStored() {
    var first = new FileAppender(writeBack, open, bytes(OBJECT, 1), IdempotencyRecord.NONE);
    var later = new FileAppender(writeBack, open, bytes(OBJECT, 2), IdempotencyRecord.NONE);
    await(first.run(true)).orThrow();
    sent.clear();

    for (long object = 1; object <= 8; object++) {
      assertThat(later.run(true)).isCompletedWithValue(Result.ok(object * OBJECT));
    }

    assertThat(write(0, 1, 1)).as("a ninth extent").isNotDone();

    assertThat(sent).hasSize(1);
    sim.run();
    assertThat(cluster.byteAt(3L * OBJECT)).isEqualTo((byte) 2);
  }

  @Test
  void adjacentSmallWritesBecomeOneRequest() {
    for (int i = 0; i < 40; i++) {
      assertThat(write(i * 100L, 100, i + 1)).isCompleted();
    }

    sim.run();

    assertThat(sent).extracting(s -> s.request().lengthBytes()).containsExactly(4000);
    assertThat(cluster.byteAt(3999)).isEqualTo((byte) 40);
  }

  @Test
  void anOverwriteIsSentWhenTheEarlierWriteIsAcknowledged() {
    assertThat(write(0, OBJECT, 1)).isCompleted();
    assertThat(write(0, OBJECT, 2)).isCompleted();
    assertThat(sent).hasSize(1);

    sim.run();

    assertThat(cluster.byteAt(0)).isEqualTo((byte) 2);
  }

  @Test
  void aWriterWaitsWhileTheWindowOfItsOsdIsFull() {
    List<CompletableFuture<Result<Integer>>> writes = new ArrayList<>();
    for (int object = 0; object < 300; object++) {
      writes.add(write((long) object * OBJECT, OBJECT, 1));
    }
    assertThat(writes).filteredOn(CompletableFuture::isDone).hasSize(3 * 32);

    sim.run();

    assertThat(writes).allMatch(write -> write.join().equals(Result.ok(OBJECT)));
    assertThat(sent).hasSize(300);
  }

  @Test
  void aWriteWaitsForItsOsdIfOthersHaveTheFileOpenOrTheOsdIsNearlyFull() {
    leases.isExclusive = false;
    assertThat(write(0, 10, 1)).isNotDone();
    sim.run();

    leases.isExclusive = true;
    hasSpace = false;
    assertThat(write(10, 10, 1)).isNotDone();
  }

  @Test
  void theMrcLearnsNoSizeWhoseDataIsBuffered() {
    refusal = Optional.of(Errno.EBUSY);
    assertThat(write(0, OBJECT, 1)).isCompleted();

    await(flush.flush(open, FlushDurabilityLevel.REPORT));
    assertThat(cluster.size).isZero();

    refusal = Optional.empty();
    assertThat(await(flush.flush(open, FlushDurabilityLevel.FSYNC))).isEqualTo(OK);
    assertThat(cluster.size).isEqualTo(OBJECT);
    assertThat(cluster.durableAt(0)).isEqualTo((byte) 1);
  }

  @Test
  void theNextWriteReportsAnErrorOnce() {
    refusal = Optional.of(Errno.ENOSPC);
    assertThat(write(0, OBJECT, 1)).isCompletedWithValue(Result.ok(OBJECT));
    refusal = Optional.empty();

    assertThat(errno(await(write(OBJECT, 10, 1)))).isEqualTo(Errno.ENOSPC);
    assertThat(open.content().sizeBytes()).isZero();
    assertThat(await(write(0, 10, 1))).isEqualTo(Result.ok(10));
  }

  @Test
  void anFsyncTimesOutButTheDataSurvivesALongerOutage() {
    refusal = Optional.of(Errno.ETIMEDOUT);
    assertThat(write(0, OBJECT, 1)).isCompleted();

    assertThat(errno(await(flush.flush(open, FlushDurabilityLevel.FSYNC)))).isEqualTo(Errno.EIO);
    refusal = Optional.empty();

    assertThat(open.withWriteError(await(flush.flush(open, FlushDurabilityLevel.FSYNC))))
        .isEqualTo(OK);
    assertThat(cluster.durableAt(0)).isEqualTo((byte) 1);
  }

  @Test
  void theDeadlineOfAWriteLiesWithinTheLease() {
    assertThat(write(0, OBJECT, 1)).isCompleted();

    // A request may wait that long in the queue, and as long again at the OSD.
    assertThat(sent.getFirst().timeout().multipliedBy(2)).isLessThanOrEqualTo(LEASE);
  }

  @Test
  void afterALostLeaseTheWritesGoToAnUnchangedFile() {
    assertThat(write(0, 10, 1)).isCompleted();
    leases.generation++;

    assertThat(open.withWriteError(await(open.drain(WriteDrainReason.SYNC)))).isEqualTo(OK);
    assertThat(cluster.byteAt(0)).isEqualTo((byte) 1);
  }

  @Test
  void afterALostLeaseTheWritesWaitUntilOtherClientsHaveClosedTheFile() {
    cluster.hasOtherOpener = true;
    assertThat(write(0, 10, 1)).isCompleted();
    leases.generation++;

    assertThat(errno(await(open.drain(WriteDrainReason.SYNC)))).isEqualTo(Errno.EIO);
    assertThat(sent).isEmpty();

    cluster.hasOtherOpener = false;
    assertThat(open.withWriteError(await(open.drain(WriteDrainReason.SYNC)))).isEqualTo(OK);
    assertThat(cluster.byteAt(0)).isEqualTo((byte) 1);
  }

  @Test
  void afterALostLeaseTheWritesFailIfAnotherClientNeverCloses() {
    cluster.hasOtherOpener = true;
    assertThat(write(0, 10, 1)).isCompleted();
    leases.generation++;

    sim.run();

    assertThat(sent).isEmpty();
    assertThat(errno(open.withWriteError(await(open.drain(WriteDrainReason.SYNC)))))
        .isEqualTo(Errno.EIO);
    assertThat(await(write(0, 10, 2))).isEqualTo(Result.ok(10));
  }

  @Test
  void theNextProcessLearnsOfAWriteThatWasReportedButNotSynced() {
    VolumeFileSystem dead = cluster.client(retry, MetadataDurability.INTERVAL);
    long handle = await(dead.open(FakeSingleFileCluster.INODE, false)).orThrow().handle();
    await(dead.write(handle, 0, bytes(10, 1), false)).orThrow();
    await(dead.flush(handle)).orThrow();

    assertThat(dead.succession().orElseThrow().written(handle))
        .hasValueSatisfying(written -> assertThat(written.sizeBytes()).isEqualTo(10));
  }

  @Test
  void theNextProcessLearnsTheSizeWithoutDiscardedWrites() {
    List<Long> sizes = new ArrayList<>();
    writeBack.onRollback((inode, current) -> sizes.add(current.get().sizeBytes()));
    assertThat(write(0, 10, 1)).isCompleted();
    await(open.drain(WriteDrainReason.SYNC)).orThrow();
    refusal = Optional.of(Errno.ENOSPC);

    assertThat(write(10, 20, 2)).isCompleted();
    sim.run();

    assertThat(sizes).containsExactly(10L);
  }

  @Test
  void afterALostLeaseTheWritesOfAnotherClientStay() {
    refusal = Optional.of(Errno.ETIMEDOUT);
    assertThat(write(0, OBJECT, 1)).isCompleted();
    sim.advance(Duration.ofSeconds(4));
    VolumeFileSystem other = cluster.client(retry, MetadataDurability.ALWAYS);
    long handle = await(other.open(FakeSingleFileCluster.INODE, false)).orThrow().handle();
    await(other.write(handle, 0, bytes(10, 2), false)).orThrow();
    await(other.fsync(handle)).orThrow();
    leases.generation++;
    refusal = Optional.empty();

    assertThat(errno(open.withWriteError(await(flush.flush(open, FlushDurabilityLevel.FSYNC)))))
        .isEqualTo(Errno.EIO);
    assertThat(cluster.byteAt(0)).isEqualTo((byte) 2);
    assertThat(cluster.size).isEqualTo(10);
  }

  @Test
  void theCloseOfASmallNewFileDoesNotWaitForItsOsd() {
    leases.isUnpublished = true;
    leases.isClaimed = true;
    refusal = Optional.of(Errno.EBUSY);
    assertThat(write(0, 100, 1)).isCompleted();

    assertThat(await(flush.close(open))).isEqualTo(OK);
    assertThat(cluster.byteAt(0)).isZero();

    refusal = Optional.empty();
    assertThat(await(flush.afterClose(open))).isEqualTo(OK);
    assertThat(cluster.byteAt(0)).isEqualTo((byte) 1);
    assertThat(open.isClean()).isTrue();
  }

  @Test
  void theCloseOfAPublishedFileWaitsForItsOsdAndTheBacklogDoesNot() {
    leases.isClaimed = true;
    refusal = Optional.of(Errno.EBUSY);
    assertThat(write(0, 100, 1)).isCompleted();

    assertThat(errno(await(flush.close(open)))).isEqualTo(Errno.EIO);

    assertThat(cluster.size).isZero();
    assertThat(open.drain(WriteDrainReason.PUBLISH)).isCompletedWithValue(OK);
  }

  @ParameterizedTest
  @CsvSource({"ENOSPC, ENOSPC", "EIO, EIO", "ESTALE, EIO", "EAGAIN, EIO", "ETIMEDOUT, EIO"})
  void theBacklogWaitsUntilAClosedFileIsStored(Errno refused, Errno reported) {
    leases.isClaimed = true;
    leases.isUnpublished = true;
    refusal = Optional.of(refused);
    assertThat(write(0, 100, 1)).isCompleted();
    assertThat(await(flush.close(open))).isEqualTo(OK);
    leases.generation++;

    assertThat(errno(await(open.drain(WriteDrainReason.PUBLISH)))).isEqualTo(reported);
    sim.advance(Duration.ofDays(1));
    assertThat(errno(await(open.drain(WriteDrainReason.PUBLISH)))).isEqualTo(reported);

    refusal = Optional.empty();
    assertThat(await(open.drain(WriteDrainReason.PUBLISH))).isEqualTo(OK);
    assertThat(cluster.byteAt(99)).isEqualTo((byte) 1);
  }

  @Test
  void anFsyncReportsNoSizeBeforeItsData() {
    refusal = Optional.of(Errno.ENOSPC);
    assertThat(write(0, 100, 1)).isCompleted();

    assertThat(errno(open.withWriteError(await(flush.flush(open, FlushDurabilityLevel.FSYNC)))))
        .isEqualTo(Errno.ENOSPC);

    assertThat(cluster.size).isZero();
  }

  @Test
  void aSmallWriteCarriesTheSyncOfItsFsync() {
    syncsWrites = true;
    assertThat(write(0, 100, 1)).isCompleted();

    assertThat(await(flush.flush(open, FlushDurabilityLevel.FSYNC))).isEqualTo(OK);

    assertThat(sent)
        .extracting(s -> s.request() instanceof ObjectRequest.SyncedWrite)
        .containsExactly(true);
    assertThat(cluster.size).isEqualTo(100);
    assertThat(open.isClean()).isTrue();
  }

  @Test
  void anOsdThatIgnoresTheSyncOfAWriteGetsASeparateOne() {
    assertThat(write(0, 100, 1)).isCompleted();

    assertThat(await(flush.flush(open, FlushDurabilityLevel.FSYNC))).isEqualTo(OK);

    assertThat(cluster.durableAt(0)).isEqualTo((byte) 1);
  }

  @Test
  void theCloseOfALargeFileWaitsForItsOsds() {
    leases.isClaimed = true;
    assertThat(write(100_000, 100, 1)).isCompleted();

    assertThat(await(flush.close(open))).isEqualTo(OK);

    assertThat(cluster.byteAt(100_000)).isEqualTo((byte) 1);
  }
}

package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.osd.replica.ObjectRequestWithPayload;
import io.troupe.osd.replica.ReplicaEntity;
import io.troupe.osd.store.OsdDiskReserveGuard;
import io.troupe.osd.store.SimSegmentDisk;
import io.troupe.transport.ObjectResponder;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class SegmentReplicaEntityTest {
  private final ActorTestKit kit = ActorTestKit.create();
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final long RESERVE = 100 << 20;

  private final SimSegmentDisk disk = new SimSegmentDisk(1);
  private final LinkedBlockingQueue<Runnable> syncing = new LinkedBlockingQueue<>();
  private final LocalReplicaDisk copy = new LocalReplicaDisk(disk, 5);
  private final AtomicInteger uses = new AtomicInteger();
  private final TestProbe<Result<DataSyncReply>> first = kit.createTestProbe();
  private final TestProbe<Result<DataSyncReply>> second = kit.createTestProbe();

  private final ActorRef<ReplicaCommand> segment = spawn(1);

  private ActorRef<ReplicaCommand> spawn(int id) {
    return kit.spawn(
        SegmentReplicaEntity.create(
            copy,
            id,
            syncing::add,
            Runnable::run,
            new SegmentReplicaEntity.MemberCallbacks() {
              @Override
              public ReplicaStatusReport report() throws IOException {
                return ReplicaStatusReport.ofOldRelease(
                    ReplicaWatermark.of(copy, copy.incarnation()));
              }

              @Override
              public void recordActivity() {
                uses.incrementAndGet();
              }

              @Override
              public boolean acceptsRedirect(long load, int bytes) {
                return load > 0;
              }

              @Override
              public Result<ReplicaScrubResult> check(ReplicaCommand.CheckCopy request) {
                return Result.ok(ReplicaScrubResult.NONE);
              }
            },
            RESERVE,
            OsdDiskReserveGuard.Purpose.REPLICATION));
  }

  @AfterEach
  void stopKit() {
    kit.shutdownTestKit();
  }

  /** Completes with the incarnation under which a block was written. */
  private CompletableFuture<Long> write() {
    CompletableFuture<Long> by = new CompletableFuture<>();
    segment.tell(
        new ObjectRequestWithPayload(
            new ObjectRequest.Write(ObjectTarget.ofSegmentId(1, 1), new ObjectExtent(0, 0, 4096)),
            MemorySegment.ofArray(new byte[4096]),
            new ObjectResponder() {
              @Override
              public boolean begin() {
                return true;
              }

              @Override
              public void ok(MemorySegment bytes, long incarnation) {
                by.complete(incarnation);
              }

              @Override
              public void failed(Errno errno, String detail) {
                by.completeExceptionally(new AssertionError(detail));
              }
            }));
    return by;
  }

  /** Reads as a redirected client does. */
  private CompletableFuture<MemorySegment> read(long load) {
    return ask(
        segment,
        new ObjectRequest.Read(
            new ObjectTarget.Segment(1, 1),
            ObjectExtent.ofLength(4096),
            Optional.of(
                new ReadRedirectRequestFields(ReadRedirectRequestFields.Step.FETCHES, 1, load))),
        MemorySegment.NULL);
  }

  private static CompletableFuture<MemorySegment> ask(
      ActorRef<ReplicaCommand> entity, ObjectRequest request, MemorySegment payload) {
    CompletableFuture<MemorySegment> answer = new CompletableFuture<>();
    entity.tell(
        new ObjectRequestWithPayload(
            request,
            payload,
            new ObjectResponder() {
              @Override
              public boolean begin() {
                return true;
              }

              @Override
              public void ok(MemorySegment bytes, long incarnation) {
                answer.complete(MemorySegment.ofArray(bytes.toArray(ValueLayout.JAVA_BYTE)));
              }

              @Override
              public void failed(Errno errno, String detail) {
                answer.completeExceptionally(new FsException(errno, detail));
              }
            }));
    return answer;
  }

  private CompletableFuture<MemorySegment> askControlSegment(ObjectRequest.Kind kind, byte[] bytes)
      throws InterruptedException {
    var request =
        ObjectRequest.of(
            kind,
            ObjectTarget.ofSegmentId(1, SegmentReplicaEntity.CONTROL_SEGMENT),
            new ObjectExtent(0, 0, bytes.length));
    var answer =
        ask(spawn(SegmentReplicaEntity.CONTROL_SEGMENT), request, MemorySegment.ofArray(bytes));
    Objects.requireNonNull(syncing.poll(30, TimeUnit.SECONDS)).run();
    return answer;
  }

  private ReplicaWatermark state() throws Exception {
    MemorySegment block = askControlSegment(ObjectRequest.Kind.READ, new byte[4096]).get();
    return ReplicaWatermark.decode(block.asByteBuffer()).orElseThrow();
  }

  private CompletableFuture<MemorySegment> advanceWatermark(
      ReplicaWatermark seen, ReplicaWatermark next) throws Exception {
    ByteBuffer both = next.encode(seen.encode(ByteBuffer.allocate(2 * ReplicaWatermark.BYTES)));
    return askControlSegment(ObjectRequest.Kind.WRITE, both.array());
  }

  @Test
  void watermarkUpdateRequiresTheExpectedState() throws Exception {
    disk.setFreeBytes(RESERVE);
    ReplicaWatermark seen = state();
    ReplicaWatermark next = seen.withWatermark(8);

    assertThat(advanceWatermark(seen, next)).isCompleted();
    assertThat(advanceWatermark(seen, seen.withWatermark(10))).isCompletedExceptionally();
    assertThat(askControlSegment(ObjectRequest.Kind.WRITE, new byte[3])).isCompletedExceptionally();
    assertThat(state()).isEqualTo(next);

    copy.forgetAll();
    assertThat(advanceWatermark(next, next.withWatermark(10))).isCompletedExceptionally();
  }

  /** A segment may be deleted after a redirect, and the read must not recreate it. */
  @Test
  void readDoesNotCreateTheSegment() throws Exception {
    assertThat(read(1)).failsWithin(TIMEOUT);
    assertThat(disk.list()).isEmpty();

    assertThat(write().get(30, TimeUnit.SECONDS)).isEqualTo(5);
    assertThat(disk.list()).containsExactly(1);
    assertThat(read(1).get(30, TimeUnit.SECONDS).byteSize()).isEqualTo(4096);
    assertThat(read(0)).as("it has more to do than who sent him").failsWithin(TIMEOUT);
  }

  /** Otherwise the scrubber would regard the disk as idle. */
  @Test
  void readCountsAsDiskActivity() throws Exception {
    assertThat(write().get(30, TimeUnit.SECONDS)).isEqualTo(5);
    assertThat(read(1).get(30, TimeUnit.SECONDS).byteSize()).isEqualTo(4096);
    assertThat(uses).hasValue(2);
  }

  /** This node may have created the segment while it was master. */
  @Test
  void writesToASegmentCreatedAfterAFailedRead() throws Exception {
    assertThat(read(1)).failsWithin(TIMEOUT);
    disk.create(1).close();

    assertThat(write().get(30, TimeUnit.SECONDS)).isEqualTo(5);
  }

  private static void assertFailed(TestProbe<Result<DataSyncReply>> probe) {
    assertThat(probe.receiveMessage(TIMEOUT)).isInstanceOf(Result.Failed.class);
  }

  /** The node's logs need space, however large a replica grows. */
  @Test
  void writesDoNotUseTheReserve() throws Exception {
    disk.setFreeBytes(RESERVE);
    assertThat(write()).failsWithin(TIMEOUT);

    disk.setFreeBytes(2 * RESERVE);
    assertThat(write().get(30, TimeUnit.SECONDS)).isEqualTo(5);
  }

  /** Otherwise the segment's next entity would regard lost writes as synced. */
  @Test
  void stopWaitsForTheRunningSyncAndReportsItsFailure() throws Exception {
    assertThat(write().get(30, TimeUnit.SECONDS)).isEqualTo(5);
    segment.tell(new ReplicaCommand.Sync(false, first.getRef()));
    Runnable sync = syncing.poll(30, TimeUnit.SECONDS);
    assertThat(sync).isNotNull();

    segment.tell(new ReplicaEntity.Stop());
    first.expectNoMessage(Duration.ofMillis(60));
    disk.inject(SimSegmentDisk.Fault.IO_ERROR, 0);
    sync.run();

    assertThat(copy.incarnation()).isEqualTo(6);
    assertFailed(first);
    first.expectTerminated(segment, TIMEOUT);
  }

  @Test
  void retiredReplicaFailsPendingSyncs() throws Exception {
    assertThat(write().get(30, TimeUnit.SECONDS)).isEqualTo(5);
    segment.tell(new ReplicaCommand.Sync(false, first.getRef()));
    assertThat(syncing.poll(30, TimeUnit.SECONDS)).isNotNull();
    segment.tell(new ReplicaCommand.Sync(false, second.getRef()));
    second.expectNoMessage(Duration.ofMillis(60));

    copy.retire();
    segment.tell(new ReplicaCommand.Free(0, 4096, List.of()));

    assertFailed(first);
    assertFailed(second);
  }

  @Test
  void idleSegmentOfARetiredReplicaStopsAndSoFreesItsSpace() throws Exception {
    assertThat(write().get(30, TimeUnit.SECONDS)).isEqualTo(5);

    copy.retire();

    first.expectTerminated(segment, Duration.ofSeconds(30));
  }

  @Test
  void oneMessageFreesSeveralRanges() throws IOException {
    disk.create(2)
        .write(0, ByteBuffer.wrap("x".repeat(5 * 4096).getBytes(StandardCharsets.US_ASCII)));
    ActorRef<ReplicaCommand> other = spawn(2);
    long before = disk.allocatedBlocks();

    List<ReplicaCommand.Free> messages =
        ReplicaCommand.Free.of(
            List.of(
                new ByteRange(0, 4096), new ByteRange(4096, 4096), new ByteRange(4 * 4096, 4096)),
            2);
    assertThat(messages).hasSize(2);
    messages.forEach(other::tell);

    other.tell(new ReplicaCommand.SyncOf(new OsdId(new UUID(1, 1)), first.ref()));
    first.receiveMessage(TIMEOUT); // the refusal arrives after the frees have run
    assertThat(disk.allocatedBlocks()).isEqualTo(before - 3);
  }

  /** After EIO the master would skip this replica as faulty. */
  @Test
  void reportsEnospcIfTheDiskFillsAfterTheSpaceCheck() {
    assertThat(write()).succeedsWithin(TIMEOUT);
    disk.inject(SimSegmentDisk.Fault.NO_SPACE, 0);
    var request =
        new ObjectRequest.Write(ObjectTarget.ofSegmentId(1, 1), new ObjectExtent(0, 4096, 4096));

    assertThat(ask(segment, request, MemorySegment.ofArray(new byte[4096])))
        .failsWithin(TIMEOUT)
        .withThrowableThat()
        .withMessageContaining("ENOSPC");
  }

  @Test
  void listsTheLengthsOfFiles() throws Exception {
    disk.create(2).close();
    disk.create(3).write(0, ByteBuffer.allocate(8192));
    TestProbe<Result<ReplicaExtents>> reply = kit.createTestProbe();

    spawn(SegmentReplicaEntity.CONTROL_SEGMENT)
        .tell(new ReplicaCommand.FindExtents(0, reply.ref(), true, true));

    ReplicaExtents listed = reply.receiveMessage(TIMEOUT).orThrow();
    assertThat(listed.checked()).isTrue();
    assertThat(listed.extents())
        .extracting(ReplicaExtents.Extent::lengthBytes)
        .containsExactly(0, 8192);
  }
}

package io.troupe.gateway.io;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.transport.SmallIoBatchCodec;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class BatchingObjectIoTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 2));
  private static final OsdId OSD = new OsdId(new UUID(3, 4));
  private static final ObjectIoResult ALONE = new ObjectIoResult.Transferred(10, 99);

  private final List<ObjectRequest> frames = new ArrayList<>();
  private final List<CompletableFuture<Result<ObjectIoResult>>> results = new ArrayList<>();
  private Optional<Errno> batchFailure = Optional.empty();
  private boolean isSupported = true;
  private final BatchingObjectIo io =
      new BatchingObjectIo(this::serve, () -> isSupported, new SimTimer(1));

  /** Declines inode 13. */
  private CompletionStage<Result<ObjectIoResult>> serve(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
    frames.add(request);
    if (request.kind() != ObjectRequest.Kind.BATCH) {
      return CompletableFuture.completedFuture(Result.ok(ALONE));
    }
    if (batchFailure.isPresent()) {
      return CompletableFuture.completedFuture(Result.failed(batchFailure.get()));
    }
    MemorySegment reply =
        SmallIoBatchCodec.encodeReply(
            SmallIoBatchCodec.decode(request, memory).members().stream()
                .map(
                    m ->
                        Optional.of(SmallIoBatchCodec.MemberResult.written(1, 2))
                            .filter(memberResult -> m.request().file().inode() != 13))
                .toList());
    memory.copyFrom(reply);
    return CompletableFuture.completedFuture(
        Result.ok(new ObjectIoResult.Transferred((int) reply.byteSize(), 0)));
  }

  private static boolean isSynced(CompletableFuture<Result<ObjectIoResult>> write) {
    return write.resultNow().orThrow().isSynced();
  }

  private void write(long firstInode, int files) {
    for (long inode = firstInode; inode < firstInode + files; inode++) {
      ObjectRequest request =
          new ObjectRequest.Write(
              ObjectTarget.live(new FileId(VOLUME, inode), 0, 1), new ObjectExtent(0, 0, 10));
      results.add(
          io.transfer(OSD, request, MemorySegment.ofArray(new byte[10]), Duration.ofSeconds(1))
              .toCompletableFuture());
    }
  }

  @Test
  void aHundredWritesAreOneFrame() {
    BatchingObjectIo.together(() -> write(100, 100));

    assertThat(frames).hasSize(1);
    assertThat(results).hasSize(100).allMatch(BatchingObjectIoTest::isSynced);
  }

  @Test
  void moreThanFitIntoABatchGoInTheNextOne() {
    BatchingObjectIo.together(() -> write(100, SmallIoBatchCodec.MAX_MEMBERS + 1));

    assertThat(frames).hasSize(2);
    assertThat(results).allMatch(BatchingObjectIoTest::isSynced);
  }

  @Test
  void aLoneWriteIsSentAtOnce() {
    write(100, 1);

    assertThat(results.getFirst()).isCompletedWithValue(Result.ok(ALONE));
  }

  @Test
  void aDeclinedWriteIsSentAlone() {
    BatchingObjectIo.together(() -> write(12, 3));

    assertThat(frames).hasSize(2);
    assertThat(results.stream().map(BatchingObjectIoTest::isSynced))
        .containsExactly(true, false, true);
  }

  @Test
  void aSecondWriteToAFileFollowsItsBatch() {
    BatchingObjectIo.together(
        () -> {
          write(100, 2);
          write(100, 1);
        });

    assertThat(frames.stream().map(ObjectRequest::kind))
        .containsExactly(ObjectRequest.Kind.BATCH, ObjectRequest.Kind.WRITE);
    assertThat(results).allMatch(CompletableFuture::isDone);
  }

  @Test
  void anUnansweredBatchFailsEachWrite() {
    batchFailure = Optional.of(Errno.ETIMEDOUT);

    BatchingObjectIo.together(() -> write(100, 3));

    assertThat(frames).hasSize(1);
    assertThat(results).allMatch(r -> r.resultNow().equals(Result.failed(Errno.ETIMEDOUT)));
  }

  @Test
  void olderClustersGetNoBatches() {
    isSupported = false;

    BatchingObjectIo.together(() -> write(100, 3));

    assertThat(frames).hasSize(3).allMatch(r -> r.kind() == ObjectRequest.Kind.WRITE);
  }
}

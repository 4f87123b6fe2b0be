package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIoFixtures;
import io.troupe.gateway.io.Timer;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests for which OSDs writes are copied, and how the copies are replayed. */
final class UncommittedWriteReplayerTest {
  private static final OsdId OSD = new OsdId(new UUID(1, 1));
  private static final FileId FILE = new FileId(new VolumeId(new UUID(0, 1)), 9);
  private static final FileTime TIME = new FileTime(10, 0);
  private static final int LENGTH = 4096;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final Timer NONE =
      new Timer() {
        @Override
        public long nanos() {
          return 0;
        }

        @Override
        public void after(Duration delay, Runnable action) {
          throw new IllegalStateException("nobody has to wait");
        }
      };

  /** A single write fills more than half of this budget. */
  private final WriteMemoryBudget memory = new WriteMemoryBudget(LENGTH, TIMEOUT, NONE);

  /** The OSD's replies to replayed writes. */
  private Function<ObjectRequest, CompletableFuture<Result<ObjectIoResult>>> answers =
      request -> CompletableFuture.completedFuture(Result.failed(Errno.EIO, "none is there"));

  private final UncommittedWriteReplayer writeReplayer =
      new UncommittedWriteReplayer(
          new StripedIo(
              ThrottledObjectIoFixtures.create(
                  (osd, request, bytes, patience) -> answers.apply(request),
                  new RetryExecutor(NONE, TIMEOUT))),
          memory,
          GatewayMailbox.NONE);

  private final OpenInode open = open();

  private static OpenInode open() {
    return new OpenInode(
        FILE,
        new AttributesAndLayout(
            new Attributes(9, 0100644, 1, 0, 0, 0, 0, 0, TIME, TIME, TIME),
            Optional.of(
                new ReplicaLocationList(
                    1, List.of(new ReplicaLocation(new StripingPolicy(LENGTH, 1), List.of(OSD))))),
            Optional.empty()),
        new ClosedFileLossTracker(),
        new FakeFlushEnvironment(),
        FlushSafetyRules.ALL);
  }

  /** Returns whether the write was copied while it was in flight. */
  private boolean write(long rank) {
    return write(open, rank);
  }

  private boolean write(OpenInode open, long rank) {
    ObjectRequest request =
        new ObjectRequest.Write(ObjectTarget.live(FILE, 0, 1), new ObjectExtent(0, 0, LENGTH));
    Consumer<Result<ObjectIoResult>> answer =
        writeReplayer
            .writeObserver(open)
            .onSent(OSD, request, MemorySegment.ofArray(new byte[LENGTH]));
    boolean isCopied = memory.isHalfFull();
    answer.accept(Result.ok(new ObjectIoResult.Written(LENGTH, 7, rank, false)));
    return isCopied;
  }

  @Test
  void copiesNoWritesUntilTheOsdSupportsReplay() {
    assertThat(write(0)).isTrue();
    assertThat(memory.isHalfFull()).isFalse();
    assertThat(write(0)).isFalse();

    assertThat(write(5)).isFalse();
    assertThat(open.hasUncommittedWrites()).isFalse();
    assertThat(write(6)).isTrue();
    assertThat(open.hasUncommittedWrites()).isTrue();
  }

  private static CompletableFuture<Result<ObjectIoResult>> acceptReplay(ObjectRequest request) {
    long rank = 1000 + ((ObjectRequest.Replay) request).rewrite().order();
    return CompletableFuture.completedFuture(
        Result.ok(new ObjectIoResult.Written(LENGTH, 8, rank, false)));
  }

  @Test
  void permanentLossDoesNotStopOtherReplays() {
    for (int i = 1; i <= 200; i++) {
      write(i);
    }
    answers =
        request ->
            ((ObjectRequest.Replay) request).rewrite().order() == 1
                ? CompletableFuture.completedFuture(Result.failed(Errno.EEXIST, "it is taken"))
                : acceptReplay(request);

    assertThat(writeReplayer.replay(open, OSD, 8).toCompletableFuture().join())
        .isEqualTo(Result.failed(Errno.EEXIST, "it is taken"));
    assertThat(open.content().uncommitted().replayed()).isEqualTo(199);
    assertThat(open.content().uncommitted().needsReplay(OSD, 8)).isFalse();
  }

  @Test
  void reopenedFileDoesNotWaitForAnEarlierReplay() {
    write(1);
    answers = request -> new CompletableFuture<>();
    var unused = writeReplayer.replay(open, OSD, 8);
    OpenInode next = open();
    write(next, 2);
    answers = UncommittedWriteReplayerTest::acceptReplay;

    assertThat(writeReplayer.replay(next, OSD, 8).toCompletableFuture())
        .isCompletedWithValue(Result.ok(8L));
    assertThat(next.content().uncommitted().replayed()).isEqualTo(1);
  }

  @Test
  void replayDoesNotThrowAfterTheTimerStops() {
    answers = request -> new CompletableFuture<>();
    OpenInode next = open();
    for (int i = 1; i <= 64; i++) { // the last replays exceed the in-flight limit, and have to wait
      write(i);
      write(next, 100 + i);
    }
    var unused = writeReplayer.replay(open, OSD, 8);

    assertThatCode(() -> writeReplayer.replay(next, OSD, 8)).doesNotThrowAnyException();
  }

  @Test
  void aHoleFromACacheIsNoSignOfARestartedOsd() {
    write(1);

    assertThat(isCurrentAfterAHoleFrom(0)).as("a cache").isTrue();
    assertThat(isCurrentAfterAHoleFrom(7)).as("the OSD").isTrue();
    assertThat(isCurrentAfterAHoleFrom(8)).as("the restarted OSD").isFalse();
  }

  private boolean isCurrentAfterAHoleFrom(long incarnation) {
    UncommittedWriteReplayer.ReadObserver read = writeReplayer.readObserver(open);
    read.onSent(
            OSD,
            ObjectRequest.of(
                ObjectRequest.Kind.READ,
                ObjectTarget.live(FILE, 0, 1),
                new ObjectExtent(1, 0, LENGTH)),
            MemorySegment.NULL)
        .accept(
            Result.ok(
                new ObjectIoResult.Read(
                    LENGTH, incarnation, 0, incarnation != 0, OptionalInt.of(0))));
    return read.isCurrent();
  }
}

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
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ThrottledObjectIoTest {
  private static final OsdId OSD = new OsdId(new UUID(1, 1));
  private static final Result<ObjectIoResult> DONE =
      Result.ok(new ObjectIoResult.Transferred(1, 1));

  private final Queue<CompletableFuture<Result<ObjectIoResult>>> inFlight = new ArrayDeque<>();
  private final List<Runnable> timers = new ArrayList<>();
  private boolean repliesImmediately;
  private long nanos;
  private final ThrottledObjectIo io =
      ThrottledObjectIoFixtures.create(
          (osd, request, memory, retry) -> {
            CompletableFuture<Result<ObjectIoResult>> answer = new CompletableFuture<>();
            if (repliesImmediately) {
              answer.complete(DONE);
            } else {
              inFlight.add(answer);
            }
            return answer;
          },
          new RetryExecutor(
              new Timer() {
                @Override
                public long nanos() {
                  return nanos;
                }

                @Override
                public void after(Duration delay, Runnable action) {
                  timers.add(action);
                }
              },
              Duration.ofSeconds(5)));

  private CompletableFuture<Result<ObjectIoResult>> read(long inode) {
    FileId file = new FileId(new VolumeId(new UUID(0, 1)), inode);
    return io.transfer(
            OSD,
            ObjectRequest.of(
                ObjectRequest.Kind.READ, ObjectTarget.live(file, 0, 1), new ObjectExtent(0, 0, 1)),
            MemorySegment.ofArray(new byte[1]))
        .toCompletableFuture();
  }

  private List<CompletableFuture<Result<ObjectIoResult>>> reads(int n) {
    List<CompletableFuture<Result<ObjectIoResult>>> all = new ArrayList<>();
    for (int i = 0; i < n; i++) {
      all.add(read(1));
    }
    return all;
  }

  @Test
  void keepsOneFilesRequestsWithinTheBound() {
    var all = reads(ThrottledObjectIo.MAX_IN_FLIGHT + 10);
    assertThat(inFlight).hasSize(ThrottledObjectIo.MAX_IN_FLIGHT);
    var other = read(2);
    assertThat(inFlight).hasSize(ThrottledObjectIo.MAX_IN_FLIGHT + 1);

    while (!inFlight.isEmpty()) {
      inFlight.remove().complete(DONE);
    }

    assertThat(all).allSatisfy(r -> assertThat(r).isCompletedWithValue(DONE));
    assertThat(other).isCompletedWithValue(DONE);
    assertThat(io.active()).isZero();
  }

  @Test
  void immediateRepliesDrainALongQueueWithoutRecursion() {
    var all = reads(ThrottledObjectIo.MAX_IN_FLIGHT + ThrottledObjectIo.MAX_WAITING);
    assertThat(read(1).join())
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EIO));

    repliesImmediately = true;
    inFlight.remove().complete(DONE);

    assertThat(all.getLast()).isCompletedWithValue(DONE);
  }

  @Test
  void requestThatTimesOutInTheQueueIsNeverSent() {
    var all = reads(ThrottledObjectIo.MAX_IN_FLIGHT + 1);

    nanos = Duration.ofSeconds(5).toNanos();
    timers.forEach(Runnable::run);
    assertThat(all.getLast().join()).isInstanceOf(Result.Failed.class);
    while (!inFlight.isEmpty()) {
      inFlight.remove().complete(DONE);
    }

    assertThat(all.subList(0, ThrottledObjectIo.MAX_IN_FLIGHT))
        .allSatisfy(r -> assertThat(r).isCompletedWithValue(DONE));
    assertThat(io.active()).isZero();
  }

  @Test
  void aBusyOsdIsAskedAgain() {
    CompletableFuture<Result<ObjectIoResult>> answer = read(1);

    inFlight.remove().complete(Result.failed(Errno.EBUSY));
    assertThat(answer).isNotDone();
    timers.getFirst().run();
    inFlight.remove().complete(DONE);

    assertThat(answer).isCompletedWithValue(DONE);
  }

  @Test
  void unreachableOsdIsRetried() {
    CompletableFuture<Result<ObjectIoResult>> answer = read(1);

    inFlight.remove().complete(Result.failed(Errno.ETIMEDOUT, "offline"));
    assertThat(answer).isNotDone();
    timers.getFirst().run();
    inFlight.remove().complete(DONE);

    assertThat(answer).isCompletedWithValue(DONE);
  }
}

package io.troupe.gateway.opens;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.gateway.io.Timer;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SequentialReadAheadTest {
  private static final int READ = 128 << 10;
  private static final int SIZE = 12 * SequentialReadAhead.CHUNK_BYTES + 5000;

  /** A file whose reads take a fixed time, on a clock that runs only when the test waits. */
  private static final class DistantFile implements SequentialReadAhead.Files, Timer {
    final byte[] content = new byte[SIZE];
    final Deque<Runnable> replies = new ArrayDeque<>();
    final Deque<Runnable> timers = new ArrayDeque<>();
    Duration latency = Duration.ofMillis(50);
    Optional<Object> stamp = Optional.of(0);
    boolean failsChunks;
    int size = SIZE;
    long fetchedBytes;
    int roundTrips;
    long nanos;

    @Override
    public Optional<Object> stamp(long handle) {
      return stamp;
    }

    @Override
    public long sizeBytes(long handle) {
      return size;
    }

    @Override
    public CompletionStage<Result<Integer>> read(
        long handle, long offset, MemorySegment destination) {
      int length = Math.clamp(size - offset, 0, (int) destination.byteSize());
      fetchedBytes += length;
      boolean fails = failsChunks && length > READ;
      if (!fails && length > 0 && offset + length <= SIZE) {
        MemorySegment.copy(MemorySegment.ofArray(content), offset, destination, 0, length);
      }
      CompletableFuture<Result<Integer>> reply = new CompletableFuture<>();
      replies.add(
          () -> reply.complete(fails ? Result.failed(Errno.EIO, "bad sector") : Result.ok(length)));
      return reply;
    }

    void deliver() {
      roundTrips++;
      nanos += latency.toNanos();
      for (int n = replies.size(); n > 0; n--) {
        replies.remove().run();
      }
    }

    @Override
    public long nanos() {
      return nanos;
    }

    @Override
    public void after(Duration delay, Runnable action) {
      timers.add(action);
    }
  }

  private final DistantFile file = new DistantFile();
  private final SequentialReadAhead readAhead = new SequentialReadAhead(file, file, file);

  SequentialReadAheadTest() {
    new Random(1).nextBytes(file.content);
  }

  private void assertReads(int from, int to) {
    assertReads(1, from, to);
  }

  private void assertReads(long handle, int from, int to) {
    for (int offset = from; offset < to; offset += READ) {
      byte[] into = new byte[READ];
      CompletableFuture<Result<Integer>> read =
          readAhead.read(handle, offset, MemorySegment.ofArray(into)).toCompletableFuture();
      for (int i = 0; i < 2 && !read.isDone(); i++) {
        file.deliver();
      }
      int length = Math.min(READ, SIZE - offset);
      assertThat(read.resultNow().orThrow()).isEqualTo(length);
      assertThat(Arrays.mismatch(into, 0, length, file.content, offset, offset + length))
          .isNegative();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 4096})
  void aDistantFileTakesFewRoundTripsAndCrossesOnce(int start) {
    assertReads(start, SIZE);

    assertThat(file.roundTrips).isLessThan(SIZE / READ / 6);
    assertThat(file.fetchedBytes).isBetween((long) SIZE - start, (long) SIZE + READ);
  }

  @Test
  void largeReadsThatWaitForEachOtherDoNotMakeAFileDistant() {
    file.latency = Duration.ofMillis(20);
    int chunk = SequentialReadAhead.CHUNK_BYTES;
    for (int offset = 0; offset < 4 * chunk; offset += chunk) {
      var unused = readAhead.read(1, offset, MemorySegment.ofArray(new byte[chunk]));
    }
    file.deliver();

    assertReads(4 * chunk, 5 * chunk);

    assertThat(file.fetchedBytes).isEqualTo(5L * chunk);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFastRunIsTimedAgain(boolean staysSlow) {
    file.size = 4 * SequentialReadAhead.RETIME_BYTES;
    assertReads(0, 8 * READ);
    assertThat(file.fetchedBytes).isGreaterThan(8L * READ);

    file.latency = Duration.ofMillis(staysSlow ? 20 : 1);
    int end = file.size / 2;
    for (int offset = 8 * READ; offset < end; offset += READ) {
      if (!readAhead
          .read(1, offset, MemorySegment.ofArray(new byte[READ]))
          .toCompletableFuture()
          .isDone()) {
        file.deliver();
      }
    }

    assertThat(file.fetchedBytes > end).as("is still read ahead").isEqualTo(staysSlow);
  }

  @Test
  void aNearFileIsNotReadAhead() {
    file.latency = Duration.ofMillis(1);

    assertReads(0, 20 * READ);

    assertThat(file.fetchedBytes).isEqualTo(20 * READ);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void dataFromBeforeAChangeIsNotServed(boolean keepsDelegation) {
    assertReads(0, 20 * READ);

    new Random(2).nextBytes(file.content);
    file.stamp = keepsDelegation ? Optional.of(1) : Optional.empty();

    assertReads(20 * READ, SIZE);
  }

  @Test
  void aChangeWhileAReadWaitsForItsChunkIsSeen() {
    assertReads(0, 17 * READ);
    List<byte[]> buffers = new ArrayList<>();
    List<CompletableFuture<Result<Integer>>> reads = new ArrayList<>();
    for (int offset = 17 * READ; offset + READ <= SIZE; offset += READ) {
      buffers.add(new byte[READ]);
      reads.add(
          readAhead
              .read(1, offset, MemorySegment.ofArray(buffers.getLast()))
              .toCompletableFuture());
    }
    assertThat(reads.getLast()).isNotDone();

    Arrays.fill(file.content, (byte) 7);
    file.stamp = Optional.of(1);
    file.deliver();
    file.deliver();

    assertThat(reads.getLast()).isCompleted();
    assertThat(buffers.getLast()).containsOnly(7);
  }

  @Test
  void aFailedFetchIsRepeatedByTheRead() {
    file.failsChunks = true;

    assertReads(0, SIZE);
  }

  private boolean isReadAheadFor(long handle) {
    long before = file.fetchedBytes;
    assertReads(handle, 0, 4 * READ);
    return file.fetchedBytes - before > 4 * READ;
  }

  @Test
  void nearReadersDoNotDisplaceADistantOne() {
    file.latency = Duration.ofMillis(1);
    for (int handle = 0; handle < SequentialReadAhead.MAX_READERS; handle++) {
      assertThat(isReadAheadFor(handle)).isFalse();
    }

    file.latency = Duration.ofMillis(50);

    assertThat(isReadAheadFor(100)).isTrue();
  }

  @Test
  void furtherReadersWaitUntilOneClosesOrIsIdle() {
    for (int handle = 0; handle < SequentialReadAhead.MAX_READERS; handle++) {
      assertThat(isReadAheadFor(handle)).isTrue();
    }
    assertThat(isReadAheadFor(100)).isFalse();

    readAhead.release(0);
    assertThat(isReadAheadFor(101)).isTrue();
    assertThat(isReadAheadFor(102)).isFalse();

    file.timers.remove().run();
    file.timers.remove().run();
    assertThat(file.timers).isEmpty();
    assertThat(isReadAheadFor(103)).isTrue();
  }

  private void assertStreams(Object stream, int from, int to, int readBytes) {
    for (int offset = from; offset < to; offset += readBytes) {
      byte[] into = new byte[readBytes];
      var read =
          readAhead
              .readStream(1, stream, offset, MemorySegment.ofArray(into))
              .toCompletableFuture();
      for (int i = 0; i < 2 && !read.isDone(); i++) {
        file.deliver();
      }
      int length = Math.min(readBytes, SIZE - offset);
      assertThat(read.resultNow().orThrow()).isEqualTo(length);
      assertThat(Arrays.mismatch(into, 0, length, file.content, offset, offset + length))
          .isNegative();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {8192, 100_001, 1 << 20, 3_000_000})
  void aStreamOfANearFileTakesFewRoundTripsAndFetchesEachByteOnce(int readBytes) {
    file.latency = Duration.ZERO;

    assertStreams("a", 777, SIZE, readBytes);

    assertThat(file.roundTrips).isLessThanOrEqualTo(5 + (64 << 10) / readBytes);
    assertThat(file.fetchedBytes).isEqualTo(SIZE - 777);
  }

  @Test
  void aStreamThatReadsAHeaderFetchesNothingElse() {
    assertStreams("a", 0, 16_384, 8192);

    assertThat(file.fetchedBytes).isEqualTo(16_384);
  }

  @Test
  void aStreamSurvivesSkipsChangesAndFailedFetches() {
    assertStreams("a", 0, 10 * READ, READ);
    assertStreams("a", 13 * READ + 1, 20 * READ, READ);

    new Random(2).nextBytes(file.content);
    file.stamp = Optional.of(1);
    assertStreams("a", 20 * READ + 1, 30 * READ, READ);

    file.failsChunks = true;
    assertStreams("a", 50 * READ, SIZE, READ);
  }

  @Test
  void streamsShareOneBudgetAndReturnItWhenClosed() {
    int chunk = SequentialReadAhead.CHUNK_BYTES;
    int streams = SequentialReadAhead.STREAM_CHUNKS + 1;
    for (int stream = 0; stream < streams; stream++) {
      assertStreams(stream, 0, chunk, chunk / 2);
    }
    assertThat(file.fetchedBytes / chunk - streams).isEqualTo(SequentialReadAhead.STREAM_CHUNKS);

    readAhead.closeStream(1, 0);
    file.fetchedBytes = 0;
    assertStreams("late", 0, chunk, chunk / 2);

    assertThat(file.fetchedBytes).isEqualTo(2L * chunk);
  }
}

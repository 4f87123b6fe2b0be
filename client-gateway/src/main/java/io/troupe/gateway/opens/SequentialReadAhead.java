package io.troupe.gateway.opens;

import io.troupe.actors.errors.Result;
import io.troupe.gateway.io.Timer;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Decides how far to read ahead of a volume's sequential readers. Each reader has a {@link
 * ReadAheadWindow}, and each kind of reader has its own {@linkplain Files#stamp rule} for how long
 * the data is valid. Confined to the gateway actor.
 *
 * <ul>
 *   <li>A mount reads ahead only in distant files. The kernel reads only 128 KiB ahead for an
 *       ordinary user's mount, which would limit it to a few MB/s at 50 ms.
 *   <li>A Java stream has no kernel in front of it, so it reads ahead in near files too. The
 *       streams share one memory budget equally.
 * </ul>
 */
public final class SequentialReadAhead {
  static final int CHUNK_BYTES = ReadAheadWindow.CHUNK_BYTES;

  /** The streams' budget: 64 MiB, or less in a program with a small heap. */
  static final int STREAM_CHUNKS =
      Math.clamp(Runtime.getRuntime().maxMemory() / 16 / CHUNK_BYTES, 2, 64);

  /** A little more than the largest window of an object stream. */
  static final int MAX_CHUNKS_AHEAD = 8;

  /** Bounds a mount's memory to about 80 MiB. Further readers get no read-ahead. */
  static final int MAX_READERS = 8;

  /** Near and random readers are tracked too, but hold no data. */
  private static final int MAX_RUNS = 256;

  private static final int MIN_READ_BYTES = 64 << 10;

  /** A file is distant if this many reads in a row were slow, and none was fast. */
  private static final int SLOW_READS = 3;

  private static final long SLOW_NANOS = Duration.ofMillis(10).toNanos();

  /**
   * A cold connection makes a near file look distant. A run that has read this much within a second
   * is therefore timed once more.
   */
  static final int RETIME_BYTES = 64 << 20;

  private static final long RETIME_NANOS = Duration.ofSeconds(1).toNanos();
  private static final Duration IDLE = Duration.ofSeconds(5);

  /** The open files of a client. */
  public interface Files {
    /**
     * Returns a value that is unequal to all earlier ones after each change that the reader must
     * see; empty if such a change could go unnoticed.
     */
    Optional<Object> stamp(long handle);

    /** Returns 0 if the size is unknown. */
    long sizeBytes(long handle);

    CompletionStage<Result<Integer>> read(long handle, long offset, MemorySegment destination);
  }

  /** A mount's handle, or one of the streams of a handle. */
  private record Reader(long handle, Optional<Object> stream) {}

  /** A run of sequential reads with one stamp. */
  private static final class Run {
    final ReadAheadWindow window;
    long endOffset;
    long readBytes;
    long timedBytesInFlight;
    int slowReads;
    long periodStartNanos;
    long periodBytes;
    boolean isRetimed;
    boolean isNear;
    boolean sharesStreamBudget;

    /** Whether the run has read since the last sweep. */
    boolean isActive;

    Run(ReadAheadWindow window) {
      this.window = window;
    }

    boolean holdsData() {
      return window.chunkCount() > 0;
    }

    /** At most twice the run's length, so that a program that stops early wastes little. */
    int chunksAhead() {
      return (int) Math.min(MAX_CHUNKS_AHEAD, Math.ceilDiv(2 * readBytes, CHUNK_BYTES));
    }
  }

  private final Files mountFiles;
  private final Files streamFiles;
  private final Timer timer;
  private final Map<Reader, Run> runs = new HashMap<>();
  private boolean isSweepScheduled;

  /** Includes the fetches of closed streams, which occupy memory until they complete. */
  private int streamFetchesInFlight;

  public SequentialReadAhead(Files mountFiles, Files streamFiles, Timer timer) {
    this.mountFiles = mountFiles;
    this.streamFiles = streamFiles;
    this.timer = timer;
  }

  /** Reads for a mount: from the handle's window if possible, and otherwise from the file. */
  public CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    long length = destination.byteSize();
    // The kernel's concurrent reads may arrive out of order.
    Optional<Run> found =
        length < MIN_READ_BYTES || length > CHUNK_BYTES
            ? Optional.empty()
            : continueRun(new Reader(handle, Optional.empty()), offset, length, 4 * length);
    if (found.isEmpty() || found.get().isNear) {
      return mountFiles.read(handle, offset, destination);
    }
    Run run = found.get();
    retimeIfFast(run, length);
    run.window.dropBefore(offset - CHUNK_BYTES);
    var result =
        run.window
            .read(offset, destination)
            .orElseGet(() -> readTimed(run, handle, offset, destination));
    if (run.slowReads >= SLOW_READS
        && (run.holdsData()
            || runs.values().stream().filter(Run::holdsData).count() < MAX_READERS)) {
      run.window.fetch(Math.ceilDiv(run.endOffset, CHUNK_BYTES) * CHUNK_BYTES, run.chunksAhead());
    }
    return result;
  }

  /** Reads for a Java stream: from its window if possible, and otherwise from the file. */
  public CompletionStage<Result<Integer>> readStream(
      long handle, Object stream, long offset, MemorySegment destination) {
    long length = destination.byteSize();
    if (length > CHUNK_BYTES) {
      return readStream(handle, stream, offset, destination.asSlice(0, CHUNK_BYTES))
          .thenCombine(
              readStream(handle, stream, offset + CHUNK_BYTES, destination.asSlice(CHUNK_BYTES)),
              (head, rest) ->
                  head.equals(Result.ok(CHUNK_BYTES)) ? rest.map(n -> CHUNK_BYTES + n) : head);
    }
    // A short skip stays within the window.
    Optional<Run> found =
        continueRun(new Reader(handle, Optional.of(stream)), offset, length, CHUNK_BYTES);
    if (found.isEmpty()) {
      return streamFiles.read(handle, offset, destination);
    }
    Run run = found.get();
    var result =
        run.window
            .read(offset, destination)
            .orElseGet(() -> streamFiles.read(handle, offset, destination));
    run.window.dropBefore(run.endOffset);
    // Fetches would be wasted if the program reads only a header, or the file changes between
    // reads.
    if (run.readBytes > Math.max(length, MIN_READ_BYTES)
        && run.window.chunkCount() <= run.chunksAhead()) {
      fetchForStream(run);
    }
    return result;
  }

  private void fetchForStream(Run run) {
    run.sharesStreamBudget = true;
    int streams = 0;
    int held = 0;
    for (Run other : runs.values()) {
      if (other.sharesStreamBudget) {
        streams++;
        held += other.window.chunkCount();
      }
    }
    int free = STREAM_CHUNKS - Math.max(held, streamFetchesInFlight);
    int share = Math.clamp(STREAM_CHUNKS / Math.max(1, streams), 1, 1 + run.chunksAhead());
    for (var fetch :
        run.window.fetch(run.endOffset, Math.min(share, run.window.chunkCount() + free))) {
      streamFetchesInFlight++;
      var unused = fetch.thenRun(() -> streamFetchesInFlight--);
    }
  }

  /** Frees what was fetched for a handle and its streams. */
  public void release(long handle) {
    runs.keySet().removeIf(reader -> reader.handle == handle);
  }

  /** Frees what was fetched for a stream. */
  public void closeStream(long handle, Object stream) {
    runs.remove(new Reader(handle, Optional.of(stream)));
  }

  private Optional<Run> continueRun(Reader reader, long offset, long length, long maxGapBytes) {
    Files files = reader.stream.isPresent() ? streamFiles : mountFiles;
    long smallFileBytes = reader.stream.isPresent() ? MIN_READ_BYTES : CHUNK_BYTES;
    Optional<Object> stamp = files.stamp(reader.handle);
    long size = files.sizeBytes(reader.handle);
    Run run = runs.remove(reader);
    if (stamp.isEmpty()
        || offset < 0
        || offset >= size
        || size <= smallFileBytes
        || runs.size() >= MAX_RUNS) {
      return Optional.empty();
    }
    if (run == null
        || !run.window.isFor(stamp.get(), size)
        || Math.abs(offset - run.endOffset) > maxGapBytes) {
      run = new Run(new ReadAheadWindow(files, reader.handle, stamp.get(), size));
    }
    run.endOffset = Math.max(run.endOffset, offset + length);
    run.readBytes += length;
    run.isActive = true;
    runs.put(reader, run);
    scheduleSweep();
    return Optional.of(run);
  }

  private void retimeIfFast(Run run, long length) {
    long now = timer.nanos();
    if (run.periodBytes == 0 || now - run.periodStartNanos > RETIME_NANOS) {
      run.periodStartNanos = now;
      run.periodBytes = 0;
    }
    run.periodBytes += length;
    if (run.periodBytes >= RETIME_BYTES && !run.isRetimed) {
      run.isRetimed = true;
      run.slowReads = 0;
    }
  }

  private CompletionStage<Result<Integer>> readTimed(
      Run run, long handle, long offset, MemorySegment destination) {
    long start = timer.nanos();
    // On root's mounts the kernel asks for several MiB at once, and those reads wait for each
    // other.
    run.timedBytesInFlight += destination.byteSize();
    long slowNanos = SLOW_NANOS * Math.ceilDiv(run.timedBytesInFlight, CHUNK_BYTES);
    return mountFiles
        .read(handle, offset, destination)
        .thenApply(
            result -> {
              run.timedBytesInFlight -= destination.byteSize();
              if ((run.slowReads++ < SLOW_READS || !run.holdsData())
                  && result instanceof Result.Ok<Integer>
                  && timer.nanos() - start < slowNanos) {
                run.isNear = true;
                run.window.dropBefore(Long.MAX_VALUE);
              }
              return result;
            });
  }

  private void scheduleSweep() {
    if (!isSweepScheduled && !runs.isEmpty()) {
      isSweepScheduled = true;
      timer.after(
          IDLE,
          () -> {
            isSweepScheduled = false;
            runs.values().removeIf(run -> !run.isActive);
            runs.values().forEach(run -> run.isActive = false);
            scheduleSweep();
          });
    }
  }
}

package io.troupe.gateway.opens;

import io.troupe.actors.errors.Result;
import io.troupe.gateway.io.Timer;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads ahead of programs that read a distant file sequentially. The kernel reads only 128 KiB
 * ahead for an ordinary user's mount, which would limit it to a few MB/s at 50 ms. Data is served
 * only if the file has the same {@linkplain Files#stamp stamp} before the fetch and at the read,
 * which is the guarantee of the kernel's page cache. Confined to the gateway actor.
 */
public final class SequentialReadAhead {
  static final int CHUNK_BYTES = 1 << 20;

  /** A little more than the largest window of an object stream. */
  static final int MAX_CHUNKS_AHEAD = 8;

  /** Bounds the memory to about 80 MiB. Further readers get no read-ahead. */
  static final int MAX_READERS = 8;

  /** Near and random readers are tracked too, but hold no data. */
  private static final int MAX_RUNS = 256;

  private static final int MIN_READ_BYTES = 64 << 10;

  /** A file is distant if this many reads in a row were slow, and none was fast. */
  private static final int SLOW_READS = 3;

  private static final long SLOW_NANOS = Duration.ofMillis(10).toNanos();
  private static final Duration IDLE = Duration.ofSeconds(5);

  /** The open files of a client. */
  public interface Files {
    /**
     * Returns a value that is unequal to all earlier ones after each change of the file; empty if
     * the file may change unnoticed, or is being written.
     */
    Optional<Object> stamp(long handle);

    /** Returns 0 if the size is unknown. */
    long sizeBytes(long handle);

    CompletionStage<Result<Integer>> read(long handle, long offset, MemorySegment destination);
  }

  /** A run of sequential reads with one stamp. */
  private static final class Run {
    final Object stamp;
    final long sizeBytes;

    /** By chunk number. A chunk that could not be read is empty. */
    final NavigableMap<Long, CompletionStage<MemorySegment>> chunks = new TreeMap<>();

    long endOffset;
    long readBytes;
    long timedBytesInFlight;
    int slowReads;
    boolean isNear;

    Run(Object stamp, long sizeBytes) {
      this.stamp = stamp;
      this.sizeBytes = sizeBytes;
    }

    boolean holdsData() {
      return !chunks.isEmpty();
    }
  }

  private final Files files;
  private final Timer timer;
  private final Map<Long, Run> runs = new HashMap<>();
  private boolean isSweepScheduled;

  /** The handles that have read since the last sweep. */
  private final Set<Long> active = new HashSet<>();

  public SequentialReadAhead(Files files, Timer timer) {
    this.files = files;
    this.timer = timer;
  }

  /** Reads from the chunks that were fetched ahead if possible, and otherwise from the file. */
  public CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    long length = destination.byteSize();
    Optional<Run> found =
        offset < 0 || length < MIN_READ_BYTES || length > CHUNK_BYTES
            ? Optional.empty()
            : continueRun(handle, offset, length);
    if (found.isEmpty() || found.get().isNear) {
      return files.read(handle, offset, destination);
    }
    Run run = found.get();
    CompletionStage<MemorySegment> first = run.chunks.get(offset / CHUNK_BYTES);
    long end = Math.min(offset + length, run.sizeBytes);
    CompletionStage<MemorySegment> last = run.chunks.get((end - 1) / CHUNK_BYTES);
    CompletionStage<Result<Integer>> result =
        first == null || last == null
            ? readTimed(run, handle, offset, destination)
            : first.thenCompose(
                head ->
                    last.thenCompose(
                        tail -> {
                          if (head.byteSize() == 0
                              || tail.byteSize() == 0
                              || files.stamp(handle).filter(run.stamp::equals).isEmpty()) {
                            return files.read(handle, offset, destination);
                          }
                          long inHead =
                              Math.min(end - offset, head.byteSize() - offset % CHUNK_BYTES);
                          MemorySegment.copy(head, offset % CHUNK_BYTES, destination, 0, inHead);
                          MemorySegment.copy(tail, 0, destination, inHead, end - offset - inHead);
                          return CompletableFuture.completedFuture(Result.ok((int) (end - offset)));
                        }));
    if (run.slowReads >= SLOW_READS
        && (run.holdsData()
            || runs.values().stream().filter(Run::holdsData).count() < MAX_READERS)) {
      fetchAhead(run, handle);
    }
    return result;
  }

  /** Frees what was fetched for a handle. */
  public void release(long handle) {
    runs.remove(handle);
  }

  private Optional<Run> continueRun(long handle, long offset, long length) {
    Optional<Object> stamp = files.stamp(handle);
    long size = files.sizeBytes(handle);
    Run run = runs.remove(handle);
    if (stamp.isEmpty() || offset >= size || size <= CHUNK_BYTES || runs.size() >= MAX_RUNS) {
      return Optional.empty();
    }
    // The kernel's concurrent reads may arrive out of order.
    if (run == null
        || !run.stamp.equals(stamp.get())
        || Math.abs(offset - run.endOffset) > 4 * length) {
      run = new Run(stamp.get(), size);
    }
    run.endOffset = Math.max(run.endOffset, offset + length);
    run.readBytes += length;
    run.chunks.headMap(offset / CHUNK_BYTES - 1).clear();
    runs.put(handle, run);
    active.add(handle);
    scheduleSweep();
    return Optional.of(run);
  }

  private CompletionStage<Result<Integer>> readTimed(
      Run run, long handle, long offset, MemorySegment destination) {
    long start = timer.nanos();
    // On root's mounts the kernel asks for several MiB at once, and those reads wait for each
    // other.
    run.timedBytesInFlight += destination.byteSize();
    long slowNanos = SLOW_NANOS * Math.ceilDiv(run.timedBytesInFlight, CHUNK_BYTES);
    return files
        .read(handle, offset, destination)
        .thenApply(
            result -> {
              run.timedBytesInFlight -= destination.byteSize();
              run.slowReads++;
              run.isNear |= run.chunks.isEmpty() && timer.nanos() - start < slowNanos;
              return result;
            });
  }

  /**
   * Stays at most twice as far ahead as the run is long, so that a program that stops early wastes
   * little.
   */
  private void fetchAhead(Run run, long handle) {
    long size = run.sizeBytes;
    long first = Math.ceilDiv(run.endOffset, CHUNK_BYTES);
    long below =
        Math.min(
            Math.ceilDiv(size, CHUNK_BYTES),
            first + Math.min(MAX_CHUNKS_AHEAD, Math.ceilDiv(2 * run.readBytes, CHUNK_BYTES)));
    for (long chunk = first; chunk < below; chunk++) {
      if (!run.chunks.containsKey(chunk)) {
        MemorySegment data =
            MemorySegment.ofArray(
                new byte[(int) Math.min(CHUNK_BYTES, size - chunk * CHUNK_BYTES)]);
        run.chunks.put(
            chunk,
            files
                .read(handle, chunk * CHUNK_BYTES, data)
                .handle(
                    (result, failure) ->
                        result instanceof Result.Ok<Integer>(Integer bytes)
                                && bytes == data.byteSize()
                            ? data
                            : MemorySegment.NULL));
      }
    }
  }

  private void scheduleSweep() {
    if (!isSweepScheduled && !runs.isEmpty()) {
      isSweepScheduled = true;
      timer.after(
          IDLE,
          () -> {
            isSweepScheduled = false;
            runs.keySet().retainAll(active);
            active.clear();
            scheduleSweep();
          });
    }
  }
}

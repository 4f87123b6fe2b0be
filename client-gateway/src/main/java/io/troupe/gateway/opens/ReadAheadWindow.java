package io.troupe.gateway.opens;

import io.troupe.actors.errors.Result;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The chunks of a file that were fetched ahead of one reader. Data is served only if the file has
 * the same {@linkplain SequentialReadAhead.Files#stamp stamp} before the fetch and at the read.
 */
final class ReadAheadWindow {
  /** Chunks end at multiples of this size, like objects of the default size. */
  static final int CHUNK_BYTES = 1 << 20;

  /** The data is empty if the fetch has failed. */
  private record Chunk(long offset, CompletionStage<MemorySegment> data) {}

  private final SequentialReadAhead.Files files;
  private final long handle;
  private final Object stamp;
  private final long sizeBytes;

  /** By chunk number. */
  private final NavigableMap<Long, Chunk> chunks = new TreeMap<>();

  ReadAheadWindow(SequentialReadAhead.Files files, long handle, Object stamp, long sizeBytes) {
    this.files = files;
    this.handle = handle;
    this.stamp = stamp;
    this.sizeBytes = sizeBytes;
  }

  boolean isFor(Object currentStamp, long currentSizeBytes) {
    return stamp.equals(currentStamp) && sizeBytes == currentSizeBytes;
  }

  int chunkCount() {
    return chunks.size();
  }

  /** Serves a read of at most {@link #CHUNK_BYTES}; empty if the window does not cover it. */
  Optional<CompletionStage<Result<Integer>>> read(long offset, MemorySegment destination) {
    int length = (int) Math.min(destination.byteSize(), sizeBytes - offset);
    Chunk first = chunks.get(offset / CHUNK_BYTES);
    Chunk last = chunks.get((offset + length - 1) / CHUNK_BYTES);
    if (first == null || last == null || first.offset > offset) {
      return Optional.empty();
    }
    return Optional.of(
        first.data.thenCompose(
            head ->
                last.data.thenCompose(
                    tail -> {
                      if (head.byteSize() == 0
                          || tail.byteSize() == 0
                          || files.stamp(handle).filter(stamp::equals).isEmpty()) {
                        return files.read(handle, offset, destination);
                      }
                      long inHead = Math.min(length, first.offset + head.byteSize() - offset);
                      MemorySegment.copy(head, offset - first.offset, destination, 0, inHead);
                      MemorySegment.copy(tail, 0, destination, inHead, length - inHead);
                      return CompletableFuture.completedFuture(Result.ok(length));
                    })));
  }

  /** Frees the chunks that end at or before the offset. */
  void dropBefore(long offset) {
    chunks.headMap(offset / CHUNK_BYTES).clear();
  }

  /**
   * Fetches those of the next {@code count} chunks that are missing, and returns the new fetches.
   * If {@code from} lies within a chunk, the earlier chunks must have been dropped.
   */
  List<CompletionStage<?>> fetch(long from, int count) {
    List<CompletionStage<?>> fetches = new ArrayList<>();
    long offset = from;
    for (int i = 0; i < count && offset < sizeBytes; i++) {
      int length = (int) Math.min(CHUNK_BYTES - offset % CHUNK_BYTES, sizeBytes - offset);
      if (!chunks.containsKey(offset / CHUNK_BYTES)) {
        MemorySegment data = MemorySegment.ofArray(new byte[length]);
        CompletionStage<MemorySegment> fetch =
            files
                .read(handle, offset, data)
                .handle(
                    (result, failure) ->
                        Result.ok(length).equals(result) ? data : MemorySegment.NULL);
        chunks.put(offset / CHUNK_BYTES, new Chunk(offset, fetch));
        fetches.add(fetch);
      }
      offset += length;
    }
    return fetches;
  }
}

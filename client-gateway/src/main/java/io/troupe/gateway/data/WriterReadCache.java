package io.troupe.gateway.data;

import io.troupe.actors.errors.Result;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Keeps the pages that the exclusive writer of a file has read recently, and applies its buffered
 * writes to them. Linux drops its own pages when the mtime changes, so a database would otherwise
 * ask an OSD for its header after each commit. Confined to the gateway actor.
 */
final class WriterReadCache {
  private static final int PAGE_BYTES = 4096;
  private static final int MAX_READ_BYTES = 64 << 10;

  // Together these bound the cache to 8 MiB.
  private static final int MAX_FILES = 16;
  private static final int MAX_PAGES_PER_FILE = 128;

  /** Differs after every change of the data that is not a buffered write. */
  private record Stamp(long exclusiveSince, FileWriteState.Target target, long unbufferedChanges) {}

  private record CachedFile(Stamp stamp, SequencedMap<Long, MemorySegment> pages) {}

  private final ToLongFunction<OpenInode> exclusiveSince;
  private final SequencedMap<OpenInode, CachedFile> files = inAccessOrder();

  /** Takes {@link DataWriteBack#exclusiveSince}. */
  WriterReadCache(ToLongFunction<OpenInode> exclusiveSince) {
    this.exclusiveSince = exclusiveSince;
  }

  private static <K, V> SequencedMap<K, V> inAccessOrder() {
    return new LinkedHashMap<>(16, 0.75f, true);
  }

  private Stamp stamp(OpenInode open) {
    return new Stamp(
        exclusiveSince.applyAsLong(open),
        open.content().target(),
        open.content().unbufferedChanges());
  }

  CompletionStage<Result<Integer>> read(
      OpenInode open,
      long offset,
      MemorySegment destination,
      Supplier<CompletionStage<Result<Integer>>> fromOsds) {
    long length = Math.min(destination.byteSize(), open.content().sizeBytes() - offset);
    if (length <= 0
        || length > MAX_READ_BYTES
        || !open.isWritten()
        || !open.content().target().ready()
        || exclusiveSince.applyAsLong(open) == 0) {
      return fromOsds.get();
    }
    Stamp stamp = stamp(open);
    CachedFile file = files.get(open);
    if (file != null && file.stamp.equals(stamp) && copyOut(file, offset, length, destination)) {
      return CompletableFuture.completedFuture(Result.ok((int) length));
    }
    long writes = open.content().writesDone();
    return fromOsds
        .get()
        .thenApply(
            result -> {
              if (result instanceof Result.Ok<Integer>(Integer read)
                  && writes == open.content().writesDone()
                  && stamp.equals(stamp(open))) {
                store(open, stamp, offset, destination.asSlice(0, read));
              }
              return result;
            });
  }

  /** Returns false if a page is missing. */
  private static boolean copyOut(CachedFile file, long offset, long length, MemorySegment to) {
    for (long number = offset / PAGE_BYTES; number * PAGE_BYTES < offset + length; number++) {
      MemorySegment page = file.pages.get(number);
      if (page == null) {
        return false;
      }
      copyOverlap(page, number * PAGE_BYTES, to.asSlice(0, length), offset);
    }
    return true;
  }

  private void store(OpenInode open, Stamp stamp, long offset, MemorySegment data) {
    CachedFile file = files.get(open);
    if (file == null || !file.stamp.equals(stamp)) {
      file = new CachedFile(stamp, inAccessOrder());
      put(files, open, file, MAX_FILES);
    }
    long end = (offset + data.byteSize()) / PAGE_BYTES;
    for (long number = Math.ceilDiv(offset, PAGE_BYTES); number < end; number++) {
      byte[] page =
          data.asSlice(number * PAGE_BYTES - offset, PAGE_BYTES).toArray(ValueLayout.JAVA_BYTE);
      put(file.pages, number, MemorySegment.ofArray(page), MAX_PAGES_PER_FILE);
    }
  }

  private static <K, V> void put(SequencedMap<K, V> map, K key, V value, int maxEntries) {
    map.put(key, value);
    if (map.size() > maxEntries) {
      map.pollFirstEntry();
    }
  }

  /** Applies a buffered write. */
  void written(OpenInode open, long offset, MemorySegment data) {
    CachedFile file = files.get(open);
    if (file == null) {
      return;
    }
    long end = offset + data.byteSize();
    for (long number = offset / PAGE_BYTES; number * PAGE_BYTES < end; number++) {
      MemorySegment page = file.pages.get(number);
      if (page != null) {
        copyOverlap(data, offset, page, number * PAGE_BYTES);
      }
    }
  }

  /** Copies the bytes that two ranges of the file have in common. */
  private static void copyOverlap(
      MemorySegment from, long fromOffset, MemorySegment to, long toOffset) {
    long begin = Math.max(fromOffset, toOffset);
    long end = Math.min(fromOffset + from.byteSize(), toOffset + to.byteSize());
    MemorySegment.copy(from, begin - fromOffset, to, begin - toOffset, end - begin);
  }

  void dropClosedFiles() {
    files.keySet().removeIf(open -> open.releasedAt().isPresent());
  }
}

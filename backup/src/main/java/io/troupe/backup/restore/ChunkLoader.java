package io.troupe.backup.restore;

import io.troupe.backup.TaskGroup;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.PackRange;
import io.troupe.backup.repository.Repository;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * Collects the chunks of many files, reads them from the packs in large ranges, and writes them
 * concurrently. Only one thread may call it.
 */
final class ChunkLoader implements AutoCloseable {
  private static final int MAX_BATCH_CHUNKS = 4096;
  private static final long MAX_BATCH_BYTES = 64 << 20;
  private static final int MAX_READS = 2;
  private static final int MAX_QUEUED_BATCHES = 4;
  private static final int SMALL_FILES_PER_BATCH = 128;

  /** The budget of the writes: this many small files, or one ninth as many whole chunks. */
  private static final int MAX_WRITES = 128;

  private static final int BYTES_PER_WEIGHT = 128 << 10;

  private record Chunk(RestoredFile file, long number, BlobRef blob) {}

  private final Repository repository;
  private final TaskGroup reads = new TaskGroup(MAX_READS);
  private final TaskGroup writes = new TaskGroup(MAX_WRITES);

  /**
   * Small files are written one after the other. A buffered change takes no round trip, whereas
   * concurrent changes keep the client from getting the delegations that write-back needs.
   */
  private final ExecutorService smallFileThread =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("restore-small-files").factory());

  private final TaskGroup smallFiles = new TaskGroup(MAX_QUEUED_BATCHES, smallFileThread);
  private final List<Chunk> batch = new ArrayList<>();
  private long batchBytes;

  ChunkLoader(Repository repository) {
    this.repository = repository;
  }

  /** Writes a chunk of a file in the background. */
  void add(RestoredFile file, CatalogItem chunk) {
    BlobRef blob = chunk.asChunk();
    file.expectChunk();
    batch.add(new Chunk(file, chunk.key().position(), blob));
    batchBytes += blob.storedBytes();
    if (batch.size() >= MAX_BATCH_CHUNKS || batchBytes >= MAX_BATCH_BYTES) {
      startBatch();
    }
  }

  /** Completes a file in the background, after the chunks that were added. */
  void finish(RestoredFile file) {
    if (file.endOfChunks()) {
      (file.isBufferable() ? smallFiles : writes).start(1, file::complete);
    }
  }

  /** Runs another change of the volume in the background. */
  void start(Runnable change) {
    writes.start(1, change);
  }

  private void startBatch() {
    for (PackRange.Group<Chunk> group : PackRange.group(batch, Chunk::blob)) {
      reads.start(1, () -> load(group));
    }
    batch.clear();
    batchBytes = 0;
  }

  private void load(PackRange.Group<Chunk> group) {
    Optional<PackRange> range = unlessDamaged(() -> group.read(repository));
    List<Runnable> small = new ArrayList<>();
    for (Chunk chunk : group.items()) {
      if (chunk.file().isBufferable()) {
        Optional<byte[]> content = contentOf(chunk, range);
        small.add(() -> chunk.file().accept(chunk.number(), content));
        if (small.size() == SMALL_FILES_PER_BATCH) {
          queue(small);
        }
      } else {
        writes.start(
            1 + chunk.blob().contentBytes() / BYTES_PER_WEIGHT,
            () -> chunk.file().accept(chunk.number(), contentOf(chunk, range)));
      }
    }
    queue(small);
  }

  private static Optional<byte[]> contentOf(Chunk chunk, Optional<PackRange> range) {
    return range.flatMap(read -> unlessDamaged(() -> read.content(chunk.blob())));
  }

  private static <T> Optional<T> unlessDamaged(Supplier<T> read) {
    try {
      return Optional.of(read.get());
    } catch (DamagedFileException e) {
      return Optional.empty();
    }
  }

  /** Reads chunks without writing them, and returns whether all are intact. */
  boolean areIntact(Iterator<CatalogItem> chunks) {
    while (chunks.hasNext()) {
      BlobRef blob = chunks.next().asChunk();
      if (unlessDamaged(() -> repository.read(blob)).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  private void queue(List<Runnable> small) {
    List<Runnable> tasks = List.copyOf(small);
    small.clear();
    if (!tasks.isEmpty()) {
      smallFiles.start(1, () -> tasks.forEach(Runnable::run));
    }
  }

  /** Waits until all files and changes are complete. */
  void awaitAll() {
    startBatch();
    reads.awaitAll();
    writes.awaitAll();
    smallFiles.awaitAll();
  }

  @Override
  public void close() {
    reads.close();
    writes.close();
    smallFiles.close();
    smallFileThread.shutdown();
  }
}

package io.troupe.backup.restore;

import io.troupe.backup.TaskGroup;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.PackRange;
import io.troupe.backup.repository.Repository;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Collects the chunks of many files, reads them from the packs in large ranges, and writes them
 * concurrently. Only one thread may call it.
 */
final class ChunkLoader implements AutoCloseable {
  private static final int MAX_BATCH_CHUNKS = 4096;
  private static final long MAX_BATCH_BYTES = 64 << 20;
  private static final int MAX_READS = 3;

  /** The budget of the writes: this many small files, or one ninth as many whole chunks. */
  private static final int MAX_WRITES = 128;

  private static final int BYTES_PER_WEIGHT = 128 << 10;

  private record Chunk(RestoredFile file, long number, BlobRef blob) {}

  private final Repository repository;
  private final TaskGroup reads = new TaskGroup(MAX_READS);
  private final TaskGroup writes = new TaskGroup(MAX_WRITES);
  private final List<Chunk> batch = new ArrayList<>();
  private long batchBytes;

  ChunkLoader(Repository repository) {
    this.repository = repository;
  }

  /** Restores a file in the background. */
  void add(RestoredFile file, Iterator<CatalogItem> chunks) {
    while (chunks.hasNext()) {
      CatalogItem item = chunks.next();
      BlobRef blob = item.asChunk();
      file.expectChunk();
      batch.add(new Chunk(file, item.key().position(), blob));
      batchBytes += blob.storedBytes();
      if (batch.size() >= MAX_BATCH_CHUNKS || batchBytes >= MAX_BATCH_BYTES) {
        startBatch();
      }
    }
    if (file.endOfChunks()) {
      start(file::complete);
    }
  }

  /** Runs another change of the volume in the background. */
  void start(Runnable change) {
    writes.start(1, change);
  }

  private void startBatch() {
    for (PackRange.Group<Chunk> group : PackRange.group(batch, Chunk::blob)) {
      reads.start(
          1,
          () -> {
            PackRange range = group.read(repository);
            for (Chunk chunk : group.items()) {
              writes.start(
                  1 + chunk.blob().contentBytes() / BYTES_PER_WEIGHT,
                  () -> chunk.file().write(chunk.number(), range.content(chunk.blob())));
            }
          });
    }
    batch.clear();
    batchBytes = 0;
  }

  /** Waits until all files and changes are complete. */
  void awaitAll() {
    startBatch();
    reads.awaitAll();
    writes.awaitAll();
  }

  @Override
  public void close() {
    reads.close();
    writes.close();
  }
}

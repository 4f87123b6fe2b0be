package io.troupe.backup.mount;

import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.Repository;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;

/** Reads chunks in the background, and keeps the recently used ones. Thread-safe. */
final class ChunkCache {
  private static final int MAX_CHUNKS = 64;
  private final Repository repository;
  private final SequencedMap<BlobRef, CompletableFuture<byte[]>> chunks =
      new LinkedHashMap<>(MAX_CHUNKS, 0.75f, true);

  ChunkCache(Repository repository) {
    this.repository = repository;
  }

  synchronized CompletableFuture<byte[]> read(BlobRef blob) {
    CompletableFuture<byte[]> content = chunks.get(blob);
    if (content == null || content.isCompletedExceptionally()) {
      content =
          CompletableFuture.supplyAsync(() -> repository.read(blob), Thread::startVirtualThread);
      chunks.put(blob, content);
      if (chunks.size() > MAX_CHUNKS) {
        chunks.pollFirstEntry();
      }
    }
    return content;
  }
}

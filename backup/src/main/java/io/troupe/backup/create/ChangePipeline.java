package io.troupe.backup.create;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.troupe.actors.errors.FsException;
import io.troupe.backup.Futures;
import io.troupe.backup.catalog.CatalogEditor;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.CatalogKey;
import io.troupe.backup.repository.BlobCodec;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.ContentHash;
import io.troupe.backup.repository.PackWriter;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;

/**
 * Applies changes to the catalog in the order in which they were added, while the chunks of later
 * changes are read, hashed and compressed on other threads. Adding a change blocks while the window
 * is full. Not thread-safe.
 */
final class ChangePipeline implements AutoCloseable {
  private static final long MAX_WINDOW_BYTES = 24 << 20;
  private static final int MAX_WINDOW_CHANGES = 4096;
  private static final byte[] ZEROS = new byte[CatalogKey.CHUNK_BYTES];

  /**
   * A change that the calling thread applies once it is ready. {@code request} makes sure that its
   * content is being read.
   */
  private record Pending(int bytes, Runnable request, CompletableFuture<Runnable> change) {}

  private final BlobCodec codec;
  private final PackWriter packs;
  private final CatalogEditor editor;
  private final CatalogKey start;
  private final Runnable afterChange;
  private final ExecutorService workers =
      Executors.newFixedThreadPool(
          Runtime.getRuntime().availableProcessors(),
          Thread.ofPlatform().daemon().name("backup-encoder-", 0).factory());
  private final Deque<Pending> window = new ArrayDeque<>();
  private long windowBytes;

  /**
   * Creates a pipeline that ignores the changes before {@code start}, which an earlier run has
   * applied.
   */
  ChangePipeline(
      BlobCodec codec,
      PackWriter packs,
      CatalogEditor editor,
      CatalogKey start,
      Runnable afterChange) {
    this.codec = codec;
    this.packs = packs;
    this.editor = editor;
    this.start = start;
    this.afterChange = afterChange;
  }

  void put(CatalogItem item) {
    if (!item.key().isBefore(start)) {
      add(new Pending(item.value().length, () -> {}, completedFuture(() -> editor.put(item))));
    }
  }

  void delete(CatalogKey from, CatalogKey to) {
    if (start.isBefore(to)) {
      add(
          new Pending(
              0,
              () -> {},
              completedFuture(() -> editor.delete(from.isBefore(start) ? start : from, to))));
    }
  }

  /**
   * Stores a chunk, unless it is a hole or equals the previous backup's.
   *
   * @param request is called before the pipeline waits for the content
   * @param recover is called if the read has failed. It returns the content, or empty to mark the
   *     chunk as unreadable, or throws
   */
  void putChunk(
      CatalogKey key,
      int length,
      CompletionStage<byte[]> content,
      Runnable request,
      Function<FsException, Optional<byte[]>> recover,
      Optional<BlobRef> previous) {
    add(
        new Pending(
            length,
            request,
            content
                .thenApplyAsync(bytes -> encode(key, bytes, previous), workers)
                .exceptionally(
                    failure -> {
                      if (!(failure.getCause() instanceof FsException cause)) {
                        throw new CompletionException(failure.getCause());
                      }
                      return () ->
                          recover
                              .apply(cause)
                              .ifPresentOrElse(
                                  bytes -> encode(key, bytes, previous).run(),
                                  () ->
                                      editor.put(
                                          new CatalogItem(
                                              key, BlobRef.unreadable(length).toBytes())));
                    })
                .toCompletableFuture()));
  }

  private Runnable encode(CatalogKey key, byte[] content, Optional<BlobRef> previous) {
    int length = content.length;
    if (Arrays.equals(content, 0, length, ZEROS, 0, length)) {
      return () -> editor.delete(key, key.next());
    }
    ContentHash hash = ContentHash.of(content);
    if (previous.isPresent() && previous.get().hash().equals(hash)) {
      return () -> editor.put(new CatalogItem(key, previous.get().toBytes()));
    }
    byte[] stored = codec.encode(content);
    return () -> editor.put(new CatalogItem(key, packs.addStored(stored, length, hash).toBytes()));
  }

  private void add(Pending pending) {
    window.add(pending);
    windowBytes += pending.bytes();
    while (windowBytes > MAX_WINDOW_BYTES || window.size() > MAX_WINDOW_CHANGES) {
      applyOldest();
    }
  }

  private void applyOldest() {
    Pending oldest = window.remove();
    windowBytes -= oldest.bytes();
    oldest.request().run();
    Futures.join(oldest.change()).run();
    afterChange.run();
  }

  /** Applies all remaining changes. */
  void drain() {
    while (!window.isEmpty()) {
      applyOldest();
    }
  }

  @Override
  public void close() {
    workers.shutdownNow();
  }
}

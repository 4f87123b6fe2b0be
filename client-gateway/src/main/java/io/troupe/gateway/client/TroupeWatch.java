package io.troupe.gateway.client;

import io.troupe.gateway.watch.DirectoryTreeWatcher;
import io.troupe.gateway.watch.FileChange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * A stream of all clients' changes below a directory. Each change is delivered once, when it is on
 * disk, and in order within its partition. Thread-safe.
 *
 * <p>Each change has a cursor. An application that stores the last processed cursor can resume
 * after its own or the cluster's restart, within a week and 250,000 changes per partition.
 */
public final class TroupeWatch implements AutoCloseable {
  private final ExecutorService thread;
  private final DirectoryTreeWatcher watch;
  private volatile String cursor;
  private volatile boolean closed;

  private TroupeWatch(ExecutorService thread, DirectoryTreeWatcher watch) {
    this.thread = thread;
    this.watch = watch;
    this.cursor = watch.cursor();
  }

  static CompletionStage<TroupeWatch> begin(Supplier<DirectoryTreeWatcher> watch) {
    ExecutorService thread =
        Executors.newSingleThreadExecutor(Thread.ofVirtual().name("troupe-watch").factory());
    return CompletableFuture.supplyAsync(() -> new TroupeWatch(thread, watch.get()), thread)
        .whenCompleteAsync(
            (begun, failure) -> {
              if (failure != null) {
                thread.shutdown();
              }
            });
  }

  /** Returns the position after all changes that {@link #next} has returned or skipped. */
  public String cursor() {
    return cursor;
  }

  /**
   * Returns the next changes as soon as there are any, or an empty list once the watch is closed.
   * Fails with EIO if no MRC replies, and with ENOENT if the directory is gone. A failure closes
   * the watch; a new one can resume from the {@link #cursor}.
   */
  public CompletionStage<List<FileChange>> next() {
    return nextExact()
        .thenApply(all -> new ArrayList<>(all.stream().map(FileChange::withValidPaths).toList()));
  }

  /**
   * As {@link #next}, but paths keep the bytes that are not UTF-8, as unpaired surrogates. {@link
   * io.troupe.actors.fs.FileNameTextEncoding#encode} returns the bytes of such a path.
   */
  public synchronized CompletionStage<List<FileChange>> nextExact() {
    return closed
        ? CompletableFuture.completedFuture(List.of())
        : CompletableFuture.supplyAsync(this::await, thread)
            .whenCompleteAsync(
                (changes, failure) -> {
                  if (failure != null) {
                    close();
                  }
                });
  }

  private List<FileChange> await() {
    try {
      List<FileChange> changes = List.of();
      while (changes.isEmpty() && !closed) {
        changes = watch.next();
        cursor = watch.cursor();
      }
      return changes;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    thread.shutdown();
  }
}

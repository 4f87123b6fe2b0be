package io.troupe.gateway.client;

import io.troupe.gateway.watch.FileChange;
import io.troupe.gateway.watch.TreeWatch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * What anybody changes below a directory: each change once, when it is on the disk, those of one
 * partition in their order. Thread-safe.
 *
 * <p>Each change has a cursor. Who stores that of the last one that it has dealt with goes on
 * behind it after a restart, of its own or of the cluster, within a week and 250,000 changes of a
 * partition.
 */
public final class TroupeWatch implements AutoCloseable {
  private final ExecutorService thread;
  private final TreeWatch watch;
  private volatile String cursor;
  private volatile boolean closed;

  private TroupeWatch(ExecutorService thread, TreeWatch watch) {
    this.thread = thread;
    this.watch = watch;
    this.cursor = watch.cursor();
  }

  static CompletionStage<TroupeWatch> begin(Supplier<TreeWatch> watch) {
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

  /** Behind all that {@link #next} has told, or passed over. */
  public String cursor() {
    return cursor;
  }

  /**
   * The next changes, as soon as there are any; none when it is closed. After a failure, EIO where
   * no MRC answers or ENOENT where the directory is gone, it is closed: another one goes on from
   * the {@link #cursor}.
   */
  public CompletionStage<List<FileChange>> next() {
    return nextExact()
        .thenApply(all -> new ArrayList<>(all.stream().map(FileChange::withValidPaths).toList()));
  }

  /**
   * As {@link #next}, but paths keep the bytes that are not UTF-8, as unpaired surrogates. {@link
   * io.troupe.actors.fs.NameText#encode} returns the bytes of such a path.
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

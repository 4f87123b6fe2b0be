package io.troupe.node.cli.tree;

import java.util.List;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Runs blocking tasks that start further tasks. The newest runs first, so that the waiting ones
 * grow with the width of single directories, and not with that of the tree.
 */
final class DirectoryTasks {
  /** Enough to keep several partitions busy across a network. */
  private static final int THREADS = 16;

  private final BlockingDeque<Runnable> waiting = new LinkedBlockingDeque<>();
  private final AtomicLong unfinished = new AtomicLong();
  private final CompletableFuture<Boolean> finished = new CompletableFuture<>();

  void add(Runnable task) {
    unfinished.incrementAndGet();
    waiting.addFirst(task);
  }

  /** Runs the task and all that it adds, and rethrows the first failure. Call it once. */
  void run(Runnable first) {
    add(first);
    List<Thread> threads =
        Stream.generate(() -> Thread.ofPlatform().daemon().name("walk").start(this::work))
            .limit(THREADS)
            .toList();
    try {
      finished.join();
    } finally {
      threads.forEach(Thread::interrupt);
    }
  }

  private void work() {
    try {
      while (!finished.isDone()) {
        waiting.takeFirst().run();
        if (unfinished.decrementAndGet() == 0) {
          finished.complete(true);
        }
      }
    } catch (InterruptedException | RuntimeException | Error e) {
      finished.completeExceptionally(e);
    }
  }

  /** Waits without a timeout, because each request has its own. */
  static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}

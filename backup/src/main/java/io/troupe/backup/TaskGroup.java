package io.troupe.backup;

import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks in the background, within a budget. After a task has failed, all further calls throw
 * that failure. Thread-safe.
 */
public final class TaskGroup implements AutoCloseable {
  private final int capacity;
  private final Semaphore free;
  private final Executor executor;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  /** Creates a group of virtual threads, whose tasks have at most this total weight. */
  public TaskGroup(int capacity) {
    this(capacity, Thread::startVirtualThread);
  }

  /** Creates a group whose queued and running tasks have at most this total weight. */
  public TaskGroup(int capacity, Executor executor) {
    this.capacity = capacity;
    this.free = new Semaphore(capacity, true);
    this.executor = executor;
  }

  /** Starts a task, after waiting until its weight fits into the budget. */
  public void start(int weight, Runnable task) {
    int permits = Math.clamp(weight, 1, capacity);
    rethrowFailure();
    free.acquireUninterruptibly(permits);
    executor.execute(
        () -> {
          try {
            task.run();
          } catch (RuntimeException | Error e) {
            failure.compareAndSet(null, e);
          } finally {
            free.release(permits);
          }
        });
  }

  /** Waits for all started tasks, and throws the first failure. */
  public void awaitAll() {
    close();
    rethrowFailure();
  }

  private void rethrowFailure() {
    Throwable first = failure.get();
    if (first instanceof RuntimeException e) {
      throw e;
    }
    if (first instanceof Error e) {
      throw e;
    }
  }

  /** Waits for all started tasks, and ignores their failures. */
  @Override
  public void close() {
    free.acquireUninterruptibly(capacity);
    free.release(capacity);
  }
}

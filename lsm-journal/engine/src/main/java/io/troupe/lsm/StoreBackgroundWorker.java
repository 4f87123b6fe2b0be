package io.troupe.lsm;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * A thread that does one kind of background work whenever it is signalled, and sleeps otherwise.
 */
final class StoreBackgroundWorker {

  private static final long NO_SPACE_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  interface Task {
    LsmEngine.StepResult run() throws IOException;
  }

  private final Task task;
  private final Runnable progress;
  private final Consumer<IOException> failed;
  private final Thread thread;
  private volatile boolean signalled;
  private volatile boolean stopped;

  /**
   * Creates a worker.
   *
   * @param progress called after each step
   * @param failed receives the error that stopped the worker
   */
  StoreBackgroundWorker(String name, Task task, Runnable progress, Consumer<IOException> failed) {
    this.task = task;
    this.progress = progress;
    this.failed = failed;
    this.thread = new Thread(this::run, name);
    this.thread.setDaemon(true);
    this.thread.setUncaughtExceptionHandler(
        (t, e) ->
            failed.accept(new IOException("background thread " + name + " terminated: " + e, e)));
  }

  void start() {
    thread.start();
  }

  void signal() {
    signalled = true;
    LockSupport.unpark(thread);
  }

  /** Asks the worker to stop after its current step. */
  void stop() {
    stopped = true;
    LockSupport.unpark(thread);
  }

  Thread thread() {
    return thread;
  }

  static void joinUninterruptibly(Thread ending) {
    boolean interrupted = false;
    while (ending.isAlive()) {
      try {
        ending.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      while (!stopped) {
        signalled = false;
        LsmEngine.StepResult step = task.run();
        progress.run();
        if (step == LsmEngine.StepResult.MORE || signalled || stopped) {
          continue;
        }
        if (step == LsmEngine.StepResult.NO_SPACE) {
          LockSupport.parkNanos(this, NO_SPACE_RETRY_NANOS);
        } else {
          LockSupport.park(this);
        }
      }
    } catch (IOException e) {
      failed.accept(e);
      progress.run();
    } catch (StoreException e) {
      if (e.kind() != StoreException.Kind.CLOSED) {
        throw e;
      }
    }
  }
}

package io.troupe.osd.store;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** Runs a task on a thread of the store, or on the caller's thread if the store is closed. */
record CallerRunsFallbackExecutor(Executor thread) implements Executor {
  @Override
  public void execute(Runnable task) {
    try {
      thread.execute(task);
    } catch (RejectedExecutionException e) {
      task.run();
    }
  }
}

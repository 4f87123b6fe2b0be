package io.troupe.osd.store;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** A thread of the store for what has to end though that is closed: then the caller does it. */
record EvenWhenClosed(Executor thread) implements Executor {
  @Override
  public void execute(Runnable task) {
    try {
      thread.execute(task);
    } catch (RejectedExecutionException e) {
      task.run();
    }
  }
}

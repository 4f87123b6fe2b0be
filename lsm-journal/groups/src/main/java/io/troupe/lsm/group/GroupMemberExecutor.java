package io.troupe.lsm.group;

import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs tasks on a group member's single thread, and blocking reads off it. Tasks for a stopped
 * member are dropped.
 */
final class GroupMemberExecutor {

  private final Executor self;
  private final Executor reader;
  private final Consumer<Throwable> failed;
  private boolean stopped;

  /**
   * Wraps the member's executors.
   *
   * @param self runs tasks on the member's thread, asynchronously and in order
   * @param reader runs blocking tasks
   * @param failed receives the first failure, on the member's thread
   */
  GroupMemberExecutor(Executor self, Executor reader, Consumer<Throwable> failed) {
    this.self = self;
    this.reader = reader;
    this.failed = failed;
  }

  boolean isStopped() {
    return stopped;
  }

  void stop() {
    stopped = true;
  }

  /** Reports a fatal failure of the member. */
  void fail(Throwable why) {
    if (!stopped) {
      failed.accept(why);
    }
  }

  /**
   * Runs a task and stops the member if it throws, since later steps would depend on the unfinished
   * work.
   */
  void guarded(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  /** Queues a task for the member's thread. */
  void post(Runnable task) {
    self.execute(
        () -> {
          if (!stopped) {
            guarded(task);
          }
        });
  }

  /** Runs blocking work on the reader executor, and its callback on the member's thread. */
  <T> void read(Supplier<T> work, Consumer<T> then) {
    reader.execute(
        () -> {
          T result;
          try {
            result = work.get();
          } catch (RuntimeException e) {
            post(() -> fail(e)); // stop the member rather than the reader thread
            return;
          }
          post(() -> then.accept(result));
        });
  }

  /** Closes a source on the reader executor, since a read may be in progress. */
  void close(SnapshotChunkReader source) {
    reader.execute(source::close);
  }
}

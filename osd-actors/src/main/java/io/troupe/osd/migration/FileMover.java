package io.troupe.osd.migration;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.time.Backoff;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Runs the migrations of one round of a drain or of balancing, several at a time. */
final class FileMover implements AutoCloseable {
  /** Even a small file needs several sequential commits. */
  static final int MAX_CONCURRENT_FILES = 16;

  static final Backoff POLL_BACKOFF = Backoff.ofMillis(20, 500);

  /** One minute without progress on a file. Other files must not wait behind a stuck target. */
  static final int MAX_IDLE_POLLS = 120;

  static final Set<Errno> TRANSIENT_ERRORS =
      Set.of(Errno.EAGAIN, Errno.EBUSY, Errno.ETIMEDOUT, Errno.ESTALE);

  /** Outlasts an MRC failover; a delay of a few seconds is harmless. */
  private static final int MAX_REFUSALS = 20;

  /** Asks a File entity to start or continue a migration, and returns its progress. */
  interface Request {
    Result<ReplicasStatus> send() throws InterruptedException;
  }

  private final Semaphore free = new Semaphore(MAX_CONCURRENT_FILES);
  private final int maxIdlePolls;
  private final BooleanSupplier isWanted;

  FileMover(int maxIdlePolls, BooleanSupplier isWanted) {
    this.maxIdlePolls = maxIdlePolls;
    this.isWanted = isWanted;
  }

  /**
   * Starts a migration as soon as few enough are running.
   *
   * @param onEnd runs on another thread. It receives false if the file had nothing to move
   */
  void start(Request request, Consumer<Result<Boolean>> onEnd) throws InterruptedException {
    free.acquire();
    Thread ignored =
        Thread.ofVirtual()
            .start(
                () -> {
                  try {
                    onEnd.accept(poll(request));
                  } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                  } finally {
                    free.release();
                  }
                });
  }

  void awaitAll() {
    free.acquireUninterruptibly(MAX_CONCURRENT_FILES);
    free.release(MAX_CONCURRENT_FILES);
  }

  @Override
  public void close() {
    awaitAll();
  }

  /** Polls a migration for as long as it makes progress. */
  private Result<Boolean> poll(Request request) throws InterruptedException {
    Backoff pause = POLL_BACKOFF;
    int refusals = 0;
    int idlePolls = 0;
    long copiedBytes = 0;
    boolean hasStarted = false;
    while (isWanted.getAsBoolean()) {
      switch (request.send()) {
        case Result.Ok<ReplicasStatus>(ReplicasStatus s) when s.isDone() -> {
          return Result.ok(hasStarted || s.copiedBytes() > 0);
        }
        case Result.Ok<ReplicasStatus>(ReplicasStatus s) -> {
          hasStarted = true;
          refusals = 0;
          idlePolls = s.copiedBytes() == copiedBytes ? idlePolls + 1 : 0;
          copiedBytes = s.copiedBytes();
          if (idlePolls > maxIdlePolls) {
            return Result.failed(
                Errno.ETIMEDOUT, "the migration to the target OSD makes no progress");
          }
        }
        case Result.Failed<ReplicasStatus> f when f.errno() == Errno.ENOENT -> {
          return Result.ok(false); // the file was deleted meanwhile
        }
        case Result.Failed<ReplicasStatus> f -> {
          if (!TRANSIENT_ERRORS.contains(f.errno()) || ++refusals > MAX_REFUSALS) {
            return f.as();
          }
        }
      }
      Thread.sleep(pause.delay());
      pause = pause.next();
    }
    return Result.failed(Errno.EAGAIN, "the OSD has stopped moving files");
  }
}

package io.troupe.bench.faults;

import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A workload that makes sequential calls in a directory of a mount, and records the acknowledged
 * results for verification.
 */
abstract class SelfVerifyingMountWorkload {
  private static final int MAX_REPORTED_FAILURES = 5;
  private static final Duration RETRY_DELAY = Duration.ofMillis(50);

  /** An evicted mount reports its writes late, so verification retries for this long. */
  private static final long VERIFY_RETRY_SECONDS = 10;

  /** The working directory, on the workload's own mount. */
  final Path root;

  private final Duration thinkTime;

  /** Held during a call. Fair, so that the verifier is not starved. */
  private final ReentrantLock callLock = new ReentrantLock(true);

  private volatile long succeeded = System.nanoTime();
  private final AtomicInteger calls = new AtomicInteger();
  private volatile boolean mountMayFail;
  private volatile boolean stopped;

  private final Object statsLock = new Object();
  private long longest;
  private Object slowest = "";
  private int failed;
  private final List<String> failures = new ArrayList<>();

  /** A system call, or several that belong together. */
  interface Call {
    void run() throws IOException;
  }

  /**
   * Creates a workload without starting it.
   *
   * @param thinkTime the pause between calls
   */
  SelfVerifyingMountWorkload(Path root, Duration thinkTime) {
    this.root = root;
    this.thinkTime = thinkTime;
  }

  /** Starts the thread, which runs until {@link #stop}. */
  final void begin() {
    Thread.ofPlatform().daemon().name("application").start(this::work);
  }

  /** Makes the next call. */
  abstract void step();

  /**
   * Whether each call is a plain system call, so that its pauses are attributable to the cluster.
   */
  boolean measuresPauses() {
    return true;
  }

  /** Discards the open files of a dead mount, which stay invalid after a remount. */
  abstract void reopen();

  /**
   * Compares the actual state with the expected state.
   *
   * @param mountedRoot the working directory on one of the mounts
   * @throws DataMismatchException with all differences
   */
  abstract void compare(Path mountedRoot) throws IOException;

  /** Stops after the current call. */
  void stop() {
    stopped = true;
  }

  final boolean hasStopped() {
    return stopped;
  }

  /** Selects the mounts through which to verify. */
  List<Path> mountsToVerify(List<Path> mounts) {
    return mounts;
  }

  /** Sets whether the mount is expected to die, in which case failed calls are not errors. */
  void expectMountFailure(boolean mayFail) {
    if (mountMayFail) {
      callLock.lock();
      try {
        reopen();
      } finally {
        callLock.unlock();
      }
    }
    mountMayFail = mayFail;
  }

  int calls() {
    return calls.get();
  }

  /** The time since the last successful call. */
  double waitedSeconds() {
    return (System.nanoTime() - succeeded) / 1e9;
  }

  /** Returns and resets the longest time without a successful call. */
  double takeLongestPauseSeconds() {
    synchronized (statsLock) {
      long now = Math.max(longest, System.nanoTime() - succeeded);
      longest = 0;
      return now / 1e9;
    }
  }

  /** Returns and resets the number of unexpected failures. */
  int failed() {
    synchronized (statsLock) {
      int n = failed;
      failed = 0;
      return n;
    }
  }

  /** Returns and clears the messages of the first few failures. */
  List<String> failures() {
    synchronized (statsLock) {
      List<String> reported = List.copyOf(failures);
      failures.clear();
      return reported;
    }
  }

  /**
   * Waits for another call to succeed.
   *
   * @throws DataMismatchException if none does in time
   */
  void awaitProgress(long seconds) throws InterruptedException {
    awaitProgress(calls.get(), seconds);
  }

  /** Waits for a new call to succeed after the given call count. */
  void awaitProgress(int before, long seconds) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (calls.get() <= before + 1) { // one call may already have been in flight
      if (System.nanoTime() > end) {
        throw new DataMismatchException(root + ": no call has succeeded for " + seconds + " s");
      }
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }

  private void work() {
    while (!stopped) {
      callLock.lock();
      try {
        step();
      } catch (DataMismatchException e) {
        failed(String.valueOf(e.getMessage()));
      } finally {
        callLock.unlock();
      }
      sleep(thinkTime);
    }
  }

  /** Closes a file after a failure, which the close may report again. */
  static void closeAfter(IOException failure, FileChannel file) {
    try {
      file.close();
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  /**
   * Makes one call.
   *
   * @param what describes the call in messages
   * @param onUnknownOutcome runs if the call fails, when it may have partly taken effect
   */
  final void attempt(Object what, Call call, Runnable onSuccess, Runnable onUnknownOutcome) {
    try {
      call.run();
      onSuccess.run();
      calls.incrementAndGet();
      succeeded(what);
    } catch (IOException e) {
      onUnknownOutcome.run();
      if (mountMayFail) {
        awaitMount();
        reopen();
      } else {
        failed(what + " " + e);
      }
    }
  }

  /** Describes the call that ended the longest pause. */
  String slowest() {
    synchronized (statsLock) {
      return root + " " + slowest;
    }
  }

  private void succeeded(Object what) {
    synchronized (statsLock) {
      long now = System.nanoTime();
      slowest = now - succeeded > longest ? what : slowest;
      longest = Math.max(longest, now - succeeded);
      succeeded = now;
    }
  }

  private void failed(String what) {
    synchronized (statsLock) {
      failed++;
      if (failures.size() < MAX_REPORTED_FAILURES) {
        failures.add(
            "%s after %.1f s: %s".formatted(root, (System.nanoTime() - succeeded) / 1e9, what));
      }
    }
    sleep(RETRY_DELAY); // avoid a tight loop of failures
  }

  private void awaitMount() {
    while (mountMayFail && !stopped && !Files.isDirectory(root)) {
      sleep(RETRY_DELAY);
    }
  }

  private static void sleep(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Waits for the current call, and starts no other until {@link #resume}.
   *
   * @throws DataMismatchException if the call does not return in time
   */
  void pause(long seconds) throws InterruptedException {
    if (!callLock.tryLock(seconds, TimeUnit.SECONDS)) {
      throw new DataMismatchException(root + ": a call has not returned for " + seconds + " s");
    }
  }

  /** Resumes the workload. Must be called by the thread that paused it. */
  void resume() {
    synchronized (statsLock) {
      succeeded = System.nanoTime();
    }
    callLock.unlock();
  }

  /**
   * Verifies the state through a mount while the workload is paused.
   *
   * @throws DataMismatchException if a difference persists
   */
  void verify(Path mount) throws IOException, InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(VERIFY_RETRY_SECONDS);
    while (true) {
      try {
        compare(mount.resolve(root.getFileName()));
        return;
      } catch (DataMismatchException e) {
        if (System.nanoTime() > end) {
          throw e;
        }
        TimeUnit.MILLISECONDS.sleep(200);
      }
    }
  }
}

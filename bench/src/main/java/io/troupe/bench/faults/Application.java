package io.troupe.bench.faults;

import io.troupe.bench.report.WrongResult;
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
abstract class Application {
  private static final int MOST_TOLD = 5;
  private static final Duration SOON = Duration.ofMillis(50);

  /** An evicted mount reports its writes late, so verification retries for this long. */
  private static final long LATE_SECONDS = 10;

  /** The working directory, on the workload's own mount. */
  final Path root;

  private final Duration thinks;

  /** Held during a call. Fair, so that the verifier is not starved. */
  private final ReentrantLock turn = new ReentrantLock(true);

  private volatile long succeeded = System.nanoTime();
  private final AtomicInteger calls = new AtomicInteger();
  private volatile boolean mountMayGo;
  private volatile boolean ends;

  private final Object figures = new Object();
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
   * @param thinks the pause between calls
   */
  Application(Path root, Duration thinks) {
    this.root = root;
    this.thinks = thinks;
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
  boolean isQuick() {
    return true;
  }

  /** Discards the open files of a dead mount, which stay invalid after a remount. */
  abstract void reopen();

  /**
   * Compares the actual state with the expected state.
   *
   * @param through the working directory on one of the mounts
   * @throws WrongResult with all differences
   */
  abstract void compare(Path through) throws IOException;

  /** Stops after the current call. */
  void stop() {
    ends = true;
  }

  final boolean hasStopped() {
    return ends;
  }

  /** Selects the mounts through which to verify. */
  List<Path> comparedThrough(List<Path> mounts) {
    return mounts;
  }

  /** Sets whether the mount is expected to die, in which case failed calls are not errors. */
  void expectEndOfMount(boolean mayGo) {
    if (mountMayGo) {
      turn.lock();
      try {
        reopen();
      } finally {
        turn.unlock();
      }
    }
    mountMayGo = mayGo;
  }

  int calls() {
    return calls.get();
  }

  /** The time since the last successful call. */
  double waitedSeconds() {
    return (System.nanoTime() - succeeded) / 1e9;
  }

  /** Returns and resets the longest time without a successful call. */
  double longestSeconds() {
    synchronized (figures) {
      long now = Math.max(longest, System.nanoTime() - succeeded);
      longest = 0;
      return now / 1e9;
    }
  }

  /** Returns and resets the number of unexpected failures. */
  int failed() {
    synchronized (figures) {
      int n = failed;
      failed = 0;
      return n;
    }
  }

  /** Returns and clears the messages of the first few failures. */
  List<String> failures() {
    synchronized (figures) {
      List<String> told = List.copyOf(failures);
      failures.clear();
      return told;
    }
  }

  /**
   * Waits for another call to succeed.
   *
   * @throws WrongResult if none does in time
   */
  void awaitProgress(long seconds) throws InterruptedException {
    awaitProgress(calls.get(), seconds);
  }

  /** Waits for a new call to succeed after the given call count. */
  void awaitProgress(int before, long seconds) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (calls.get() <= before + 1) { // one call may already have been in flight
      if (System.nanoTime() > end) {
        throw new WrongResult(root + ": no call has succeeded for " + seconds + " s");
      }
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }

  private void work() {
    while (!ends) {
      turn.lock();
      try {
        step();
      } catch (WrongResult e) {
        failed(String.valueOf(e.getMessage()));
      } finally {
        turn.unlock();
      }
      sleep(thinks);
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
   * @param doubtful runs if the call fails, when it may have partly taken effect
   */
  final void attempt(Object what, Call call, Runnable noted, Runnable doubtful) {
    try {
      call.run();
      noted.run();
      calls.incrementAndGet();
      succeeded(what);
    } catch (IOException e) {
      doubtful.run();
      if (mountMayGo) {
        awaitMount();
        reopen();
      } else {
        failed(what + " " + e);
      }
    }
  }

  /** Describes the call that ended the longest pause. */
  String slowest() {
    synchronized (figures) {
      return root + " " + slowest;
    }
  }

  private void succeeded(Object what) {
    synchronized (figures) {
      long now = System.nanoTime();
      slowest = now - succeeded > longest ? what : slowest;
      longest = Math.max(longest, now - succeeded);
      succeeded = now;
    }
  }

  private void failed(String what) {
    synchronized (figures) {
      failed++;
      if (failures.size() < MOST_TOLD) {
        failures.add(
            "%s after %.1f s: %s".formatted(root, (System.nanoTime() - succeeded) / 1e9, what));
      }
    }
    sleep(SOON); // avoid a tight loop of failures
  }

  private void awaitMount() {
    while (mountMayGo && !ends && !Files.isDirectory(root)) {
      sleep(SOON);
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
   * Waits for the current call, and starts no other until {@link #goOn}.
   *
   * @throws WrongResult if the call does not return in time
   */
  void pause(long seconds) throws InterruptedException {
    if (!turn.tryLock(seconds, TimeUnit.SECONDS)) {
      throw new WrongResult(root + ": a call has not returned for " + seconds + " s");
    }
  }

  /** Resumes the workload. Must be called by the thread that paused it. */
  void goOn() {
    synchronized (figures) {
      succeeded = System.nanoTime();
    }
    turn.unlock();
  }

  /**
   * Verifies the state through a mount while the workload is paused.
   *
   * @throws WrongResult if a difference persists
   */
  void verify(Path mount) throws IOException, InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(LATE_SECONDS);
    while (true) {
      try {
        compare(mount.resolve(root.getFileName()));
        return;
      } catch (WrongResult e) {
        if (System.nanoTime() > end) {
          throw e;
        }
        TimeUnit.MILLISECONDS.sleep(200);
      }
    }
  }
}

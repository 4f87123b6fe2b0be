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
 * Works in a directory of a mount, one call after the other, and remembers what was acknowledged.
 */
abstract class Application {
  private static final int MOST_TOLD = 5;
  private static final Duration SOON = Duration.ofMillis(50);

  /** A mount that was given up tells late of what it has written. */
  private static final long LATE_SECONDS = 10;

  /** In the mount in which it works. */
  final Path root;

  private final Duration thinks;

  /** Held during a call. Fair, or whoever wants to look would never get it. */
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

  /** A call of the operating system, or several that belong together. */
  interface Call {
    void run() throws IOException;
  }

  /**
   * Does nothing yet.
   *
   * @param thinks how long it does nothing between two calls
   */
  Application(Path root, Duration thinks) {
    this.root = root;
    this.thinks = thinks;
  }

  /** Works until it is stopped. */
  final void begin() {
    Thread.ofPlatform().daemon().name("application").start(this::work);
  }

  /** The next call. */
  abstract void step();

  /** Whether a call is one of the operating system, so that its pauses are the cluster's. */
  boolean isQuick() {
    return true;
  }

  /** What was open in a mount that has gone stays dead in the next one. */
  abstract void reopen();

  /**
   * Compares what there is with what there has to be.
   *
   * @param through its directory as one of the mounts shows it
   * @throws WrongResult with all differences
   */
  abstract void compare(Path through) throws IOException;

  /** Ends after the call that is under way. */
  void stop() {
    ends = true;
  }

  final boolean hasStopped() {
    return ends;
  }

  /** By which of the mounts it is to be compared. */
  List<Path> comparedThrough(List<Path> mounts) {
    return mounts;
  }

  /** Whether its mount may go from now on, and calls fail for that reason. */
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

  /** How long no call has succeeded at most, since the last question. */
  double longestSeconds() {
    synchronized (figures) {
      long now = Math.max(longest, System.nanoTime() - succeeded);
      longest = 0;
      return now / 1e9;
    }
  }

  /** How many calls have failed since the last question that must not. */
  int failed() {
    synchronized (figures) {
      int n = failed;
      failed = 0;
      return n;
    }
  }

  /** Some of those, with what was said. */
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

  /** The same since it had so many. */
  void awaitProgress(int before, long seconds) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (calls.get() <= before + 1) { // one may have been under way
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

  /** The close may tell of the same failure. */
  static void closeAfter(IOException failure, FileChannel file) {
    try {
      file.close();
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  /**
   * One call.
   *
   * @param what it is about, for people
   * @param doubtful told where it fails: some of it may have happened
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

  /** Which call has ended the longest pause. */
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
    sleep(SOON); // what fails at once would fail very often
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
   * Waits for the end of the call that is under way, and begins no other until {@link #goOn}.
   *
   * @throws WrongResult if it does not return in time
   */
  void pause(long seconds) throws InterruptedException {
    if (!turn.tryLock(seconds, TimeUnit.SECONDS)) {
      throw new WrongResult(root + ": a call has not returned for " + seconds + " s");
    }
  }

  /** By the thread that had it pause. */
  void goOn() {
    synchronized (figures) {
      succeeded = System.nanoTime();
    }
    turn.unlock();
  }

  /**
   * Compares what there is with what there has to be, as a mount shows it, while this pauses.
   *
   * @throws WrongResult where there is a difference that stays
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

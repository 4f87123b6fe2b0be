package io.troupe.fuse.estate;

import io.troupe.fuse.libc.Children;
import io.troupe.fuse.libc.Descriptors;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/** A child process whose standard input ends when this process dies. Thread-safe. */
final class WaitingChild implements AutoCloseable {
  private final Children.Child child;
  private final CountDownLatch closed = new CountDownLatch(1);
  private boolean hasExited;

  WaitingChild(List<String> command, Map<String, String> environment, List<Integer> descriptors)
      throws IOException {
    child = Children.start(command, environment, descriptors);
    giveInputToThread();
  }

  /**
   * Moves the pipe to a thread with a private descriptor table. The shared descriptors of a dead
   * process stay open while one of its threads waits in the kernel.
   */
  private void giveInputToThread() {
    AtomicBoolean isAlone = new AtomicBoolean();
    Semaphore tried = new Semaphore(0);
    Thread.ofPlatform()
        .daemon()
        .name("fuse-keeper")
        .start(
            () -> {
              try {
                isAlone.set(Children.keepAlone(child.input()));
              } catch (IOException e) {
                isAlone.set(false); // a shared descriptor nearly always works too
              } finally {
                tried.release();
              }
              try {
                closed.await();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
              Descriptors.close(child.input());
            });
    tried.acquireUninterruptibly();
    if (isAlone.get()) {
      Descriptors.close(child.input());
    }
  }

  int pid() {
    return child.pid();
  }

  synchronized boolean isAlive() {
    hasExited = hasExited || Children.reap(child);
    return !hasExited;
  }

  /** Kills the child. */
  @Override
  public synchronized void close() {
    if (isAlive()) {
      Children.kill(child);
      hasExited = true;
    }
    closed.countDown();
  }
}

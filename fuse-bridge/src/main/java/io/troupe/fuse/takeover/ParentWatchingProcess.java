package io.troupe.fuse.takeover;

import io.troupe.fuse.libc.FileDescriptorSyscalls;
import io.troupe.fuse.libc.ProcessSpawner;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/** A child process whose standard input ends when this process dies. Thread-safe. */
final class ParentWatchingProcess implements AutoCloseable {
  private final ProcessSpawner.Child child;
  private final CountDownLatch closed = new CountDownLatch(1);
  private boolean hasExited;

  ParentWatchingProcess(
      List<String> command, Map<String, String> environment, List<Integer> descriptors)
      throws IOException {
    child = ProcessSpawner.start(command, environment, descriptors);
    giveInputToThread();
  }

  /**
   * Moves the pipe to a thread with a private descriptor table. The shared descriptors of a dead
   * process stay open while one of its threads waits in the kernel.
   */
  private void giveInputToThread() {
    AtomicBoolean isUnshared = new AtomicBoolean();
    Semaphore tried = new Semaphore(0);
    Thread.ofPlatform()
        .daemon()
        .name("fuse-keeper")
        .start(
            () -> {
              try {
                isUnshared.set(ProcessSpawner.unshareDescriptor(child.input()));
              } catch (IOException e) {
                isUnshared.set(false); // a shared descriptor nearly always works too
              } finally {
                tried.release();
              }
              try {
                closed.await();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
              FileDescriptorSyscalls.close(child.input());
            });
    tried.acquireUninterruptibly();
    if (isUnshared.get()) {
      FileDescriptorSyscalls.close(child.input());
    }
  }

  int pid() {
    return child.pid();
  }

  synchronized boolean isAlive() {
    hasExited = hasExited || ProcessSpawner.reap(child);
    return !hasExited;
  }

  /** Kills the child. */
  @Override
  public synchronized void close() {
    if (isAlive()) {
      ProcessSpawner.kill(child);
      hasExited = true;
    }
    closed.countDown();
  }
}

package io.troupe.fuse.estate;

import io.troupe.fuse.libc.Children;
import io.troupe.fuse.libc.Descriptors;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A shell that has an {@link Inheritance} open, waits for the death of this process, and then
 * becomes the next one. Signals for the whole group, as Ctrl-C, are this process's to answer.
 */
public final class Keeper implements AutoCloseable {
  private static final String SCRIPT =
      "trap '' INT TERM HUP QUIT; read -r never; trap - INT TERM HUP QUIT; exec \"$@\"";

  private final Children.Child child;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final AtomicBoolean isClosing = new AtomicBoolean();

  private Keeper(Children.Child child) {
    this.child = child;
  }

  /**
   * Starts one.
   *
   * @param successor the command of the next process
   */
  public static Keeper start(Inheritance inheritance, List<String> successor) throws IOException {
    Map<String, String> environment = new HashMap<>(System.getenv());
    environment.put(
        Inheritance.VARIABLE,
        inheritance.descriptors().stream().map(String::valueOf).collect(Collectors.joining(",")));
    Keeper keeper =
        new Keeper(
            Children.start(
                Stream.concat(
                        Stream.of("/bin/sh", "-c", SCRIPT, "troupe-keeper"), successor.stream())
                    .toList(),
                environment.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList(),
                inheritance.descriptors()));
    keeper.giveInputToThread();
    return keeper;
  }

  /**
   * The descriptors of a process are closed when its last thread has gone, and one that notifies
   * the kernel may wait there for a request that only the next process will answer.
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
                isAlone.set(false); // it serves as well as one of the process, nearly always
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

  /** The mount ends with this process from now on. */
  @Override
  public void close() {
    if (isClosing.compareAndSet(false, true)) {
      Children.kill(child);
      closed.countDown();
    }
  }
}

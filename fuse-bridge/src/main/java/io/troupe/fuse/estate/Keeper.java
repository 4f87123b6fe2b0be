package io.troupe.fuse.estate;

import io.troupe.fuse.libc.Children;
import io.troupe.fuse.libc.Descriptors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A shell that waits for the death of this process. Then it starts the next one, which gets an
 * {@link Inheritance} and ends the shell when it serves; some times, where that fails. Where there
 * is no next one it ends the connection, if the dead process cannot: a thread that notifies the
 * kernel may wait there for a request that nobody will answer, and keeps all descriptors open.
 * Signals for the whole group, as Ctrl-C, are this process's to answer.
 */
public final class Keeper implements AutoCloseable {
  /** Has the number of the shell that has started this process. */
  private static final String VARIABLE = "TROUPE_KEEPER";

  private static final String SCRIPT =
      """
      trap '' INT TERM HUP QUIT
      dead=$1 device=$2 directory=$3
      shift 3
      cut() {
        set -- /proc/"$dead"/task/*
        [ $# -lt 2 ] || echo 1 >"/sys/fs/fuse/connections/$device/abort" || umount -f "$directory"
      } >/dev/null 2>&1
      [ $# -gt 0 ] || exec >/dev/null 2>&1
      read -r never
      [ $# -eq 0 ] || case $TROUPE_INHERITED in *,*) ;; *) sleep 1; cut ;; esac
      [ $# -eq 0 ] || for try in 1 2 3 4 5 6; do
        (trap - INT TERM HUP QUIT; export TROUPE_KEEPER=$$; exec "$@")
        case $? in 0 | 130 | 143) break ;; 137) ;; *) sleep 1 ;; esac
      done
      [ $# -gt 0 ] || sleep 2
      cut
      """;

  private final Children.Child child;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final AtomicBoolean isClosing = new AtomicBoolean();

  private Keeper(Children.Child child) {
    this.child = child;
  }

  /** Of a mount that ends with this process. */
  public static Keeper start(Estate.Mount mount) throws IOException {
    return start(mount, List.of(), List.of());
  }

  /**
   * Of one that outlives it; it takes the place of the one that has started this process.
   *
   * @param successor the command of the next process
   */
  public static Keeper start(Inheritance inheritance, List<String> successor) throws IOException {
    ProcessHandle.current()
        .parent()
        .filter(p -> Long.toString(p.pid()).equals(System.getenv(VARIABLE)))
        .ifPresent(ProcessHandle::destroyForcibly);
    return start(inheritance.estate().mount(), inheritance.descriptors(), successor);
  }

  private static Keeper start(Estate.Mount mount, List<Integer> descriptors, List<String> successor)
      throws IOException {
    Map<String, String> environment = new HashMap<>(System.getenv());
    environment.put(
        Inheritance.VARIABLE,
        descriptors.stream().map(String::valueOf).collect(Collectors.joining(",")));
    List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", SCRIPT, "troupe-keeper"));
    Stream.of(ProcessHandle.current().pid(), mount.device(), mount.directory())
        .map(String::valueOf)
        .forEach(command::add);
    command.addAll(successor);
    Keeper keeper =
        new Keeper(
            Children.start(
                command,
                environment.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList(),
                descriptors));
    keeper.giveInputToThread();
    return keeper;
  }

  /** Those of the process are closed only when its last thread has gone. */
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

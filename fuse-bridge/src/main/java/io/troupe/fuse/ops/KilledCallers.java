package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.protocol.Opcode;
import io.troupe.fuse.protocol.OpenIn;
import io.troupe.fuse.transport.Later;
import io.troupe.fuse.transport.Request;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets a killed program exit while it waits for the cluster, which on a hard mount can take
 * forever. The kernel does not abort a request that has been read, although it does end waits for
 * pages. The request keeps running and its reply is discarded, so only requests that change nothing
 * are watched. Thread-safe.
 */
final class KilledCallers {
  private static final Executor LATER = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);
  private static final long SIGKILL = 1L << 8;

  private record Waiting(int thread, Later reply, long look) {}

  private final Set<Waiting> waiting = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean isLooking = new AtomicBoolean();
  private final AtomicLong looks = new AtomicLong();

  /** Must be called before the request is handled. */
  void watch(Request r) {
    if (r.pid() != 0 && changesNothing(r)) {
      Waiting w = new Waiting(r.pid(), r.later(), looks.get());
      waiting.add(w);
      r.onReplied(() -> waiting.remove(w));
      lookLater();
    }
  }

  private static boolean changesNothing(Request r) {
    return switch (r.opcode()) {
      case Opcode.LOOKUP,
          Opcode.GETATTR,
          Opcode.STATX,
          Opcode.READLINK,
          Opcode.STATFS,
          Opcode.READDIR,
          Opcode.READDIRPLUS,
          Opcode.GETXATTR,
          Opcode.LISTXATTR,
          Opcode.FSYNC,
          Opcode.FSYNCDIR ->
          true;
      case Opcode.OPEN -> !OpenIn.truncates(OpenIn.flags(r.memory(), r.body()));
      default -> false;
    };
  }

  private void lookLater() {
    if (!isLooking.get() && isLooking.compareAndSet(false, true)) {
      LATER.execute(this::look);
    }
  }

  private void look() {
    long look = looks.getAndIncrement();
    for (Waiting w : List.copyOf(waiting)) {
      if (w.look() < look && isKilled(w.thread()) && waiting.remove(w)) {
        w.reply().fail(Errno.EINTR);
      }
    }
    isLooking.set(false);
    if (!waiting.isEmpty()) {
      lookLater();
    }
  }

  /**
   * Any signal that ends a process shows as SIGKILL of each thread: field 31 of proc_pid_stat(5).
   */
  private static boolean isKilled(int thread) {
    try {
      String stat =
          Files.readString(
              Path.of("/proc/%1$d/task/%1$d/stat".formatted(thread)), StandardCharsets.ISO_8859_1);
      return (Long.parseLong(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[31 - 3])
              & SIGKILL)
          != 0;
    } catch (IOException e) {
      return false; // the thread has exited
    }
  }
}

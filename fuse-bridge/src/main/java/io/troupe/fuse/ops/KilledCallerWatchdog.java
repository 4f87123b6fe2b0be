package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.FuseOpenRequest;
import io.troupe.fuse.transport.DeferredFuseReply;
import io.troupe.fuse.transport.FuseRequest;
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
final class KilledCallerWatchdog {
  private static final Executor AFTER_ONE_SECOND =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);
  private static final long SIGKILL = 1L << 8;

  private record WatchedRequest(int thread, DeferredFuseReply reply, long round) {}

  private final Set<WatchedRequest> waiting = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean isScanScheduled = new AtomicBoolean();
  private final AtomicLong rounds = new AtomicLong();

  /** Must be called before the request is handled. */
  void watch(FuseRequest r) {
    if (r.pid() != 0 && changesNothing(r)) {
      WatchedRequest w = new WatchedRequest(r.pid(), r.deferReply(), rounds.get());
      waiting.add(w);
      r.onReplied(() -> waiting.remove(w));
      scheduleScan();
    }
  }

  private static boolean changesNothing(FuseRequest r) {
    return switch (r.opcode()) {
      case FuseOpcode.LOOKUP,
          FuseOpcode.GETATTR,
          FuseOpcode.STATX,
          FuseOpcode.READLINK,
          FuseOpcode.STATFS,
          FuseOpcode.READDIR,
          FuseOpcode.READDIRPLUS,
          FuseOpcode.GETXATTR,
          FuseOpcode.LISTXATTR,
          FuseOpcode.FSYNC,
          FuseOpcode.SYNCFS,
          FuseOpcode.FSYNCDIR ->
          true;
      case FuseOpcode.OPEN ->
          !FuseOpenRequest.truncates(FuseOpenRequest.flags(r.memory(), r.body()));
      default -> false;
    };
  }

  private void scheduleScan() {
    if (!isScanScheduled.get() && isScanScheduled.compareAndSet(false, true)) {
      AFTER_ONE_SECOND.execute(this::scan);
    }
  }

  private void scan() {
    long round = rounds.getAndIncrement();
    for (WatchedRequest w : List.copyOf(waiting)) {
      if (w.round() < round && isKilled(w.thread()) && waiting.remove(w)) {
        w.reply().fail(Errno.EINTR);
      }
    }
    isScanScheduled.set(false);
    if (!waiting.isEmpty()) {
      scheduleScan();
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

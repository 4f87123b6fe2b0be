package io.troupe.fuse.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.protocol.FuseOpcode;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the slow requests of one mount, at most one per operation and interval. Thread-safe. */
final class SlowRequestLog {
  private static final Logger LOG = LoggerFactory.getLogger(SlowRequestLog.class);
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private record Interval(long startNanos, int suppressed) {}

  private final LongSupplier nanoClock;
  private final Consumer<String> log;
  private final Map<Integer, Interval> byOpcode = new HashMap<>();

  SlowRequestLog() {
    this(System::nanoTime, LOG::warn);
  }

  SlowRequestLog(LongSupplier nanoClock, Consumer<String> log) {
    this.nanoClock = nanoClock;
    this.log = log;
  }

  long now() {
    return nanoClock.getAsLong();
  }

  void replied(int opcode, long inode, int errno, long receivedNanos) {
    long nanos = now() - receivedNanos;
    // A blocking lock request waits for another program, not for the cluster.
    if (nanos > SLOW_NANOS && opcode != FuseOpcode.SETLKW) {
      report(opcode, inode, errno, nanos);
    }
  }

  private synchronized void report(int opcode, long inode, int errno, long nanos) {
    long now = now();
    Interval last = byOpcode.getOrDefault(opcode, new Interval(now - INTERVAL_NANOS, 0));
    if (now - last.startNanos() < INTERVAL_NANOS) {
      byOpcode.put(opcode, new Interval(last.startNanos(), last.suppressed() + 1));
      return;
    }
    byOpcode.put(opcode, new Interval(now, 0));
    log.accept(
        "event=slow-request operation=%s inode=%s duration-ms=%s result=%s suppressed=%s"
            .formatted(
                FuseOpcode.name(opcode),
                inode,
                TimeUnit.NANOSECONDS.toMillis(nanos),
                errno == 0 ? "ok" : Errno.ofCode(errno),
                last.suppressed()));
  }
}

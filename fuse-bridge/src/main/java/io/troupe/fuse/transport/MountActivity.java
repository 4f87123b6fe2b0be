package io.troupe.fuse.transport;

import io.troupe.actors.metrics.Load;
import io.troupe.actors.metrics.RecentLoads;
import io.troupe.fuse.protocol.FuseOpcode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The requests that a mount has answered recently, for {@code troupe top}. It includes those that
 * never reach a server. Thread-safe.
 */
public final class MountActivity {
  /** The virtual attribute that has the {@link Report}, without its {@code user.} prefix. */
  public static final String ATTRIBUTE = "troupe.activity";

  /** Keeps the report within the 64 KiB of an attribute. */
  private static final int MAX_CALLERS = 256;

  private static final int MAX_SLOWEST = 10;
  private static final long SLOWEST_NANOS = TimeUnit.MINUTES.toNanos(1);

  /**
   * The requests of one kind in the last {@link RecentLoads#SECONDS} seconds, by a thread or by
   * all.
   */
  public record Calls(String operation, int thread, Load load) {}

  /** One of the slowest requests of the last minute. */
  public record SlowRequest(String operation, int thread, long inode, long nanos, long ageNanos) {}

  /**
   * What the attribute holds, as one line for each item.
   *
   * @param operations their thread is 0
   */
  public record Report(List<Calls> operations, List<Calls> callers, List<SlowRequest> slowest) {
    public String encode() {
      StringBuilder text = new StringBuilder();
      operations.forEach(c -> append(text, "operation", c));
      callers.forEach(c -> append(text, "caller", c));
      slowest.forEach(
          s -> line(text, "slow", s.operation(), s.thread(), s.inode(), s.nanos(), s.ageNanos()));
      return text.toString();
    }

    private static void append(StringBuilder text, String kind, Calls c) {
      Load l = c.load();
      line(
          text,
          kind,
          c.operation(),
          c.thread(),
          l.operations(),
          l.nanos(),
          l.readBytes(),
          l.writtenBytes());
    }

    private static void line(StringBuilder text, Object... fields) {
      text.append(
          Stream.of(fields).map(String::valueOf).collect(Collectors.joining(" ", "", "\n")));
    }

    /** Skips lines and fields that a later release may add. */
    public static Report decode(String text) {
      List<Calls> operations = new ArrayList<>();
      List<Calls> callers = new ArrayList<>();
      List<SlowRequest> slowest = new ArrayList<>();
      for (String line : text.lines().toList()) {
        String[] f = line.split(" ", -1);
        IntToLongFunction n = i -> Long.parseLong(f[i]);
        switch (f[0]) {
          case "operation", "caller" ->
              (f[0].equals("caller") ? callers : operations)
                  .add(
                      new Calls(
                          f[1],
                          Integer.parseInt(f[2]),
                          new Load(
                              n.applyAsLong(3),
                              n.applyAsLong(4),
                              n.applyAsLong(5),
                              n.applyAsLong(6))));
          case "slow" ->
              slowest.add(
                  new SlowRequest(
                      f[1],
                      Integer.parseInt(f[2]),
                      n.applyAsLong(3),
                      n.applyAsLong(4),
                      n.applyAsLong(5)));
          default -> {}
        }
      }
      return new Report(operations, callers, slowest);
    }
  }

  private record Caller(int opcode, int thread) {}

  private record Slow(Caller caller, long inode, long nanos, long endNanos) {}

  private final RecentLoads<Integer> byOpcode = new RecentLoads<>();
  private final RecentLoads<Caller> byCaller = new RecentLoads<>();

  /** The slowest first. Guarded by this. */
  private final List<Slow> slowest = new ArrayList<>();

  /** A request that is no slower cannot enter {@link #slowest} before its oldest one expires. */
  private volatile long thresholdNanos;

  private volatile long thresholdEndNanos;

  /**
   * Counts a request.
   *
   * @param thread the caller's thread id; 0 for the kernel
   * @param bytes the data that it has read or written
   */
  void add(int opcode, int thread, long inode, long bytes, long startNanos, long endNanos) {
    // A blocking lock request waits for another program, not for the cluster.
    long nanos = opcode == FuseOpcode.SETLKW ? 0 : endNanos - startNanos;
    long read = opcode == FuseOpcode.READ ? bytes : 0;
    long written = opcode == FuseOpcode.WRITE ? bytes : 0;
    Caller caller = new Caller(opcode, thread);
    byOpcode.add(endNanos, opcode, 1, nanos, read, written);
    byCaller.add(endNanos, caller, 1, nanos, read, written);
    if (nanos > thresholdNanos || endNanos - thresholdEndNanos > 0) {
      addSlow(new Slow(caller, inode, nanos, endNanos));
    }
  }

  private synchronized void addSlow(Slow request) {
    expire(request.endNanos());
    slowest.add(request);
    slowest.sort(Comparator.comparingLong(Slow::nanos).reversed());
    if (slowest.size() > MAX_SLOWEST) {
      slowest.removeLast();
    }
    thresholdNanos = slowest.size() < MAX_SLOWEST ? 0 : slowest.getLast().nanos();
    thresholdEndNanos =
        slowest.stream().mapToLong(Slow::endNanos).min().orElseThrow() + SLOWEST_NANOS;
  }

  private void expire(long nowNanos) {
    slowest.removeIf(s -> nowNanos - s.endNanos() > SLOWEST_NANOS);
  }

  public synchronized Report report(long nowNanos) {
    expire(nowNanos);
    return new Report(
        RecentLoads.busiest(byOpcode.sums(nowNanos), Integer.MAX_VALUE).stream()
            .map(e -> new Calls(FuseOpcode.name(e.getKey()), 0, e.getValue()))
            .toList(),
        RecentLoads.busiest(byCaller.sums(nowNanos), MAX_CALLERS).stream()
            .map(
                e ->
                    new Calls(
                        FuseOpcode.name(e.getKey().opcode()), e.getKey().thread(), e.getValue()))
            .toList(),
        slowest.stream()
            .map(
                s ->
                    new SlowRequest(
                        FuseOpcode.name(s.caller().opcode()),
                        s.caller().thread(),
                        s.inode(),
                        s.nanos(),
                        nowNanos - s.endNanos()))
            .toList());
  }
}

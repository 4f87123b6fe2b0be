package io.troupe.sharding.link;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.channels.AsynchronousSocketChannel;
import java.nio.channels.CompletionHandler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Probes a silent member's TCP port. The kernel accepts the connection even if the process is busy
 * or stopped, and refuses it once the process has exited. Non-blocking and thread-safe.
 */
public final class TcpLivenessProbe {
  /** The minimum time between two probes. */
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** The result of a probe. */
  public enum Outcome {
    /** No result yet, or the host is down or unreachable. */
    NONE,
    /** A process is listening. */
    OPENED,
    /** The host is up, but the process has exited. */
    REFUSED
  }

  private final Supplier<CompletionStage<Outcome>> probe;
  private final LongSupplier nanos;
  private long lastProbeAt;
  private boolean inFlight;
  private boolean hasOutcome;
  private Outcome outcome = Outcome.NONE;

  /** Creates a probe with a custom connector. */
  public TcpLivenessProbe(Supplier<CompletionStage<Outcome>> probe, LongSupplier nanos) {
    this.probe = probe;
    this.nanos = nanos;
  }

  public static TcpLivenessProbe of(String host, int port) {
    return new TcpLivenessProbe(() -> connect(host, port), System::nanoTime);
  }

  /**
   * Returns the last result if its probe started at or after the given time, and starts another
   * probe if one is due.
   */
  public synchronized Outcome outcomeSince(long then) {
    long now = nanos.getAsLong();
    boolean due = !hasOutcome || now - lastProbeAt >= INTERVAL.toNanos();
    boolean counts = hasOutcome && lastProbeAt - then >= 0;
    Outcome found = counts ? outcome : Outcome.NONE;
    if (due && !inFlight) {
      inFlight = true;
      long at = now;
      var unused = probe.get().thenAccept(a -> onCompleted(at, a));
    }
    return found;
  }

  private synchronized void onCompleted(long at, Outcome found) {
    inFlight = false;
    hasOutcome = true;
    lastProbeAt = at;
    outcome = found;
  }

  /** Resolves the host name on another thread, and probes. */
  private static CompletionStage<Outcome> connect(String host, int port) {
    return CompletableFuture.supplyAsync(() -> new InetSocketAddress(host, port))
        .thenCompose(TcpLivenessProbe::probe)
        .exceptionally(failure -> Outcome.NONE);
  }

  /** Probes once. Completes within a second. */
  public static CompletionStage<Outcome> probe(InetSocketAddress address) {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    AsynchronousSocketChannel channel;
    try {
      channel = AsynchronousSocketChannel.open();
    } catch (IOException e) {
      return CompletableFuture.failedStage(e);
    }
    channel.connect(
        address,
        outcome,
        new CompletionHandler<@Nullable Void, CompletableFuture<Outcome>>() {
          @Override
          public void completed(@Nullable Void nothing, CompletableFuture<Outcome> to) {
            to.complete(Outcome.OPENED);
          }

          @Override
          public void failed(Throwable reason, CompletableFuture<Outcome> to) {
            // The kernel's connect timeout also causes this exception, but is far longer than ours.
            to.complete(reason instanceof ConnectException ? Outcome.REFUSED : Outcome.NONE);
          }
        });
    return outcome
        .completeOnTimeout(Outcome.NONE, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .whenComplete((a, failure) -> close(channel));
  }

  private static void close(AsynchronousSocketChannel channel) {
    try {
      channel.close();
    } catch (IOException e) {
      // Nothing was sent, so nothing is lost.
    }
  }
}

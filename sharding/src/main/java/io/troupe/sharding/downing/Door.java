package io.troupe.sharding.downing;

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
public final class Door {
  /** The minimum time between two probes. */
  private static final Duration AGAIN = Duration.ofMillis(500);

  private static final Duration LIMIT = Duration.ofSeconds(1);

  /** The result of a probe. */
  public enum Answer {
    /** No result yet, or the host is down or unreachable. */
    NONE,
    /** A process is listening. */
    OPENED,
    /** The host is up, but the process has exited. */
    REFUSED
  }

  private final Supplier<CompletionStage<Answer>> knock;
  private final LongSupplier nanos;
  private long begun;
  private boolean underWay;
  private boolean answered;
  private Answer answer = Answer.NONE;

  /** Creates a probe with a custom connector. */
  Door(Supplier<CompletionStage<Answer>> knock, LongSupplier nanos) {
    this.knock = knock;
    this.nanos = nanos;
  }

  static Door of(String host, int port) {
    return new Door(() -> connect(host, port), System::nanoTime);
  }

  /**
   * Returns the last result if its probe started at or after the given time, and starts another
   * probe if one is due.
   */
  synchronized Answer since(long then) {
    long now = nanos.getAsLong();
    boolean due = !answered || now - begun >= AGAIN.toNanos();
    boolean counts = answered && begun - then >= 0;
    Answer found = counts ? answer : Answer.NONE;
    if (due && !underWay) {
      underWay = true;
      long at = now;
      var unused = knock.get().thenAccept(a -> ended(at, a));
    }
    return found;
  }

  private synchronized void ended(long at, Answer found) {
    underWay = false;
    answered = true;
    begun = at;
    answer = found;
  }

  /** Resolves the host name on another thread, and probes. */
  private static CompletionStage<Answer> connect(String host, int port) {
    return CompletableFuture.supplyAsync(() -> new InetSocketAddress(host, port))
        .thenCompose(Door::knock)
        .exceptionally(failure -> Answer.NONE);
  }

  /** Probes once. Completes within a second. */
  public static CompletionStage<Answer> knock(InetSocketAddress address) {
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    AsynchronousSocketChannel channel;
    try {
      channel = AsynchronousSocketChannel.open();
    } catch (IOException e) {
      return CompletableFuture.failedStage(e);
    }
    channel.connect(
        address,
        answer,
        new CompletionHandler<@Nullable Void, CompletableFuture<Answer>>() {
          @Override
          public void completed(@Nullable Void nothing, CompletableFuture<Answer> to) {
            to.complete(Answer.OPENED);
          }

          @Override
          public void failed(Throwable why, CompletableFuture<Answer> to) {
            // The kernel's connect timeout also causes this exception, but is far longer than ours.
            to.complete(why instanceof ConnectException ? Answer.REFUSED : Answer.NONE);
          }
        });
    return answer
        .completeOnTimeout(Answer.NONE, LIMIT.toMillis(), TimeUnit.MILLISECONDS)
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

package io.troupe.node.cli.process;

import io.troupe.actors.time.Backoff;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import io.troupe.sharding.joining.NodeEvictedException;
import java.io.IOException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node that runs until the process is signalled, its last volume is unmounted, or it fails.
 * SIGTERM and Ctrl-C stop it cleanly: a shutdown hook waits until it is closed. An evicted node is
 * closed and started again in this process.
 */
final class ForegroundNode implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ForegroundNode.class);

  /** Exceeds the slowest clean shutdown. After this time the process exits anyway. */
  private static final long STOP_SECONDS = 40;

  /** Each busy mount of an evicted node runs into several timeouts before it is detached. */
  private static final long REJOIN_STOP_SECONDS = 300;

  /** Keeps a node that is evicted again at once from restarting in a tight loop. */
  private static final Duration REJOIN_DELAY = Duration.ofSeconds(1);

  private static final Backoff RETRY_BACKOFF = Backoff.ofMillis(1_000, 30_000);

  /**
   * One thing that a command does after each start of its node, such as mounting a volume. After an
   * eviction, an action that fails is repeated.
   */
  interface StartAction {
    void run(NodeRuntime node) throws IOException, InterruptedException;
  }

  private final NodeRuntime runtime;
  private final boolean rejoins;
  private volatile boolean isStopRequested;
  private final CountDownLatch signalled = new CountDownLatch(1);
  private final CountDownLatch closed = new CountDownLatch(1);

  /** The reason why the node failed, or empty if it has not. */
  private volatile String failure = "";

  private final Thread hook = Thread.ofPlatform().name("stop").unstarted(this::stop);

  private ForegroundNode(NodeRuntime runtime, boolean rejoins) {
    this.rejoins = rejoins;
    this.runtime = runtime;
  }

  /**
   * Runs a node until it is stopped.
   *
   * @param afterStart stages that follow each other. The actions of one stage are independent
   * @throws CommandFailedException with the reason, if the node failed
   */
  static void run(NodeOptions options, List<List<StartAction>> afterStart)
      throws IOException, InterruptedException {
    boolean rejoins = options.config().getBoolean("troupe.node.rejoin");
    for (boolean isRejoining = false; ; isRejoining = true) {
      try {
        NodeRuntime runtime = isRejoining ? restart(options) : NodeRuntime.start(options);
        if (!of(runtime, rejoins).runOnce(afterStart, isRejoining)) {
          return;
        }
      } catch (NodeEvictedException duringStart) {
        if (!rejoins) {
          throw duringStart;
        }
      }
      LOG.warn("event=rejoining cause=\"this node was evicted from the cluster\"");
      Thread.sleep(REJOIN_DELAY);
    }
  }

  /** Waits for name resolution and routes, which the outage may have taken with it. */
  private static NodeRuntime restart(NodeOptions options) throws IOException, InterruptedException {
    for (Backoff backoff = RETRY_BACKOFF; ; backoff = backoff.next()) {
      try {
        return NodeRuntime.start(options);
      } catch (UnknownHostException | NoRouteToHostException e) {
        logRetry(e, backoff);
        Thread.sleep(backoff.delay());
      }
    }
  }

  /** Runs and closes the node, and returns whether it is to start again. */
  private boolean runOnce(List<List<StartAction>> afterStart, boolean isRejoining)
      throws IOException, InterruptedException {
    // A failure to close ends the process, because the node may still hold files and ports.
    try (this) {
      try {
        for (List<StartAction> stage : afterStart) {
          if (isRejoining) {
            repeatUntilDone(stage);
          } else {
            for (StartAction action : stage) {
              action.run(runtime);
            }
          }
        }
        awaitEnd();
      } catch (IOException | RuntimeException e) {
        runtime.awaitPendingEviction();
        if (!mustRejoin()) {
          throw e;
        }
      }
    }
    if (mustRejoin() && !isStopRequested) {
      return true;
    }
    Optional<String> unflushed = runtime.flushFailure();
    if (unflushed.isPresent()) {
      throw new CommandFailedException(unflushed.get());
    }
    return false;
  }

  /**
   * Repeats each action until it succeeds or the node ends. The site may be cut off again, or a
   * volume may still lack its quorum. The node keeps running, because that quorum may need it.
   */
  private void repeatUntilDone(List<StartAction> stage) throws InterruptedException {
    List<StartAction> pending = new ArrayList<>(stage);
    for (Backoff backoff = RETRY_BACKOFF; !pending.isEmpty(); backoff = backoff.next()) {
      for (StartAction action : List.copyOf(pending)) {
        if (signalled.getCount() == 0) {
          return;
        }
        try {
          action.run(runtime);
          pending.remove(action);
        } catch (IOException | RuntimeException e) {
          logRetry(e, backoff);
        }
      }
      if (!pending.isEmpty()) {
        var unused = signalled.await(backoff.delay().toMillis(), TimeUnit.MILLISECONDS);
      }
    }
  }

  private static void logRetry(Exception failure, Backoff backoff) {
    LOG.warn(
        "event=rejoin-delayed cause=\"{}\" retry-in={}s",
        failure.getMessage(),
        backoff.delay().toSeconds());
  }

  private boolean mustRejoin() {
    return rejoins && runtime.wasEvicted();
  }

  private static ForegroundNode of(NodeRuntime runtime, boolean rejoins) {
    ForegroundNode f = new ForegroundNode(runtime, rejoins);
    var unused = runtime.whenTerminated().thenAccept(f::onTerminated);
    Runtime.getRuntime().addShutdownHook(f.hook);
    return f;
  }

  /**
   * Waits until the node should be closed. An interrupt has the same effect as SIGTERM.
   *
   * @throws CommandFailedException with the reason, if the node failed
   */
  private void awaitEnd() {
    try {
      signalled.await();
    } catch (InterruptedException e) {
      // Not restored: the interrupt asks for the orderly stop that follows.
      isStopRequested = true;
    }
    if (!failure.isEmpty()) {
      throw new CommandFailedException(failure);
    }
  }

  private void onTerminated(Optional<String> reason) {
    if (reason.isPresent()) {
      if (!mustRejoin()) {
        failure = reason.get();
        LOG.error("node={} event=ends cause=\"{}\"", runtime.node(), failure);
      }
      // The failure may prevent a clean shutdown.
      Thread.ofPlatform().daemon().name("end").start(this::haltUnlessClosed);
    }
    signalled.countDown();
  }

  private void haltUnlessClosed() {
    if (!awaitClosed(mustRejoin() ? REJOIN_STOP_SECONDS : STOP_SECONDS)) {
      Runtime.getRuntime().halt(1);
    }
  }

  private void stop() {
    isStopRequested = true;
    signalled.countDown();
    var unused = awaitClosed(STOP_SECONDS);
    if (runtime.flushFailure().isPresent()) {
      Runtime.getRuntime().halt(1); // the exit status after a signal counts as success
    }
  }

  private boolean awaitClosed(long seconds) {
    try {
      boolean ended = closed.await(seconds, TimeUnit.SECONDS);
      if (!ended) {
        System.err.println("troupe: did not stop within " + seconds + " s, giving up");
      }
      return ended;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public void close() {
    try {
      runtime.close();
    } finally {
      closed.countDown();
      removeHook();
    }
  }

  private void removeHook() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is shutting down, and the hook is running.
    }
  }
}

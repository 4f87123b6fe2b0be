package io.troupe.node.cli.process;

import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.runtime.NodeRuntime;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node that runs until the process is signalled, its last volume is unmounted, or it fails.
 * SIGTERM and Ctrl-C stop it cleanly: a shutdown hook waits until it is closed.
 */
final class ForegroundNode implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ForegroundNode.class);

  /** Exceeds the slowest clean shutdown. After this time the process exits anyway. */
  private static final long STOP_SECONDS = 40;

  private final NodeRuntime runtime;
  private final CountDownLatch signalled = new CountDownLatch(1);
  private final CountDownLatch closed = new CountDownLatch(1);

  /** The reason why the node failed, or empty if it has not. */
  private volatile String failure = "";

  private final Thread hook = Thread.ofPlatform().name("stop").unstarted(this::stop);

  private ForegroundNode(NodeRuntime runtime) {
    this.runtime = runtime;
  }

  static ForegroundNode of(NodeRuntime runtime) {
    ForegroundNode f = new ForegroundNode(runtime);
    var unused = runtime.whenTerminated().thenAccept(f::onTerminated);
    Runtime.getRuntime().addShutdownHook(f.hook);
    return f;
  }

  NodeRuntime runtime() {
    return runtime;
  }

  /**
   * Waits until the node should be closed. An interrupt has the same effect as SIGTERM.
   *
   * @throws CommandFailedException with the reason, if the node failed
   */
  void awaitEnd() {
    try {
      signalled.await();
    } catch (InterruptedException e) {
      // Not restored: the interrupt asks for the orderly stop that follows.
    }
    if (!failure.isEmpty()) {
      throw new CommandFailedException(failure);
    }
  }

  private void onTerminated(Optional<String> reason) {
    if (reason.isPresent()) {
      failure = reason.get();
      LOG.error("node={} event=ends cause=\"{}\"", runtime.node(), failure);
      // The failure may prevent a clean shutdown.
      Thread.ofPlatform().daemon().name("end").start(this::haltUnlessClosed);
    }
    signalled.countDown();
  }

  private void haltUnlessClosed() {
    if (!awaitClosed()) {
      Runtime.getRuntime().halt(1);
    }
  }

  private void stop() {
    signalled.countDown();
    var unused = awaitClosed();
  }

  private boolean awaitClosed() {
    try {
      boolean ended = closed.await(STOP_SECONDS, TimeUnit.SECONDS);
      if (!ended) {
        System.err.println("troupe: did not stop within " + STOP_SECONDS + " s, giving up");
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

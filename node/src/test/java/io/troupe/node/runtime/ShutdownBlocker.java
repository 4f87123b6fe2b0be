package io.troupe.node.runtime;

import java.util.concurrent.CompletableFuture;

/** Keeps the ActorSystem of a node in the test's JVM from terminating, until it is closed. */
public final class ShutdownBlocker implements AutoCloseable {
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();

  public ShutdownBlocker(NodeRuntime node) {
    // Pekko runs this callback before those that were registered earlier.
    node.system().classicSystem().registerOnTermination((Runnable) released::join);
  }

  @Override
  public void close() {
    released.complete(true);
  }
}

package io.troupe.node.runtime;

import org.apache.pekko.actor.CoordinatedShutdown;

/** Evicts a node that runs in the test's JVM. */
public final class NodeEvictor {
  private NodeEvictor() {}

  /** Begins the shutdown that follows an eviction, and returns without waiting for its end. */
  public static void evict(NodeRuntime node) {
    var unused =
        CoordinatedShutdown.get(node.system()).runAll(CoordinatedShutdown.clusterDowningReason());
  }
}

package io.troupe.actors.session;

import io.troupe.actors.id.NodeId;

/** One run of a node. A client inside that process cannot outlive it. */
public record NodeProcess(NodeId node, long startMillis) {
  /** Whether this running process proves that the other one has ended. */
  public boolean replaces(NodeProcess other) {
    return node.equals(other.node) && startMillis != other.startMillis;
  }
}

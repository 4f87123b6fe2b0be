package io.troupe.sharding.joining;

/**
 * The cluster has evicted this node, whose ActorSystem has therefore terminated. A new one can
 * join.
 */
public final class NodeEvictedException extends IllegalStateException {
  private static final long serialVersionUID = 1L;
  public static final String MESSAGE =
      "this node was evicted from the cluster and has stopped; restart it";

  public NodeEvictedException() {
    super(MESSAGE);
  }
}

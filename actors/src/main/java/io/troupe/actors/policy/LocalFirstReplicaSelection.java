package io.troupe.actors.policy;

import java.util.List;

/**
 * The default replica selection policy, {@code local-first}: the copy on the client's host, or else
 * all copies in turn while several clients are reading. A lone reader stays with the master,
 * because redirects would add a message per read and break sequential disk access.
 */
public final class LocalFirstReplicaSelection implements ReplicaSelectionPolicy {
  public static final String NAME = "local-first";

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public OsdInfo select(Read read, List<OsdInfo> replicas, String argument) {
    return read.localReplica()
        .orElse(replicas.get(read.isShared() ? (int) (read.sequence() % replicas.size()) : 0));
  }
}

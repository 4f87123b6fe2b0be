package io.troupe.actors.policy;

import java.util.List;

/**
 * The default replica selection policy, {@code local-first}: the copy nearest to the client, or
 * else the copies in the master's site in turn while several clients are reading. A lone reader
 * stays with the master, because redirects would add a message per read and break sequential disk
 * access.
 */
public final class LocalFirstReplicaSelection implements ReplicaSelectionPolicy {
  public static final String NAME = "local-first";

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public OsdInfo select(Read read, List<OsdInfo> replicas, String argument) {
    if (read.localReplica().isPresent() || !read.isShared()) {
      return read.localReplica().orElse(replicas.getFirst());
    }
    String site = replicas.getFirst().site();
    List<OsdInfo> near = replicas.stream().filter(osd -> osd.site().equals(site)).toList();
    return near.get((int) (read.sequence() % near.size()));
  }
}

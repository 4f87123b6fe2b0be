package io.troupe.actors.directory;

/**
 * Messages and stored formats that may be used only once every node supports them. A feature takes
 * the {@linkplain ProtocolVersions protocol number} of its release.
 *
 * <p>Some features of release 0.3 start at the lower number of a development build. A cluster that
 * such a build wrote keeps that number until its last node has registered again, and must maintain
 * its staged writes, sessions, snapshots and policies in the meantime.
 */
public enum ClusterFeature {
  /**
   * Restricted keys, quotas, the audit log, and the parent pointers that they need. Disabled only
   * before the first view arrives, and while a stopped node of release 0.1 is still registered.
   */
  ACCESS_CONTROL(ProtocolVersions.RELEASE_0_2),

  /** Batches of data and namespace changes, writes that include their sync, and size marks. */
  BATCHES(18),

  /** Durable sessions and delegations, witnesses, and complete parent pointers and link counts. */
  RESILIENCE(18),

  /** Snapshots of volumes. */
  SNAPSHOTS(19),

  /** Erasure codes, node labels and the policies of volumes. */
  CODES_AND_POLICIES(20),

  /** Sites and read-only replicas. */
  SITES(ProtocolVersions.RELEASE_0_3),

  /** The addition of metadata partitions to an existing volume. */
  ADDED_PARTITIONS(ProtocolVersions.RELEASE_0_4),

  /** The maintenance of hosts, and the limit on the automatic replacement of OSDs. */
  MAINTENANCE(ProtocolVersions.RELEASE_0_4),

  /** The requests for the placement of stripes and for an OSD's space for shards. */
  SHARD_REPORTS(ProtocolVersions.RELEASE_0_4),

  /** The requests for the volumes in a store, and for the deleted files that snapshots retain. */
  DATA_LOCATIONS(ProtocolVersions.RELEASE_0_4),

  /** The background migration of files and shards, and the query for a file's pins. */
  BALANCING(ProtocolVersions.RELEASE_0_4),

  /** Recorded sizes of replica sets, and more sets than OSDs, which older nodes cannot afford. */
  BOUNDED_SETS(ProtocolVersions.RELEASE_0_4),

  /** Indirect probes between nodes, and requests that are relayed to the DIR. */
  LINK_PROBES(ProtocolVersions.RELEASE_0_4),

  /** Layouts with spans, and files with several parts. */
  GROWING_LAYOUTS(ProtocolVersions.RELEASE_0_4),

  /** The index from segments to objects, which an older master would not maintain. */
  SEGMENT_INDEX(ProtocolVersions.RELEASE_0_4),

  /** The replay of buffered changes, EIO for lost blocks, and the other records of format 6. */
  SAFE_WRITE_BACK(ProtocolVersions.RELEASE_0_4),

  /**
   * Conditional links and removals, and listings by name, whose index an older master would not
   * maintain.
   */
  OBJECT_ACCESS(ProtocolVersions.RELEASE_0_4),
  /** The trash, which an older master would neither fill nor respect. */
  TRASH(ProtocolVersions.RELEASE_0_4),
  /** The requests for a node's activity and for the sums of a directory. */
  USAGE_REPORTS(ProtocolVersions.RELEASE_0_4);

  private final int firstProtocol;

  ClusterFeature(int firstProtocol) {
    this.firstProtocol = firstProtocol;
  }

  /** Whether all nodes of the cluster support this feature. */
  public boolean isEnabled(ClusterView view) {
    return isEnabled(view.protocol());
  }

  /** Whether a cluster or node with the given protocol number supports this feature. */
  public boolean isEnabled(int protocol) {
    return protocol >= firstProtocol;
  }
}

package io.troupe.sharding;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;

/**
 * Formats and parses entity ids of the form {@code node | key}. The owning node names the shard, so
 * each node has one shard per type, and the coordinator's state grows with the number of nodes
 * rather than partitions.
 *
 * <pre>
 *   Volume     node | partition       File       node | file
 *   Replica    osd  | file            Lease      node | cell         Directory  node | dir
 *              node | set | file
 * </pre>
 *
 * Each member of a partition has a Volume entity, of which only the master's serves. Likewise, each
 * DIR node has a Directory entity, and each member of a replica set has Replica entities for its
 * files.
 */
public final class ShardedEntityIds {
  private static final String DIRECTORY = "dir";
  private static final char BAR = '|';

  private ShardedEntityIds() {}

  /** One file's replica on one OSD. */
  public record ReplicaId(OsdId osd, FileId file) {}

  /** One node's participant in one cell. */
  public record LeaseId(NodeId node, LeasedResourceId cell) {}

  /** One node's DIR entity. */
  static String dir(NodeId node) {
    return at(node, DIRECTORY);
  }

  /** Names no entity. A message to this id only makes the coordinator place the node's shard. */
  static String placeholder(NodeId node) {
    return at(node, "placeholder");
  }

  /** One node's Volume of a partition. */
  public static String volume(PartitionId partition, NodeId node) {
    return at(node, partition);
  }

  public static PartitionId volume(String entityId) {
    return PartitionId.of(rest(entityId));
  }

  public static String file(FileId file, NodeId node) {
    return at(node, file);
  }

  public static FileId file(String entityId) {
    return FileId.of(rest(entityId));
  }

  /**
   * One file's replica.
   *
   * @param node the node that stores the OSD's data
   */
  public static String replica(OsdId osd, NodeId node, FileId file) {
    return osd.isSet() ? at(node, osd.set() + "" + BAR + file) : at(node, file);
  }

  public static ReplicaId replica(String entityId) {
    String rest = rest(entityId);
    int bar = rest.indexOf(BAR);
    return bar < 0
        ? new ReplicaId(OsdId.of(shard(entityId)), FileId.of(rest))
        : new ReplicaId(
            OsdId.ofSet(Integer.parseInt(rest.substring(0, bar))),
            FileId.of(rest.substring(bar + 1)));
  }

  public static String lease(NodeId node, LeasedResourceId cell) {
    return at(node, cell);
  }

  public static LeaseId lease(String entityId) {
    return new LeaseId(NodeId.of(shard(entityId)), new LeasedResourceId(rest(entityId)));
  }

  private static String at(NodeId node, Object what) {
    return node.toString() + BAR + what;
  }

  static String shard(String entityId) {
    int bar = entityId.indexOf(BAR);
    return bar < 0 ? entityId : entityId.substring(0, bar);
  }

  private static String rest(String entityId) {
    int bar = entityId.indexOf(BAR);
    if (bar < 0) {
      throw new IllegalArgumentException("not an entity id of two parts: " + entityId);
    }
    return entityId.substring(bar + 1);
  }
}

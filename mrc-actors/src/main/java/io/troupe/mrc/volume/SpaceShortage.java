package io.troupe.mrc.volume;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.mrc.namespace.TrashOperations;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The space that nodes lack to stay clear of a full disk. As the rule of an early purge of the
 * trash, it chooses the files that have data on those nodes, until enough is chosen.
 */
public final class SpaceShortage implements TrashOperations.PurgeRule {
  /** The purge starts when a tenth of a disk is left, which is before status warns. */
  private static final int FREE_DIVISOR = 10;

  private final ClusterView view;
  private final Map<NodeId, Long> missingBytes;

  private SpaceShortage(ClusterView view, Map<NodeId, Long> missingBytes) {
    this.view = view;
    this.missingBytes = missingBytes;
  }

  /**
   * Returns one partition's share, because all partitions purge at the same time. Once half of the
   * margin is used up, each purges the whole amount, because the others may have no trash.
   */
  public static SpaceShortage of(ClusterView view) {
    int partitions =
        Math.max(1, view.volumes().stream().mapToInt(v -> v.partitions().size()).sum());
    Map<NodeId, Long> missingBytes = new HashMap<>();
    for (RegisteredNode osd : view.online(Role.OSD)) {
      NodeRegistration r = osd.record();
      long missing = r.capacityBytes() / FREE_DIVISOR - r.freeBytes();
      if (missing > 0 && r.storageFault().isEmpty()) {
        missingBytes.put(
            r.node(), missing > r.freeBytes() ? missing : Math.ceilDiv(missing, partitions));
      }
    }
    return new SpaceShortage(view, missingBytes);
  }

  /** Returns a copy for a batch, which may be discarded and built again. */
  SpaceShortage copy() {
    return new SpaceShortage(view, new HashMap<>(missingBytes));
  }

  Set<NodeId> nodes() {
    return Set.copyOf(missingBytes.keySet());
  }

  @Override
  public boolean purgesAll() {
    return false;
  }

  @Override
  public boolean purges(ReplicaLocationList layout, long sizeBytes) {
    boolean helps = false;
    for (OsdId part : layout.osds()) {
      long bytes = layout.bytesOn(part, 0, sizeBytes);
      for (NodeId node : bytes == 0 ? List.<NodeId>of() : nodesOf(part.store())) {
        helps |= missingBytes.containsKey(node);
        missingBytes.computeIfPresent(
            node, (_, missing) -> missing > bytes ? missing - bytes : null);
      }
    }
    return helps;
  }

  /** The shards of a coded set can be on any OSD. */
  private Collection<NodeId> nodesOf(OsdId store) {
    if (!store.isSet()) {
      return List.of(store.node());
    }
    return ReplicaSet.codeOf(store.set()).isPresent()
        ? nodes()
        : view.set(store.set()).map(ReplicaSet::replicas).orElse(List.of());
  }

  @Override
  public boolean isSatisfied() {
    return missingBytes.isEmpty();
  }
}

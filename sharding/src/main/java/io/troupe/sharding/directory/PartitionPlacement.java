package io.troupe.sharding.directory;

import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Chooses the MRCs for the partitions of a new volume, or of one whose sites change. Pure. */
final class PartitionPlacement {
  /** Limited because a majority must acknowledge each change. */
  static final int MAX_METADATA_REPLICAS = 7;

  /** Limited because each replicated partition is a group, and each statfs asks all partitions. */
  static final int MAX_PARTITIONS = 64;

  private PartitionPlacement() {}

  /** Places each partition on the MRCs with the fewest partitions, to balance their load. */
  static Result<List<PartitionRecord>> partitions(
      SiteRule sites,
      ClusterCatalogState state,
      int metadataReplicas,
      int count,
      List<NodeId> online) {
    if (count < 1 || count > MAX_PARTITIONS) {
      return Result.failed(
          Errno.EINVAL, "partitions must be 1 to " + MAX_PARTITIONS + ", not " + count);
    }
    Map<NodeId, Integer> load = load(state);
    List<PartitionRecord> planned = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Result<List<NodeId>> members =
          members(sites, state, load, metadataReplicas, online, List.of());
      if (!(members instanceof Result.Ok<List<NodeId>>(List<NodeId> nodes))) {
        return ((Result.Failed<List<NodeId>>) members).as();
      }
      nodes.forEach(n -> load.merge(n, 1, Integer::sum));
      planned.add(PartitionRecord.first(nodes));
    }
    return Result.ok(planned);
  }

  /**
   * Returns the volume with the desired members of its partitions in the sites. Members that fit
   * stay.
   */
  static Result<RegisteredVolume> moveTo(
      SiteRule sites,
      ClusterCatalogState state,
      RegisteredVolume volume,
      int minMembers,
      List<NodeId> online) {
    Map<NodeId, Integer> load = load(state);
    RegisteredVolume moved = volume;
    for (int i = 0; i < volume.partitions().size(); i++) {
      PartitionRecord partition = volume.partitions().get(i);
      List<NodeId> current = partition.wanted();
      if (sites.sites().isEmpty()
          || (current.size() >= minMembers && sites.misplaced(current) == 0)) {
        continue;
      }
      Result<List<NodeId>> members =
          members(sites, state, load, Math.max(minMembers, current.size()), online, current);
      if (members instanceof Result.Failed<List<NodeId>> f) {
        return f.as();
      }
      members.orThrow().stream()
          .filter(n -> !current.contains(n))
          .forEach(n -> load.merge(n, 1, Integer::sum));
      moved = moved.with(i, partition.wanting(members.orThrow()));
    }
    return Result.ok(moved);
  }

  private static Map<NodeId, Integer> load(ClusterCatalogState state) {
    Map<NodeId, Integer> load = new HashMap<>();
    state.volumes().stream()
        .flatMap(v -> v.partitions().stream())
        .forEach(p -> p.members().forEach(n -> load.merge(n, 1, Integer::sum)));
    return load;
  }

  /**
   * Chooses MRCs in the sites, preferring current members, then different hosts and zones, and then
   * the fewest partitions.
   */
  private static Result<List<NodeId>> members(
      SiteRule sites,
      ClusterCatalogState state,
      Map<NodeId, Integer> load,
      int metadataReplicas,
      List<NodeId> online,
      List<NodeId> current) {
    if (metadataReplicas < 1 || metadataReplicas > MAX_METADATA_REPLICAS) {
      return Result.failed(
          Errno.EINVAL,
          "metadata replicas must be 1 to " + MAX_METADATA_REPLICAS + ", not " + metadataReplicas);
    }
    List<NodeRegistration> left =
        new ArrayList<>(ReplicaSetPlacement.records(state.services(), online));
    Optional<Result<List<NodeId>>> shortage =
        sites.shortage(
            sites.sites().slots(metadataReplicas),
            "the metadata",
            Role.MRC,
            state.services().stream().filter(s -> s.has(Role.MRC)).toList(),
            left);
    if (shortage.isPresent()) {
      return shortage.get();
    }
    List<NodeRegistration> members = new ArrayList<>();
    while (members.size() < metadataReplicas && !left.isEmpty()) {
      NodeRegistration next =
          Collections.min(
              sites.preferred(
                  left, members.stream().map(NodeRegistration::node).toList(), metadataReplicas),
              Comparator.comparing((NodeRegistration s) -> !current.contains(s.node()))
                  .thenComparing(s -> FailureDomainOverlap.of(members, s))
                  .thenComparing(state::isInMaintenance)
                  .thenComparing(s -> load.getOrDefault(s.node(), 0))
                  .thenComparing(s -> s.node().toString()));
      left.remove(next);
      members.add(next);
    }
    if (members.size() < metadataReplicas) {
      long registered = state.services().stream().filter(s -> s.has(Role.MRC)).count();
      return Result.failed(
          registered < metadataReplicas && registered > 0 ? Errno.EINVAL : Errno.EAGAIN,
          "%d metadata replicas need as many MRCs, but only %d of %d are online"
              .formatted(metadataReplicas, members.size(), registered));
    }
    return Result.ok(members.stream().map(NodeRegistration::node).toList());
  }
}

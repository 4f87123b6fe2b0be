package io.troupe.sharding.directory;

import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.group.ReplicationGroupStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Updates the members of partitions and of the DIR in the catalog: the desired members on request,
 * and the current ones from masters' reports. Pure.
 */
final class CatalogMembershipUpdates {
  private CatalogMembershipUpdates() {}

  /**
   * Changes a partition's desired members; empty if the catalog is unchanged.
   *
   * @param online whether an MRC has sent a recent heartbeat
   */
  static Result<Optional<ClusterCatalogState>> change(
      ClusterCatalogState state,
      String volumeName,
      int number,
      PartitionChange change,
      Predicate<NodeId> online) {
    String name = volumeName + "/" + number;
    Optional<RegisteredVolume> volume = state.volume(volumeName);
    Optional<PartitionRecord> partition = volume.flatMap(v -> v.partition(number));
    if (volume.isEmpty() || partition.isEmpty()) {
      return Result.failed(Errno.ENOENT, "no partition " + name);
    }
    if (volume.get().state() != VolumeRecord.State.ACTIVE) {
      return Result.failed(
          Errno.EAGAIN, "volume " + volumeName + " is not active: it is being created or removed");
    }
    return changed(state, "partition " + name, Role.MRC, partition.get(), change, online)
        .map(changed -> changed.map(p -> state.with(volume.get().with(number, p))));
  }

  /**
   * Changes the DIR's desired members; empty if the catalog is unchanged.
   *
   * @param online whether a DIR node has sent a recent heartbeat
   */
  static Result<Optional<ClusterCatalogState>> changeDirMembers(
      ClusterCatalogState state, PartitionChange change, Predicate<NodeId> online) {
    if (state.dirGroup().isEmpty()) {
      return Result.failed(
          Errno.EINVAL,
          "the DIR is not replicated; restart its node"
              + " with troupe.directory.replicas = 3 first");
    }
    return changed(state, "the DIR", Role.DIR, state.dirGroup().get(), change, online)
        .map(changed -> changed.map(state::withDirGroup));
  }

  private static Result<Optional<PartitionRecord>> changed(
      ClusterCatalogState state,
      String groupName,
      Role role,
      PartitionRecord before,
      PartitionChange change,
      Predicate<NodeId> online) {
    Result<List<NodeId>> wanted = desiredMembers(state, groupName, role, before, change, online);
    if (wanted instanceof Result.Ok<List<NodeId>>(List<NodeId> nodes)) {
      // After a forced recovery, lost nodes stay wanted until they are replaced, but have no vote.
      Predicate<NodeId> isVacancy =
          n ->
              !before.members().contains(n)
                  && state.services().stream().anyMatch(s -> s.node().equals(n) && s.isGivenUp());
      wanted = validate(groupName, nodes, online, isVacancy);
    }
    return wanted.map(
        nodes ->
            nodes.equals(before.wanted()) ? Optional.empty() : Optional.of(before.wanting(nodes)));
  }

  private static Result<List<NodeId>> validate(
      String groupName, List<NodeId> nodes, Predicate<NodeId> online, Predicate<NodeId> isVacancy) {
    if (nodes.isEmpty()) {
      return Result.failed(Errno.EINVAL, "cannot remove the last member of " + groupName);
    }
    if (nodes.size() > PartitionPlacement.MAX_METADATA_REPLICAS) {
      return Result.failed(
          Errno.EINVAL,
          "at most %d nodes can be members of %s"
              .formatted(PartitionPlacement.MAX_METADATA_REPLICAS, groupName));
    }
    long onlineCount = nodes.stream().filter(online).count();
    return 2 * onlineCount > nodes.stream().filter(isVacancy.negate()).count()
        ? Result.ok(nodes)
        : Result.failed(
            Errno.EAGAIN,
            "%s would have only %d of %d members online, which is no quorum; start the offline nodes first"
                .formatted(groupName, onlineCount, nodes.size()));
  }

  private static Result<List<NodeId>> desiredMembers(
      ClusterCatalogState state,
      String groupName,
      Role role,
      PartitionRecord before,
      PartitionChange change,
      Predicate<NodeId> online) {
    List<NodeId> next = new ArrayList<>(before.wanted());
    switch (change) {
      case PartitionChange.Add(NodeId node) -> {
        return withNewMember(state, role, next, node, online);
      }
      case PartitionChange.Remove(NodeId node) -> next.remove(node);
      case PartitionChange.Replace(NodeId node, NodeId replacement) -> {
        if (!next.remove(node) && !next.contains(replacement)) {
          return Result.failed(Errno.EINVAL, "node " + node + " is not a member of " + groupName);
        }
        return withNewMember(state, role, next, replacement, online);
      }
      case PartitionChange.MoveMaster(NodeId to) -> {
        if (!before.members().contains(to)) {
          return Result.failed(
              Errno.EINVAL, "node " + to + " is not a member of " + groupName + "; add it first");
        }
        if (!online.test(to)) {
          return offline(to);
        }
      }
    }
    return Result.ok(next);
  }

  private static Result<List<NodeId>> withNewMember(
      ClusterCatalogState state,
      Role role,
      List<NodeId> others,
      NodeId node,
      Predicate<NodeId> online) {
    if (others.contains(node)) {
      return Result.ok(others);
    }
    if (state.services().stream().noneMatch(s -> s.node().equals(node) && s.has(role))) {
      return Result.failed(
          Errno.EINVAL, "node " + node + " is not registered with role " + role.label());
    }
    if (!online.test(node)) {
      return offline(node);
    }
    others.add(node);
    return Result.ok(others);
  }

  private static Result<List<NodeId>> offline(NodeId node) {
    return Result.failed(Errno.EAGAIN, "node " + node + " is offline");
  }

  /** Applies the memberships that masters reported; empty if the catalog is unchanged. */
  static Optional<ClusterCatalogState> reported(
      ClusterCatalogState state, List<PartitionStatus> partitions) {
    ClusterCatalogState next = state;
    for (PartitionStatus p : partitions) {
      int set = ReplicaSet.ofLog(p.partition());
      if (set != 0) {
        next = markInitialized(reported(next, set, p), set, p);
        continue;
      }
      Optional<RegisteredVolume> volume = next.volume(p.partition().volume());
      int number = p.partition().number();
      Optional<PartitionRecord> record = volume.flatMap(v -> v.partition(number));
      if (record.isPresent() && record.get().view() < p.view()) {
        List<NodeId> members = voters(p.members());
        next =
            next.with(
                volume
                    .get()
                    .with(number, new PartitionRecord(p.view(), members, record.get().wanted())));
      }
    }
    return next.equals(state) ? Optional.empty() : Optional.of(next);
  }

  private static ClusterCatalogState reported(
      ClusterCatalogState state, int number, PartitionStatus p) {
    return state
        .set(number)
        .filter(s -> s.keepers().view() < p.view())
        .map(
            s ->
                state.with(
                    List.of(
                        s.keptBy(
                            new PartitionRecord(
                                p.view(), voters(p.members()), s.keepers().wanted())))))
        .orElse(state);
  }

  /**
   * Marks a new set as initialized once its master reports a complete replica, which it does only
   * after opening the set.
   */
  private static ClusterCatalogState markInitialized(
      ClusterCatalogState state, int number, PartitionStatus p) {
    return state
        .set(number)
        .filter(ReplicaSet::begins)
        .filter(s -> p.members().stream().anyMatch(MemberStatus::isCompleteReplica))
        .map(s -> state.with(List.of(s.beginning(false))))
        .orElse(state);
  }

  /** Applies the membership of the DIR's own group; empty if the catalog is unchanged. */
  static Optional<ClusterCatalogState> reported(
      ClusterCatalogState state, ReplicationGroupStatus group) {
    List<NodeId> members = voters(group.members());
    Optional<PartitionRecord> before = state.dirGroup();
    return members.isEmpty() || before.filter(b -> b.view() >= group.view()).isPresent()
        ? Optional.empty()
        : Optional.of(
            state.withDirGroup(
                new PartitionRecord(
                    group.view(), members, before.map(PartitionRecord::wanted).orElse(members))));
  }

  private static List<NodeId> voters(List<MemberStatus> members) {
    return members.stream().filter(MemberStatus::votes).map(MemberStatus::node).toList();
  }
}

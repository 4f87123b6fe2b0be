package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * A snapshot of the DIR's registry: the cluster map.
 *
 * @param keepers the DIR's members; empty if the DIR is not replicated
 * @param protocol the {@link ProtocolVersions} that the cluster uses
 * @param sets the replica sets
 */
public record ClusterView(
    ViewVersion version,
    List<RegisteredNode> services,
    List<RegisteredVolume> volumes,
    Optional<PartitionRecord> keepers,
    int protocol,
    List<ReplicaSet> sets) {
  public static final ClusterView EMPTY =
      new ClusterView(
          ViewVersion.NONE,
          List.of(),
          List.of(),
          Optional.empty(),
          ProtocolVersions.FIRST,
          List.of());

  public ClusterView {
    services = KeyedList.ofNodes(services);
    volumes = List.copyOf(volumes);
    protocol = Math.max(protocol, ProtocolVersions.FIRST);
    sets = KeyedList.ofSets(sets);
  }

  public Optional<RegisteredNode> service(NodeId node) {
    return KeyedList.ofNodes(services).find(node);
  }

  /** Whether the node is registered and online. */
  public boolean isOnline(NodeId node) {
    return service(node).filter(RegisteredNode::online).isPresent();
  }

  /** Whether the node's host is in maintenance, and so may stop at any time. */
  public boolean isInMaintenance(NodeId node) {
    return service(node).filter(RegisteredNode::isInMaintenance).isPresent();
  }

  /** Returns how many more members can fail without loss of quorum; negative if quorum is lost. */
  public long spare(ReplicaSet set) {
    return set.keepers().spare(this::isOnline);
  }

  /** Returns the sets that have a quorum, in linear time. */
  public List<ReplicaSet> setsWithQuorum() {
    Set<NodeId> online = new HashSet<>();
    services.stream().filter(RegisteredNode::online).forEach(s -> online.add(s.record().node()));
    return sets.stream().filter(s -> s.keepers().spare(online::contains) >= 0).toList();
  }

  /**
   * Counts the members of a group that are online and have all its data.
   *
   * @param status the report of the group's master; without it, every online member counts
   */
  public long completeReplicas(PartitionRecord group, Optional<PartitionStatus> status) {
    return status.isEmpty()
        ? group.members().stream().filter(this::isOnline).count()
        : status.get().members().stream()
            .filter(m -> m.isCompleteReplica() && isOnline(m.node()))
            .count();
  }

  /** Counts the complete online replicas of a replica set. Witnesses do not count. */
  public long completeReplicas(ReplicaSet set, Optional<PartitionStatus> status) {
    return status.isPresent()
        ? completeReplicas(set.keepers(), status)
        : set.keepers().members().stream()
            .filter(n -> isOnline(n) && !set.witnesses().contains(n))
            .count();
  }

  /** Whether a set needs a witness, and has none that votes and is online. */
  public boolean lacksWitness(ReplicaSet set) {
    return !set.begins()
        && set.needsWitness()
        && set.witnesses().stream()
            .noneMatch(n -> isOnline(n) && set.keepers().members().contains(n));
  }

  /**
   * Whether a set may treat the blocks that only this OSD has as lost. One of two replicas can hold
   * the only copy of acknowledged writes, so in such a set a long absence is not enough: the OSD
   * must be decommissioned.
   */
  public boolean isLost(int set, NodeId osd) {
    boolean mayHoldOnlyCopy = set(set).filter(ReplicaSet::needsWitness).isPresent();
    return service(osd)
        .map(s -> s.gone() && !s.online() && (!mayHoldOnlyCopy || s.record().isGivenUp()))
        .orElse(true);
  }

  /**
   * Whether a set's members stop waiting for an OSD's blocks. After a forced recovery, the lost
   * OSDs have no vote but remain target members until they are replaced.
   */
  public boolean hasLeftForGood(ReplicaSet set, NodeId osd) {
    if (!set.keepers().wanted().contains(osd)) {
      return isLost(set.number(), osd);
    }
    return !set.keepers().members().contains(osd)
        && service(osd).filter(s -> s.record().isGivenUp()).isPresent();
  }

  /**
   * Finds a volume by name. A volume that is being removed comes last, since its name may be
   * reused.
   */
  public Optional<RegisteredVolume> volume(String name) {
    return volumes.stream()
        .filter(v -> v.name().equals(name))
        .min(Comparator.comparing(v -> v.state() == VolumeRecord.State.REMOVING));
  }

  public Optional<RegisteredVolume> volume(VolumeId id) {
    for (RegisteredVolume v : volumes) {
      if (v.id().equals(id)) {
        return Optional.of(v);
      }
    }
    return Optional.empty();
  }

  /** Returns a volume's stripe width; 1 if the volume is unknown. */
  public int stripeWidth(VolumeId id) {
    return volume(id).map(v -> v.policy().striping().width()).orElse(1);
  }

  /** Returns the membership of a volume's partition or of a replica set's log. */
  public Optional<PartitionRecord> partition(PartitionId id) {
    int set = ReplicaSet.ofLog(id);
    return set == 0
        ? volume(id.volume()).flatMap(v -> v.partition(id.number()))
        : set(set).map(ReplicaSet::keepers);
  }

  public Optional<ReplicaSet> set(int number) {
    return KeyedList.ofSets(sets).find(number);
  }

  /** Returns the replica sets of which a node is a current or future member. */
  public List<ReplicaSet> setsOf(NodeId node) {
    return sets.stream().filter(s -> s.keepers().keepers().contains(node)).toList();
  }

  /**
   * Whether the data of a group with these members may be at risk. That is so if a member is
   * offline or incomplete. A group of two, which tolerates no failure, is also at risk while any
   * set is changing its membership or has an offline member.
   */
  public boolean endangers(List<MemberStatus> members) {
    return members.stream().anyMatch(m -> !m.isWhole() || isOffline(m.node()))
        || (members.size() == 2
            && sets.stream()
                .map(ReplicaSet::keepers)
                .anyMatch(k -> !k.isSettled() || k.members().stream().anyMatch(this::isOffline)));
  }

  private boolean isOffline(NodeId node) {
    return service(node).filter(RegisteredNode::online).isEmpty();
  }

  /** Returns the newer of two views, since replies may arrive out of order. */
  public ClusterView newerOf(ClusterView other) {
    return version.compareTo(other.version) >= 0 ? this : other;
  }

  /** Applies a delta. A delta that is stale, or based on a view newer than this one, is ignored. */
  public ClusterView with(ClusterViewDelta news) {
    if (version.compareTo(news.version()) >= 0) {
      return this;
    }
    if (news.since().equals(ViewVersion.NONE)) {
      return new ClusterView(
          news.version(),
          news.services(),
          news.volumes(),
          news.keepers(),
          news.protocol(),
          news.sets());
    }
    if (news.since().incarnation() != version.incarnation()
        || news.since().compareTo(version) > 0) {
      return this;
    }
    return new ClusterView(
        news.version(),
        applyDelta(services, s -> s.record().node(), news.services(), news.goneServices()),
        applyDelta(volumes, RegisteredVolume::id, news.volumes(), news.goneVolumes()),
        news.keepers(),
        news.protocol(),
        applyDelta(sets, ReplicaSet::number, news.sets(), List.of()));
  }

  private static <K, V> List<V> applyDelta(
      List<V> old, Function<V, K> key, Collection<V> changes, Collection<K> gone) {
    if (changes.isEmpty() && gone.isEmpty()) {
      return old;
    }
    Map<K, V> all = new LinkedHashMap<>();
    old.forEach(v -> all.put(key.apply(v), v));
    changes.forEach(v -> all.put(key.apply(v), v));
    gone.forEach(all::remove);
    return List.copyOf(all.values());
  }

  public List<RegisteredNode> online(Role role) {
    return services.stream().filter(s -> s.online() && s.record().has(role)).toList();
  }

  /** Returns the object stores: all OSDs that are not decommissioned, and all replica sets. */
  public Set<OsdId> stores() {
    Set<OsdId> stores = new LinkedHashSet<>();
    services.stream()
        .map(RegisteredNode::record)
        .filter(r -> r.has(Role.OSD) && !r.isGivenUp())
        .forEach(r -> stores.add(OsdId.of(r.node())));
    sets.forEach(set -> stores.add(set.osd()));
    return stores;
  }

  /** Whether an OSD is online, or a replica set has a quorum. */
  public boolean canServe(OsdId store) {
    return store.isSet()
        ? set(store.set()).filter(s -> spare(s) >= 0).isPresent()
        : isOnline(store.node());
  }

  public DirectoryView toPublic() {
    return new DirectoryView(
        version,
        services.stream().map(RegisteredNode::toPublic).toList(),
        volumes.stream().map(RegisteredVolume::toPublic).toList(),
        keepers,
        protocol,
        sets.stream().map(ReplicaSet::toPublic).toList());
  }
}

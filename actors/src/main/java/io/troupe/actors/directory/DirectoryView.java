package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A snapshot of the DIR's registry: the cluster map.
 *
 * <p>This is the frozen public view of {@link ClusterView}.
 *
 * @param keepers the DIR's members; empty if the DIR is not replicated
 * @param protocol the {@link ProtocolVersions} that the cluster uses
 * @param sets the replica sets
 */
public record DirectoryView(
    ViewVersion version,
    List<ServiceStatus> services,
    List<VolumeRecord> volumes,
    Optional<PartitionRecord> keepers,
    int protocol,
    List<OsdSet> sets) {
  public static final DirectoryView EMPTY =
      new DirectoryView(ViewVersion.NONE, List.of(), List.of());

  public DirectoryView {
    services = List.copyOf(services);
    volumes = List.copyOf(volumes);
    protocol = Math.max(protocol, ProtocolVersions.FIRST);
    sets = List.copyOf(sets);
  }

  /** Creates a view without replica sets. */
  public DirectoryView(
      ViewVersion version,
      List<ServiceStatus> services,
      List<VolumeRecord> volumes,
      Optional<PartitionRecord> keepers,
      int protocol) {
    this(version, services, volumes, keepers, protocol, List.of());
  }

  /** Creates a view of a cluster that uses the first protocol. */
  public DirectoryView(
      ViewVersion version,
      List<ServiceStatus> services,
      List<VolumeRecord> volumes,
      Optional<PartitionRecord> keepers) {
    this(version, services, volumes, keepers, ProtocolVersions.FIRST);
  }

  /** Creates a view of an unreplicated DIR. */
  public DirectoryView(
      ViewVersion version, List<ServiceStatus> services, List<VolumeRecord> volumes) {
    this(version, services, volumes, Optional.empty(), ProtocolVersions.FIRST);
  }

  public Optional<ServiceStatus> service(NodeId node) {
    return services.stream().filter(s -> s.record().node().equals(node)).findFirst();
  }

  /** Whether the node is registered and online. */
  public boolean isOnline(NodeId node) {
    return service(node).filter(ServiceStatus::online).isPresent();
  }

  /** Returns how many more members can fail without loss of quorum; negative if quorum is lost. */
  public long spare(OsdSet set) {
    return set.keepers().spare(this::isOnline);
  }

  /**
   * Counts the members of a group that are online and have all its data.
   *
   * @param status the report of the group's master; without it, every online member counts
   */
  public long completeReplicas(PartitionRecord group, Optional<PartitionStatus> status) {
    return internal().completeReplicas(group, status);
  }

  /** Counts the complete online replicas of a replica set. Witnesses do not count. */
  public long completeReplicas(OsdSet set, Optional<PartitionStatus> status) {
    return internal().completeReplicas(set.internal(), status);
  }

  /** Whether a set needs a witness, and has none that votes and is online. */
  public boolean lacksWitness(OsdSet set) {
    return internal().lacksWitness(set.internal());
  }

  /**
   * Whether a set may treat the blocks that only this OSD has as lost. One of two replicas can hold
   * the only copy of acknowledged writes, so in such a set a long absence is not enough: the OSD
   * must be decommissioned.
   */
  public boolean isLost(int set, NodeId osd) {
    return internal().isLost(set, osd);
  }

  /**
   * Whether a set's members stop waiting for an OSD's blocks. After a forced recovery, the lost
   * OSDs have no vote but remain target members until they are replaced.
   */
  public boolean hasLeftForGood(OsdSet set, NodeId osd) {
    return internal().hasLeftForGood(set.internal(), osd);
  }

  /**
   * Finds a volume by name. A volume that is being removed comes last, since its name may be
   * reused.
   */
  public Optional<VolumeRecord> volume(String name) {
    return internal().volume(name).map(RegisteredVolume::toPublic);
  }

  public Optional<VolumeRecord> volume(VolumeId id) {
    return volumes.stream().filter(v -> v.id().equals(id)).findFirst();
  }

  /** Returns the membership of a volume's partition or of a replica set's log. */
  public Optional<PartitionRecord> partition(PartitionId id) {
    return internal().partition(id);
  }

  public Optional<OsdSet> set(int number) {
    return sets.stream().filter(s -> s.number() == number).findFirst();
  }

  /** Returns the replica sets of which a node is a current or future member. */
  public List<OsdSet> setsOf(NodeId node) {
    return sets.stream().filter(s -> s.keepers().keepers().contains(node)).toList();
  }

  /**
   * Whether the data of a group with these members may be at risk. That is so if a member is
   * offline or incomplete. A group of two, which tolerates no failure, is also at risk while any
   * set is changing its membership or has an offline member.
   */
  public boolean endangers(List<MemberStatus> members) {
    return internal().endangers(members);
  }

  /** Returns the newer of two views, since replies may arrive out of order. */
  public DirectoryView newerOf(DirectoryView other) {
    return version.compareTo(other.version) >= 0 ? this : other;
  }

  /** Applies a delta. A delta that is stale, or based on a view newer than this one, is ignored. */
  public DirectoryView with(DirectoryNews news) {
    return newerOf(internal().with(news.internal()).toPublic());
  }

  public List<ServiceStatus> online(Role role) {
    return services.stream().filter(s -> s.online() && s.record().has(role)).toList();
  }

  /** Returns the object stores: all OSDs that are not decommissioned, and all replica sets. */
  public Set<OsdId> stores() {
    return internal().stores();
  }

  /** Whether an OSD is online, or a replica set has a quorum. */
  public boolean canServe(OsdId store) {
    return internal().canServe(store);
  }

  ClusterView internal() {
    return new ClusterView(
        version,
        services.stream().map(ServiceStatus::internal).toList(),
        volumes.stream().map(VolumeRecord::internal).toList(),
        keepers,
        protocol,
        sets.stream().map(OsdSet::internal).toList());
  }
}

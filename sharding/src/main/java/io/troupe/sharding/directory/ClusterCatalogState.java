package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.KeyedList;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.PolicyStatus;
import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.schema.KryoSerializable;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.pekko.Essential;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The DIR's durable state, or catalog.
 *
 * @param dirGroup the DIR's own members; empty if it is not replicated
 * @param protocol the {@link ProtocolVersions} that the cluster uses
 * @param sets the replica sets
 * @param draining the OSDs being drained
 * @param storedPolicies empty if there are none, as before {@link ProtocolVersions#CODES}
 * @param maintenance the hosts in maintenance; each counts until its entry is removed
 * @param replaceable the offline OSDs that an operator has exempted from the limit on replacements
 */
public record ClusterCatalogState(
    List<NodeRegistration> services,
    List<RegisteredVolume> volumes,
    Optional<PartitionRecord> dirGroup,
    @AddedInLaterRelease int protocol,
    @AddedInLaterRelease List<ReplicaSet> sets,
    @AddedInLaterRelease List<NodeId> draining,
    @AddedInLaterRelease Optional<ClusterPolicies> storedPolicies,
    @AddedInLaterRelease List<MaintenanceWindow> maintenance,
    @AddedInLaterRelease List<NodeId> replaceable)
    implements KryoSerializable, Essential {
  /** The legacy format, without the DIR's membership. */
  record Former(List<NodeRegistration> services, List<RegisteredVolume> volumes)
      implements KryoSerializable {}

  /** A host in maintenance, with the end in seconds since the epoch. */
  public record MaintenanceWindow(String host, long endSeconds) {}

  /** Estimated size of one record, without its strings. */
  private static final int SERVICE_BYTES = 100;

  private static final int VOLUME_BYTES = 110;
  private static final int PARTITION_BYTES = 20;
  private static final int MEMBER_BYTES = 30;

  static final ClusterCatalogState EMPTY =
      new ClusterCatalogState(
          List.of(),
          List.of(),
          Optional.empty(),
          ProtocolVersions.FIRST,
          List.of(),
          List.of(),
          Optional.empty(),
          List.of(),
          List.of());

  public ClusterCatalogState {
    services = List.copyOf(services);
    volumes = List.copyOf(volumes);
    protocol = Math.max(protocol, ProtocolVersions.FIRST);
    sets = KeyedList.ofSets(sets);
    draining = List.copyOf(draining);
    maintenance = List.copyOf(maintenance);
    replaceable = List.copyOf(replaceable);
  }

  /** Converts a stored state of either format. */
  static ClusterCatalogState read(Object stored) {
    return stored instanceof Former f
        ? new ClusterCatalogState(
            f.services(),
            f.volumes(),
            Optional.empty(),
            ProtocolVersions.FIRST,
            List.of(),
            List.of(),
            Optional.empty(),
            List.of(),
            List.of())
        : (ClusterCatalogState) stored;
  }

  /** An upper bound on the serialized size. */
  long sizeBytes() {
    long size = dirGroup.map(ClusterCatalogState::bytes).orElse(0L);
    for (NodeRegistration s : services) {
      size += SERVICE_BYTES + bytes(s.address());
      size += bytes(s.zone());
      size += s.stream().map(e -> bytes(e.hostId() + e.driverDirectory() + e.udp())).orElse(0L);
    }
    for (RegisteredVolume v : volumes) {
      size += VOLUME_BYTES + bytes(v.name());
      for (PartitionRecord p : v.partitions()) {
        size += bytes(p);
      }
    }
    size += (long) MEMBER_BYTES * (draining.size() + replaceable.size());
    for (MaintenanceWindow w : maintenance) {
      size += MEMBER_BYTES + bytes(w.host());
    }
    for (ReplicaSet s : sets) {
      size += bytes(s.keepers()) + (long) MEMBER_BYTES * s.witnesses().size();
    }
    for (NodePolicies n : policies().nodes()) {
      size += MEMBER_BYTES + bytes(n.labels().toString());
      for (PolicyStatus p : n.plugins()) {
        size += MEMBER_BYTES + bytes(p.name());
      }
    }
    for (ClusterPolicies.OfVolume v : policies().volumes()) {
      size += MEMBER_BYTES + bytes(v.names().toString());
    }
    for (ClusterPolicies.OfSet s : policies().sets()) {
      size += MEMBER_BYTES + bytes(s.placement());
    }
    return size;
  }

  ClusterPolicies policies() {
    return storedPolicies.orElse(ClusterPolicies.NONE);
  }

  ClusterCatalogState with(ClusterPolicies policies) {
    return new ClusterCatalogState(
        services,
        volumes,
        dirGroup,
        protocol,
        sets,
        draining,
        Optional.of(policies).filter(p -> !p.equals(ClusterPolicies.NONE)),
        maintenance,
        replaceable);
  }

  private static long bytes(PartitionRecord p) {
    return PARTITION_BYTES + (long) MEMBER_BYTES * (p.members().size() + p.wanted().size());
  }

  private static long bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  /** The number of unreplicated partitions on each MRC. */
  Map<NodeId, Long> unreplicatedPartitionCounts() {
    return volumes.stream()
        .flatMap(v -> v.partitions().stream())
        .filter(p -> !p.isReplicated())
        .collect(Collectors.groupingBy(p -> p.members().getFirst(), Collectors.counting()));
  }

  /** Finds a volume by name, preferring one that is not being removed. */
  Optional<RegisteredVolume> volume(String name) {
    return volumes.stream()
        .filter(v -> v.name().equals(name))
        .min(Comparator.comparing(v -> v.state() == VolumeRecord.State.REMOVING));
  }

  ClusterCatalogState with(RegisteredVolume volume) {
    List<RegisteredVolume> next = new ArrayList<>(volumes);
    next.removeIf(v -> v.id().equals(volume.id()));
    next.add(volume);
    return new ClusterCatalogState(
        services,
        next,
        dirGroup,
        protocol,
        sets,
        draining,
        storedPolicies,
        maintenance,
        replaceable);
  }

  /** Changes a volume's durability; empty if it is unchanged. */
  Result<Optional<ClusterCatalogState>> changed(String name, MetadataDurability durability) {
    return changed(name, policy -> policy.with(durability));
  }

  /** Switches a volume's feature on or off; empty if it is unchanged. */
  Result<Optional<ClusterCatalogState>> changed(String name, VolumeFeature feature, boolean isOn) {
    if (!ClusterFeature.ACCESS_CONTROL.isEnabled(protocol)) {
      return Result.failed(
          Errno.EAGAIN,
          "changing this feature needs a newer version of Troupe than some of the registered nodes run");
    }
    return changed(name, policy -> policy.with(feature, isOn));
  }

  private Result<Optional<ClusterCatalogState>> changed(
      String name, UnaryOperator<VolumePolicy> change) {
    Optional<RegisteredVolume> found =
        volume(name).filter(v -> v.state() == VolumeRecord.State.ACTIVE);
    if (found.isEmpty()) {
      return Result.failed(Errno.ENOENT, "no volume " + name);
    }
    return Result.ok(
        found
            .map(v -> v.with(change.apply(v.policy())))
            .filter(v -> !v.equals(found.get()))
            .map(this::with));
  }

  ClusterCatalogState without(RegisteredVolume volume) {
    return new ClusterCatalogState(
            services,
            volumes.stream().filter(v -> !v.id().equals(volume.id())).toList(),
            dirGroup,
            protocol,
            sets,
            draining,
            storedPolicies,
            maintenance,
            replaceable)
        .with(policies().with(volume.id(), VolumePolicyNames.DEFAULT));
  }

  Optional<RegisteredVolume> volume(VolumeId id) {
    return volumes.stream().filter(v -> v.id().equals(id)).findFirst();
  }

  Optional<ReplicaSet> set(int number) {
    return KeyedList.ofSets(sets).find(number);
  }

  /** Adds or replaces replica sets. */
  ClusterCatalogState with(List<ReplicaSet> changed) {
    List<ReplicaSet> next = new ArrayList<>(sets);
    KeyedList<ReplicaSet> replaced = KeyedList.ofSets(changed);
    next.removeIf(s -> replaced.find(s.number()).isPresent());
    next.addAll(changed);
    return new ClusterCatalogState(
        services,
        volumes,
        dirGroup,
        protocol,
        next,
        draining,
        storedPolicies,
        maintenance,
        replaceable);
  }

  /** Adds replica sets that belong to a placement policy. */
  ClusterCatalogState withNewSets(List<ReplicaSet> created, String placement) {
    return with(created).with(policies().withReplicaSets(created, placement));
  }

  ClusterCatalogState withServices(List<NodeRegistration> others) {
    Set<NodeId> present =
        others.stream()
            .filter(s -> !s.isGivenUp())
            .map(NodeRegistration::node)
            .collect(Collectors.toSet());
    return new ClusterCatalogState(
            others,
            volumes,
            dirGroup,
            protocol,
            sets,
            draining,
            storedPolicies,
            maintenance,
            replaceable)
        .with(
            policies()
                .withNodes(
                    policies().nodes().stream().filter(n -> present.contains(n.node())).toList()));
  }

  ClusterCatalogState draining(NodeId node, boolean now) {
    List<NodeId> next = new ArrayList<>(draining);
    next.remove(node);
    if (now) {
      next.add(node);
    }
    return new ClusterCatalogState(
        services,
        volumes,
        dirGroup,
        protocol,
        sets,
        next,
        storedPolicies,
        maintenance,
        replaceable);
  }

  ClusterCatalogState withMaintenance(List<MaintenanceWindow> windows) {
    return new ClusterCatalogState(
        services,
        volumes,
        dirGroup,
        protocol,
        sets,
        draining,
        storedPolicies,
        windows,
        replaceable);
  }

  ClusterCatalogState withReplaceable(List<NodeId> osds) {
    return new ClusterCatalogState(
        services, volumes, dirGroup, protocol, sets, draining, storedPolicies, maintenance, osds);
  }

  /** The end of the maintenance of a service's host; 0 if there is none. */
  long maintenanceEndSeconds(NodeRegistration service) {
    for (MaintenanceWindow w : maintenance) {
      if (!service.isGivenUp() && w.host().equals(service.host())) {
        return w.endSeconds();
      }
    }
    return 0;
  }

  boolean isInMaintenance(NodeRegistration service) {
    return maintenanceEndSeconds(service) != 0;
  }

  Set<NodeId> nodesInMaintenance() {
    return services.stream()
        .filter(this::isInMaintenance)
        .map(NodeRegistration::node)
        .collect(Collectors.toSet());
  }

  ClusterCatalogState withDirGroup(PartitionRecord others) {
    return new ClusterCatalogState(
        services,
        volumes,
        Optional.of(others),
        protocol,
        sets,
        draining,
        storedPolicies,
        maintenance,
        replaceable);
  }

  /**
   * Raises the protocol to the newest that all nodes support, including offline ones, which will
   * need it later.
   *
   * @param isAbandoned selects the nodes that are not expected to return
   */
  ClusterCatalogState withCommonProtocol(Predicate<NodeRegistration> isAbandoned) {
    int common =
        services.stream()
            .filter(s -> !s.isGivenUp() && !isAbandoned.test(s))
            .mapToInt(NodeRegistration::protocol)
            .min()
            .orElse(protocol);
    return common <= protocol
        ? this
        : new ClusterCatalogState(
            services,
            volumes,
            dirGroup,
            common,
            sets,
            draining,
            storedPolicies,
            maintenance,
            replaceable);
  }

  ClusterCatalogState with(NodeRegistration service) {
    List<NodeRegistration> next = new ArrayList<>(services);
    next.removeIf(s -> s.node().equals(service.node()));
    next.add(service);
    return withServices(next);
  }
}

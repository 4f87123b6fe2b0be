package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import java.util.List;
import java.util.Optional;

/**
 * The delta between two views of the DIR. It keeps heartbeat replies proportional to the rate of
 * change instead of the cluster size.
 *
 * <p>This is the frozen public view of {@link ClusterViewDelta}.
 *
 * @param since the oldest view that the delta applies to; {@link ViewVersion#NONE} for a full view
 * @param version the resulting view
 * @param services new or changed services
 * @param goneServices services that are no longer registered
 * @param volumes new or changed volumes
 * @param goneVolumes volumes that were removed
 * @param keepers the DIR's members, as in {@link DirectoryView}
 * @param protocol the cluster's protocol number
 * @param sets new or changed replica sets
 */
public record DirectoryNews(
    ViewVersion since,
    ViewVersion version,
    List<ServiceStatus> services,
    List<NodeId> goneServices,
    List<VolumeRecord> volumes,
    List<VolumeId> goneVolumes,
    Optional<PartitionRecord> keepers,
    int protocol,
    List<OsdSet> sets) {
  public DirectoryNews {
    sets = List.copyOf(sets);
    services = List.copyOf(services);
    goneServices = List.copyOf(goneServices);
    volumes = List.copyOf(volumes);
    goneVolumes = List.copyOf(goneVolumes);
  }

  /** Creates a delta for a cluster that uses the first protocol. */
  public DirectoryNews(
      ViewVersion since,
      ViewVersion version,
      List<ServiceStatus> services,
      List<NodeId> goneServices,
      List<VolumeRecord> volumes,
      List<VolumeId> goneVolumes,
      Optional<PartitionRecord> keepers) {
    this(
        since,
        version,
        services,
        goneServices,
        volumes,
        goneVolumes,
        keepers,
        ProtocolVersions.FIRST,
        List.of());
  }

  /** Returns an empty delta. */
  public static DirectoryNews none(ViewVersion known) {
    return new DirectoryNews(
        known, known, List.of(), List.of(), List.of(), List.of(), Optional.empty());
  }

  ClusterViewDelta internal() {
    return new ClusterViewDelta(
        since,
        version,
        services.stream().map(ServiceStatus::internal).toList(),
        goneServices,
        volumes.stream().map(VolumeRecord::internal).toList(),
        goneVolumes,
        keepers,
        protocol,
        sets.stream().map(OsdSet::internal).toList());
  }
}

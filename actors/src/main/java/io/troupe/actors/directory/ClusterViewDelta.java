package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;
import java.util.Optional;

/**
 * The delta between two views of the DIR. It keeps heartbeat replies proportional to the rate of
 * change instead of the cluster size.
 *
 * @param since the oldest view that the delta applies to; {@link ViewVersion#NONE} for a full view
 * @param version the resulting view
 * @param services new or changed services
 * @param goneServices services that are no longer registered
 * @param volumes new or changed volumes
 * @param goneVolumes volumes that were removed
 * @param keepers the DIR's members, as in {@link ClusterView}
 * @param protocol the cluster's protocol number
 * @param sets new or changed replica sets
 */
public record ClusterViewDelta(
    ViewVersion since,
    ViewVersion version,
    List<RegisteredNode> services,
    List<NodeId> goneServices,
    List<RegisteredVolume> volumes,
    List<VolumeId> goneVolumes,
    Optional<PartitionRecord> keepers,
    @AddedInLaterRelease int protocol,
    @AddedInLaterRelease List<ReplicaSet> sets) {
  public ClusterViewDelta {
    sets = List.copyOf(sets);
    services = List.copyOf(services);
    goneServices = List.copyOf(goneServices);
    volumes = List.copyOf(volumes);
    goneVolumes = List.copyOf(goneVolumes);
  }

  /** Returns an empty delta. */
  public static ClusterViewDelta none(ViewVersion known) {
    return new ClusterViewDelta(
        known,
        known,
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        Optional.empty(),
        ProtocolVersions.FIRST,
        List.of());
  }
}

package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;
import java.util.Optional;

/**
 * A node's registration, repeated in every heartbeat. A record without roles marks a decommissioned
 * node.
 *
 * @param address {@code host:port} of the node's Artery transport
 * @param stream present on an OSD once it is listening; the DIR ignores its earlier heartbeats
 * @param capacityBytes size of the file system that holds the data directory
 * @param freeBytes space there that is available to an unprivileged writer
 * @param build empty if the node's release does not report it
 * @param zone the failure domain, such as a rack or site; if empty, the host is the domain
 * @param onlyHere bytes of which this OSD has the only replica; empty if unknown or not an OSD
 * @param filesOnlyHere the number of files with such data; reported by a draining OSD once counted
 * @param damagedObjects objects that it serves and that have no readable replica
 * @param requestPort the port for direct client connections; 0 if none
 * @param stays why a draining OSD cannot migrate any of its unreplicated data; empty if the drain
 *     makes progress or is complete
 * @param loadMibPerSecond an OSD's recent disk throughput, reads plus writes; 0 if not reported
 * @param officePort the port of the certificate authority, which renews keys; 0 if none
 * @param storageFault why a running OSD cannot keep its replicas, which then move to other OSDs
 * @param unreachablePeers running nodes to which this node's link is broken
 */
public record NodeRegistration(
    NodeId node,
    List<Role> roles,
    String address,
    Optional<StreamEndpoint> stream,
    long capacityBytes,
    long freeBytes,
    @AddedInLaterRelease Optional<Build> build,
    @AddedInLaterRelease String zone,
    @AddedInLaterRelease Optional<Long> onlyHere,
    @AddedInLaterRelease Optional<Long> filesOnlyHere,
    @AddedInLaterRelease int damagedObjects,
    @AddedInLaterRelease int requestPort,
    @AddedInLaterRelease Optional<String> stays,
    @AddedInLaterRelease int loadMibPerSecond,
    @AddedInLaterRelease int officePort,
    @AddedInLaterRelease Optional<String> storageFault,
    @AddedInLaterRelease List<NodeId> unreachablePeers) {
  /** An OSD with less than a tenth of its space free joins a set only if no other OSD can. */
  private static final int MIN_FREE_DIVISOR = 10;

  /**
   * The {@link #onlyHere} of a draining OSD that has no files left, but still has shard files. No
   * real size has this value. It is positive because a client without erasure codes takes 0 to mean
   * that the OSD can be stopped.
   */
  public static final long ONLY_SHARDS = 2;

  public NodeRegistration {
    roles = List.copyOf(roles);
    unreachablePeers = List.copyOf(unreachablePeers);
  }

  /** Returns the host name or IP address. */
  public String host() {
    return address.substring(0, Math.max(0, address.lastIndexOf(':')));
  }

  /** Whether the node has enough free space to take further replicas. */
  public boolean hasRoom() {
    return freeBytes > capacityBytes / MIN_FREE_DIVISOR;
  }

  /** Returns the newest {@link ProtocolVersions} that the node supports. */
  public int protocol() {
    return build.map(Build::protocol).orElse(ProtocolVersions.FIRST);
  }

  /** Returns a copy that marks the node as decommissioned. */
  public NodeRegistration givenUp() {
    return new NodeRegistration(
        node,
        List.of(),
        address,
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        "",
        Optional.empty(),
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        List.of());
  }

  public boolean isGivenUp() {
    return roles.isEmpty();
  }

  public boolean has(Role role) {
    return roles.contains(role);
  }

  /**
   * Whether a drain has left only shard files here. The masters of the coded sets know whether any
   * of them is still needed.
   */
  public boolean hasOnlyShards() {
    return onlyHere.filter(bytes -> bytes == ONLY_SHARDS).isPresent();
  }

  public ServiceRecord toPublic() {
    return new ServiceRecord(
        node,
        roles,
        address,
        stream,
        capacityBytes,
        freeBytes,
        build,
        zone,
        onlyHere,
        filesOnlyHere,
        damagedObjects,
        requestPort,
        stays,
        loadMibPerSecond,
        officePort,
        storageFault);
  }
}

package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;

/**
 * A node's registration, repeated in every heartbeat. A record without roles marks a decommissioned
 * node.
 *
 * <p>This is the frozen public view of {@link NodeRegistration}.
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
 */
public record ServiceRecord(
    NodeId node,
    List<Role> roles,
    String address,
    Optional<StreamEndpoint> stream,
    long capacityBytes,
    long freeBytes,
    Optional<Build> build,
    String zone,
    Optional<Long> onlyHere,
    Optional<Long> filesOnlyHere,
    int damagedObjects,
    int requestPort,
    Optional<String> stays,
    int loadMibPerSecond,
    int officePort,
    Optional<String> storageFault) {

  /**
   * The {@link #onlyHere} of a draining OSD that has no files left, but still has shard files. No
   * real size has this value. It is positive because a client without erasure codes takes 0 to mean
   * that the OSD can be stopped.
   */
  public static final long ONLY_SHARDS = NodeRegistration.ONLY_SHARDS;

  public ServiceRecord {
    roles = List.copyOf(roles);
  }

  /** Creates a record without a storage fault. */
  public ServiceRecord(
      NodeId node,
      List<Role> roles,
      String address,
      Optional<StreamEndpoint> stream,
      long capacityBytes,
      long freeBytes,
      Optional<Build> build,
      String zone,
      Optional<Long> onlyHere,
      Optional<Long> filesOnlyHere,
      int damagedObjects,
      int requestPort,
      Optional<String> stays,
      int loadMibPerSecond,
      int officePort) {
    this(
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
        Optional.empty());
  }

  /** Creates a record of a node that issues no keys. */
  public ServiceRecord(
      NodeId node,
      List<Role> roles,
      String address,
      Optional<StreamEndpoint> stream,
      long capacityBytes,
      long freeBytes,
      Optional<Build> build,
      String zone,
      Optional<Long> onlyHere,
      Optional<Long> filesOnlyHere,
      int damagedObjects,
      int requestPort,
      Optional<String> stays,
      int loadMibPerSecond) {
    this(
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
        0);
  }

  /** Creates a record without disk load. */
  public ServiceRecord(
      NodeId node,
      List<Role> roles,
      String address,
      Optional<StreamEndpoint> stream,
      long capacityBytes,
      long freeBytes,
      Optional<Build> build,
      String zone,
      Optional<Long> onlyHere,
      Optional<Long> filesOnlyHere,
      int damagedObjects,
      int requestPort,
      Optional<String> stays) {
    this(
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
        0);
  }

  /** Creates a record without a blocked drain. */
  public ServiceRecord(
      NodeId node,
      List<Role> roles,
      String address,
      Optional<StreamEndpoint> stream,
      long capacityBytes,
      long freeBytes,
      Optional<Build> build,
      String zone,
      Optional<Long> onlyHere,
      Optional<Long> filesOnlyHere,
      int damagedObjects,
      int requestPort) {
    this(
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
        Optional.empty());
  }

  /** Creates a record without damaged objects or a request port. */
  public ServiceRecord(
      NodeId node,
      List<Role> roles,
      String address,
      Optional<StreamEndpoint> stream,
      long capacityBytes,
      long freeBytes,
      Optional<Build> build,
      String zone,
      Optional<Long> onlyHere,
      Optional<Long> filesOnlyHere) {
    this(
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
        0,
        0);
  }

  /** Creates a record without a file count. */
  public ServiceRecord(
      NodeId node,
      List<Role> roles,
      String address,
      Optional<StreamEndpoint> stream,
      long capacityBytes,
      long freeBytes,
      Optional<Build> build,
      String zone,
      Optional<Long> onlyHere) {
    this(
        node,
        roles,
        address,
        stream,
        capacityBytes,
        freeBytes,
        build,
        zone,
        onlyHere,
        Optional.empty());
  }

  /** Creates a record without a zone or unreplicated data. */
  public ServiceRecord(
      NodeId node,
      List<Role> roles,
      String address,
      Optional<StreamEndpoint> stream,
      long capacityBytes,
      long freeBytes,
      Optional<Build> build) {
    this(node, roles, address, stream, capacityBytes, freeBytes, build, "", Optional.empty());
  }

  /** Creates a record without build information. */
  public ServiceRecord(
      NodeId node,
      List<Role> roles,
      String address,
      Optional<StreamEndpoint> stream,
      long capacityBytes,
      long freeBytes) {
    this(node, roles, address, stream, capacityBytes, freeBytes, Optional.empty());
  }

  /** Returns the host name or IP address. */
  public String host() {
    return address.substring(0, Math.max(0, address.lastIndexOf(':')));
  }

  /** Whether the node has enough free space to take further replicas. */
  public boolean hasRoom() {
    return internal().hasRoom();
  }

  /** Returns the newest {@link ProtocolVersions} that the node supports. */
  public int protocol() {
    return build.map(Build::protocol).orElse(ProtocolVersions.FIRST);
  }

  /** Returns a copy that marks the node as decommissioned. */
  public ServiceRecord givenUp() {
    return new ServiceRecord(node, List.of(), address, Optional.empty(), 0, 0);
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

  NodeRegistration internal() {
    return new NodeRegistration(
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
        storageFault,
        List.of());
  }
}

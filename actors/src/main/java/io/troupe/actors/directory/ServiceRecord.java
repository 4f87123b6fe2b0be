package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.serialization.Added;
import java.util.List;
import java.util.Optional;

/**
 * One node as it registers itself, again with every heartbeat. One without any role is lost for
 * good: somebody has said so.
 *
 * @param address {@code host:port} of the node's Artery transport
 * @param stream present on OSDs
 * @param capacityBytes of the file system under the data directory
 * @param freeBytes of it what an unprivileged writer could use
 * @param build empty where a version registered it that did not say so
 * @param zone what may fail together, a rack or a site; empty: each host for itself
 * @param onlyHere bytes of content of which this OSD has the only copy; empty where it does not
 *     know, or is none
 * @param filesOnlyHere how many files these are of; told by an OSD that drains, once it has counted
 * @param damagedObjects that it serves, and of which no copy can be read any more
 * @param requestPort of its host, where clients ask by connections of their own; 0: nowhere
 * @param stays why none of its only copies goes to another one, though it drains; empty where some
 *     do, or none is left
 * @param loadMibPerSecond what an OSD has lately read from its disk and written to it; 0 where it
 *     does not say
 * @param officePort of its host, where it renews keys; 0: nowhere
 * @param storageFault why a running OSD cannot keep its replicas, which then move to other OSDs
 */
public record ServiceRecord(
    NodeId node,
    List<Role> roles,
    String address,
    Optional<StreamEndpoint> stream,
    long capacityBytes,
    long freeBytes,
    @Added Optional<Build> build,
    @Added String zone,
    @Added Optional<Long> onlyHere,
    @Added Optional<Long> filesOnlyHere,
    @Added int damagedObjects,
    @Added int requestPort,
    @Added Optional<String> stays,
    @Added int loadMibPerSecond,
    @Added int officePort,
    @Added Optional<String> storageFault) {
  /** Of its space; who has less free takes a place in a set only where no other can. */
  private static final int PART_FREE = 10;

  public ServiceRecord {
    roles = List.copyOf(roles);
  }

  /** One whose storage works. */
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

  /** One that issues no keys. */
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

  /** One that has nothing to do. */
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

  /** One that does not drain, or has begun to. */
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

  /** One of which all can be read. */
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

  /** One that has not counted its files. */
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

  /** One that is in no zone, and has nothing of its own. */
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

  /** One that does not say what it runs. */
  public ServiceRecord(
      NodeId node,
      List<Role> roles,
      String address,
      Optional<StreamEndpoint> stream,
      long capacityBytes,
      long freeBytes) {
    this(node, roles, address, stream, capacityBytes, freeBytes, Optional.empty());
  }

  /** The name or number of its host. */
  public String host() {
    return address.substring(0, Math.max(0, address.lastIndexOf(':')));
  }

  /** Whether it can take copies of what others have. */
  public boolean hasRoom() {
    return freeBytes > capacityBytes / PART_FREE;
  }

  /** The newest {@link Protocol} that it speaks. */
  public int protocol() {
    return build.map(Build::protocol).orElse(Protocol.FIRST);
  }

  /** The same, lost for good. */
  public ServiceRecord givenUp() {
    return new ServiceRecord(node, List.of(), address, Optional.empty(), 0, 0);
  }

  public boolean isGivenUp() {
    return roles.isEmpty();
  }

  public boolean has(Role role) {
    return roles.contains(role);
  }
}

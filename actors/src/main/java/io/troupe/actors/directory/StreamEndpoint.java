package io.troupe.actors.directory;

import io.troupe.actors.schema.AddedInLaterRelease;

/**
 * The addresses at which an OSD accepts object streams.
 *
 * @param hostId identifies the host; processes with equal ids can share memory
 * @param driverDirectory the directory of the OSD's embedded media driver, for local clients
 * @param udp {@code host:port} for remote clients
 * @param responsePort the UDP port on that host from which clients fetch their replies; 0 for an
 *     OSD of release 0.2 or earlier, which sends them to a port of the client
 */
public record StreamEndpoint(
    String hostId, String driverDirectory, String udp, @AddedInLaterRelease int responsePort) {
  /** An endpoint without a response port. */
  public StreamEndpoint(String hostId, String driverDirectory, String udp) {
    this(hostId, driverDirectory, udp, 0);
  }

  public StreamEndpoint withHostId(String other) {
    return new StreamEndpoint(other, driverDirectory, udp, responsePort);
  }
}

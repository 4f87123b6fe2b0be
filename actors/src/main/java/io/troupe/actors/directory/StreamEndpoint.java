package io.troupe.actors.directory;

import io.troupe.actors.serialization.Added;

/**
 * Where an OSD listens for object streams.
 *
 * @param hostId tells hosts apart: equal where both ends may share memory
 * @param driverDirectory of the OSD's embedded media driver, for clients of the same host
 * @param udp {@code host:port} for clients of other hosts
 * @param responsePort the UDP port on that host from which clients fetch their replies; 0 for an
 *     OSD of release 0.2 or earlier, which sends them to a port of the client
 */
public record StreamEndpoint(
    String hostId, String driverDirectory, String udp, @Added int responsePort) {
  /** An endpoint without a response port. */
  public StreamEndpoint(String hostId, String driverDirectory, String udp) {
    this(hostId, driverDirectory, udp, 0);
  }

  public StreamEndpoint withHostId(String other) {
    return new StreamEndpoint(other, driverDirectory, udp, responsePort);
  }
}

package io.troupe.gateway.fs;

import io.troupe.actors.directory.ProtocolVersions;
import java.time.Duration;

/**
 * The protocol number of a {@link ClusterSim} and the timeouts of its clients.
 *
 * @param dataTimeout for an OSD that is unreachable
 * @param slowOsdTimeout for an OSD that is alive
 * @param objectBytes the volume's object size
 */
record ClusterSimSettings(
    int protocol,
    Duration metadataTimeout,
    Duration dataTimeout,
    Duration slowOsdTimeout,
    int objectBytes,
    boolean hasShortSpans) {
  static final ClusterSimSettings DEFAULT = withProtocol(ProtocolVersions.NEWEST);

  /** The protocol of a cluster that still has a node of release 0.2: no session is durable. */
  static final int RELEASE_0_2 = ProtocolVersions.RELEASE_0_2;

  ClusterSimSettings(
      int protocol, Duration metadataTimeout, Duration dataTimeout, Duration slowOsdTimeout) {
    this(protocol, metadataTimeout, dataTimeout, slowOsdTimeout, ClusterSim.OBJECT_BYTES, false);
  }

  ClusterSimSettings withObjectBytes(int bytes) {
    return new ClusterSimSettings(
        protocol, metadataTimeout, dataTimeout, slowOsdTimeout, bytes, hasShortSpans);
  }

  /** Ends the first span of each file after one object, so that small files grow. */
  ClusterSimSettings withShortSpans() {
    return new ClusterSimSettings(
        protocol, metadataTimeout, dataTimeout, slowOsdTimeout, objectBytes, true);
  }

  static ClusterSimSettings withProtocol(int protocol) {
    return new ClusterSimSettings(
        protocol, Duration.ofSeconds(60), Duration.ofSeconds(30), Duration.ofMinutes(10));
  }

  /** Short timeouts let a few lost messages fail a call. */
  static ClusterSimSettings withTimeouts(int seconds) {
    Duration timeout = Duration.ofSeconds(seconds);
    return new ClusterSimSettings(ProtocolVersions.NEWEST, timeout, timeout, timeout);
  }
}

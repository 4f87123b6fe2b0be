package io.troupe.transport;

import io.aeron.driver.Configuration;
import io.aeron.protocol.DataHeaderFlyweight;

/**
 * The sizes that follow from {@code troupe.stream.mtu}. A batch is the datagrams that one system
 * call sends.
 *
 * @param bytes of a full datagram, including Aeron's header
 */
record DatagramSize(int bytes) {
  /** The kernel's UDP_MAX_SEGMENTS before Linux 6.9. */
  private static final int MAX_SEGMENTS = 64;

  /** The size on a stream with such terms: Aeron limits the MTU to an eighth of a term. */
  DatagramSize within(int termBytes) {
    return new DatagramSize(Math.min(bytes, termBytes / 8));
  }

  int payloadBytes() {
    return bytes - DataHeaderFlyweight.HEADER_LENGTH;
  }

  int datagramsPerBatch() {
    return Math.min(MAX_SEGMENTS, Configuration.MAX_UDP_PAYLOAD_LENGTH / bytes);
  }

  int batchBytes() {
    return datagramsPerBatch() * bytes;
  }

  int batchPayloadBytes() {
    return datagramsPerBatch() * payloadBytes();
  }
}

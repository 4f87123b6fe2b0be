package io.troupe.transport;

import io.aeron.driver.CongestionControl;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import org.agrona.collections.Long2ObjectHashMap;

/**
 * The congestion control of each stream that a driver receives, for its sockets to consult. Used
 * within the driver's duty cycle.
 */
final class IncomingStreams {
  private final Long2ObjectHashMap<RttCongestionControl> streams = new Long2ObjectHashMap<>();
  private final Map<InetSocketAddress, RttCongestionControl> newestBySender = new HashMap<>();
  private final int bufferBytes;
  private final DatagramSize datagram;

  IncomingStreams(int bufferBytes, DatagramSize datagram) {
    this.bufferBytes = bufferBytes;
    this.datagram = datagram;
  }

  /** Registers a stream until its congestion control is closed. */
  CongestionControl add(
      int session, int stream, int termBytes, InetSocketAddress sender, long now) {
    RttCongestionControl control =
        new RttCongestionControl(
            termBytes,
            bufferBytes,
            datagram,
            now,
            closed -> {
              streams.remove(Long.valueOf(key(session, stream)), closed);
              newestBySender.remove(sender, closed);
            });
    RttCongestionControl former = newestBySender.put(sender, control);
    if (former != null) {
      control.inheritRoundTrip(former);
    }
    streams.put(key(session, stream), control);
    return control;
  }

  /** See {@link RttCongestionControl#onPacket}. */
  int onPacket(int session, int stream, long position, int bytes) {
    RttCongestionControl control = streams.get(key(session, stream));
    return control == null ? 0 : control.onPacket(position, bytes);
  }

  /** See {@link RttCongestionControl#shouldRequest}. */
  boolean shouldRequest(int session, int stream, long position, int bytes, long now) {
    RttCongestionControl control = streams.get(key(session, stream));
    return control == null || control.shouldRequest(position, bytes, now);
  }

  private static long key(int session, int stream) {
    return ((long) stream << Integer.SIZE) | Integer.toUnsignedLong(session);
  }
}

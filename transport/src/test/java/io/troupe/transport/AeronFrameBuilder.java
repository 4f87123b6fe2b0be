package io.troupe.transport;

import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.RttMeasurementFlyweight;
import java.nio.ByteBuffer;
import org.agrona.BitUtil;

/** Builds a sequence of Aeron frames as they are on the wire. */
final class AeronFrameBuilder {
  static final int DATAGRAM = 1408;

  private final ByteBuffer bytes = ByteBuffer.allocate(1 << 17);
  private int session = 1;
  private int term = 7;
  private int offset;

  /** Adds frames that each fill a datagram. */
  AeronFrameBuilder full(int count) {
    for (int i = 0; i < count; i++) {
      data(DATAGRAM);
    }
    return this;
  }

  AeronFrameBuilder data(int length) {
    int aligned = BitUtil.align(length, 32);
    add(HeaderFlyweight.HDR_TYPE_DATA, length, aligned);
    offset += aligned;
    return this;
  }

  AeronFrameBuilder padding(int length) {
    return add(HeaderFlyweight.HDR_TYPE_PAD, length, DataHeaderFlyweight.HEADER_LENGTH);
  }

  AeronFrameBuilder heartbeat() {
    return add(HeaderFlyweight.HDR_TYPE_DATA, 0, DataHeaderFlyweight.HEADER_LENGTH);
  }

  AeronFrameBuilder rttMeasurement() {
    int length = RttMeasurementFlyweight.HEADER_LENGTH;
    return add(HeaderFlyweight.HDR_TYPE_RTTM, length, length);
  }

  /** Adds a header alone, whatever length it states. */
  AeronFrameBuilder headerStating(int length) {
    return add(HeaderFlyweight.HDR_TYPE_DATA, length, DataHeaderFlyweight.HEADER_LENGTH);
  }

  AeronFrameBuilder loseDatagram() {
    offset += DATAGRAM;
    return this;
  }

  AeronFrameBuilder nextSession() {
    session++;
    return this;
  }

  AeronFrameBuilder nextTerm() {
    term++;
    return this;
  }

  private AeronFrameBuilder add(int type, int length, int onWire) {
    DataHeaderFlyweight header = new DataHeaderFlyweight();
    header.wrap(bytes, bytes.position(), onWire);
    header.sessionId(session).termId(term).termOffset(offset).headerType(type).frameLength(length);
    bytes.position(bytes.position() + onWire);
    return this;
  }

  ByteBuffer buffer() {
    return bytes.duplicate().flip();
  }
}

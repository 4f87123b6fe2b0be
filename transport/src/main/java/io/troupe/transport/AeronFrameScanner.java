package io.troupe.transport;

import static io.aeron.protocol.DataHeaderFlyweight.HEADER_LENGTH;
import static io.aeron.protocol.DataHeaderFlyweight.SESSION_ID_FIELD_OFFSET;
import static io.aeron.protocol.DataHeaderFlyweight.TERM_ID_FIELD_OFFSET;
import static io.aeron.protocol.DataHeaderFlyweight.TERM_OFFSET_FIELD_OFFSET;
import static io.aeron.protocol.HeaderFlyweight.HDR_TYPE_DATA;
import static io.aeron.protocol.HeaderFlyweight.HDR_TYPE_PAD;
import static io.aeron.protocol.HeaderFlyweight.TYPE_FIELD_OFFSET;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

import io.aeron.logbuffer.FrameDescriptor;
import org.agrona.DirectBuffer;

/**
 * Finds the boundaries in a buffer of Aeron's frames (not of {@link ObjectStreamFrameHeader}s):
 * where a sender has to start another system call, and where a receiver has to start another
 * packet.
 */
final class AeronFrameScanner {
  private AeronFrameScanner() {}

  static int type(DirectBuffer frames, int at) {
    return Short.toUnsignedInt(frames.getShort(at + TYPE_FIELD_OFFSET, LITTLE_ENDIAN));
  }

  /** Whether the frame has a place in the stream; a heartbeat is a data frame of length 0. */
  static boolean isData(DirectBuffer frames, int at) {
    return type(frames, at) == HDR_TYPE_DATA && frames.getInt(at, LITTLE_ENDIAN) > 0;
  }

  /** The session id and the stream id of a data frame. */
  static long stream(DirectBuffer frames, int at) {
    return frames.getLong(at + SESSION_ID_FIELD_OFFSET, LITTLE_ENDIAN);
  }

  /** The term id and the term offset of a data frame, as a number that grows with the offset. */
  static long position(DirectBuffer frames, int at) {
    return position(
        frames.getInt(at + TERM_ID_FIELD_OFFSET, LITTLE_ENDIAN),
        frames.getInt(at + TERM_OFFSET_FIELD_OFFSET, LITTLE_ENDIAN));
  }

  static long position(int termId, int termOffset) {
    return ((long) termId << Integer.SIZE) + termOffset;
  }

  /** Returns where the frame ends, or {@code at} if no whole frame lies before {@code limit}. */
  static int endOfFrame(DirectBuffer frames, int at, int limit) {
    if (limit - at < HEADER_LENGTH) {
      return at;
    }
    long length = frames.getInt(at, LITTLE_ENDIAN);
    long onWire =
        switch (type(frames, at)) {
          // Padding and heartbeats are sent as a header alone, whatever their length field says.
          case HDR_TYPE_PAD -> HEADER_LENGTH;
          case HDR_TYPE_DATA -> length == 0 ? HEADER_LENGTH : aligned(length);
          default -> length;
        };
    return onWire < HEADER_LENGTH || onWire > limit - at ? at : at + (int) onWire;
  }

  private static long aligned(long length) {
    return (length + FrameDescriptor.FRAME_ALIGNMENT - 1) & -FrameDescriptor.FRAME_ALIGNMENT;
  }

  /**
   * Returns the end of what one write can send. The kernel cuts a write into equal datagrams, of
   * which only the last may be shorter, and no frame may span two datagrams. Small frames share a
   * datagram.
   *
   * @param segmented false if the kernel does not cut, so that a write is one datagram
   */
  static int endOfWrite(
      DirectBuffer frames, int from, int limit, int datagramBytes, boolean segmented) {
    int datagram = from;
    int at = from;
    while (at < limit) {
      int next = endOfFrame(frames, at, limit);
      if (next == at || next - at > datagramBytes) {
        throw new IllegalStateException(
            "an Aeron frame does not fit into a datagram of " + datagramBytes + " bytes");
      }
      if (next - datagram > datagramBytes) {
        if (!segmented || at - datagram < datagramBytes) {
          break;
        }
        datagram = at;
      }
      at = next;
    }
    return at;
  }

  /**
   * Returns the end of what Aeron may take as one packet: one frame of any type, or data frames
   * that are adjacent in one term of one stream. The kernel joins datagrams whatever they contain,
   * also across a loss. Returns {@code from} if no whole frame starts there.
   */
  static int endOfPacket(DirectBuffer frames, int from, int limit) {
    int at = endOfFrame(frames, from, limit);
    if (at == from || !isData(frames, from)) {
      return at;
    }
    long stream = stream(frames, from);
    long position = position(frames, from);
    while (true) {
      int next = endOfFrame(frames, at, limit);
      if (next == at
          || !isData(frames, at)
          || stream(frames, at) != stream
          || position(frames, at) != position + (at - from)) {
        return at;
      }
      at = next;
    }
  }
}

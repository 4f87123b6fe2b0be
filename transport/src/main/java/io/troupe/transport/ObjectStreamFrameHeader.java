package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * The header of every message of an object stream. In each version it has {@link #BYTES} bytes,
 * begins with the version (u8), and ends with a CRC32C of itself (i32). {@link FrameVersion4} and
 * {@link FrameVersion3} define the rest.
 *
 * <p>A client sends its HELLO in version 3, which all OSDs read. The WELCOME has the newest version
 * that both know. The OSD answers every other frame in that frame's version.
 *
 * @param correlation pairs a reply with its request; 0 in other frames
 */
record ObjectStreamFrameHeader(
    int version,
    long connection,
    long correlation,
    FrameBody body,
    int payloadLength,
    int payloadChecksum) {
  static final int BYTES = 112;

  /** The newest version that any stream may use. */
  static final int VERSION = FrameVersion4.NUMBER;

  /**
   * Version 4 without the payload's checksum. An OSD chooses it within TLS, which detects any
   * damage.
   */
  static final int VERSION_IN_TLS = 5;

  /** The maximum payload size, which is that of the largest object. */
  static final int MAX_PAYLOAD = ObjectExtent.MAX_BYTES;

  /** The maximum size of a text payload. */
  static final int MAX_TEXT = 4096;

  /** The maximum size of a HELLO payload. */
  static final int MAX_GREETING = 1024;

  /** The lowest stream id for replies. */
  static final int FIRST_REPLY_STREAM = 10_000;

  private static final int CRC_OFFSET = BYTES - Integer.BYTES;

  static ObjectStreamFrameHeader of(
      int version, long connection, long correlation, FrameBody body, MemorySegment payload) {
    if (payload.byteSize() > 0) {
      // Inaccessible memory must fail before a stream has part of the frame.
      byte unused = payload.get(ValueLayout.JAVA_BYTE, 0);
    }
    return new ObjectStreamFrameHeader(
        version,
        connection,
        correlation,
        body,
        (int) payload.byteSize(),
        version == VERSION_IN_TLS ? 0 : checksum(payload));
  }

  boolean matches(MemorySegment payload) {
    return version == VERSION_IN_TLS || checksum(payload) == payloadChecksum;
  }

  static ObjectStreamFrameHeader control(int version, long connection, FrameBody body) {
    return of(version, connection, 0, body, MemorySegment.NULL);
  }

  static ObjectStreamFrameHeader hello(
      long connection, long client, long number, int replyStream, MemorySegment greeting) {
    FrameBody hello = new FrameBody.Hello(client, number, replyStream, VERSION_IN_TLS);
    return of(FrameVersion3.NUMBER, connection, 0, hello, greeting);
  }

  /** Returns the HELLO payload: the reply channel and the intended OSD incarnation. */
  static MemorySegment greeting(String channel, String osd) {
    return text(channel + "\n" + osd);
  }

  boolean isPingOrPong() {
    return body instanceof FrameBody.Ping || body instanceof FrameBody.Pong;
  }

  /** Returns the successful reply to this request. */
  ObjectStreamFrameHeader success(ObjectIoResult result, MemorySegment payload) {
    FrameBody reply = new FrameBody.Success(body.creditBytes(), result);
    return of(version, connection, correlation, reply, payload);
  }

  /** Returns a failure that answers this request, or replaces this reply. */
  ObjectStreamFrameHeader failure(Errno errno, MemorySegment detail) {
    FrameBody reply = new FrameBody.Failure(body.creditBytes(), errno);
    return of(version, connection, correlation, reply, detail);
  }

  /** Encodes text as a payload, truncated to the maximum size. */
  static MemorySegment text(String s) {
    byte[] all = s.getBytes(StandardCharsets.UTF_8);
    return MemorySegment.ofArray(all.length <= MAX_TEXT ? all : Arrays.copyOf(all, MAX_TEXT));
  }

  static String text(MemorySegment payload) {
    return StandardCharsets.UTF_8.decode(payload.asByteBuffer()).toString();
  }

  static int checksum(MemorySegment bytes) {
    return bytes.byteSize() == 0 ? 0 : checksum(bytes.asByteBuffer());
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  void encode(MutableDirectBuffer out) {
    out.setMemory(0, BYTES, (byte) 0);
    ByteBuffer fields = fields(out, 0).put((byte) version);
    if (version == FrameVersion3.NUMBER) {
      FrameVersion3.encode(this, fields);
    } else {
      FrameVersion4.encode(this, fields);
    }
    out.putInt(CRC_OFFSET, checksum(fields.rewind()), ByteOrder.LITTLE_ENDIAN);
  }

  /** Returns a view of a header without its CRC. */
  private static ByteBuffer fields(DirectBuffer buffer, int at) {
    byte[] array = buffer.byteArray();
    ByteBuffer all =
        array != null ? ByteBuffer.wrap(array) : buffer.byteBuffer().duplicate().clear();
    return all.slice(buffer.wrapAdjustment() + at, CRC_OFFSET).order(ByteOrder.LITTLE_ENDIAN);
  }

  /**
   * Returns the length of the frame at the buffer's start, including its payload, or {@code
   * available} if the header is incomplete.
   */
  static int length(DirectBuffer in, int available) {
    if (available < BYTES) {
      return available;
    }
    int at =
        in.getByte(0) == FrameVersion3.NUMBER
            ? FrameVersion3.PAYLOAD_LENGTH
            : FrameVersion4.PAYLOAD_LENGTH;
    return BYTES + Math.clamp(in.getInt(at, ByteOrder.LITTLE_ENDIAN), 0, MAX_PAYLOAD);
  }

  /**
   * Reads a header.
   *
   * @throws IllegalArgumentException with the reason, if it is not a valid frame of a known version
   */
  static ObjectStreamFrameHeader decode(DirectBuffer in, int at, int available) {
    if (available < BYTES) {
      throw new IllegalArgumentException(
          "a frame of " + available + " bytes, which is shorter than a header");
    }
    int version = in.getByte(at);
    if (version < FrameVersion3.NUMBER || version > VERSION_IN_TLS) {
      throw new IllegalArgumentException(
          "a frame of version " + version + ": the peer runs an incompatible release of Troupe");
    }
    ByteBuffer fields = fields(in, at);
    // Without this check, a flipped bit in an offset would misplace valid data.
    if (in.getInt(at + CRC_OFFSET, ByteOrder.LITTLE_ENDIAN) != checksum(fields)) {
      throw new IllegalArgumentException("a header with a wrong checksum");
    }
    fields.position(1);
    ObjectStreamFrameHeader frame =
        version == FrameVersion3.NUMBER
            ? FrameVersion3.decode(fields)
            : FrameVersion4.decode(version, fields);
    FrameValidator.check(frame.body, frame.payloadLength);
    return frame;
  }
}

package io.troupe.transport;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.nio.ByteOrder;
import java.util.UUID;
import org.agrona.concurrent.UnsafeBuffer;

/** Builds, encodes and decodes headers. All payloads are zeros. */
final class TestFrames {
  static final FileId FILE = new FileId(new VolumeId(new UUID(3, 4)), 5);
  static final ObjectTarget LIVE = ObjectTarget.live(FILE, 4, 5);
  static final ObjectExtent AT = new ObjectExtent(3, 100, 50);
  private static final MemorySegment ZEROS =
      MemorySegment.ofArray(new byte[ObjectStreamFrameHeader.MAX_PAYLOAD]);

  private TestFrames() {}

  static ObjectStreamFrameHeader frame(int version, FrameBody body, int payloadLength) {
    return ObjectStreamFrameHeader.of(
        version, 1, body.creditBytes() == 0 ? 0 : 2, body, ZEROS.asSlice(0, payloadLength));
  }

  static ObjectStreamFrameHeader request(int version, ObjectRequest r) {
    return frame(
        version,
        new FrameBody.Request(3, r),
        r instanceof ObjectRequest.Read ? 0 : r.lengthBytes());
  }

  /** Returns a request as an OSD receives it. */
  static ObjectRequest received(int version, ObjectRequest r) {
    return ((FrameBody.Request) decode(encode(request(version, r))).body()).request();
  }

  static UnsafeBuffer encode(ObjectStreamFrameHeader frame) {
    UnsafeBuffer header = new UnsafeBuffer(new byte[ObjectStreamFrameHeader.BYTES]);
    header.setMemory(0, header.capacity(), (byte) -1); // senders reuse their buffers
    frame.encode(header);
    return header;
  }

  static ObjectStreamFrameHeader decode(UnsafeBuffer header) {
    return ObjectStreamFrameHeader.decode(header, 0, header.capacity());
  }

  static void putChecksum(UnsafeBuffer header) {
    MemorySegment fields = MemorySegment.ofArray(header.byteArray()).asSlice(0, 108);
    header.putInt(108, ObjectStreamFrameHeader.checksum(fields), ByteOrder.LITTLE_ENDIAN);
  }
}

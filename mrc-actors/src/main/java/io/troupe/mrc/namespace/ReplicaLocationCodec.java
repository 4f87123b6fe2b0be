package io.troupe.mrc.namespace;

import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * An xloc set, and the value of {@link MetadataTableId#GARBAGE}.
 *
 * <pre>
 *   | format (u8) | version (i32) | replicas (u8) | each: object size (i32) | width (u16) | OSD uuids (16 each) |
 * </pre>
 *
 * <p>A layout with spans has format 2, since data format 6:
 *
 * <pre>
 *   | format (u8) | version (i32) | object size (i32) | first width (u16) | parts (u16) | uuids (16 each) |
 *   | spans (u16) | each: end object (i64) | width (u16) | columns (u16 each) |
 * </pre>
 */
public final class ReplicaLocationCodec {
  private static final byte FORMAT = 1;
  private static final byte SPANS_FORMAT = 2;

  private ReplicaLocationCodec() {}

  static byte[] encode(ReplicaLocationList x) {
    if (!x.spans().isEmpty()) {
      return encodeSpans(x);
    }
    int size = 6;
    for (ReplicaLocation r : x.replicas()) {
      size += 6 + 16 * r.osds().size();
    }
    ByteBuffer out = ByteBuffer.allocate(size);
    out.put(FORMAT).putInt(x.version()).put((byte) x.replicas().size());
    for (ReplicaLocation r : x.replicas()) {
      out.putInt(r.striping().objectSizeBytes()).putShort((short) r.striping().width());
      putOsds(out, r.osds());
    }
    return out.array();
  }

  /** Decodes an xloc set and advances the buffer past it. */
  public static ReplicaLocationList decode(ByteBuffer in) {
    byte format = in.get();
    if (format == SPANS_FORMAT) {
      return decodeSpans(in);
    }
    if (format != FORMAT) {
      throw new IllegalStateException(
          "a file's replica location record has unsupported format " + format);
    }
    int version = in.getInt();
    int count = Byte.toUnsignedInt(in.get());
    List<ReplicaLocation> replicas = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      int objectSize = in.getInt();
      int width = Short.toUnsignedInt(in.getShort());
      List<OsdId> osds = getOsds(in, width);
      replicas.add(new ReplicaLocation(new StripingPolicy(objectSize, width), osds));
    }
    return new ReplicaLocationList(version, replicas);
  }

  private static byte[] encodeSpans(ReplicaLocationList x) {
    int spanBytes = x.spans().stream().mapToInt(span -> 10 + 2 * span.columns().size()).sum();
    ByteBuffer out = ByteBuffer.allocate(15 + 16 * x.parts().size() + spanBytes);
    out.put(SPANS_FORMAT).putInt(x.version()).putInt(x.striping().objectSizeBytes());
    out.putShort((short) x.striping().width()).putShort((short) x.parts().size());
    putOsds(out, x.parts());
    out.putShort((short) x.spans().size());
    for (ReplicaLocationList.Span span : x.spans()) {
      out.putLong(span.endObject()).putShort((short) span.columns().size());
      span.columns().forEach(column -> out.putShort(column.shortValue()));
    }
    return out.array();
  }

  private static ReplicaLocationList decodeSpans(ByteBuffer in) {
    int version = in.getInt();
    StripingPolicy striping = new StripingPolicy(in.getInt(), in.getShort());
    List<OsdId> parts = getOsds(in, in.getShort());
    List<ReplicaLocationList.Span> spans = new ArrayList<>();
    for (int left = in.getShort(); left > 0; left--) {
      long end = in.getLong();
      List<Integer> columns =
          Stream.generate(() -> (int) in.getShort()).limit(in.getShort()).toList();
      spans.add(new ReplicaLocationList.Span(end, columns));
    }
    return ReplicaLocationList.ofSpans(version, striping, parts, spans);
  }

  private static void putOsds(ByteBuffer out, List<OsdId> osds) {
    for (OsdId osd : osds) {
      out.putLong(osd.uuid().getMostSignificantBits());
      out.putLong(osd.uuid().getLeastSignificantBits());
    }
  }

  private static List<OsdId> getOsds(ByteBuffer in, int count) {
    List<OsdId> osds = new ArrayList<>(count);
    for (int k = 0; k < count; k++) {
      osds.add(new OsdId(new UUID(in.getLong(), in.getLong())));
    }
    return osds;
  }
}

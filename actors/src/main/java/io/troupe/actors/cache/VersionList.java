package io.troupe.actors.cache;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/**
 * A master's reply to {@link CacheRequest.ListVersions}; little endian.
 *
 * <pre>
 *   | change counter i64 | truncate epoch i32 | each version: digest (2 × i64), length i32 |
 * </pre>
 *
 * @param changeCounter differs after any change of the file on this store, so an equal value
 *     confirms all earlier lists
 * @param versions of consecutive objects; holes at the end are omitted
 */
public record VersionList(long changeCounter, int truncateEpoch, List<ObjectVersion> versions) {
  /** Clients list the objects in aligned pages of this size. */
  public static final int PAGE_OBJECTS = 256;

  private static final int HEAD_BYTES = 12;

  public VersionList {
    versions = List.copyOf(versions);
  }

  /** Returns the version of the object at that distance from the first requested one. */
  public ObjectVersion get(int index) {
    return index < versions.size() ? versions.get(index) : ObjectVersion.HOLE;
  }

  static int encodedBytes(int objects) {
    return HEAD_BYTES + objects * ObjectVersion.BYTES;
  }

  public MemorySegment encode() {
    ByteBuffer out =
        ByteBuffer.allocate(encodedBytes(versions.size())).order(ByteOrder.LITTLE_ENDIAN);
    out.putLong(changeCounter).putInt(truncateEpoch);
    versions.forEach(version -> version.encode(out));
    return MemorySegment.ofArray(out.array());
  }

  public static VersionList decode(MemorySegment reply) {
    ByteBuffer in = reply.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    long changeCounter = in.getLong();
    int truncateEpoch = in.getInt();
    List<ObjectVersion> versions = new ArrayList<>();
    while (in.hasRemaining()) {
      versions.add(ObjectVersion.decode(in));
    }
    return new VersionList(changeCounter, truncateEpoch, versions);
  }
}

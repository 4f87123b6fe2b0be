package io.troupe.actors.cache;

import io.troupe.actors.fs.StripingPolicy;
import java.nio.ByteBuffer;

/**
 * Names one content of an object: a 128-bit digest of its block map.
 *
 * @param lengthBytes the end of the last stored block; the rest of the object reads as zeros
 */
public record ObjectVersion(long high, long low, int lengthBytes) {
  /** The version of an object without data. */
  public static final ObjectVersion HOLE = new ObjectVersion(0, 0, 0);

  static final int BYTES = 20;

  public ObjectVersion {
    if (lengthBytes < 0 || lengthBytes > StripingPolicy.MAX_OBJECT_SIZE_BYTES) {
      throw new IllegalArgumentException("an object cannot have " + lengthBytes + " bytes");
    }
  }

  /**
   * Stands for an object that only the master can serve, because it has unsynced or lost blocks.
   */
  public static ObjectVersion unversioned(int lengthBytes) {
    return new ObjectVersion(0, 0, Math.max(1, lengthBytes));
  }

  public boolean isHole() {
    return lengthBytes == 0;
  }

  /** Whether it is neither a hole nor {@link #unversioned}. */
  public boolean isCacheable() {
    return lengthBytes > 0 && (high | low) != 0;
  }

  void encode(ByteBuffer out) {
    out.putLong(high).putLong(low).putInt(lengthBytes);
  }

  static ObjectVersion decode(ByteBuffer in) {
    return new ObjectVersion(in.getLong(), in.getLong(), in.getInt());
  }
}

package io.troupe.lsm.pekko;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.pekko.persistence.typed.PersistenceId;

/**
 * A range of the slices into which Pekko partitions the entities of a type.
 *
 * <p>Log index entries have the form {@code | slice (u16) | key |}.
 *
 * @param min first slice, inclusive
 * @param max last slice, inclusive
 */
record EntitySliceRange(String entityType, int min, int max) {
  private static final int COUNT = 1024;

  EntitySliceRange {
    if (min < 0 || max >= COUNT || min > max) {
      throw new IllegalArgumentException(
          "slices " + min + " to " + max + ", must be within 0 to " + (COUNT - 1));
    }
  }

  /** Returns an id's slice, as Pekko's persistence extension computes it. */
  static int of(String persistenceId) {
    return Math.abs(persistenceId.hashCode() % COUNT);
  }

  static byte[] entry(int slice, byte[] key) {
    return ByteBuffer.allocate(2 + key.length).putShort((short) slice).put(key).array();
  }

  static int slice(byte[] entry) {
    return Short.toUnsignedInt(ByteBuffer.wrap(entry).getShort());
  }

  static byte[] key(byte[] entry) {
    return Arrays.copyOfRange(entry, 2, entry.length);
  }

  boolean contains(int slice) {
    return min <= slice && slice <= max;
  }

  boolean contains(String persistenceId) {
    return PersistenceId.extractEntityType(persistenceId).equals(entityType);
  }
}

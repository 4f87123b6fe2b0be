package io.troupe.osd.replicaset;

import io.troupe.osd.store.SegmentDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The random id of a member's replica of a set. A replica that is lost and recreated gets a new
 * one.
 */
public final class ReplicaInstanceId {
  private static final String NOTE = "copy";

  private ReplicaInstanceId() {}

  /** Returns the id, and generates it if there is none. */
  public static long of(SegmentDisk disk) throws IOException {
    OptionalLong known = read(disk);
    return known.isPresent() ? known.getAsLong() : generate(disk);
  }

  private static OptionalLong read(SegmentDisk disk) throws IOException {
    return disk.readNote(NOTE).stream()
        .filter(n -> n.length == Long.BYTES)
        .mapToLong(n -> ByteBuffer.wrap(n).getLong())
        .findFirst();
  }

  /**
   * Synchronized because many segments of a new replica are created at once, and all must see the
   * same id.
   */
  private static synchronized long generate(SegmentDisk disk) throws IOException {
    OptionalLong known = read(disk);
    if (known.isPresent()) {
      return known.getAsLong();
    }
    long drawn = ThreadLocalRandom.current().nextLong();
    disk.writeNote(NOTE, ByteBuffer.allocate(Long.BYTES).putLong(0, drawn).array());
    return drawn;
  }
}

package io.troupe.osd.set;

import io.troupe.osd.store.BlockDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The random id of a member's replica of a set. A replica that is lost and recreated gets a new
 * one.
 */
public final class CopyId {
  private static final String NOTE = "copy";

  private CopyId() {}

  /** Returns the id, and generates it if there is none. */
  public static long of(BlockDisk disk) throws IOException {
    OptionalLong known = read(disk);
    return known.isPresent() ? known.getAsLong() : draw(disk);
  }

  private static OptionalLong read(BlockDisk disk) throws IOException {
    return disk.readNote(NOTE).stream()
        .filter(n -> n.length == Long.BYTES)
        .mapToLong(n -> ByteBuffer.wrap(n).getLong())
        .findFirst();
  }

  /**
   * Synchronized because many segments of a new replica are created at once, and all must see the
   * same id.
   */
  private static synchronized long draw(BlockDisk disk) throws IOException {
    OptionalLong known = read(disk);
    if (known.isPresent()) {
      return known.getAsLong();
    }
    long drawn = ThreadLocalRandom.current().nextLong();
    disk.writeNote(NOTE, ByteBuffer.allocate(Long.BYTES).putLong(0, drawn).array());
    return drawn;
  }
}

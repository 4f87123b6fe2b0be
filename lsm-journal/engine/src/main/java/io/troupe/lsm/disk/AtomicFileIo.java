package io.troupe.lsm.disk;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Reads and atomically replaces small files. */
public final class AtomicFileIo {

  private static final String TEMP_SUFFIX = ".tmp"; // leftovers are deleted at the next open

  private AtomicFileIo() {}

  /** Reads an entire file. */
  public static ByteBuffer read(Disk disk, String name) throws IOException {
    try (DiskFile file = disk.open(name)) {
      ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(file.size()));
      file.read(0, bytes);
      return bytes.flip();
    }
  }

  /** Creates or replaces a file atomically and durably. */
  public static void replace(Disk disk, String name, ByteBuffer bytes) throws IOException {
    String fresh = name + TEMP_SUFFIX;
    disk.delete(fresh);
    try (DiskFile file = disk.create(fresh)) {
      file.write(0, bytes);
      file.force();
    } catch (NoSpaceException e) {
      disk.delete(fresh);
      throw e;
    }
    disk.rename(fresh, name);
    disk.sync();
  }
}

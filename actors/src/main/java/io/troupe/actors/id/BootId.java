package io.troupe.actors.id;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/**
 * Identifies the current boot of this machine. While the id is unchanged, the kernel still has the
 * unsynced writes of processes that have exited.
 */
public final class BootId {
  /** See random(4). */
  private static final Path FILE = Path.of("/proc/sys/kernel/random/boot_id");

  /** Changes with every reboot. */
  public static final long ID = read().getLeastSignificantBits();

  private BootId() {}

  private static UUID read() {
    try {
      return UUID.fromString(Files.readString(FILE).strip());
    } catch (IOException | IllegalArgumentException e) {
      return UUID.randomUUID(); // treat every process start as a reboot
    }
  }
}

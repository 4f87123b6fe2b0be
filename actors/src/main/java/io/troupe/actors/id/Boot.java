package io.troupe.actors.id;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/**
 * Since when this machine runs: what its system had taken over when a process ended it still has.
 */
public final class Boot {
  /** random(4) */
  private static final Path FILE = Path.of("/proc/sys/kernel/random/boot_id");

  /** Another number with each start of the machine. */
  public static final long ID = read().getLeastSignificantBits();

  private Boot() {}

  private static UUID read() {
    try {
      return UUID.fromString(Files.readString(FILE).strip());
    } catch (IOException | IllegalArgumentException e) {
      return UUID.randomUUID(); // as if each process had a machine of its own
    }
  }
}

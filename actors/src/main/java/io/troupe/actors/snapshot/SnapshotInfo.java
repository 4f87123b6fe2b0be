package io.troupe.actors.snapshot;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import java.util.List;

/**
 * One snapshot of a volume.
 *
 * @param number increases with each snapshot of the volume, and is never reused
 * @param name its directory in {@code .snapshots}
 * @param leftOut the clients and files whose latest changes may be missing from the snapshot,
 *     because they did not respond in time
 */
public record SnapshotInfo(
    int number, String name, FileTime created, Origin origin, List<String> leftOut) {
  /** The most snapshots that a volume can have. */
  public static final int MAX_PER_VOLUME = 1_000;

  /**
   * The number of slots, which is what the ten spare bits of an inode number can distinguish, apart
   * from live files and {@code .snapshots} itself.
   */
  public static final int SLOTS = 1_022;

  /** Who took a snapshot. A schedule removes only its own snapshots. */
  public enum Origin {
    MANUAL,
    SCHEDULE,
    BACKUP
  }

  public SnapshotInfo {
    leftOut = List.copyOf(leftOut);
  }

  /** Returns a value from 1 to {@link #SLOTS} that no other existing snapshot of the volume has. */
  public static int slotOf(int number) {
    return (number - 1) % SLOTS + 1;
  }

  /** Whether the text can name a snapshot: a file name without control characters. */
  public static boolean isValidName(String name) {
    return Name.of(name).isValidEntry()
        && name.chars().noneMatch(Character::isISOControl)
        && Name.of(name).toString().equals(name);
  }
}

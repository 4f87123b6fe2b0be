package io.troupe.actors.volume;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.Optional;

/** Determines when a metadata change is synced to disk; see {@code troupe.mrc.durability}. */
public enum MetadataDurability {
  /** Before it is acknowledged. */
  ALWAYS,
  /**
   * Within {@code troupe.mrc.sync-interval}, or before the reply to an explicit sync. Acknowledged
   * changes have been written to the operating system, so they survive a process crash. A client's
   * change of names or attributes is synced before it is acknowledged, as with {@link #ALWAYS}.
   */
  INTERVAL;

  private static final Duration MIN_INTERVAL = Duration.ofMillis(10);

  /**
   * Ensures that a partition creates fewer files per interval than the inode numbers that it skips.
   */
  private static final Duration MAX_INTERVAL = Duration.ofMinutes(1);

  /**
   * Reads {@code troupe.mrc.durability} for volumes without a setting of their own, which release
   * 0.1 created.
   *
   * @param mrc the section {@code troupe.mrc}
   * @throws IllegalArgumentException for anything but "auto", "always" and "interval"
   */
  public static MetadataDurability of(Config mrc) {
    return configured(mrc).orElse(ALWAYS);
  }

  /** Reads {@code troupe.mrc.durability} for a new volume. */
  public static MetadataDurability ofNew(Config mrc) {
    return configured(mrc).orElse(INTERVAL);
  }

  private static Optional<MetadataDurability> configured(Config mrc) {
    String text = mrc.getString("durability");
    return switch (text) {
      case "auto" -> Optional.empty();
      case "always" -> Optional.of(ALWAYS);
      case "interval" -> Optional.of(INTERVAL);
      default ->
          throw new IllegalArgumentException(
              "troupe.mrc.durability must be auto, always or interval, not " + text);
    };
  }

  /**
   * Reads {@code troupe.mrc.sync-interval}.
   *
   * @param mrc the section {@code troupe.mrc}
   * @throws IllegalArgumentException unless it is 10 ms to 1 min
   */
  public static Duration syncInterval(Config mrc) {
    Duration interval = mrc.getDuration("sync-interval");
    if (interval.compareTo(MIN_INTERVAL) < 0 || interval.compareTo(MAX_INTERVAL) > 0) {
      throw new IllegalArgumentException(
          "troupe.mrc.sync-interval must be %d ms to %d ms, not %d ms"
              .formatted(MIN_INTERVAL.toMillis(), MAX_INTERVAL.toMillis(), interval.toMillis()));
    }
    return interval;
  }
}

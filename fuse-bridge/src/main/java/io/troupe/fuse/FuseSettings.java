package io.troupe.fuse;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.troupe.fuse.mount.BlockDeviceMount;
import io.troupe.fuse.mount.MountFlag;
import io.troupe.fuse.mount.MountOptions;
import io.troupe.fuse.protocol.RootInodeMapping;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Settings of a mount: section {@code troupe.fuse} of {@code application.conf}, where each is
 * documented.
 *
 * @param volume name of what is mounted; shows in the table of mounts
 * @param threads that read requests, at least 1
 * @param requests in flight, not counting stalled ones; more than {@code threads}
 * @param keepCache keep a file's pages across opens while the file is unchanged
 * @param autoInvalidate drop pages of open files whose attributes show a change
 * @param readAheadBytes 0 leaves the kernel's default
 * @param options how the kernel mounts it
 * @param rootInodeMapping that it has where it may
 */
public record FuseSettings(
    String volume,
    int threads,
    int requests,
    Duration entryTimeout,
    Duration attributeTimeout,
    Duration negativeTimeout,
    boolean keepCache,
    boolean autoInvalidate,
    long readAheadBytes,
    MountOptions options,
    Duration unmountTimeout,
    RootInodeMapping rootInodeMapping) {

  private static final int MAX_THREADS = 256;
  private static final int MAX_REQUESTS = 4096;

  private static final Map<String, MountFlag> RESTRICTIONS =
      Map.of(
          "read-only", MountFlag.READ_ONLY,
          "nosuid", MountFlag.NO_SETUID,
          "nodev", MountFlag.NO_DEVICES,
          "noexec", MountFlag.NO_PROGRAMS,
          "noatime", MountFlag.NO_ACCESS_TIMES);

  public FuseSettings {
    check(!volume.isEmpty() && volume.indexOf('\0') < 0, "the volume has no name");
    check(threads >= 1 && threads <= MAX_THREADS, "threads must be 1.." + MAX_THREADS);
    check(
        requests > threads && requests <= MAX_REQUESTS,
        "requests must be more than threads and at most " + MAX_REQUESTS);
    check(!entryTimeout.isNegative(), "entry-timeout must not be negative");
    check(!attributeTimeout.isNegative(), "attribute-timeout must not be negative");
    check(!negativeTimeout.isNegative(), "negative-timeout must not be negative");
    check(readAheadBytes >= 0, "read-ahead must not be negative");
    check(unmountTimeout.isPositive(), "unmount-timeout must be positive");
  }

  /**
   * Parses the section.
   *
   * @param fuse the section {@code troupe.fuse}
   * @throws ConfigException if a key is missing or of the wrong type
   * @throws IllegalArgumentException if a value is out of range
   */
  public static FuseSettings parse(Config fuse, String volume) {
    return parse(fuse, volume, Runtime.getRuntime().availableProcessors());
  }

  static FuseSettings parse(Config fuse, String volume, int cores) {
    int threads = fuse.getInt("threads");
    int requests = fuse.getInt("requests");
    return new FuseSettings(
        volume,
        threads == 0 ? Math.clamp(Math.min(cores, requests / 2), 2, MAX_THREADS) : threads,
        requests,
        fuse.getDuration("entry-timeout"),
        fuse.getDuration("attribute-timeout"),
        fuse.getDuration("negative-timeout"),
        fuse.getBoolean("keep-cache"),
        fuse.getBoolean("auto-invalidate"),
        fuse.getBytes("read-ahead"),
        options(fuse, volume),
        fuse.getDuration("unmount-timeout"),
        choice(fuse, "bind-mount-root").orElse(fuse.getString("source").isEmpty())
            ? RootInodeMapping.TWO
            : RootInodeMapping.ONE);
  }

  private static MountOptions options(Config fuse, String volume) {
    String source = fuse.getString("source");
    Set<MountFlag> restrictions = EnumSet.noneOf(MountFlag.class);
    RESTRICTIONS.forEach(
        (key, mountFlag) -> {
          if (fuse.getBoolean(key)) {
            restrictions.add(mountFlag);
          }
        });
    return new MountOptions(
        source.isEmpty() ? "troupe:" + volume : source,
        choice(fuse, "allow-other"),
        restrictions,
        choice(fuse, "block-device").orElseGet(BlockDeviceMount::kernelPassesOnSync));
  }

  /** Whether reads update access times. They never do on a read-only mount. */
  boolean setsAccessTimes() {
    return !options.restrictions().contains(MountFlag.READ_ONLY)
        && !options.restrictions().contains(MountFlag.NO_ACCESS_TIMES);
  }

  private static Optional<Boolean> choice(Config fuse, String key) {
    String text = fuse.hasPath(key) ? fuse.getString(key) : "auto";
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "auto" -> Optional.empty();
      case "true", "yes", "on" -> Optional.of(true);
      case "false", "no", "off" -> Optional.of(false);
      default ->
          throw new IllegalArgumentException(
              "troupe.fuse: " + key + " must be auto, true or false, not " + text);
    };
  }

  private static void check(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException("troupe.fuse: " + message);
    }
  }
}

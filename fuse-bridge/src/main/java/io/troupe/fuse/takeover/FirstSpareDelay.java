package io.troupe.fuse.takeover;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Decides when a new mount starts its spare process. The start of a JVM would take a core from the
 * mount's first work, so it waits for a pause in that work. Not thread-safe.
 */
final class FirstSpareDelay {
  private static final Duration MIN = Duration.ofSeconds(30);
  private static final Duration MAX = Duration.ofMinutes(2);

  /** A mount that uses less of a core than this is idle. */
  private static final int IDLE_PERCENT = 10;

  private Duration lastAge = Duration.ZERO;
  private Duration lastProcessorTime = Duration.ZERO;

  /**
   * Returns this process's processor time, or zero if it is unknown. {@link ProcessHandle#info}
   * would also look up the user's name, which can block.
   */
  static Duration processorTime() {
    try {
      String stat = Files.readString(Path.of("/proc/self/stat"), StandardCharsets.ISO_8859_1);
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      long ticks = Long.parseLong(fields[11]) + Long.parseLong(fields[12]); // utime and stime
      return Duration.ofMillis(10 * ticks);
    } catch (IOException e) {
      return Duration.ZERO;
    }
  }

  /**
   * Returns whether the delay is over. The mount's load is measured since the previous call.
   *
   * @param age how long the mount has served
   * @param processorTime how much processor time its process has used in all
   */
  boolean isOver(Duration age, Duration processorTime) {
    long used = processorTime.minus(lastProcessorTime).toMillis();
    boolean isIdle = used * 100 < age.minus(lastAge).toMillis() * IDLE_PERCENT;
    lastAge = age;
    lastProcessorTime = processorTime;
    return age.compareTo(isIdle ? MIN : MAX) >= 0;
  }
}

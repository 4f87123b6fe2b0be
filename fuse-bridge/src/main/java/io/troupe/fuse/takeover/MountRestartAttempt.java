package io.troupe.fuse.takeover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * One attempt of a {@link MountSupervisor} to restart a mount's process.
 *
 * @param number starts at 1
 * @param crashUptime the machine's uptime when the mount's process died
 */
public record MountRestartAttempt(int number, Duration crashUptime) {
  /** The exit status after which the supervisor retries indefinitely: EX_TEMPFAIL. */
  public static final int TEMPORARY_FAILURE = 75;

  /**
   * The environment variable with the supervisor's process id, the attempt number and the uptime.
   */
  static final String VARIABLE = "TROUPE_ATTEMPT";

  /**
   * Returns empty if no supervisor, or a supervisor of an older release, has started this process.
   */
  public static Optional<MountRestartAttempt> ofThisProcess() {
    return Optional.ofNullable(System.getenv(VARIABLE))
        .map(text -> text.split(" ", -1))
        // An older release passes on the variables that it does not know.
        .filter(words -> words[0].equals(System.getenv(MountSupervisor.VARIABLE)))
        .map(words -> new MountRestartAttempt(Integer.parseInt(words[1]), seconds(words[2])));
  }

  /** The attempt of a spare process, which has seen the crash just now. */
  public static MountRestartAttempt beginningNow() throws IOException {
    return new MountRestartAttempt(1, uptime());
  }

  public Duration sinceCrash() throws IOException {
    return uptime().minus(crashUptime);
  }

  private static Duration uptime() throws IOException {
    return seconds(Files.readString(Path.of("/proc/uptime")).split(" ", 2)[0]);
  }

  private static Duration seconds(String decimal) {
    return Duration.ofMillis(Math.round(Double.parseDouble(decimal) * 1000));
  }
}

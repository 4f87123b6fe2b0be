package io.troupe.actors.directory;

import java.time.Instant;
import java.util.Objects;

/**
 * The software version that a node runs.
 *
 * @param version the Troupe release, for display
 * @param protocol the newest {@link ProtocolVersions} that the node supports
 * @param started when the node started; the DIR detects a restart by it
 */
public record Build(String version, int protocol, Instant started) {
  private static final Build THIS =
      new Build(
          Objects.requireNonNullElse(
              Build.class.getPackage().getImplementationVersion(), "(not packaged)"),
          ProtocolVersions.NEWEST,
          ProcessHandle.current().info().startInstant().orElseGet(Instant::now));

  public static Build ofThisProcess() {
    return THIS;
  }

  /**
   * Returns the build of a node in this process, which can restart while the process keeps running.
   */
  public static Build ofNodeStartedAt(Instant started) {
    return new Build(THIS.version, THIS.protocol, started);
  }
}

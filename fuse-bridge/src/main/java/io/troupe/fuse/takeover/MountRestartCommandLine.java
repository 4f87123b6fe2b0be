package io.troupe.fuse.takeover;

import io.troupe.fuse.libc.MemfdFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Describes how to start the next process of a mount.
 *
 * @param variables additions to the environment of this process
 * @param files files that the next process inherits after a crash
 * @param timeout time for the process to start, connect and take over
 * @param keepsSpare whether to start the process in advance, as a {@link StandbyMountLauncher}
 */
public record MountRestartCommandLine(
    List<String> command,
    Map<String, String> variables,
    List<MemfdFile> files,
    Duration timeout,
    boolean keepsSpare) {
  /** For a mount that ends with its process. */
  static final MountRestartCommandLine NONE =
      new MountRestartCommandLine(List.of(), Map.of(), List.of(), Duration.ZERO, false);

  /** A mutable map, without the variables that have started this process as a successor. */
  Map<String, String> environment(Path mount) {
    Map<String, String> all = new HashMap<>(System.getenv());
    all.putAll(variables);
    List.of(
            HandoverFileDescriptors.VARIABLE,
            StandbyMountProcess.VARIABLE,
            MountRestartAttempt.VARIABLE,
            MountSupervisor.VARIABLE)
        .forEach(all::remove);
    return new MountSelfAccessGuard(mount).removeFrom(all);
  }
}

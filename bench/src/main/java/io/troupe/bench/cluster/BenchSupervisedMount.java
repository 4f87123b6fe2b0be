package io.troupe.bench.cluster;

import io.troupe.fuse.takeover.MountProcessId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * A mount on a host of its own, whose supervisor starts a new process when the current one dies.
 */
public final class BenchSupervisedMount {
  private static final long TAKEOVER_SECONDS = 150;

  private final VirtualNetwork.Host host;
  private final Path directory;
  private long killedPid;

  BenchSupervisedMount(VirtualNetwork.Host host, Path directory) {
    this.host = host;
    this.directory = directory;
  }

  /** Sends SIGKILL to the process that serves the mount. */
  public void killServer() throws IOException {
    killedPid = MountProcessId.of(directory).pid();
    ProcessHandle.of(killedPid).ifPresent(ProcessHandle::destroyForcibly);
  }

  /** Waits until a process other than the killed one serves the mount. */
  public void awaitTakeover() throws Exception {
    // The kernel holds the request back until a process answers it.
    var server = new FutureTask<>(() -> MountProcessId.of(directory));
    Thread.ofPlatform().daemon().start(server);
    if (server.get(TAKEOVER_SECONDS, TimeUnit.SECONDS).pid() == killedPid) {
      throw new IllegalStateException("the killed process still serves " + directory);
    }
  }

  /** Kills the supervisor too, which ends the mount. */
  public void killAll() throws IOException {
    host.killAll();
  }
}

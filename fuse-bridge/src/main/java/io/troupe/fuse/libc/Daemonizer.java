package io.troupe.fuse.libc;

import io.troupe.actors.libc.LibcFunction;
import java.io.IOException;
import java.util.List;

/** The steps of daemon(3) that follow the fork. */
public final class Daemonizer {
  private static final int STDOUT = 1;
  private static final int STDERR = 2;

  private static final LibcFunction SETSID = LibcFunction.named("setsid");
  private static final LibcFunction DUP2 = LibcFunction.named("dup2");

  private Daemonizer() {}

  /**
   * Moves this process into a new session, and pipes its standard output and error to a command.
   *
   * @param logger runs in the new session; it must close the output and error that it inherits
   * @throws IOException if this process leads a process group, or the logger cannot be started
   */
  public static void detach(List<String> logger) throws IOException {
    MountHelperRunner.check("setsid", SETSID.call());
    int log = ProcessSpawner.start(logger, System.getenv(), List.of()).input();
    try {
      MountHelperRunner.check("dup2", DUP2.call(log, STDOUT));
      MountHelperRunner.check("dup2", DUP2.call(log, STDERR));
    } finally {
      FileDescriptorSyscalls.close(log);
    }
  }
}

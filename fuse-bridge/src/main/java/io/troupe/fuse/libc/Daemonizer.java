package io.troupe.fuse.libc;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;
import java.util.List;

/** The steps of daemon(3) that follow the fork. */
public final class Daemonizer {
  private static final int STDOUT = 1;
  private static final int STDERR = 2;

  private static final MethodHandle SETSID =
      LibcLinker.withErrno("setsid", FunctionDescriptor.of(JAVA_INT));
  private static final MethodHandle DUP2 =
      LibcLinker.withErrno("dup2", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT));

  private Daemonizer() {}

  /**
   * Moves this process into a new session, and pipes its standard output and error to a command.
   *
   * @param logger runs in the new session; it must close the output and error that it inherits
   * @throws IOException if this process leads a process group, or the logger cannot be started
   */
  public static void detach(List<String> logger) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      MountHelperRunner.check("setsid", (int) SETSID.invokeExact(state.memory()), state);
      int log = ProcessSpawner.start(logger, System.getenv(), List.of()).input();
      try {
        MountHelperRunner.check("dup2", (int) DUP2.invokeExact(state.memory(), log, STDOUT), state);
        MountHelperRunner.check("dup2", (int) DUP2.invokeExact(state.memory(), log, STDERR), state);
      } finally {
        FileDescriptorSyscalls.close(log);
      }
    } catch (IOException e) {
      throw e;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }
}

package io.troupe.fuse.libc;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Starts child processes that inherit descriptors of this process, which the JDK cannot do. */
public final class ProcessSpawner {
  private static final int CLOEXEC = 02000000;
  private static final int MFD_CLOEXEC = 1;
  private static final int CLONE_FILES = 0x400;
  private static final int SIGKILL = 9;
  private static final int WNOHANG = 1;

  private static final Path FD_DIRECTORY = Path.of("/proc/self/fd");

  /** Also matches files that an upgrade has replaced. */
  private static final Pattern CLASS_ARCHIVES =
      Pattern.compile(".*(/lib/modules|\\.jar)( \\(deleted\\))?");

  /** Allows for descriptors that are opened while the others are being listed. */
  private static final int DESCRIPTOR_MARGIN = 64;

  private static final MethodHandle MEMFD =
      LibcLinker.withErrno("memfd_create", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT));
  private static final MethodHandle UNSHARE =
      LibcLinker.plain("unshare", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
  private static final MethodHandle ACTIONS_CLOSE =
      LibcLinker.plain(
          "posix_spawn_file_actions_addclose", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT));

  /**
   * A running child process.
   *
   * @param input the write end of the pipe to its standard input
   */
  public record Child(int pid, int input) {}

  private ProcessSpawner() {}

  /** Creates an empty anonymous file in memory, and returns its descriptor. */
  public static int createMemfd(String label) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      int fd = (int) MEMFD.invokeExact(state.memory(), arena.allocateFrom(label), MFD_CLOEXEC);
      MountHelperRunner.check("memfd_create", fd, state);
      return fd;
    } catch (IOException e) {
      throw e;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  /**
   * Starts a child that reads from a pipe and shares the output of this process.
   *
   * @param inheritedFds the only other descriptors that it inherits, under the same numbers
   */
  public static Child start(
      List<String> command, Map<String, String> environment, List<Integer> inheritedFds)
      throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      MemorySegment pipe = arena.allocate(JAVA_INT, 2);
      MountHelperRunner.check(
          "pipe2", (int) MountHelperRunner.PIPE2.invokeExact(state.memory(), pipe, CLOEXEC), state);
      int childFd = pipe.getAtIndex(JAVA_INT, 0);
      int end = descriptorLimit(openDescriptors());
      try {
        int pid =
            MountHelperRunner.spawn(
                arena,
                command,
                environment.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList(),
                actions -> {
                  MountHelperRunner.duplicate(actions, childFd, 0);
                  for (int fd = 3; fd < end; fd++) {
                    if (inheritedFds.contains(fd)) {
                      MountHelperRunner.duplicate(actions, fd, fd); // clears close-on-exec
                    } else {
                      int unused = (int) ACTIONS_CLOSE.invokeExact(actions, fd);
                    }
                  }
                });
        return new Child(pid, pipe.getAtIndex(JAVA_INT, 1));
      } finally {
        FileDescriptorSyscalls.close(childFd);
      }
    } catch (IOException e) {
      throw e;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  private static int descriptorLimit(List<Integer> open) {
    return open.stream().mapToInt(fd -> fd).max().orElse(0) + DESCRIPTOR_MARGIN;
  }

  private static List<Integer> openDescriptors() throws IOException {
    try (Stream<Path> open = Files.list(FD_DIRECTORY)) {
      return open.map(p -> Integer.valueOf(String.valueOf(p.getFileName()))).toList();
    }
  }

  /**
   * Whether the JVM loads classes from the descriptor. It does so on any thread, and crashes if the
   * read fails.
   */
  private static boolean hasClasses(int fd) {
    try {
      Path file = Files.readSymbolicLink(FD_DIRECTORY.resolve(Integer.toString(fd)));
      return CLASS_ARCHIVES.matcher(file.toString()).matches();
    } catch (IOException e) {
      return false; // it was closed meanwhile
    }
  }

  /**
   * Gives the calling thread a private descriptor table, so that its copy of the descriptor is
   * closed when it ends, regardless of other threads. Apart from the standard streams, it keeps
   * only the descriptors needed to load classes.
   *
   * @return false if the table remains shared with the process
   */
  public static boolean unshareDescriptor(int fd) throws IOException {
    List<Integer> open = openDescriptors();
    int end = descriptorLimit(open);
    List<Integer> classes = open.stream().filter(ProcessSpawner::hasClasses).toList();
    try {
      if ((int) UNSHARE.invokeExact(CLONE_FILES) != 0) {
        return false;
      }
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
    for (int other = 3; other < end; other++) {
      if (other != fd && !classes.contains(other)) {
        FileDescriptorSyscalls.close(other);
      }
    }
    return true;
  }

  /** Reaps the child if it has exited. After that, its process id must not be used. */
  public static boolean reap(Child child) {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      return (int)
              MountHelperRunner.WAITPID.invokeExact(
                  state.memory(), child.pid(), MemorySegment.NULL, WNOHANG)
          != 0;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  /** Kills the child and waits for it to exit. */
  public static void kill(Child child) {
    try (Arena arena = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(arena);
      int unused = (int) MountHelperRunner.KILL.invokeExact(state.memory(), child.pid(), SIGKILL);
      int ignored =
          (int)
              MountHelperRunner.WAITPID.invokeExact(
                  state.memory(), child.pid(), MemorySegment.NULL, 0);
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }
}

package io.troupe.fuse.libc;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.troupe.actors.libc.LibcFunction;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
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

  private static final LibcFunction MEMFD = LibcFunction.named("memfd_create");
  private static final LibcFunction UNSHARE = LibcFunction.named("unshare");
  private static final LibcFunction ACTIONS_CLOSE =
      LibcFunction.named("posix_spawn_file_actions_addclose");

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
      int fd = MEMFD.call(arena.allocateFrom(label).address(), MFD_CLOEXEC);
      MountHelperRunner.check("memfd_create", fd);
      return fd;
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
      MemorySegment pipe = arena.allocate(JAVA_INT, 2);
      MountHelperRunner.check("pipe2", MountHelperRunner.PIPE2.call(pipe.address(), CLOEXEC));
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
                      int unused = ACTIONS_CLOSE.call(actions.address(), fd);
                    }
                  }
                });
        return new Child(pid, pipe.getAtIndex(JAVA_INT, 1));
      } finally {
        FileDescriptorSyscalls.close(childFd);
      }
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
    if (UNSHARE.call(CLONE_FILES) != 0) {
      return false;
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
    return MountHelperRunner.WAITPID.call(child.pid(), 0, WNOHANG) != 0;
  }

  /** Kills the child and waits for it to exit. */
  public static void kill(Child child) {
    int unused = MountHelperRunner.KILL.call(child.pid(), SIGKILL);
    int ignored = MountHelperRunner.WAITPID.call(child.pid(), 0, 0);
  }
}

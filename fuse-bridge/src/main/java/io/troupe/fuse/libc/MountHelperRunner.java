package io.troupe.fuse.libc;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.troupe.actors.libc.ErrnoBuffer;
import io.troupe.actors.libc.LibcFunction;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/**
 * Runs a program that passes a file descriptor back over a socket, as {@code fusermount3} does.
 * Uses posix_spawn(3), because the JDK cannot pass descriptors to a child, and forking a JVM is
 * unsafe.
 */
public final class MountHelperRunner {
  /** The socket's descriptor number in the child. */
  public static final int SOCKET = 3;

  /**
   * The result of a run.
   *
   * @param descriptor the received descriptor, or -1
   * @param exitCode -1 if the program was killed
   * @param errors its standard error output
   */
  public record Outcome(int descriptor, int exitCode, String errors) {}

  private static final int AF_UNIX = 1;
  private static final int SOCK_STREAM_CLOEXEC = 1 | 02000000;
  private static final int SOL_SOCKET = 1;
  private static final int SO_RCVTIMEO = 20;
  private static final int SCM_RIGHTS = 1;
  private static final int MSG_CMSG_CLOEXEC = 0x40000000;
  private static final int O_CLOEXEC = 02000000;
  private static final int SIGKILL = 9;
  private static final int STDERR = 2;

  private static final int NO_DESCRIPTOR = -1;
  private static final int TIMED_OUT = -2;

  // posix_spawn_file_actions_t takes 80 bytes with glibc and with musl.
  private static final long FILE_ACTIONS_BYTES = 256;
  private static final int MAX_ERROR_BYTES = 8192;

  // struct msghdr: name 0, namelen 8, iov 16, iovlen 24, control 32, controllen 40, flags 48.
  private static final long MSGHDR_BYTES = 56;
  // struct cmsghdr: len 0 (u64), level 8, type 12, data 16; with one int, aligned to 8.
  private static final long CMSG_BYTES = 24;

  private static final LibcFunction SOCKETPAIR = LibcFunction.named("socketpair");
  static final LibcFunction PIPE2 = LibcFunction.named("pipe2");
  private static final LibcFunction SETSOCKOPT = LibcFunction.named("setsockopt");
  private static final LibcFunction RECVMSG = LibcFunction.named("recvmsg");
  static final LibcFunction WAITPID = LibcFunction.named("waitpid");
  static final LibcFunction KILL = LibcFunction.named("kill");
  private static final LibcFunction ACTIONS_INIT =
      LibcFunction.named("posix_spawn_file_actions_init");
  private static final LibcFunction ACTIONS_DESTROY =
      LibcFunction.named("posix_spawn_file_actions_destroy");
  private static final LibcFunction ACTIONS_DUP2 =
      LibcFunction.named("posix_spawn_file_actions_adddup2");
  private static final LibcFunction SPAWNP = LibcFunction.named("posix_spawnp");

  private MountHelperRunner() {}

  /**
   * Runs a program until it exits, or kills it after a timeout.
   *
   * @param command the program, searched in PATH, and its arguments
   * @param environment {@code NAME=value}
   * @param limit the timeout for receiving the descriptor
   * @throws IOException if it cannot be started
   */
  public static Outcome run(List<String> command, List<String> environment, Duration limit)
      throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment pair = arena.allocate(JAVA_INT, 2);
      check("socketpair", SOCKETPAIR.call(AF_UNIX, SOCK_STREAM_CLOEXEC, 0, pair.address()));
      int parentFd = pair.getAtIndex(JAVA_INT, 0);
      int childFd = pair.getAtIndex(JAVA_INT, 1);
      MemorySegment pipe = arena.allocate(JAVA_INT, 2);
      int piped = PIPE2.call(pipe.address(), O_CLOEXEC);
      int errors = pipe.getAtIndex(JAVA_INT, 0);
      try {
        check("pipe2", piped);
        int pid;
        try {
          pid = spawn(arena, command, environment, childFd, pipe.getAtIndex(JAVA_INT, 1));
        } finally {
          FileDescriptorSyscalls.close(pipe.getAtIndex(JAVA_INT, 1));
          FileDescriptorSyscalls.close(childFd);
          childFd = -1;
        }
        return supervise(arena, pid, parentFd, errors, limit);
      } finally {
        FileDescriptorSyscalls.close(parentFd);
        if (childFd >= 0) {
          FileDescriptorSyscalls.close(childFd);
        }
        if (piped == 0) {
          FileDescriptorSyscalls.close(errors);
        }
      }
    }
  }

  /** Sets up the descriptors of a new process. */
  interface FileActions {
    void addTo(MemorySegment actions) throws IOException;
  }

  static void duplicate(MemorySegment actions, int fd, int as) throws IOException {
    checkCode("adddup2", ACTIONS_DUP2.call(actions.address(), fd, as));
  }

  private static int spawn(
      Arena arena, List<String> command, List<String> environment, int socket, int errors)
      throws IOException {
    return spawn(
        arena,
        command,
        environment,
        actions -> {
          duplicate(actions, errors, STDERR);
          duplicate(actions, socket, SOCKET);
        });
  }

  static int spawn(
      Arena arena, List<String> command, List<String> environment, FileActions descriptors)
      throws IOException {
    MemorySegment actions = arena.allocate(FILE_ACTIONS_BYTES, 8);
    checkCode("posix_spawn_file_actions_init", ACTIONS_INIT.call(actions.address()));
    try {
      descriptors.addTo(actions);
      MemorySegment pid = arena.allocate(JAVA_INT);
      MemorySegment argv = strings(arena, command);
      MemorySegment envp = strings(arena, environment);
      checkCode(
          "cannot start " + command.getFirst(),
          SPAWNP.call(
              pid.address(),
              arena.allocateFrom(command.getFirst()).address(),
              actions.address(),
              0,
              argv.address(),
              envp.address()));
      return pid.get(JAVA_INT, 0);
    } finally {
      int unused = ACTIONS_DESTROY.call(actions.address());
    }
  }

  private static Outcome supervise(Arena arena, int pid, int socket, int errors, Duration limit)
      throws IOException {
    int descriptor = receive(arena, socket, limit);
    boolean timedOut = descriptor == TIMED_OUT;
    if (timedOut) {
      int unused = KILL.call(pid, SIGKILL);
    }
    String text = drain(arena, errors);
    MemorySegment status = arena.allocate(JAVA_INT);
    int waited = WAITPID.call(pid, status.address(), 0);
    int s = status.get(JAVA_INT, 0);
    boolean exited = waited == pid && (s & 0x7f) == 0;
    return new Outcome(
        timedOut ? NO_DESCRIPTOR : descriptor,
        exited && !timedOut ? (s >> 8) & 0xff : -1,
        text.strip());
  }

  /**
   * Returns the descriptor, {@link #TIMED_OUT}, or {@link #NO_DESCRIPTOR} if the program sent none.
   */
  private static int receive(Arena arena, int socket, Duration limit) throws IOException {
    MemorySegment timeout = arena.allocate(JAVA_LONG, 2);
    timeout.setAtIndex(JAVA_LONG, 0, limit.toSeconds());
    timeout.setAtIndex(JAVA_LONG, 1, limit.toNanosPart() / 1000);
    check("setsockopt", SETSOCKOPT.call(socket, SOL_SOCKET, SO_RCVTIMEO, timeout.address(), 16));
    MemorySegment oneByte = arena.allocate(8, 8);
    MemorySegment vector = arena.allocate(JAVA_LONG, 2);
    vector.setAtIndex(JAVA_LONG, 0, oneByte.address());
    vector.setAtIndex(JAVA_LONG, 1, 1);
    MemorySegment control = arena.allocate(CMSG_BYTES, 8);
    MemorySegment message = arena.allocate(MSGHDR_BYTES, 8);
    message.set(JAVA_LONG, 16, vector.address());
    message.set(JAVA_LONG, 24, 1);
    message.set(JAVA_LONG, 32, control.address());
    message.set(JAVA_LONG, 40, CMSG_BYTES);
    long n = RECVMSG.callForLong(socket, message.address(), MSG_CMSG_CLOEXEC);
    if (n <= 0) {
      return n < 0 ? TIMED_OUT : NO_DESCRIPTOR;
    }
    boolean passed =
        message.get(JAVA_LONG, 40) >= 20
            && control.get(JAVA_INT, 8) == SOL_SOCKET
            && control.get(JAVA_INT, 12) == SCM_RIGHTS;
    return passed ? control.get(JAVA_INT, 16) : NO_DESCRIPTOR;
  }

  private static String drain(Arena arena, int fd) {
    ErrnoBuffer state = ErrnoBuffer.in(arena.allocate(ErrnoBuffer.BYTES, Long.BYTES));
    MemorySegment buffer = arena.allocate(MAX_ERROR_BYTES);
    int used = 0;
    while (used < MAX_ERROR_BYTES) {
      long n =
          FileDescriptorSyscalls.read(fd, buffer.address() + used, MAX_ERROR_BYTES - used, state);
      if (n <= 0) {
        break;
      }
      used += (int) n;
    }
    return new String(buffer.asSlice(0, used).toArray(JAVA_BYTE), StandardCharsets.UTF_8);
  }

  private static MemorySegment strings(Arena arena, List<String> list) {
    MemorySegment pointers = arena.allocate(ADDRESS, list.size() + 1L);
    for (int i = 0; i < list.size(); i++) {
      pointers.setAtIndex(ADDRESS, i, arena.allocateFrom(list.get(i)));
    }
    return pointers;
  }

  static void check(String operation, int result) throws IOException {
    if (result < 0) {
      throw new IOException(operation + ": errno " + -result);
    }
  }

  /** The posix_spawn family returns the error number itself. */
  private static void checkCode(String operation, int code) throws IOException {
    if (code != 0) {
      throw new IOException(operation + (code == 2 ? ": not found" : ": errno " + code));
    }
  }
}

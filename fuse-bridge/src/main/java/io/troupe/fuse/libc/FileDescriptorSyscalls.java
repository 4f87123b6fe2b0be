package io.troupe.fuse.libc;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.troupe.actors.libc.ErrnoBuffer;
import io.troupe.actors.libc.LibcFunction;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** Calls on file descriptors. Failures are returned as {@code -errno}. */
public final class FileDescriptorSyscalls {
  private static final int O_RDWR = 2;
  private static final int O_CLOEXEC = 02000000;
  private static final int O_PATH = 010000000;

  private static final LibcFunction OPEN = LibcFunction.named("open");
  private static final LibcFunction CLOSE = LibcFunction.named("close");
  private static final LibcFunction DUP3 = LibcFunction.named("dup3");
  private static final LibcFunction READ = LibcFunction.named("read");
  private static final LibcFunction WRITE = LibcFunction.named("write");
  private static final LibcFunction IOCTL = LibcFunction.named("ioctl");

  private FileDescriptorSyscalls() {}

  /** Opens for reading and writing; the descriptor does not survive an exec. */
  public static int openReadWrite(String path) {
    return open(path, O_RDWR | O_CLOEXEC);
  }

  /** Opens with O_PATH, which refers to the file without giving access to it. */
  public static int openPath(String path) {
    return open(path, O_PATH | O_CLOEXEC);
  }

  private static int open(String path, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      return OPEN.call(arena.allocateFrom(path).address(), flags);
    }
  }

  public static int close(int fd) {
    return CLOSE.call(fd);
  }

  /**
   * Redirects a descriptor to {@code /dev/null}. Its number stays allocated, and the original file
   * is closed once no call uses it.
   */
  public static int replaceByNull(int fd) {
    int devNull = openReadWrite("/dev/null");
    if (devNull < 0) {
      return devNull;
    }
    try {
      return Math.min(0, DUP3.call(devNull, fd, O_CLOEXEC));
    } finally {
      close(devNull);
    }
  }

  /** Blocks until data is available. */
  public static long read(int fd, long address, long length, ErrnoBuffer state) {
    return READ.callForLong(state, fd, address, length);
  }

  public static long write(int fd, long address, long length, ErrnoBuffer state) {
    return WRITE.callForLong(state, fd, address, length);
  }

  /** An ioctl whose argument is a pointer to an int. */
  public static int ioctl(int fd, long request, int argument) {
    try (Arena arena = Arena.ofConfined()) {
      return ioctl(fd, request, arena.allocateFrom(JAVA_INT, argument));
    }
  }

  static int ioctl(int fd, long request, MemorySegment value) {
    return IOCTL.call(fd, request, value.address());
  }
}

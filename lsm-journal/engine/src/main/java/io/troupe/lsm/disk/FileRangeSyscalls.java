package io.troupe.lsm.disk;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Linux system calls on file ranges that Java does not expose.
 *
 * @see <a href="https://man7.org/linux/man-pages/man2/fallocate.2.html">fallocate(2)</a>
 * @see <a
 *     href="https://man7.org/linux/man-pages/man2/sync_file_range.2.html">sync_file_range(2)</a>
 * @see <a href="https://man7.org/linux/man-pages/man2/posix_fadvise.2.html">posix_fadvise(2)</a>
 */
final class FileRangeSyscalls {
  private static final int O_RDONLY = 0;
  private static final int O_WRONLY = 1;
  private static final int RWF_NOWAIT = 8;
  private static final int O_CLOEXEC = 02000000;

  /** The flag's value depends on the architecture. */
  private static final OptionalInt O_DIRECT =
      switch (System.getProperty("os.arch")) {
        case "amd64" -> OptionalInt.of(040000);
        case "aarch64" -> OptionalInt.of(0200000);
        default -> OptionalInt.empty();
      };

  private static final int KEEP_SIZE_AND_PUNCH_HOLE = 1 | 2;
  private static final int SYNC_FILE_RANGE_WRITE = 2;
  private static final int POSIX_FADV_DONTNEED = 4;

  private static final Linker LINKER = Linker.nativeLinker();
  private static final MethodHandle OPEN =
      handle(
          "open",
          FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle FALLOCATE =
      handle(
          "fallocate", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG));
  private static final MethodHandle SYNC_FILE_RANGE =
      handle(
          "sync_file_range",
          FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
  private static final MethodHandle POSIX_FADVISE =
      handle(
          "posix_fadvise",
          FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
  private static final MethodHandle PWRITE =
      handle("pwrite", FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_LONG));
  private static final MethodHandle PREAD =
      handle("pread", FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_LONG));
  private static final MethodHandle CLOSE =
      handle("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

  /** Linked on first use. Older C libraries lack the function. */
  private static final class Preadv2 {
    static final @Nullable MethodHandle HANDLE =
        LINKER.defaultLookup().find("preadv2").isEmpty()
            ? null
            : handle(
                "preadv2",
                FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT, JAVA_LONG, JAVA_INT));
  }

  private FileRangeSyscalls() {}

  /** A system call on a descriptor; zero is success. */
  private interface Syscall {
    int on(int fd) throws Throwable;
  }

  @SuppressWarnings("restricted")
  private static MethodHandle handle(String name, FunctionDescriptor d, Linker.Option... options) {
    return LINKER.downcallHandle(LINKER.defaultLookup().find(name).orElseThrow(), d, options);
  }

  /**
   * Deallocates a range.
   *
   * @return false if the file system cannot, which only wastes space
   */
  static boolean punchHole(Path file, long offset, long length) {
    return call(
        file, fd -> (int) FALLOCATE.invokeExact(fd, KEEP_SIZE_AND_PUNCH_HOLE, offset, length));
  }

  /**
   * Starts write-back of a range, without waiting or making it durable. Errors are reported by the
   * next sync on a descriptor that was already open.
   *
   * @return false if write-back was not started, which only costs time
   */
  static boolean startWriteBack(Path file, long offset, long length) {
    return call(
        file, fd -> (int) SYNC_FILE_RANGE.invokeExact(fd, offset, length, SYNC_FILE_RANGE_WRITE));
  }

  /**
   * Evicts a range's clean pages from the page cache.
   *
   * @return false if the call failed
   */
  static boolean dropFromPageCache(Path file, long offset, long length) {
    return call(
        file, fd -> (int) POSIX_FADVISE.invokeExact(fd, offset, length, POSIX_FADV_DONTNEED));
  }

  /**
   * Writes with direct I/O and waits for the disk. A sync is still required.
   *
   * @return false if direct I/O is unsupported, the memory or range is misaligned, or the write
   *     failed; part of the data may have been written
   */
  static boolean writeDirectly(Path file, long offset, MemorySegment bytes) {
    return transferDirectly(PWRITE, O_WRONLY, file, offset, bytes);
  }

  /**
   * Reads with direct I/O.
   *
   * @return false if direct I/O is unsupported, the memory or range is misaligned, the file ends
   *     within the range, or the read failed; part of the memory may have been overwritten
   */
  static boolean readDirectly(Path file, long offset, MemorySegment bytes) {
    return transferDirectly(PREAD, O_RDONLY, file, offset, bytes);
  }

  private static boolean transferDirectly(
      MethodHandle transfer, int accessMode, Path file, long offset, MemorySegment bytes) {
    long length = bytes.byteSize();
    return O_DIRECT.isPresent()
        && bytes.isNative()
        && call(
            file,
            accessMode | O_DIRECT.getAsInt(),
            fd -> (long) transfer.invokeExact(fd, bytes, length, offset) == length ? 0 : -1);
  }

  private static boolean call(Path file, Syscall syscall) {
    return call(file, O_WRONLY, syscall);
  }

  private static boolean call(Path file, int flags, Syscall syscall) {
    int fd = open(file, flags);
    if (fd < 0) {
      return false;
    }
    try {
      return invoke(fd, syscall) == 0;
    } finally {
      close(fd);
    }
  }

  /** Returns a descriptor, or -1. */
  static int openForReading(Path file) {
    return open(file, O_RDONLY);
  }

  private static int open(Path file, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment name = arena.allocateFrom(file.toString());
      return invoke(-1, none -> (int) OPEN.invokeExact(name, O_CLOEXEC | flags));
    }
  }

  static void close(int descriptor) {
    int ignored = invoke(descriptor, fd -> (int) CLOSE.invokeExact(fd));
  }

  /** Fills a buffer from the page cache. Also returns false if the file system cannot do that. */
  static boolean readWithoutWaiting(int descriptor, long offset, ByteBuffer target) {
    try (Arena arena = Arena.ofConfined()) {
      int length = target.remaining();
      MemorySegment bytes =
          target.isDirect() ? MemorySegment.ofBuffer(target) : arena.allocate(length);
      MemorySegment iovec = arena.allocateFrom(JAVA_LONG, bytes.address(), length);
      Syscall read =
          fd ->
              Preadv2.HANDLE == null
                  ? -1
                  : (int) (long) Preadv2.HANDLE.invokeExact(fd, iovec, 1, offset, RWF_NOWAIT);
      if (invoke(descriptor, read) != length) {
        return false;
      }
      if (!target.isDirect()) {
        MemorySegment.ofBuffer(target).copyFrom(bytes);
      }
      target.position(target.limit());
      return true;
    } finally {
      Reference.reachabilityFence(target);
    }
  }

  private static int invoke(int fd, Syscall syscall) {
    try {
      return syscall.on(fd);
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("unexpected exception from a native system call", e);
    }
  }
}

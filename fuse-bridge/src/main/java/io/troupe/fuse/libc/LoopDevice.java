package io.troupe.fuse.libc;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;

/**
 * A loop device over one page of memory; see loop(4). The kernel frees it when it is closed here
 * and no longer mounted, even if this process is killed.
 */
public record LoopDevice(Path path, int fd) implements AutoCloseable {
  public static final Path CONTROL = Path.of("/dev/loop-control");

  private static final long LOOP_CTL_GET_FREE = 0x4C82;
  private static final long LOOP_CONFIGURE = 0x4C0A;
  private static final int LO_FLAGS_AUTOCLEAR = 4;
  private static final int EBUSY = 16;

  // struct loop_config
  private static final long CONFIG_BYTES = 304;
  private static final long BACKING_FD = 0;
  private static final long FLAGS = 60;

  /** Another process may take a free device before this one has configured it. */
  private static final int MAX_ATTEMPTS = 64;

  /**
   * Attaches a free device.
   *
   * @throws IOException if this process cannot get one
   */
  public static LoopDevice attach() throws IOException {
    int control = checked(FileDescriptorSyscalls.openReadWrite(CONTROL.toString()), CONTROL);
    try (MemfdFile backing = MemfdFile.of("troupe", new byte[MmapAllocator.kernelPageBytes()]);
        Arena arena = Arena.ofConfined()) {
      MemorySegment config = arena.allocate(CONFIG_BYTES, Long.BYTES);
      config.set(JAVA_INT, BACKING_FD, backing.fd());
      config.set(JAVA_INT, FLAGS, LO_FLAGS_AUTOCLEAR);
      for (int attempt = 1; ; attempt++) {
        int number = FileDescriptorSyscalls.ioctl(control, LOOP_CTL_GET_FREE, MemorySegment.NULL);
        Path path = Path.of("/dev/loop" + checked(number, CONTROL));
        int fd = checked(FileDescriptorSyscalls.openReadWrite(path.toString()), path);
        int result = FileDescriptorSyscalls.ioctl(fd, LOOP_CONFIGURE, config);
        if (result == 0) {
          return new LoopDevice(path, fd);
        }
        FileDescriptorSyscalls.close(fd);
        if (result != -EBUSY || attempt == MAX_ATTEMPTS) {
          throw failure(result, path);
        }
      }
    } finally {
      FileDescriptorSyscalls.close(control);
    }
  }

  private static int checked(int result, Path device) throws IOException {
    if (result < 0) {
      throw failure(result, device);
    }
    return result;
  }

  private static IOException failure(int result, Path device) {
    return new IOException("cannot use " + device + ": errno " + -result);
  }

  @Override
  public void close() {
    FileDescriptorSyscalls.close(fd);
  }
}

package io.troupe.fuse.transport;

import io.troupe.actors.libc.ErrnoBuffer;
import io.troupe.fuse.libc.FileDescriptorSyscalls;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A descriptor of {@code /dev/fuse}, with one read(2) per request and one write(2) per reply. */
public final class FuseDeviceChannel implements FuseChannel {
  public static final String DEVICE = "/dev/fuse";

  private static final Logger LOG = LoggerFactory.getLogger(FuseDeviceChannel.class);

  // _IOR(229, 0, uint32_t)
  private static final long FUSE_DEV_IOC_CLONE = 0x8004e500L;

  private static final int EPERM = 1;
  private static final int ENOENT = 2;
  private static final int EINTR = 4;
  private static final int EAGAIN = 11;
  private static final int EACCES = 13;
  private static final int ENODEV = 19;
  private static final int ECONNABORTED = 103;

  private final int fd;
  private boolean isClosed;

  private FuseDeviceChannel(int fd) {
    this.fd = fd;
  }

  /** Wraps the descriptor of an existing mount, and takes ownership of it. */
  public static FuseDeviceChannel of(int fd) {
    return new FuseDeviceChannel(fd);
  }

  /**
   * Opens the device for a new mount.
   *
   * @throws IOException with a description of the cause
   */
  public static FuseDeviceChannel open() throws IOException {
    return new FuseDeviceChannel(openDevice());
  }

  /**
   * A second queue of the same mount, so that two readers do not share locks in the kernel. INIT
   * must have been answered.
   */
  public FuseDeviceChannel cloneChannel() throws IOException {
    int other = openDevice();
    int r = FileDescriptorSyscalls.ioctl(other, FUSE_DEV_IOC_CLONE, fd);
    if (r < 0) {
      FileDescriptorSyscalls.close(other);
      throw new IOException("cannot clone the descriptor of " + DEVICE + ": errno " + -r);
    }
    return new FuseDeviceChannel(other);
  }

  private static int openDevice() throws IOException {
    int fd = FileDescriptorSyscalls.openReadWrite(DEVICE);
    if (fd < 0) {
      throw new IOException(
          "cannot open "
              + DEVICE
              + switch (-fd) {
                case ENOENT, ENODEV -> ": it is missing; load the kernel module with modprobe fuse";
                case EPERM -> ": permission denied; in a container the device must be passed in";
                case EACCES ->
                    ": permission denied; as root, give it its usual mode with chmod 666 " + DEVICE;
                default -> ": errno " + -fd;
              });
    }
    return fd;
  }

  /** Returns the descriptor, for the options of mount(2). */
  public int fd() {
    return fd;
  }

  @Override
  public int receive(long address, int capacity, ErrnoBuffer state) throws IOException {
    while (true) {
      long n = FileDescriptorSyscalls.read(fd, address, capacity, state);
      if (n >= 0) {
        return (int) n;
      }
      switch ((int) -n) {
        // ENOENT: the request was aborted while it was being read.
        case ENOENT, EINTR, EAGAIN -> {}
        case ENODEV, ECONNABORTED -> {
          return END;
        }
        default -> throw new IOException("read of " + DEVICE + " failed: errno " + -n);
      }
    }
  }

  @Override
  public int send(long address, int length, ErrnoBuffer state) {
    long n = FileDescriptorSyscalls.write(fd, address, length, state);
    return n < 0 ? (int) n : 0;
  }

  @Override
  public synchronized int sendIfOpen(long address, int length, ErrnoBuffer state) {
    return isClosed ? -ENODEV : send(address, length, state);
  }

  @Override
  public void disconnect() {
    int r = FileDescriptorSyscalls.replaceByNull(fd);
    if (r < 0) {
      LOG.error("cannot close the FUSE connection: errno {}", -r);
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    FileDescriptorSyscalls.close(fd);
  }
}

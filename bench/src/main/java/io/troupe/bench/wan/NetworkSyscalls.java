package io.troupe.bench.wan;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * The system calls for network namespaces and TUN devices, on 64-bit Linux. Pointers are passed as
 * numbers.
 *
 * @see <a href="https://docs.kernel.org/networking/tuntap.html">The TUN/TAP driver</a>
 */
final class NetworkSyscalls {
  private static final int O_RDWR = 2;
  private static final int O_NONBLOCK = 0x800;
  private static final int O_CLOEXEC = 0x80000;
  private static final int CLONE_NEWNET = 0x40000000;
  private static final long TUNSETIFF = 0x400454ca;
  private static final int IFF_TUN = 1;
  private static final int IFF_NAPI = 0x10;
  private static final int IFF_NO_PI = 0x1000;
  private static final int IFREQ_BYTES = 40;
  private static final int IFREQ_FLAGS_OFFSET = 16;
  private static final int POLLFD_BYTES = 8;
  private static final short POLLIN = 1;
  private static final int PRIO_PROCESS = 0;
  private static final int HIGHEST_PRIORITY = -20;
  private static final long NANOS_PER_SECOND = 1_000_000_000;

  private static final MethodHandle OPEN = link("open", Linker.Option.firstVariadicArg(2));
  private static final MethodHandle IOCTL = link("ioctl", Linker.Option.firstVariadicArg(2));
  private static final MethodHandle SETNS = link("setns");
  private static final MethodHandle SETPRIORITY = link("setpriority");
  private static final MethodHandle READ = link("read");
  private static final MethodHandle WRITE = link("write");
  private static final MethodHandle PPOLL = link("ppoll");
  private static final MethodHandle CLOSE = link("close");

  private NetworkSyscalls() {}

  /**
   * Runs an action on a new thread in a network namespace. Sockets and devices that it opens stay
   * there.
   */
  static <T> T inNamespace(String namespace, Callable<T> action)
      throws IOException, InterruptedException {
    FutureTask<T> task =
        new FutureTask<>(
            () -> {
              int descriptor = open("/run/netns/" + namespace, 0);
              int result = call(SETNS, descriptor, CLONE_NEWNET, 0, 0);
              close(descriptor);
              if (result < 0) {
                throw new IOException("setns failed; run the benchmark as root");
              }
              return action.call();
            });
    Thread.ofPlatform().daemon().start(task);
    try {
      return task.get();
    } catch (ExecutionException e) {
      throw new IOException("in the network namespace " + namespace + ": " + e.getCause(), e);
    }
  }

  /**
   * Creates a TUN device, and returns its non-blocking descriptor. The device has no transmit
   * offloads, so the kernel splits large TCP and UDP writes into packets first.
   */
  static int openTun(String name) throws IOException {
    int descriptor = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment request = arena.allocate(IFREQ_BYTES, Long.BYTES);
      request.setString(0, name);
      request.set(JAVA_SHORT, IFREQ_FLAGS_OFFSET, (short) (IFF_TUN | IFF_NAPI | IFF_NO_PI));
      if (call(IOCTL, descriptor, TUNSETIFF, request.address(), 0) < 0) {
        close(descriptor);
        throw new IOException("cannot create a TUN device; run the benchmark as root");
      }
    }
    return descriptor;
  }

  private static int open(String path, int flags) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      int descriptor = call(OPEN, arena.allocateFrom(path).address(), flags | O_CLOEXEC, 0, 0);
      if (descriptor < 0) {
        throw new IOException(
            "cannot open " + path + "; the benchmark needs root, and a kernel with TUN devices");
      }
      return descriptor;
    }
  }

  /** Returns the length of the packet, or a negative number if there is none. */
  static int read(int descriptor, MemorySegment packet) {
    return call(READ, descriptor, packet.address(), packet.byteSize(), 0);
  }

  /** A packet that the kernel refuses is lost. */
  static void write(int descriptor, long address, int length) {
    call(WRITE, descriptor, address, length, 0);
  }

  static void close(int descriptor) {
    call(CLOSE, descriptor, 0, 0, 0);
  }

  /** On Linux, this affects only the calling thread. */
  static void raisePriority() {
    call(SETPRIORITY, PRIO_PROCESS, 0, HIGHEST_PRIORITY, 0);
  }

  /** Waits until a descriptor is readable, or the time is over. */
  static void awaitInput(List<Integer> descriptors, long nanos) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment set = arena.allocate((long) POLLFD_BYTES * descriptors.size(), Long.BYTES);
      for (int i = 0; i < descriptors.size(); i++) {
        set.set(JAVA_INT, (long) i * POLLFD_BYTES, descriptors.get(i));
        set.set(JAVA_SHORT, (long) i * POLLFD_BYTES + Integer.BYTES, POLLIN);
      }
      MemorySegment timeout =
          arena.allocateFrom(JAVA_LONG, nanos / NANOS_PER_SECOND, nanos % NANOS_PER_SECOND);
      call(PPOLL, set.address(), descriptors.size(), timeout.address(), 0);
    }
  }

  /**
   * All functions share one signature: arguments travel in registers, and unused ones are ignored.
   */
  @SuppressWarnings("restricted")
  private static MethodHandle link(String name, Linker.Option... options) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().find(name).orElseThrow(),
        FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
        options);
  }

  private static int call(MethodHandle function, long first, long second, long third, long fourth) {
    try {
      return (int) function.invokeExact(first, second, third, fourth);
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("unexpected exception from a native call", e);
    }
  }
}

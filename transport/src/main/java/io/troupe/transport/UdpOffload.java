package io.troupe.transport;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.troupe.actors.libc.LibcFunction;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.DatagramChannel;
import java.util.Optional;
import org.agrona.UnsafeApi;

/**
 * The Linux socket options for UDP segmentation and receive offload, which the JDK does not offer.
 * Each method returns false if the option could not be set: on another system, on an old kernel, or
 * in a JVM without native access.
 *
 * @see <a href="https://man7.org/linux/man-pages/man7/udp.7.html">udp(7)</a>
 */
final class UdpOffload {
  private static final int SOL_UDP = 17;
  private static final int UDP_SEGMENT = 103;
  private static final int UDP_GRO = 104;
  private static final int NO_DESCRIPTOR = -1;

  private static final Optional<LibcFunction> SETSOCKOPT =
      System.getProperty("os.name", "").equals("Linux")
              && UdpOffload.class.getModule().isNativeAccessEnabled()
          ? Optional.of(LibcFunction.named("setsockopt"))
          : Optional.empty();

  private UdpOffload() {}

  /**
   * Links the native call. On a busy machine that can take longer than Aeron's clients wait for a
   * driver, so it is done before a driver starts.
   */
  static void link() {
    boolean unused = set(NO_DESCRIPTOR, UDP_GRO, 0);
  }

  /** Makes the kernel cut each write into datagrams of this size; 0 turns that off. */
  static boolean setSegmentSize(DatagramChannel channel, int bytes) {
    return set(descriptor(channel), UDP_SEGMENT, bytes);
  }

  /** Lets the kernel return consecutive datagrams of one sender in one read. */
  static boolean enableReceiveOffload(DatagramChannel channel) {
    return set(descriptor(channel), UDP_GRO, 1);
  }

  /** Uses the access to JDK internals that Aeron requires anyway, and so needs no further flag. */
  private static int descriptor(DatagramChannel channel) {
    if (!channel.isOpen()) {
      return NO_DESCRIPTOR; // the number may belong to another socket by now
    }
    try {
      return UnsafeApi.getInt(
          channel, UnsafeApi.objectFieldOffset(channel.getClass().getDeclaredField("fdVal")));
    } catch (NoSuchFieldException e) {
      return NO_DESCRIPTOR;
    }
  }

  private static boolean set(int descriptor, int option, int value) {
    if (SETSOCKOPT.isEmpty()) {
      return false;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment pointer = arena.allocateFrom(JAVA_INT, value);
      return SETSOCKOPT.get().call(descriptor, SOL_UDP, option, pointer.address(), Integer.BYTES)
          == 0;
    }
  }
}

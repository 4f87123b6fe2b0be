package io.troupe.transport;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/**
 * Resolves and formats addresses for Aeron. They are always numeric, so that a driver never waits
 * for DNS.
 */
final class UdpAddresses {
  private UdpAddresses() {}

  /** Returns an id that is equal for processes that can share memory. */
  static String hostId() {
    try {
      String boot = Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
      // InetAddress would fail if the host name does not resolve.
      return boot + "/" + Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).getFirst();
    } catch (IOException e) {
      return UUID.randomUUID().toString();
    }
  }

  /** Blocks while a name is looked up. */
  static InetSocketAddress resolve(String hostPort) {
    int colon = hostPort.lastIndexOf(':');
    String host = hostPort.substring(0, Math.max(0, colon));
    InetSocketAddress a =
        new InetSocketAddress(host, Integer.parseInt(hostPort.substring(colon + 1)));
    if (a.isUnresolved()) {
      throw new IllegalArgumentException("unknown host " + host);
    }
    return a;
  }

  static String text(InetSocketAddress a) {
    return text(a.getAddress()) + ":" + a.getPort();
  }

  private static String text(InetAddress a) {
    return a instanceof Inet6Address ? "[" + a.getHostAddress() + "]" : a.getHostAddress();
  }

  /** Returns the local address that routes to the given peer. */
  static String localHostTowards(InetSocketAddress other) {
    try (DatagramSocket s = new DatagramSocket()) {
      s.connect(other);
      return text(s.getLocalAddress());
    } catch (IOException e) {
      throw new UncheckedIOException("no route to " + text(other), e);
    }
  }

  /** Returns a port that was unused a moment ago. The caller's bind can still fail. */
  static String freePort(String host) {
    try {
      InetAddress address = InetAddress.getByName(host);
      try (DatagramSocket s = new DatagramSocket(0, address)) {
        return text(address) + ":" + s.getLocalPort();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot listen on " + host, e);
    }
  }
}

package io.troupe.bench.wan;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.cluster.StampedFiles;
import io.troupe.bench.cluster.VirtualNetwork;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** One plain TCP connection from site b to site a, with the kernel's default settings. */
final class TcpBaseline {
  private static final int CHUNK_BYTES = 64 << 10;
  private static final int TIMEOUT_MILLIS = 60_000;

  private TcpBaseline() {}

  /**
   * Sends until the size or the time limit is reached, prints the result, and returns the MiB per
   * second.
   */
  static double measure(WanSites sites, int mib, Duration limit)
      throws IOException, InterruptedException {
    VirtualNetwork.Host from = sites.host("b");
    VirtualNetwork.Host to = sites.host("a");
    String congestionControl =
        NetworkSyscalls.inNamespace(
            from.namespace(),
            () ->
                Files.readAllLines(Path.of("/proc/sys/net/ipv4/tcp_congestion_control"))
                    .getFirst());
    try (ServerSocket server =
            NetworkSyscalls.inNamespace(
                to.namespace(), () -> new ServerSocket(0, 1, InetAddress.ofLiteral(to.address())));
        Socket sender = NetworkSyscalls.inNamespace(from.namespace(), () -> connect(server));
        Socket receiver = server.accept()) {
      double roundTripMillis = roundTripMillis(sender, receiver);
      WanLink.Traffic before = sites.line().sentBy(from);
      double cpuBefore = sites.line().cpuSeconds();
      long start = System.nanoTime();
      long bytes = transfer(sender, receiver, (long) mib * StampedFiles.MIB, Deadline.after(limit));
      double seconds = (System.nanoTime() - start) / 1e9;
      double speed = bytes / seconds / StampedFiles.MIB;
      System.out.printf(
          "  TCP with %s: %.1f MiB/s, idle round trip %.1f ms; %s; the delay line used %.0f %% of a core%n",
          congestionControl,
          speed,
          roundTripMillis,
          sites.line().sentBy(from).minus(before).describe(),
          100 * (sites.line().cpuSeconds() - cpuBefore) / seconds);
      return speed;
    }
  }

  private static Socket connect(ServerSocket server) throws IOException {
    Socket socket = new Socket(Proxy.NO_PROXY);
    socket.connect(server.getLocalSocketAddress(), TIMEOUT_MILLIS);
    return socket;
  }

  private static double roundTripMillis(Socket first, Socket second) throws IOException {
    long start = System.nanoTime();
    sendByte(first, second);
    sendByte(second, first);
    return (System.nanoTime() - start) / 1e6;
  }

  private static void sendByte(Socket from, Socket to) throws IOException {
    to.setSoTimeout(TIMEOUT_MILLIS);
    from.getOutputStream().write(0);
    DataMismatchException.throwUnless(
        to.getInputStream().read() == 0, "the TCP connection was closed");
  }

  /** Returns the number of bytes, once the sender knows that they have arrived. */
  private static long transfer(Socket sender, Socket receiver, long maxBytes, Deadline deadline)
      throws IOException, InterruptedException {
    byte[] chunk = new byte[CHUNK_BYTES];
    new SplittableRandom(0).nextBytes(chunk);
    FutureTask<Long> sending =
        new FutureTask<>(
            () -> {
              long sent = 0;
              for (; sent < maxBytes && !deadline.hasExpired(); sent += CHUNK_BYTES) {
                sender.getOutputStream().write(chunk);
              }
              sender.shutdownOutput();
              return sent;
            });
    Thread.ofPlatform().daemon().start(sending);
    long received = 0;
    byte[] actual = new byte[CHUNK_BYTES];
    while (receiver.getInputStream().readNBytes(actual, 0, CHUNK_BYTES) == CHUNK_BYTES) {
      DataMismatchException.throwUnless(
          Arrays.equals(actual, chunk), "the TCP stream differs at " + received);
      received += CHUNK_BYTES;
    }
    sendByte(receiver, sender);
    try {
      DataMismatchException.throwUnless(sending.get() == received, "the TCP stream is incomplete");
    } catch (ExecutionException e) {
      throw new IOException("cannot send over TCP: " + e.getCause(), e);
    }
    return received;
  }
}

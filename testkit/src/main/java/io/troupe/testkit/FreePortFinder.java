package io.troupe.testkit;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Finds ports that are unused for TCP and UDP. They lie below Linux's ephemeral range, so the
 * kernel assigns none to another socket before its server starts or while it restarts. Each JVM
 * starts at a random port, to stay apart from parallel test runs.
 */
public final class FreePortFinder {
  private static final int FIRST = 12_000;
  private static final int COUNT = 20_000;
  private static final AtomicInteger NEXT =
      new AtomicInteger(ThreadLocalRandom.current().nextInt(COUNT));

  private FreePortFinder() {}

  public static int find() {
    for (int attempt = 0; attempt < COUNT; attempt++) {
      int port = FIRST + NEXT.getAndIncrement() % COUNT;
      if (isFree(port)) {
        return port;
      }
    }
    throw new IllegalStateException("no free port from " + FIRST);
  }

  /**
   * The TCP probe does not listen, so a starting child process cannot block the port with a copy.
   */
  private static boolean isFree(int port) {
    try (Socket probe = new Socket(Proxy.NO_PROXY);
        var _ = new DatagramSocket(port, InetAddress.getLoopbackAddress())) {
      probe.setReuseAddress(true);
      probe.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}

package io.troupe.node.it;

import io.troupe.node.runtime.ListenPortAvailabilityCheck;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Finds unused ports. They lie below Linux's ephemeral range, so no other socket takes one before
 * its node starts or while it restarts.
 */
final class FreePortFinder {
  private static final int FIRST = 20_000;
  private static final int COUNT = 12_000;
  private static final AtomicInteger NEXT =
      new AtomicInteger(ThreadLocalRandom.current().nextInt(COUNT));

  private FreePortFinder() {}

  static int find() throws IOException {
    for (int attempt = 0; attempt < COUNT; attempt++) {
      int port = FIRST + NEXT.getAndIncrement() % COUNT;
      if (ListenPortAvailabilityCheck.isFree(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
        return port;
      }
    }
    throw new BindException("no free port from " + FIRST);
  }
}

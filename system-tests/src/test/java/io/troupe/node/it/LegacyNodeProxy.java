package io.troupe.node.it;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Forwards a port to a node, but corrupts the link preamble so that the connection reaches Artery,
 * as on a node of release 0.2.
 */
final class LegacyNodeProxy implements AutoCloseable {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final ServerSocket server;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  LegacyNodeProxy(int port, int target) throws IOException {
    server = new ServerSocket(port, 50, LOOPBACK);
    run(
        () -> {
          while (!server.isClosed()) {
            Socket client = server.accept();
            run(() -> forward(client, target));
          }
          return 0;
        });
  }

  private long forward(Socket client, int target) throws IOException {
    try (client;
        Socket node = new Socket(LOOPBACK, target)) {
      byte[] first = client.getInputStream().readNBytes(8);
      if (first[0] == 22 && first[1] == 0) {
        first[7] = 0;
      }
      node.getOutputStream().write(first);
      run(
          () -> {
            try (node) {
              return client.getInputStream().transferTo(node.getOutputStream());
            }
          });
      return node.getInputStream().transferTo(client.getOutputStream());
    }
  }

  private void run(Callable<?> task) {
    var unused = threads.submit(task);
  }

  @Override
  public void close() throws IOException {
    server.close();
    threads.shutdownNow();
    threads.close(); // the port stays bound until the thread in accept has returned
  }
}

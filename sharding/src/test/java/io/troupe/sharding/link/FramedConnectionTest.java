package io.troupe.sharding.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.troupe.actors.security.TlsContext;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("it counts the open files of the process")
@Timeout(60)
class FramedConnectionTest {
  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");
  private static final int MAX = 2 << 20;

  private final ExecutorService blocking = Executors.newVirtualThreadPerTaskExecutor();
  private final ServerSocketChannel server = ServerSocketChannel.open();

  FramedConnectionTest() throws IOException {
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  @AfterEach
  void close() throws IOException {
    server.close();
    blocking.shutdown();
  }

  private FramedConnection connect() throws IOException {
    SocketChannel channel = SocketChannel.open(server.getLocalAddress());
    return new FramedConnection(
        channel, FramedConnection.End.CLIENT, TlsContext.NONE, MAX, blocking);
  }

  /** The peer behaves like a hung process, or one whose packets are lost. */
  @Test
  void closesWhenPeerStopsReading() throws Exception {
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    FramedConnection connection = connect();
    try (SocketChannel silent = server.accept()) {
      connection.startReading((_, _) -> message -> {}, () -> ended.complete(true));
      while (connection.send(LengthPrefixedFrameCodec.encode(new byte[1 << 20]))) {
        assertThat(silent.isOpen()).isTrue();
      }
      TestConditionPoller.holds("the end", Duration.ofSeconds(20), ended::isDone);
    }
  }

  @Test
  void closedConnectionLeaksNoDescriptors() throws Exception {
    assumeTrue(Files.isDirectory(DESCRIPTORS));
    openAndClose(10);
    long before = descriptors();
    openAndClose(50);

    assertThat(descriptors()).isLessThan(before + 50);
  }

  private void openAndClose(int times) throws IOException {
    for (int i = 0; i < times; i++) {
      connect().close();
      server.accept().close();
      try (FramedConnection started = connect()) {
        started.startReading((_, _) -> message -> {}, () -> {});
      }
      server.accept().close();
    }
  }

  private static long descriptors() throws IOException {
    try (Stream<Path> all = Files.list(DESCRIPTORS)) {
      return all.count();
    }
  }

  @Test
  void closesConnectionIfLinkCreationFails() throws Exception {
    try (TcpAcceptor acceptor =
            new TcpAcceptor(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                "test",
                Duration.ZERO,
                channel -> {
                  throw new IOException("no file descriptor is left");
                });
        SocketChannel client =
            SocketChannel.open(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), acceptor.port()))) {
      acceptor.start();

      assertThat(client.read(ByteBuffer.allocate(1))).isEqualTo(-1);
    }
  }
}

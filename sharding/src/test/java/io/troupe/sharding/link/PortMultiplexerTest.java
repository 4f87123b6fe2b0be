package io.troupe.sharding.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class PortMultiplexerTest {
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();

  private final CompletableFuture<SocketChannel> link = new CompletableFuture<>();
  private final ServerSocket artery = new ServerSocket(0, 8, HERE);
  private final PortMultiplexer port =
      new PortMultiplexer(new InetSocketAddress(HERE, 0), link::complete, notice -> {});

  PortMultiplexerTest() throws IOException {
    port.start(artery.getLocalPort());
  }

  @AfterEach
  void stop() throws IOException {
    port.close();
    artery.close();
  }

  @Test
  void relaysEveryByteToASlowReaderAndTakesLinksMeanwhile() throws Exception {
    byte[] sent = new byte[24 << 20];
    new Random(1).nextBytes(sent);
    sent[0] = 22; // as TLS and the preamble both begin
    try (Socket peer = new Socket(HERE, port.port());
        ExecutorService writer = Executors.newSingleThreadExecutor()) {
      Future<?> written =
          writer.submit(
              () -> {
                peer.getOutputStream().write(sent);
                peer.shutdownOutput();
                return true;
              });
      try (Socket inner = artery.accept();
          Socket client = new Socket(HERE, port.port())) {
        assertThat(PortMultiplexer.requestLink(client)).isTrue();
        link.get().close();

        assertThat(Arrays.mismatch(inner.getInputStream().readAllBytes(), sent)).isEqualTo(-1);
        inner.getOutputStream().write(7);
      }
      written.get();

      assertThat(peer.getInputStream().readAllBytes()).containsExactly(7);
    }
  }

  @Test
  void hangsUpOnceArteryHasStopped() throws IOException {
    artery.close();
    try (Socket peer = new Socket(HERE, port.port())) {
      peer.getOutputStream().write('A');

      assertThat(peer.getInputStream().read()).isEqualTo(-1);
    }
  }
}

package io.troupe.sharding.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class CrashNotifierTest {
  private final CrashNotice notice = CrashNotice.random();
  private final CompletableFuture<CrashNotice> received = new CompletableFuture<>();
  private final PortMultiplexer port =
      new PortMultiplexer(
          new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0),
          link -> {},
          received::complete);
  private final Process node;

  /** Runs a notifier until its input ends. */
  static final class Node {
    private Node() {}

    public static void main(String[] args) throws IOException {
      try (CrashNotifier notifier = new CrashNotifier(new CrashNotice(args[0]))) {
        notifier.setPeers(List.of(args[1]));
        System.out.println("ready");
        var unused = System.in.readAllBytes();
      }
    }
  }

  CrashNotifierTest() throws IOException {
    port.start(0);
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            Node.class.getName(),
            notice.secret(),
            "127.0.0.1:" + port.port());
    builder.environment().put("TMOUT", "1");
    node = builder.start();
    assertThat(node.inputReader().lines().anyMatch("ready"::equals)).isTrue();
  }

  @AfterEach
  void stop() {
    node.destroyForcibly();
    port.close();
  }

  @Test
  void sendsTheNoticeOnlyAfterTheProcessHasDied() throws Exception {
    assertThat(received).failsWithin(Duration.ofMillis(1500));

    node.destroyForcibly();

    assertThat(received.get()).isEqualTo(notice);
  }

  @Test
  void sendsNothingAfterItWasClosed() throws Exception {
    node.getOutputStream().close();

    assertThat(node.waitFor()).isZero();
    assertThat(received).failsWithin(Duration.ofMillis(500));
  }
}

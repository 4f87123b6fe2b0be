package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that no data is lost if a node is stopped or killed and then restarted while a file is
 * open.
 */
@LongTest
final class OsdRestartTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int BLOCK = 40_000;
  private static final int BLOCKS = 1_000;

  /** On a busy machine, a node's start can exceed the client's default timeout. */
  private static final Map<String, String> LONG_TIMEOUT =
      Map.of("troupe.gateway.content-timeout", "2m");

  @TempDir Path dir;

  private TroupeProcess node(NodeLaunchMode host, int port) throws IOException {
    return node(host, "dir,mrc,osd", "--port", Integer.toString(port));
  }

  private TroupeProcess node(NodeLaunchMode host, String roles, String... more) throws IOException {
    List<String> args = new ArrayList<>(List.of("node", "--roles", roles));
    args.addAll(List.of("--data", dir.resolve("data-" + roles).toString()));
    args.addAll(List.of(more));
    return host.start("is running", args);
  }

  private static void write(TroupeFile file, int at, String text) {
    file.write(ByteBuffer.wrap(text.getBytes(UTF_8)), at).toCompletableFuture().join();
  }

  private static byte[] block(int number) {
    byte[] bytes = new byte[BLOCK];
    new Random(number).nextBytes(bytes);
    return bytes;
  }

  /** Writes the blocks sequentially, without syncing. */
  private static void write(TroupeFile file, AtomicInteger written) {
    while (written.get() < BLOCKS) {
      long at = (long) written.get() * BLOCK;
      file.write(ByteBuffer.wrap(block(written.get())), at).toCompletableFuture().join();
      written.incrementAndGet();
    }
  }

  @Test
  void unsyncedWritesAreReplayedAfterOsdCrash() throws Exception {
    int port = FreePortFinder.find();
    String address = "127.0.0.1:" + port;
    try (TroupeProcess head = node(TEST_JVM, "dir,mrc", "--port", Integer.toString(port));
        TroupeProcess osd = node(OWN_PROCESS, "osd", "--port", "0", "--seed", address)) {
      TroupeProcess.start("volume home", List.of("mkvol", "home", "--node", address)).close();
      try (TroupeClient troupe =
          TroupeClient.connect(
              address,
              ConfigurationLoader.load(Optional.empty(), LONG_TIMEOUT, ConfigFactory.empty()))) {
        TroupeVolume home = troupe.openVolume("home").toCompletableFuture().join();
        TroupeFile file = home.create("/large").toCompletableFuture().join();
        AtomicInteger written = new AtomicInteger();
        CompletableFuture<Void> writing =
            CompletableFuture.runAsync(() -> write(file, written), Thread::startVirtualThread);
        TestConditionPoller.holds("some blocks", LIMIT, () -> written.get() > BLOCKS / 2);
        osd.kill();
        try (TroupeProcess again = node(TEST_JVM, "osd", "--port", "0", "--seed", address)) {
          writing.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
          file.flush().toCompletableFuture().join(); // fails if a write was lost

          ByteBuffer there = ByteBuffer.allocate(BLOCK);
          for (int i = 0; i < BLOCKS; i++) {
            file.read(there.clear(), (long) i * BLOCK).toCompletableFuture().join();
            assertThat(there.array()).as("block %d", i).isEqualTo(block(i));
          }
          file.close();
          again.terminate();
        }
      }
      head.terminate();
    }
  }

  @Test
  void syncAfterRestartCoversEarlierWrites() throws Exception {
    int port = FreePortFinder.find();
    try (TroupeProcess first = node(OWN_PROCESS, port)) {
      String address = "127.0.0.1:" + port;
      TroupeProcess.start("volume home", List.of("mkvol", "home", "--node", address)).close();
      try (TroupeClient troupe =
          TroupeClient.connect(
              address,
              ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty()))) {
        TroupeVolume home = troupe.openVolume("home").toCompletableFuture().join();
        TroupeFile file = home.create("/log").toCompletableFuture().join();
        write(file, 0, "synced, ");
        file.flush().toCompletableFuture().join();
        write(file, 8, "not synced");

        assertThat(first.terminate()).isIn(0, 143);
        try (TroupeProcess second = node(TEST_JVM, port)) {
          file.flush().toCompletableFuture().join(); // fails if a write was lost

          ByteBuffer text = ByteBuffer.allocate(64);
          file.read(text, 0).toCompletableFuture().join();
          assertThat(UTF_8.decode(text.flip()).toString()).isEqualTo("synced, not synced");
          file.close();
          second.terminate();
        }
      }
    }
  }
}

package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drains and removes an OSD while workloads write to its replica sets and its unreplicated files.
 */
@LongTest
final class OsdDrainUnderLoadTest {
  @TempDir Path dir;
  private final List<TroupeProcess> running = new CopyOnWriteArrayList<>();
  private String head = "";

  @AfterEach
  void stopAll() {
    TroupeProcess.closeAll(running);
  }

  private TroupeProcess node(NodeLaunchMode host, String name, String roles, String... more) {
    List<String> args =
        new ArrayList<>(List.of("node", "--roles", roles, "--data", dir.resolve(name).toString()));
    args.addAll(List.of(more));
    try {
      TroupeProcess p = host.start("is running", args);
      running.add(p);
      return p;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts OSDs concurrently. */
  private List<TroupeProcess> osds(int count) {
    List<CompletableFuture<TroupeProcess>> starting =
        IntStream.range(0, count)
            .mapToObj(
                i ->
                    CompletableFuture.supplyAsync(
                        () ->
                            node(
                                i == 0 ? OWN_PROCESS : TEST_JVM,
                                "osd" + i,
                                "osd",
                                "--port",
                                "0",
                                "--seed",
                                head),
                        Thread::startVirtualThread))
            .toList();
    return starting.stream().map(CompletableFuture::join).toList();
  }

  /** Runs a subcommand until it prints the marker. */
  private String runCommand(String mark, String... args) throws IOException {
    List<String> all = new ArrayList<>(List.of(args));
    all.addAll(List.of("--node", head));
    try (TroupeProcess p = TroupeProcess.start(mark, all)) {
      return p.output();
    }
  }

  private static void write(TroupeFile file, int length) {
    file.write(ByteBuffer.allocate(length), 0).toCompletableFuture().join();
  }

  @Test
  void drainAndRemovalAreTransparentToWriters() throws Exception {
    int port = FreePortFinder.find();
    head = "127.0.0.1:" + port;
    node(TEST_JVM, "head", "dir,mrc", "--port", "" + port);
    TroupeProcess drainedOsd = osds(4).getFirst();
    String uuid = drainedOsd.readyLine().split(" ", -1)[1];
    runCommand("volume safe", "mkvol", "safe", "--replicas", "3");
    runCommand("volume plain", "mkvol", "plain", "--replicas", "1");
    try (TroupeClient troupe =
        TroupeClient.connect(
            head, ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty()))) {
      SyncedWriteWorkload application =
          new SyncedWriteWorkload(troupe.openVolume("safe").toCompletableFuture().join());
      TroupeVolume plain = troupe.openVolume("plain").toCompletableFuture().join();
      SyncedWriteWorkload unreplicated = new SyncedWriteWorkload(plain);
      List<TroupeFile> open = new ArrayList<>();
      for (int i = 0; i < 16; i++) { // enough to place some on that OSD
        open.add(plain.create("/open" + i).toCompletableFuture().join());
        write(open.getLast(), i % 2 * 5_000); // some are empty, some are not synced
      }
      application.await(40);
      unreplicated.await(10);

      String drained = runCommand("is empty", "osd", "drain", uuid);

      assertThat(drained)
          .contains("3 replica sets left to move", "no replica set needs it any more");
      application.await(20);
      unreplicated.await(10);
      drainedOsd.kill();
      runCommand("is removed", "osd", "remove", uuid);
      application.await(40);
      unreplicated.await(40);
      for (TroupeFile file : open) {
        file.flush().toCompletableFuture().join();
        write(file, 9_000);
        file.flush().toCompletableFuture().join();
        assertThat(file.size().toCompletableFuture().join()).isEqualTo(9_000);
      }
      application.stopAndVerify();
      unreplicated.stopAndVerify();
      assertThat(application.failures()).isEmpty();
      assertThat(unreplicated.failures()).isEmpty();
    }
  }
}

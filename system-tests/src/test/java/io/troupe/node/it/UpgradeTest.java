package io.troupe.node.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Upgrades a cluster node by node while a client of the old version uses it. */
@LongTest
@StartsEarly
final class UpgradeTest {
  private static final int NODES = 3;
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @TempDir Path dir;
  private Path newer = Path.of("");
  private final List<Integer> ports = new ArrayList<>();
  private final List<TroupeProcess> running = new ArrayList<>();
  private final TroupeProcess[] nodes = new TroupeProcess[NODES];

  @BeforeEach
  void prepare() throws IOException {
    newer = NewerBuild.compile(dir.resolve("newer"));
    while (ports.size() < NODES) {
      int port = FreePortFinder.find();
      if (!ports.contains(port)) {
        ports.add(port);
      }
    }
  }

  @AfterEach
  void stopAll() {
    TroupeProcess.closeAll(running);
  }

  private String address(int node) {
    return "127.0.0.1:" + ports.get(node);
  }

  private TroupeProcess started(Optional<Path> build, String ready, List<String> args) {
    try {
      TroupeProcess p = TroupeProcess.start(build, ready, args);
      synchronized (running) {
        running.add(p);
      }
      return p;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private TroupeProcess node(Optional<Path> build, String name, int port, String roles) {
    List<String> args =
        new ArrayList<>(List.of("node", "-Dtroupe.directory.replicas=3", "--roles", roles));
    args.addAll(List.of("--data", dir.resolve(name).toString(), "--port", "" + port));
    for (int i = 0; i < NODES; i++) {
      args.addAll(List.of("--seed", address(i)));
    }
    return started(build, "is running", args);
  }

  private CompletableFuture<TroupeProcess> node(Optional<Path> build, int number) {
    return CompletableFuture.supplyAsync(
        () -> node(build, "node" + number, ports.get(number), "dir,mrc,osd"),
        Thread::startVirtualThread);
  }

  private String outputs() {
    return running.stream().map(TroupeProcess::output).collect(Collectors.joining("\n\n"));
  }

  /** Writes files and reads them back until it is stopped. */
  private static final class ReadWriteWorkload {
    private final TroupeVolume volume;
    private final AtomicInteger done = new AtomicInteger();
    private final CompletableFuture<Void> end;
    private final WorkloadThrottle workloadThrottle = new WorkloadThrottle();
    private volatile boolean stopRequested;

    ReadWriteWorkload(TroupeVolume volume) {
      this.volume = volume;
      this.end =
          CompletableFuture.runAsync(
              () -> {
                while (!stopRequested) {
                  write(done.get());
                  read(done.getAndIncrement() / 2);
                  workloadThrottle.step();
                }
              },
              task -> Thread.ofPlatform().daemon().name("application").start(task));
    }

    private void write(int number) {
      try (TroupeFile f = volume.create("/" + number).toCompletableFuture().join()) {
        f.write(ByteBuffer.wrap(text(number).getBytes(UTF_8)), 0).toCompletableFuture().join();
        f.flush().toCompletableFuture().join();
      }
    }

    private void read(int number) {
      try (TroupeFile f = volume.open("/" + number).toCompletableFuture().join()) {
        ByteBuffer bytes = ByteBuffer.allocate(64);
        f.read(bytes, 0).toCompletableFuture().join();
        assertThat(UTF_8.decode(bytes.flip()).toString()).isEqualTo(text(number));
      }
    }

    private static String text(int number) {
      return "file " + number;
    }

    void await(int more) {
      int target = done.get() + more;
      workloadThrottle.atFullSpeed(
          () ->
              TestConditionPoller.holds("work", LIMIT, () -> done.get() >= target || end.isDone()));
      assertThat(end).isNotCompletedExceptionally();
    }

    void stopAndVerify() {
      stopRequested = true;
      end.join();
      for (int i = 0; i < done.get(); i++) {
        read(i);
      }
    }
  }

  /** Whether the upgrade begins with the oldest node, which is the harder case. */
  static List<Boolean> orders() {
    return TestSizeSelector.isFull() ? List.of(true, false) : List.of(true);
  }

  @ParameterizedTest
  @MethodSource("orders")
  void rollingUpgradeUnderLoad(boolean fromTheFirst) {
    List<CompletableFuture<TroupeProcess>> founders = new ArrayList<>();
    for (int i = 0; i < NODES; i++) {
      founders.add(node(Optional.empty(), i));
    }
    for (int i = 0; i < NODES; i++) {
      nodes[i] = founders.get(i).join();
    }
    TroupeProcess gateway = node(Optional.empty(), "gateway", 0, "gateway");
    String gatewayAddress = gateway.readyLine().replaceAll(".* on (\\S+:\\d+).*", "$1");
    started(
            Optional.empty(),
            "volume v",
            List.of("mkvol", "v", "--metadata-replicas", "3", "--node", address(0)))
        .close();
    // Requests to an OSD wait while it restarts, which is slow on a busy machine.
    Map<String, String> longTimeout =
        Map.of("troupe.gateway.content-timeout", LIMIT.toSeconds() + "s");
    Config config = ConfigurationLoader.load(Optional.empty(), longTimeout, ConfigFactory.empty());
    try (TroupeClient troupe = TroupeClient.connect(gatewayAddress, config)) {
      ReadWriteWorkload readWriteWorkload =
          new ReadWriteWorkload(troupe.openVolume("v").toCompletableFuture().join());
      readWriteWorkload.await(20);
      for (int i = 0; i < NODES; i++) {
        int next = fromTheFirst ? i : NODES - 1 - i;
        assertThat(nodes[next].terminate()).isIn(0, 143);
        nodes[next] = node(Optional.of(newer), next).join();
        readWriteWorkload.await(20);
      }
      // One node of the old version is left.
      assertThat(outputs()).doesNotContain("event=new-message");
      readWriteWorkload.stopAndVerify();
    }
    gateway.terminate();
    node(Optional.of(newer), "gateway", 0, "gateway");

    TestConditionPoller.holds(
        "the new message", LIMIT, () -> outputs().contains("event=new-message motto=onward"));
    assertThat(outputs()).doesNotContain("SerializationException").doesNotContain("ERROR");
    assertThatThrownBy(() -> node(Optional.empty(), "late", 0, "osd"))
        .hasMessageContaining("install the version that the other nodes run");
  }
}

package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills each of three nodes with roles dir, mrc and osd in turn, starting with the bootstrap node,
 * while a workload runs in a mount.
 */
@RequiresMount
@LongTest
final class DirNodeCrashTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int NODES = 3;

  @TempDir Path dir;
  private Path mount = Path.of("");
  private final List<Integer> ports = new ArrayList<>();
  private final TroupeProcess[] nodes = new TroupeProcess[NODES];
  private final List<TroupeProcess> all = new ArrayList<>();

  @BeforeEach
  void start() throws IOException {
    mount = Files.createDirectory(dir.resolve("mnt"));
    while (ports.size() < NODES) {
      int port = FreePortFinder.find();
      if (!ports.contains(port)) {
        ports.add(port);
      }
    }
    // No node becomes ready until all have started.
    List<CompletableFuture<TroupeProcess>> starting =
        IntStream.range(0, NODES)
            .mapToObj(i -> CompletableFuture.supplyAsync(() -> node(OWN_PROCESS, i)))
            .toList();
    for (int i = 0; i < NODES; i++) {
      nodes[i] = starting.get(i).join();
    }
    createVolume("safe");
    List<String> gateway = new ArrayList<>(List.of("node", "--roles", "gateway"));
    gateway.addAll(List.of("--data", dir.resolve("gw").toString(), "--port", "0"));
    for (int i = 0; i < NODES; i++) {
      gateway.addAll(List.of("--seed", address(i)));
    }
    gateway.addAll(List.of("--mount", "safe=" + mount));
    started(OWN_PROCESS, gateway);
  }

  @AfterEach
  void stopAll() {
    // A remaining mount would prevent deleting the directory.
    TroupeProcess.detach(mount);
    synchronized (all) {
      TroupeProcess.closeAll(all);
    }
    TroupeProcess.detach(mount);
  }

  private String address(int node) {
    return "127.0.0.1:" + ports.get(node);
  }

  private TroupeProcess node(NodeLaunchMode host, int number) {
    List<String> args =
        new ArrayList<>(
            List.of(
                "node",
                "-Dtroupe.directory.replicas=3",
                "--roles",
                "dir,mrc,osd",
                "--data",
                dir.resolve("node" + number).toString(),
                "--port",
                Integer.toString(ports.get(number))));
    if (number > 0) {
      args.addAll(List.of("--seed", address(0)));
    }
    return started(host, args);
  }

  private TroupeProcess started(NodeLaunchMode host, List<String> args) {
    try {
      TroupeProcess p = host.start("is running", args);
      synchronized (all) {
        all.add(p);
      }
      return p;
    } catch (IOException e) {
      throw new CompletionException(new UncheckedIOException(e));
    }
  }

  private void createVolume(String volume) throws IOException {
    TroupeProcess.start(
            "volume " + volume,
            List.of("mkvol", volume, "--metadata-replicas", "3", "--node", address(1)))
        .close();
  }

  private String outputs() {
    return all.stream().map(TroupeProcess::output).collect(Collectors.joining("\n\n"));
  }

  @Test
  void survivesTheCrashOfEachNode() throws Exception {
    RenameWorkload application = new RenameWorkload(mount, LIMIT, this::outputs);
    application.await(30);

    for (int i = 0; i < NODES; i++) {
      nodes[i].kill();
      application.await(30);
      // The DIR stays available, and the restarted node joins through the survivors.
      nodes[i] = node(TEST_JVM, i);
      application.await(10);
    }
    createVolume("another");
    application.stop();

    System.out.println("longest pause: " + application.longestPause());
    application.verify();
    long served =
        Arrays.stream(outputs().split("\n", -1))
            .filter(line -> line.contains("event=directory-serves"))
            .count();
    assertThat(served).as(outputs()).isGreaterThanOrEqualTo(2);
  }
}

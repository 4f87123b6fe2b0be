package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replaces a permanently lost member of a three-node DIR from the command line. Then all nodes
 * crash, and a majority that includes the new member restarts.
 */
@LongTest
final class DirMemberReplacementTest {
  private static final int NODES = 4;

  @TempDir Path dir;
  private final List<TroupeProcess> running = new ArrayList<>();
  private final List<Integer> ports = new ArrayList<>();

  @BeforeEach
  void findPorts() throws IOException {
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

  /** Starts a node with the given seeds. */
  private CompletableFuture<TroupeProcess> node(NodeLaunchMode host, int number, int... seeds) {
    List<String> args =
        new ArrayList<>(
            List.of("node", "-Dtroupe.directory.replicas=3", "--roles", "dir,mrc,osd", "--data"));
    args.addAll(
        List.of(
            dir.resolve("node" + number).toString(),
            "--port",
            Integer.toString(ports.get(number))));
    for (int seed : seeds) {
      args.addAll(List.of("--seed", address(seed)));
    }
    return CompletableFuture.supplyAsync(
        () -> started(host, "is running", args), Thread::startVirtualThread);
  }

  private TroupeProcess started(NodeLaunchMode host, String ready, List<String> args) {
    try {
      TroupeProcess p = host.start(ready, args);
      synchronized (running) {
        running.add(p);
      }
      return p;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void replacementCountsTowardsTheQuorum() throws Exception {
    List<CompletableFuture<TroupeProcess>> founders =
        List.of(node(OWN_PROCESS, 0), node(OWN_PROCESS, 1, 0), node(OWN_PROCESS, 2, 0));
    founders.forEach(CompletableFuture::join);
    started(TEST_JVM, "volume safe", List.of("mkvol", "safe", "--node", address(1))).close();

    founders.getFirst().join().kill();
    TroupeProcess fresh = node(OWN_PROCESS, 3, 1, 2).join();
    started(
        TEST_JVM,
        "the directory is as it was wanted",
        List.of("directory", "replace", address(0), address(3), "--node", address(1)));
    fresh.kill();
    founders.get(1).join().kill();
    founders.get(2).join().kill();

    CompletableFuture<TroupeProcess> first = node(TEST_JVM, 3);
    node(TEST_JVM, 1, 3).join();
    first.join();
    assertThat(started(TEST_JVM, "safe", List.of("lsvol", "--node", address(3))).readyLine())
        .contains("safe");
  }
}

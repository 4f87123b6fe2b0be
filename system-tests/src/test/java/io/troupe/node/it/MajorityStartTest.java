package io.troupe.node.it;

import io.troupe.testkit.LongTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Any two of three DIR nodes serve after a power failure, with their usual command lines. */
@LongTest
final class MajorityStartTest {
  @TempDir Path dir;
  private final List<Integer> ports = new ArrayList<>();
  private final Map<Integer, TroupeProcess> nodes = new ConcurrentHashMap<>();

  @AfterEach
  void stopAll() {
    TroupeProcess.closeAll(List.copyOf(nodes.values()));
  }

  @Test
  void twoNodesServeWithoutTheFirstWhichJoinsThemLater() throws IOException {
    while (ports.size() < 3) {
      ports.add(FreePortFinder.find());
    }
    start(NodeLaunchMode.OWN_PROCESS, 0, 1, 2);
    kill(0, 1, 2);

    start(NodeLaunchMode.OWN_PROCESS, 1, 2);
    start(NodeLaunchMode.TEST_JVM, 0);
    TroupeProcess.start("volume home", List.of("mkvol", "home", "--node", address(0))).close();

    // The survivor can evict the dead node only with the vote of the one that returns.
    kill(1, 2);
    start(NodeLaunchMode.TEST_JVM, 2);
    TroupeProcess.start("volumes: home", List.of("status", "--node", address(2))).close();
  }

  private void kill(int... numbers) {
    IntStream.of(numbers).forEach(n -> Objects.requireNonNull(nodes.remove(n)).kill());
  }

  /** Returns once the DIR has registered all these nodes. */
  private void start(NodeLaunchMode mode, int... numbers) {
    CompletableFuture.allOf(
            IntStream.of(numbers)
                .mapToObj(
                    n ->
                        CompletableFuture.runAsync(
                            () -> startNode(mode, n), Thread::startVirtualThread))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  private void startNode(NodeLaunchMode mode, int number) {
    try {
      nodes.put(
          number,
          mode.startNode(
              dir.resolve("node" + number),
              "dir,mrc,osd",
              ports.get(number),
              "-Dtroupe.directory.replicas=3",
              "--seed",
              address(0)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String address(int number) {
    return "127.0.0.1:" + ports.get(number);
  }
}

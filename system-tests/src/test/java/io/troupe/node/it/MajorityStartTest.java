package io.troupe.node.it;

import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Any two of three DIR nodes serve after a full outage, with their usual command lines. */
@LongTest
final class MajorityStartTest {
  @TempDir Path dir;
  private final List<Integer> ports = new ArrayList<>();
  private final Map<Integer, TroupeProcess> nodes = new ConcurrentHashMap<>();

  @AfterEach
  void stopAll() {
    TroupeProcess.closeAll(List.copyOf(nodes.values()));
    nodes.clear();
  }

  @Test
  void twoNodesServeWithoutTheFirstWhichJoinsThemLater() throws IOException {
    while (ports.size() < 3) {
      ports.add(FreePortFinder.find());
    }
    start(0, 1, 2);
    stopAll();

    start(1, 2);
    TroupeProcess.start(
            "volume home",
            List.of(
                "mkvol",
                "home",
                "--replicas",
                "1",
                "--metadata-replicas",
                "1",
                "--node",
                address(2)))
        .close();
    start(0);

    TroupeProcess.start("volumes: home", List.of("status", "--node", address(0))).close();
  }

  /** Returns once the DIR has registered all these nodes. */
  private void start(int... numbers) {
    CompletableFuture.allOf(
            IntStream.of(numbers)
                .mapToObj(
                    n -> CompletableFuture.runAsync(() -> startNode(n), Thread::startVirtualThread))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  private void startNode(int number) {
    try {
      nodes.put(
          number,
          NodeLaunchMode.TEST_JVM.startNode(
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

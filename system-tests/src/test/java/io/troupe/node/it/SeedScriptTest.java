package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests scripts that start all nodes concurrently with {@code --seed} and configure no keys. */
@Timeout(600)
@LongTest
final class SeedScriptTest {
  private static final String LONG_JOIN_TIMEOUT = " -Dtroupe.node.join-timeout=3m";

  @TempDir Path dir;

  private static <T> Future<T> inBackground(Callable<T> line) {
    FutureTask<T> task = new FutureTask<>(line);
    Thread.ofVirtual().start(task);
    return task;
  }

  @Test
  void nodesOnOneMachineFormASecuredCluster() throws Exception {
    try (SecuredClusterFixture cluster = new SecuredClusterFixture(dir)) {
      Future<TroupeProcess> osd =
          inBackground(
              () ->
                  cluster.node(
                      "osd", "--roles osd --port 0 --seed " + cluster.head() + LONG_JOIN_TIMEOUT));
      Future<String> volumes = inBackground(() -> cluster.runCommand("VOLUME", "lsvol"));
      TroupeProcess head = cluster.startHead(TEST_JVM, "is running", "");

      assertThat(osd.get().output()).doesNotContain("open-to-all");
      assertThat(volumes.get()).doesNotStartWith("troupe: ");
      assertThat(head.output()).contains("event=authority-made");
      assertThat(dir.resolve("osd/key.pem")).exists();
    }
  }

  @Test
  void mutualSeedsFormAnUnauthenticatedClusterAndWarn() throws Exception {
    List<Integer> ports =
        List.of(FreePortFinder.find(), FreePortFinder.find(), FreePortFinder.find());
    String all =
        "--roles dir,mrc -Dtroupe.directory.replicas=3"
            + LONG_JOIN_TIMEOUT
            + ports.stream().map(p -> " --seed 127.0.0.1:" + p).collect(Collectors.joining());
    try (SecuredClusterFixture cluster = new SecuredClusterFixture(dir)) {
      List<Future<TroupeProcess>> nodes =
          ports.stream()
              .map(p -> inBackground(() -> cluster.node("node" + p, all + " --port " + p)))
              .toList();

      for (Future<TroupeProcess> node : nodes) {
        assertThat(node.get().output()).doesNotContain("event=office-open");
      }
      assertThat(nodes.getFirst().get().output()).contains("event=begins-open");
    }
  }
}

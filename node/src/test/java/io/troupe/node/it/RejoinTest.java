package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an evicted node comes back without a supervisor. */
@RequiresMount
@LongTest
final class RejoinTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir Path dir;

  private List<String> node(String roles, int port, String... more) {
    Stream<String> common =
        Stream.of(
            "node",
            "-Dtroupe.node.stuck-after=1s",
            "-Dpekko.cluster.failure-detector.acceptable-heartbeat-pause=4s",
            "--roles",
            roles,
            "--data",
            dir.resolve(roles).toString(),
            "--port",
            Integer.toString(port));
    return Stream.concat(common, Stream.of(more)).toList();
  }

  @Test
  void anEvictedNodeJoinsAgainAndRemountsItsVolume() throws Exception {
    Path mount = Files.createDirectory(dir.resolve("mnt"));
    int port = FreePortFinder.find();
    String seed = "127.0.0.1:" + port;
    try (TroupeProcess head =
        NodeLaunchMode.TEST_JVM.start("is running", node("dir,mrc,osd", port))) {
      TroupeProcess.start("volume home", List.of("mkvol", "home", "--node", seed)).close();
      try (TroupeProcess evicted =
          NodeLaunchMode.OWN_PROCESS.start(
              "is running", node("osd,gateway", 0, "--seed", seed, "--mount", "home=" + mount))) {
        for (int i = 0; i < 4; i++) {
          Files.writeString(
              mount.resolve("before" + i),
              "kept",
              StandardOpenOption.CREATE,
              StandardOpenOption.SYNC);
        }

        evicted.freeze();
        try {
          TestConditionPoller.holds(
              "the eviction", LIMIT, () -> head.output().contains("event=taken-out"));
        } finally {
          evicted.resume();
        }

        TestConditionPoller.holds(
            "the second start",
            LIMIT,
            () -> evicted.output().lines().filter(line -> line.contains("is running")).count() > 1);
        for (int i = 0; i < 4; i++) {
          assertThat(mount.resolve("before" + i)).hasContent("kept");
          Files.writeString(
              mount.resolve("after" + i),
              "new",
              StandardOpenOption.CREATE,
              StandardOpenOption.SYNC);
        }
      }
    } finally {
      TroupeProcess.detach(mount);
    }
  }
}

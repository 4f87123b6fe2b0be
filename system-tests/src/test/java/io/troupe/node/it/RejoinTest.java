package io.troupe.node.it;

import io.troupe.testkit.FreePortFinder;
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
  private static final Duration LIMIT = Duration.ofMinutes(2);

  private static final int FILES = 4;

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

  private static long count(TroupeProcess node, String text) {
    return node.output().lines().filter(line -> line.contains(text)).count();
  }

  /** Retries, because a busy machine may cause further evictions, each with a remount. */
  private static void writeFiles(Path directory, String prefix) {
    TestConditionPoller.holds(
        "the files are written",
        LIMIT,
        () -> {
          Files.createDirectories(directory);
          for (int i = 0; i < FILES; i++) {
            Files.writeString(
                directory.resolve(prefix + i),
                prefix,
                StandardOpenOption.CREATE,
                StandardOpenOption.SYNC);
          }
          return true;
        });
  }

  @Test
  void anEvictedNodeJoinsAgainAndRemountsItsVolume() throws Exception {
    Path mount = Files.createDirectory(dir.resolve("mnt"));
    // This file makes all writes fail while the volume is not mounted.
    Path files = Files.createFile(mount.resolve("files"));
    int port = FreePortFinder.find();
    String seed = "127.0.0.1:" + port;
    try (TroupeProcess head =
        NodeLaunchMode.TEST_JVM.start("is running", node("dir,mrc,osd", port))) {
      TroupeProcess.start("volume home", List.of("mkvol", "home", "--node", seed)).close();
      try (TroupeProcess evicted =
          NodeLaunchMode.OWN_PROCESS.start(
              "is running", node("osd,gateway", 0, "--seed", seed, "--mount", "home=" + mount))) {
        writeFiles(files, "before");

        long evictions = count(head, "event=taken-out");
        long starts = count(evicted, "is running");
        evicted.freeze();
        try {
          TestConditionPoller.holds(
              "the eviction", LIMIT, () -> count(head, "event=taken-out") > evictions);
        } finally {
          evicted.resume();
        }

        TestConditionPoller.holds(
            "the next start", LIMIT, () -> count(evicted, "is running") > starts);
        for (int i = 0; i < FILES; i++) {
          Path file = files.resolve("before" + i);
          TestConditionPoller.holds(
              file + " is intact", LIMIT, () -> Files.readString(file).equals("before"));
        }
        writeFiles(files, "after");
      }
    } finally {
      TroupeProcess.detach(mount);
    }
  }
}

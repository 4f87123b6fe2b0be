package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that an added OSD leads to a new replica set, which receives files, and whose master counts
 * them when a replica is missing.
 */
@LongTest
@StartsEarly
final class ClusterExpansionTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @TempDir Path dir;
  private int fileCount;

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  @Test
  void fourthOsdAddsAFourthReplicaSet() throws Exception {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir)) {
      for (int i = 1; i <= 3; i++) {
        cluster.osd(TEST_JVM, i);
      }
      cluster.makeVolume();
      TroupeProcess fourth = cluster.osd(OWN_PROCESS, 4);
      try (TroupeClient troupe = cluster.connect();
          TroupeVolume volume = await(troupe.openVolume("safe"));
          VolumeFileSystem fs = await(troupe.openFileSystem("safe"))) {
        TestConditionPoller.holds(
            "a fourth set has begun",
            LIMIT,
            () -> await(troupe.status()).set(4).filter(s -> !s.begins()).isPresent());
        TestConditionPoller.holds(
            "it gets a file",
            LIMIT,
            () -> await(fs.describe(newFile(volume))).orThrow().contains("set 4 of OSDs"));

        fourth.kill();

        TestConditionPoller.holds(
            "its files are counted",
            LIMIT,
            () ->
                cluster
                    .runCommand("\"copies\"", "status", "--json")
                    .matches("(?s).*\"endangeredFiles\":[1-9].*"));
        assertThat(cluster.runCommand("(degraded)", "status"))
            .containsPattern("with up to [1-9]\\d* file");
      }
    }
  }

  /** Creates a file and returns its inode. */
  private long newFile(TroupeVolume volume) throws Exception {
    try (TroupeFile file = await(volume.create("/file" + fileCount++))) {
      assertThat(await(file.write(ByteBuffer.allocate(100), 0))).isEqualTo(100);
      var unused = await(file.flush());
      return await(file.stat()).inode();
    }
  }
}

package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.runtime.NodeRuntime;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts nodes on nearly full disks. The DIR and the volumes must be available, so that users can
 * free space.
 */
@RequiresMount
@LongTest
final class FullDiskStartupTest {
  /** Less than the stores' reserve on a disk of this size, but enough for them to work. */
  private static final long LEFT_BYTES = 18 << 20;

  private static final int LIMIT_SECONDS = 90;

  @TempDir Path dir;
  private Path disk = Path.of("");

  @BeforeEach
  void mount() throws IOException {
    disk = Files.createDirectory(dir.resolve("disk"));
    ShellRunner.run(dir, "mount -t tmpfs -o size=300m none disk");
  }

  @AfterEach
  void unmount() {
    TroupeProcess.detach(disk);
  }

  private void unpackAndFill(String archive) throws Exception {
    ReleasedDataTest.unpack("1ef71b5/" + archive, disk);
    ShellRunner.run(disk, "find . -path '*/lsm/reserve' -delete");
    long free = Files.getFileStore(disk).getUsableSpace();
    ShellRunner.run(disk, "head -c " + (free - LEFT_BYTES) + " /dev/zero > ballast");
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  private static void assertServesReadsAndDeletes(NodeRuntime node) throws Exception {
    try (TroupeVolume home = await(node.client().openVolume("home"))) {
      assertThat(await(home.stat("/many/00001")).sizeBytes()).isEqualTo(100);

      await(home.delete("/many/00001"));

      assertFailsWith(Errno.ENOENT, home.stat("/many/00001"));
      TestConditionPoller.holds(
          "growth is refused since the master knows of the disk",
          Duration.ofSeconds(LIMIT_SECONDS),
          () -> isFull(home.makeDirectory("/more" + System.nanoTime())));
      await(home.delete("/many/00002"));
    }
  }

  private static boolean isFull(CompletionStage<?> growth) throws Exception {
    return await(
        growth.handle(
            (made, e) ->
                e != null && e.getCause() instanceof FsException f && f.errno() == Errno.ENOSPC));
  }

  private static void assertFailsWith(Errno errno, CompletionStage<?> stage) {
    assertThat(stage.toCompletableFuture())
        .failsWithin(LIMIT_SECONDS, TimeUnit.SECONDS)
        .withThrowableThat()
        .havingCause()
        .isInstanceOfSatisfying(FsException.class, e -> assertThat(e.errno()).isEqualTo(errno));
  }

  @Test
  void oneNodeServesReadsAndDeletes() throws Exception {
    unpackAndFill("one");

    try (NodeRuntime node = ReleasedDataTest.start(disk, 0, List.of(), Map.of())) {
      assertServesReadsAndDeletes(node);
    }
  }

  @Test
  void threeNodesServeReadsAndDeletes() throws Exception {
    unpackAndFill("three");
    List<NodeRuntime> running = new ArrayList<>();
    try {
      ReleasedDataTest.startThree(disk, Map.of(), running);
      assertServesReadsAndDeletes(running.getFirst());
    } finally {
      running.forEach(NodeRuntime::close);
    }
  }
}

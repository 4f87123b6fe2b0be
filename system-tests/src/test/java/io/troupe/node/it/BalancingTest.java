package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Adds an OSD to three that hold unreplicated files and oversized replica sets. */
@RequiresMount
@LongTest
final class BalancingTest {
  private static final int FILE_BYTES = 1 << 20;
  private static final int PLAIN_FILES = 15;
  private static final int REPLICATED_FILES = 54;
  private static final int PINNED_FILES = 3;
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  @TempDir Path dir;
  private final List<Path> disks = new ArrayList<>();

  @AfterEach
  void unmount() {
    disks.forEach(TroupeProcess::detach);
  }

  private void addOsd(OsdClusterFixture cluster, String diskSize, String cacheSize)
      throws IOException {
    int number = disks.size();
    disks.add(Files.createDirectories(dir.resolve("osd" + number).resolve("objects")));
    ShellRunner.run(dir, "mount -t tmpfs -o size=" + diskSize + " none " + disks.getLast());

    cluster.osd(
        TEST_JVM,
        number,
        "-Dtroupe.osd.reserve=2MiB",
        "-Dtroupe.osd.cache-only=off",
        "-Dtroupe.osd.cache-size=" + cacheSize);
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private static String path(int file) {
    return (file < PINNED_FILES ? "/pinned/" : "/") + file;
  }

  private static boolean isDeleted(int file) {
    return file >= PINNED_FILES && file % 3 == 0;
  }

  private static byte[] content(int file) {
    byte[] bytes = new byte[FILE_BYTES];
    new SplittableRandom(file).nextBytes(bytes);
    return bytes;
  }

  /** Places all files before it writes any, so that their sets outgrow the bound. */
  private static void fill(TroupeVolume volume, int count) {
    await(volume.makeDirectory("/pinned"));
    List<TroupeFile> files =
        IntStream.range(0, count).mapToObj(i -> await(volume.create(path(i)))).toList();
    await(volume.sync());
    for (int i = 0; i < count; i++) {
      try (TroupeFile file = files.get(i)) {
        await(file.write(ByteBuffer.wrap(content(i)), 0));
        await(file.flush());
      }
    }
    await(volume.createSnapshot("before"));
    IntStream.range(0, count)
        .filter(BalancingTest::isDeleted)
        .forEach(i -> await(volume.delete(path(i))));
  }

  private static void verify(TroupeVolume volume, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      for (String root :
          isDeleted(i) ? List.of("/.snapshots/before") : List.of("/.snapshots/before", "")) {
        try (TroupeFile file = await(volume.open(root + path(i)))) {
          assertThat(Arrays.mismatch(file.inputStream(0).readAllBytes(), content(i)))
              .as(root + path(i))
              .isEqualTo(-1);
        }
      }
    }
  }

  /**
   * Measures the disk, because the view omits small changes. Sets and caches are subdirectories.
   */
  private static long unreplicatedFiles(Path disk) {
    return Long.parseLong(
            ShellRunner.attempt(disk, "du -sSB1 . 2>/dev/null | cut -f1").output().strip())
        / FILE_BYTES;
  }

  private static boolean hasOversizedSet(ClusterView view) {
    return view.sets().stream()
        .anyMatch(set -> new ReplicaSetBound(view).isOversized(set, set.recordedBytes()));
  }

  @Test
  void filesMoveWithTheirSnapshotsUnlessTheyArePinned() throws IOException {
    // The DIR moves no sets, for which the OSDs would wait.
    try (OsdClusterFixture cluster =
        new OsdClusterFixture(dir, "-Dtroupe.directory.balance-interval=0")) {
      for (int i = 0; i < 3; i++) {
        addOsd(cluster, "112m", "0");
      }
      cluster.makeVolume();
      cluster.runCommand("volume plain", "mkvol", "plain", "--replicas", "1");
      try (TroupeClient troupe = cluster.connect()) {
        Supplier<ClusterView> view = () -> await(troupe.admin().clusterView());
        TroupeVolume safe = await(troupe.openVolume("safe"));
        TroupeVolume plain = await(troupe.openVolume("plain"));
        // Keeps the files in place until they are pinned.
        cluster.runCommand(
            "maintenance", "maintenance", "127.0.0.1", "--for", "1h", "--force", "--no-wait");
        fill(safe, REPLICATED_FILES);
        fill(plain, PLAIN_FILES);
        TestConditionPoller.holds("a set is oversized", TIMEOUT, () -> hasOversizedSet(view.get()));

        addOsd(cluster, "4g", "64MiB");
        cluster.runCommand("pinned", "replicas", "fill", "plain:/pinned", "--site", "none");
        assertThat(cluster.runCommand("balance:", "status"))
            .contains(
                "% full, up to",
                "oversized replica set", "paused because a host is in maintenance");
        cluster.runCommand("maintenance", "maintenance", "127.0.0.1", "--end");

        // Each old OSD may keep one file, which is less than 1 % of its disk.
        TestConditionPoller.holds(
            "the new OSD has the files that are not pinned",
            TIMEOUT,
            () -> unreplicatedFiles(disks.getLast()) >= PLAIN_FILES - PINNED_FILES - 3);
        TestConditionPoller.holds(
            "the sets are small", TIMEOUT, () -> !hasOversizedSet(view.get()));
        TestConditionPoller.holds(
            "the snapshot takes no further space",
            TIMEOUT,
            () ->
                disks.stream().mapToLong(BalancingTest::unreplicatedFiles).sum()
                    <= PLAIN_FILES + 1);
        assertThat(cluster.runCommand("%", "replicas", "list", "plain:/pinned")).contains("100 %");
        verify(safe, REPLICATED_FILES);
        verify(plain, PLAIN_FILES);
      }
    }
  }

  @Test
  void aFileThatExceedsItsSetIsSplitWithItsSnapshot() throws IOException {
    try (OsdClusterFixture cluster =
        new OsdClusterFixture(dir, "-Dtroupe.directory.balance-interval=0")) {
      for (int i = 0; i < 3; i++) {
        addOsd(cluster, "256m", "0");
      }
      cluster.makeVolume();
      try (TroupeClient troupe = cluster.connect()) {
        Supplier<ClusterView> view = () -> await(troupe.admin().clusterView());
        TroupeVolume safe = await(troupe.openVolume("safe"));
        byte[] data = new byte[15 * FILE_BYTES];
        new SplittableRandom(1).nextBytes(data);
        byte[] before = data.clone();
        try (TroupeFile file = await(safe.create("/large"))) {
          await(file.write(ByteBuffer.wrap(data), 0));
          await(file.flush());
          await(safe.createSnapshot("before"));
          new SplittableRandom(2).nextBytes(data);
          await(file.write(ByteBuffer.wrap(data), 0));
          await(file.flush());
          TestConditionPoller.holds(
              "a set is oversized", TIMEOUT, () -> hasOversizedSet(view.get()));

          addOsd(cluster, "256m", "0");

          TestConditionPoller.holds(
              "the sets are small", TIMEOUT, () -> !hasOversizedSet(view.get()));
          assertThat(Arrays.mismatch(file.inputStream(0).readAllBytes(), data)).isEqualTo(-1);
        }
        try (TroupeFile file = await(safe.open("/.snapshots/before/large"))) {
          assertThat(Arrays.mismatch(file.inputStream(0).readAllBytes(), before)).isEqualTo(-1);
        }
      }
    }
  }
}

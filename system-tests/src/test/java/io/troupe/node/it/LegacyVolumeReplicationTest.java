package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.runtime.NodeRuntime;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replicates a striped volume from a release without data replication, with one command and while
 * it is in use.
 */
@RequiresMount
@LongTest
final class LegacyVolumeReplicationTest {
  private static final int WIDTH = 3;

  @TempDir Path dir;

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(90, TimeUnit.SECONDS);
  }

  @Test
  void allFilesGetThreeReplicasAndStayIntact() throws Exception {
    ReleasedDataTest.unpack("1ef71b5/three", dir);
    List<NodeRuntime> running = new ArrayList<>();
    try {
      // The old mount that wrote the data is still registered, and delays the protocol upgrade for
      // this long.
      ReleasedDataTest.startThree(dir, Map.of("troupe.osd.replace-after", "10s"), running);
      TroupeClient troupe = running.getFirst().client();
      try (TroupeVolume home = await(troupe.openVolume("home"));
          VolumeFileSystem fs = await(troupe.openFileSystem("home"))) {
        SyncedWriteWorkload application = new SyncedWriteWorkload(home);
        application.await(20);
        TestConditionPoller.holds(
            "the protocol is the newest",
            Duration.ofSeconds(60),
            () -> await(troupe.status()).protocol() == ProtocolVersions.NEWEST);

        var unusedSnapshot = await(home.createSnapshot("before"));
        long snapshot = await(home.stat("/.snapshots/before")).inode();
        List<String> inSnapshot = VolumeTreeListing.of(fs, snapshot);

        String output = setReplicas(await(troupe.status()));

        application.await(20);
        application.stopAndVerify();
        assertThat(application.failures()).isEmpty();
        assertThat(output).contains("\"failed\":0");
        assertReplicated(fs, FileId.ROOT_INODE);
        assertThat(await(troupe.status()).sets())
            .hasSize(WIDTH)
            .allSatisfy(s -> assertThat(s.keepers().members()).hasSize(3));
        for (String path : SyncedWriteWorkload.paths()) {
          var unused = await(home.delete(path));
        }
        assertThat(VolumeTreeListing.of(fs, FileId.ROOT_INODE))
            .isEqualTo(ReleasedDataTest.expectedListing("1ef71b5/tree.txt"));
        try (VolumeFileSystem uncached = await(troupe.openFileSystem("home"))) {
          assertThat(VolumeTreeListing.of(uncached, snapshot))
              .as("the snapshot, which alone has the deleted files")
              .isEqualTo(inSnapshot);
        }
      }
    } finally {
      running.forEach(NodeRuntime::close);
    }
  }

  /** Runs {@code troupe replicas set} and returns its output. */
  private String setReplicas(DirectoryView view) throws Exception {
    String node =
        view.services().stream()
            .filter(s -> s.online())
            .findFirst()
            .orElseThrow()
            .record()
            .address();
    String top = Files.createDirectory(dir.resolve("mounted")).toString();
    try (TroupeProcess mount =
        TroupeProcess.start("is mounted on", List.of("mount", "home", top, "--node", node))) {
      try (TroupeProcess command =
          TroupeProcess.start(
              "\"replicas\"",
              List.of("replicas", "set", "-r", top, "3", "--json", "--node", node))) {
        return command.output();
      } finally {
        var unused = mount.terminate();
      }
    }
  }

  /** Asserts that every stripe column of every file is in a replica set. */
  private static void assertReplicated(VolumeFileSystem fs, long directory) throws Exception {
    DirectoryPage page;
    long after = 0;
    do {
      page = await(fs.readDirectory(directory, after, 100)).orThrow();
      for (DirectoryEntry entry : page.entries()) {
        Attributes a = entry.attributes();
        if (a.isDirectory()) {
          assertReplicated(fs, a.inode());
        } else if (a.isRegular()) {
          assertThat(await(fs.describe(a.inode())).orThrow().lines())
              .as("%s", entry.name())
              .filteredOn(line -> line.contains("of OSDs"))
              .hasSize(WIDTH);
        }
        after = entry.cookie();
      }
    } while (!page.last());
  }
}

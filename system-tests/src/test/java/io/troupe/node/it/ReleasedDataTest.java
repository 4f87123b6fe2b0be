package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.airlift.compress.v3.zstd.ZstdInputStream;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Done;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.gateway.snapshot.SnapshotReader;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that data stored by earlier versions opens intact. See {@code released/README.md}. */
@StartsEarly
final class ReleasedDataTest {
  private static final int LIMIT_SECONDS = 90;

  @TempDir Path dir;
  @TempDir Path backups;

  /**
   * Unpacks an archive, decompressing it in Java because not every machine has zstd.
   *
   * @param archive a name such as {@code 1ef71b5/three}
   */
  static void unpack(String archive, Path dir) throws IOException, InterruptedException {
    Process tar =
        new ProcessBuilder("tar", "-xf", "-", "-C", dir.toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (InputStream packed = resource(archive + ".tar.zst");
        InputStream plain = new ZstdInputStream(packed);
        OutputStream to = tar.getOutputStream()) {
      plain.transferTo(to);
    }
    assertThat(tar.waitFor()).isZero();
  }

  private static InputStream resource(String name) {
    return Objects.requireNonNull(
        ReleasedDataTest.class.getResourceAsStream("/released/" + name), name);
  }

  static List<String> expectedListing(String listing) throws IOException {
    try (InputStream tree = resource(listing)) {
      return new String(tree.readAllBytes(), java.nio.charset.StandardCharsets.US_ASCII)
          .lines()
          .toList();
    }
  }

  /**
   * Starts a node on data from an earlier version.
   *
   * @param seeds empty for a single node, otherwise all three addresses
   */
  static NodeRuntime start(Path data, int port, List<String> seeds, Map<String, String> more)
      throws IOException, InterruptedException {
    Set<Role> roles = EnumSet.allOf(Role.class);
    Map<String, String> keys = new HashMap<>(more);
    keys.put("troupe.node.port", Integer.toString(port));
    keys.put("troupe.tls.local-nodes", data.resolve("local-nodes").toString());
    keys.put("troupe.directory.replicas", seeds.isEmpty() ? "1" : "3");
    Config config = ConfigurationLoader.load(Optional.empty(), keys, ConfigFactory.empty());
    return NodeRuntime.start(new NodeOptions(roles, data, seeds, config, Optional.empty()));
  }

  private static void assertIntact(NodeRuntime node) throws Exception {
    assertIntact(node, "home", "1ef71b5/tree.txt");
  }

  private static void assertIntact(NodeRuntime node, String volume, String listing)
      throws Exception {
    try (VolumeFileSystem files = await(node.client().openFileSystem(volume))) {
      assertThat(VolumeTreeListing.of(files, FileId.ROOT_INODE))
          .isEqualTo(expectedListing(listing));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1ef71b5/one",
        "1ef71b5/killed",
        "protocol-1/killed",
        "protocol-6/killed",
        "5c46062e/one",
        "5c46062e/killed",
        "protocol-18/killed",
        "fc4fa70c/killed",
        "protocol-22/killed"
      })
  void singleNodeServesAllData(String archive) throws Exception {
    unpack(archive, dir);

    try (NodeRuntime node = start(dir, 0, List.of(), Map.of())) {
      assertIntact(node);
      takeSnapshot(node, "upgraded");
      assertFilesCanBeChanged(node);
      assertSnapshotIntact(node, "upgraded", "1ef71b5/tree.txt");
    }
    assertThat(dir.resolve("format")).hasContent("6");
  }

  @Test
  void opensTheSnapshotAndTheBackupOfRelease03() throws Exception {
    unpack("fc4fa70c/one", dir);

    try (NodeRuntime node = start(dir, 0, List.of(), Map.of())) {
      assertIntact(node);
      assertSnapshotIntact(node, "filled", "1ef71b5/tree.txt");
      assertBackupIsRestored(node);
    }
  }

  /** The password file has a trailing space and a second line. */
  private void assertBackupIsRestored(NodeRuntime node) throws Exception {
    unpack("fc4fa70c/backup", backups);
    String repository =
        backups
            + " --password-file ../node/src/test/resources/released/fc4fa70c/backup-password.txt";

    troupe("backup verify " + repository);
    troupe(
        "backup restore %s restored --node %s %s"
            .formatted(repository, node.address(), TroupeProcess.localNodes(dir)));

    assertIntact(node, "restored", "1ef71b5/tree.txt");
  }

  private static void troupe(String arguments) throws IOException {
    try (TroupeProcess command = TroupeProcess.startInJvm("", List.of(arguments.split(" ", -1)))) {
      TestConditionPoller.holds(
          arguments + " has ended", Duration.ofSeconds(LIMIT_SECONDS), () -> !command.isAlive());
      assertThat(command.terminate()).as(command.output()).isZero();
    }
  }

  @Test
  void preservesTheTrash() throws Exception {
    unpack("protocol-22/trash-and-s3", dir);

    try (NodeRuntime node = start(dir, 0, List.of(), Map.of());
        VolumeFileSystem files = await(node.client().openFileSystem("home"))) {
      troupe(
          "trash restore home:/ --since 3650d --node %s %s"
              .formatted(node.address(), TroupeProcess.localNodes(dir)));

      assertThat(VolumeTreeListing.of(files, FileId.ROOT_INODE))
          .filteredOn(line -> !line.startsWith("./bucket"))
          .isEqualTo(expectedListing("1ef71b5/tree.txt"));
    }
  }

  @Test
  void preservesSnapshots() throws Exception {
    unpack("protocol-19/killed", dir);

    try (NodeRuntime node = start(dir, 0, List.of(), Map.of())) {
      assertSnapshotIntact(node, "filled", "1ef71b5/tree.txt");
      assertSnapshotIntact(node, "changed", "protocol-19/changed.txt");
      assertIntact(node, "home", "protocol-19/live.txt");
    }
  }

  private static void takeSnapshot(NodeRuntime node, String name) throws Exception {
    try (TroupeVolume home = await(node.client().openVolume("home"))) {
      assertThat(await(home.createSnapshot(name)).name()).isEqualTo(name);
    }
  }

  private static void assertSnapshotIntact(NodeRuntime node, String name, String listing)
      throws Exception {
    assertSnapshotIntact(node, "home", name, listing);
  }

  private static void assertSnapshotIntact(
      NodeRuntime node, String volume, String name, String listing) throws Exception {
    try (VolumeFileSystem files = await(node.client().openFileSystem(volume))) {
      long snapshots =
          await(files.lookup(FileId.ROOT_INODE, Name.of(".snapshots"))).orThrow().inode();
      long root = await(files.lookup(snapshots, Name.of(name))).orThrow().inode();
      assertThat(VolumeTreeListing.of(files, root))
          .isEqualTo(
              expectedListing(listing).stream().map(ReleasedDataTest::withoutPrivileges).toList());
      SnapshotReader recorded =
          files
              .snapshots()
              .reader(await(files.snapshots().list()).orThrow().named(name).orElseThrow());
      long modes = await(files.lookup(root, Name.of("modes"))).orThrow().inode();
      long program = await(files.lookup(modes, Name.of("4755"))).orThrow().inode();
      assertThat(
              recorded
                      .inode(SnapshotInodeNumbers.inVolume(program))
                      .orElseThrow()
                      .attributes()
                      .mode()
                  & 07777)
          .isEqualTo(04755);
    }
  }

  /** Returns a line of a listing as {@code .snapshots} shows it. */
  private static String withoutPrivileges(String line) {
    return line.replaceFirst(" file [24]755 ", " file 0755 ")
        .replaceFirst(" (block|char) 0600 ", " $1 0000 ");
  }

  /** Covers ACLs, whiteouts and other features that the first version lacked. */
  @Test
  void preservesFeaturesOfLaterVersions() throws Exception {
    unpack("protocol-11/killed", dir);

    try (NodeRuntime node = start(dir, 0, List.of(), Map.of())) {
      assertIntact(node);
      assertIntact(node, "more", "protocol-11/more.txt");
    }
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Truncates within a block, writes, extends and deletes files of three kinds: multi-object,
   * single-object and inline.
   */
  private static void assertFilesCanBeChanged(NodeRuntime node) throws Exception {
    try (TroupeVolume home = await(node.client().openVolume("home"))) {
      for (int size : List.of(3_145_745, 262_145, 4_097)) {
        String path = "/sizes/" + size;
        int kept = size / 2 + 1;
        byte[] expected = Arrays.copyOf(content(home, path), kept);
        Attributes truncated = await(home.truncate(path, kept));
        assertThat(truncated.sizeBytes()).isEqualTo(kept);
        assertThat(content(home, path)).isEqualTo(expected);

        expected = Arrays.copyOf(expected, size);
        Arrays.fill(expected, 1000, 1100, (byte) 7);
        expected[size - 1] = 8;
        try (TroupeFile file = await(home.open(path))) {
          int written = await(file.write(ByteBuffer.wrap(expected, 1000, 100), 1000));
          written += await(file.write(ByteBuffer.wrap(expected, size - 1, 1), size - 1));
          assertThat(written).isEqualTo(101);
          Done durable = await(file.flush());
          assertThat(durable).isEqualTo(Done.DONE);
        }
        assertThat(content(home, path)).isEqualTo(expected);

        Done removed = await(home.delete(path));
        assertThat(removed).isEqualTo(Done.DONE);
      }
    }
  }

  private static byte[] content(TroupeVolume volume, String path) throws Exception {
    ByteBuffer all = ByteBuffer.allocate((int) await(volume.stat(path)).sizeBytes());
    try (TroupeFile file = await(volume.open(path))) {
      while (all.hasRemaining()) {
        assertThat(await(file.read(all, all.position()))).isPositive();
      }
    }
    return all.array();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1ef71b5/three",
        "protocol-1/three",
        "protocol-6/three",
        "protocol-11/three",
        "5c46062e/three",
        "protocol-18/three",
        "protocol-20/three",
        "protocol-21/three",
        "fc4fa70c/three",
        "protocol-22/three"
      })
  @LongTest
  void threeNodesServeAllData(String archive) throws Exception {
    boolean hasSites = archive.startsWith("protocol-21");
    unpack(archive, dir);
    List<NodeRuntime> running = new ArrayList<>();
    try {
      // A mount of release 0.1 is still registered, and delays the protocol upgrade for this long.
      startThree(
          dir,
          number ->
              Map.of(
                  "troupe.osd.replace-after",
                  "10s",
                  "troupe.node.labels",
                  "disk=ssd",
                  "troupe.node.site",
                  hasSites ? "s" + number : "",
                  "troupe.osd.cache-size",
                  hasSites ? "64MiB" : "0"),
          running);
      assertIntact(running.getFirst());
      for (NodeRuntime node : running) {
        TestConditionPoller.holds(
            "the protocol is the newest",
            Duration.ofSeconds(LIMIT_SECONDS),
            () -> await(node.client().status()).protocol() == ProtocolVersions.NEWEST);
      }
      if (hasSites) {
        assertSitesAndPinsIntact(running.getFirst());
      }
      if (archive.startsWith("fc4fa70c")) {
        assertSnapshotIntact(running.getFirst(), "filled", "1ef71b5/tree.txt");
        assertSnapshotIntact(running.getFirst(), "coded", "filled", "1ef71b5/tree.txt");
      }
      if (archive.startsWith("protocol-22")) {
        assertSpansIntact(running.getFirst());
      }
      takeSnapshot(running.getFirst(), "upgraded");
      assertFilesCanBeChanged(running.getFirst());
      assertSnapshotIntact(running.getLast(), "upgraded", "1ef71b5/tree.txt");
    } finally {
      running.forEach(NodeRuntime::close);
    }
  }

  private static void assertSpansIntact(NodeRuntime node) throws Exception {
    try (TroupeVolume volume = await(node.client().openVolume("grown"));
        TroupeFile file = await(volume.open("/sparse"))) {
      for (int mib = 300; mib <= 303; mib++) {
        ByteBuffer number = ByteBuffer.allocate(Integer.BYTES);
        assertThat(await(file.read(number, (long) mib << 20))).isEqualTo(Integer.BYTES);
        assertThat(number.getInt(0)).isEqualTo(mib);
      }
    }
  }

  private static void assertSitesAndPinsIntact(NodeRuntime node) throws Exception {
    VolumeId home = await(node.client().status()).volume("home").orElseThrow().id();
    assertThat(await(node.client().admin().policies()).volume(home).sites().names())
        .containsExactly("s1", "s2", "s3");

    int size = 3_145_745;
    try (VolumeFileSystem files = await(node.client().openFileSystem("home"))) {
      long sizes = await(files.lookup(FileId.ROOT_INODE, Name.of("sizes"))).orThrow().inode();
      long file = await(files.lookup(sizes, Name.of(Integer.toString(size)))).orThrow().inode();
      TestConditionPoller.holds(
          "the file is still pinned in site s2",
          Duration.ofSeconds(LIMIT_SECONDS),
          () ->
              await(files.readOnlyReplicas().completeness(file, "s2")).orThrow().pinnedBytes()
                  == size);
    }
  }

  /** Starts three nodes. Adds each to {@code running} as it comes up, even if a later one fails. */
  static void startThree(Path dir, Map<String, String> more, List<NodeRuntime> running)
      throws Exception {
    startThree(dir, number -> more, running);
  }

  private static void startThree(
      Path dir, IntFunction<Map<String, String>> settingsOfNode, List<NodeRuntime> running)
      throws Exception {
    List<Integer> ports =
        List.of(FreePortFinder.find(), FreePortFinder.find(), FreePortFinder.find());
    List<String> seeds = ports.stream().map(p -> "127.0.0.1:" + p).toList();
    try (ExecutorService starting = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<NodeRuntime>> nodes = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        Path data = dir.resolve("n" + (i + 1));
        // The recorded peers had other ports.
        Files.delete(data.resolve("peers"));
        int port = ports.get(i);
        Map<String, String> more = settingsOfNode.apply(i + 1);
        nodes.add(starting.submit(() -> start(data, port, seeds, more)));
      }
      for (Future<NodeRuntime> node : nodes) {
        running.add(node.get(LIMIT_SECONDS, TimeUnit.SECONDS));
      }
    }
  }
}

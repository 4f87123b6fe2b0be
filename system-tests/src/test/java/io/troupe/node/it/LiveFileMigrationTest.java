package io.troupe.node.it;

import static io.troupe.node.it.ClientCalls.get;
import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Done;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Changes files from one replica to three while a workload writes and syncs them, kills an OSD, and
 * changes them back to one.
 */
@LongTest
final class LiveFileMigrationTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int MIB = 1 << 20;
  private static final int BLOCK = 4096;

  /** An OSD copies 64 MiB per second. */
  private static final int LARGE_MIB = 96;

  @TempDir Path dir;

  @Test
  void replicaCountChangesWhileFilesAreInUse() throws Exception {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir)) {
      TroupeProcess first = cluster.osd(OWN_PROCESS, 1);
      cluster.osd(TEST_JVM, 2);
      cluster.osd(TEST_JVM, 3);
      cluster.runCommand("volume plain", "mkvol", "plain", "--replicas", "1");
      try (TroupeClient troupe = cluster.connect();
          TroupeVolume volume = troupe.openVolume("plain").toCompletableFuture().join()) {
        SyncedWriteWorkload application = new SyncedWriteWorkload(volume);
        application.await(40);
        cluster.runCommand("has durability always", "chvol", "plain", "--durability", "always");
        assertThat(troupe.volumes().toCompletableFuture().join().getFirst().policy().durability())
            .contains(MetadataDurability.ALWAYS);

        setReplicas(volume, 3);
        assertNewFilesAreReplicated(troupe, volume);
        application.await(40);
        first.kill();
        application.await(40);

        cluster.osd(TEST_JVM, 1);
        application.await(20);
        setReplicas(volume, 1);
        application.await(20);

        application.stopAndVerify();
        assertThat(application.failures()).as("told on the way").isEmpty();
      }
    }
  }

  @Test
  void migrationResumesAfterOsdCrash() throws Exception {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir)) {
      TroupeProcess from = cluster.osd(OWN_PROCESS, 1);
      cluster.runCommand("volume plain", "mkvol", "plain", "--replicas", "1");
      try (TroupeClient troupe = cluster.connect();
          TroupeVolume volume = troupe.openVolume("plain").toCompletableFuture().join()) {
        byte[] content = new byte[MIB];
        new Random(3).nextBytes(content);
        TroupeFile large = volume.create("/large").toCompletableFuture().join();
        for (int i = 0; i < LARGE_MIB; i++) {
          content[0] = (byte) i;
          large.write(ByteBuffer.wrap(content), (long) i * MIB).toCompletableFuture().join();
        }
        large.flush().toCompletableFuture().join();
        SyncedWriteWorkload application = new SyncedWriteWorkload(volume);
        application.await(20);
        cluster.osd(TEST_JVM, 2);
        cluster.runCommand("drains;", "osd", "drain", OsdClusterFixture.uuid(from), "--no-wait");

        AtomicLong copied = new AtomicLong();
        Supplier<CompletableFuture<Done>> move =
            () ->
                volume
                    .setReplicas(
                        "/large",
                        1,
                        status -> copied.accumulateAndGet(status.copiedBytes(), Math::max))
                    .toCompletableFuture();
        List<CompletableFuture<Done>> requests = new ArrayList<>(List.of(move.get()));
        TestConditionPoller.holds(
            "a part is copied",
            LIMIT,
            () -> {
              if (requests.getLast().isDone()) { // the MRC did not know of the drain yet
                requests.add(move.get());
              }
              return copied.get() > 0;
            });
        from.kill();
        assertThat(requests.getLast()).isNotDone();
        cluster.osd(TEST_JVM, 1);
        requests.getLast().get(180, TimeUnit.SECONDS);
        application.await(20);

        application.stopAndVerify();
        for (int i = 0; i < LARGE_MIB; i++) {
          content[0] = (byte) i;
          ByteBuffer there = ByteBuffer.allocate(MIB);
          large.read(there, (long) i * MIB).toCompletableFuture().join();
          assertThat(there.array()).as("MiB %d", i).isEqualTo(content);
        }
      }
    }
  }

  @Test
  void continuouslyWrittenFileIsDrainedAndReplicatedWithItsSnapshot() throws Exception {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir)) {
      String first = OsdClusterFixture.uuid(cluster.osd(TEST_JVM, 1));
      cluster.runCommand("volume plain", "mkvol", "plain");
      try (TroupeClient troupe = cluster.connect();
          TroupeVolume volume = get(troupe.openVolume("plain"));
          TroupeFile file = get(volume.create("/busy"))) {
        byte[] expected = new byte[32 * MIB];
        new Random(4).nextBytes(expected);
        get(file.write(ByteBuffer.wrap(expected), 0));
        byte[] inSnapshot = expected.clone();
        get(volume.createSnapshot("before"));
        for (int i = 2; i <= 4; i++) {
          cluster.osd(TEST_JVM, i);
        }
        AtomicBoolean stop = new AtomicBoolean();
        var load =
            CompletableFuture.runAsync(
                () -> keepChanging(file, expected, stop), Thread.ofVirtual()::start);

        try {
          cluster.runCommand("is empty", "osd", "drain", first);
          var migration =
              volume
                  .setReplicas("/busy", 3, _ -> {})
                  .toCompletableFuture()
                  .orTimeout(180, TimeUnit.SECONDS);
          do {
            assertContent(volume, "/.snapshots/before/busy", inSnapshot);
          } while (!migration.isDone());
          migration.join();
        } finally {
          stop.set(true);
        }

        load.join();
        ByteBuffer found = ByteBuffer.allocate(expected.length);
        get(file.read(found, 0));
        assertThat(Arrays.mismatch(found.array(), expected)).isEqualTo(-1);
        try (TroupeClient other = cluster.connect();
            TroupeVolume uncached = get(other.openVolume("plain"))) {
          assertContent(uncached, "/.snapshots/before/busy", inSnapshot);
        }
      }
    }
  }

  @Test
  void damagedBlockDoesNotBlockMigration() throws Exception {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir)) {
      cluster.osd(TEST_JVM, 1);
      cluster.runCommand("volume plain", "mkvol", "plain");
      try (TroupeClient troupe = cluster.connect();
          TroupeVolume volume = get(troupe.openVolume("plain"));
          TroupeFile file = get(volume.create("/damaged"))) {
        byte[] data = new byte[MIB];
        new Random(6).nextBytes(data);
        get(file.write(ByteBuffer.wrap(data), 0));
        get(file.flush());
        corrupt(ByteBuffer.wrap(data, 0, BLOCK));
        cluster.osd(TEST_JVM, 2);
        cluster.osd(TEST_JVM, 3);

        volume.setReplicas("/damaged", 3, _ -> {}).toCompletableFuture().get(180, TimeUnit.SECONDS);

        ByteBuffer rest = ByteBuffer.allocate(MIB - BLOCK);
        get(file.read(rest, BLOCK));
        assertThat(rest.clear()).isEqualTo(ByteBuffer.wrap(data, BLOCK, MIB - BLOCK));
        assertThatThrownBy(() -> get(file.read(ByteBuffer.allocate(BLOCK), 0)))
            .hasMessageContaining("was lost");
      }
    }
  }

  private static void assertContent(TroupeVolume volume, String path, byte[] expected)
      throws IOException {
    try (TroupeFile file = get(volume.open(path))) {
      assertThat(Arrays.mismatch(file.inputStream(0).readAllBytes(), expected))
          .as("the first wrong byte of %s", path)
          .isEqualTo(-1);
    }
  }

  /** Damages this block in the segment that begins with it. */
  private void corrupt(ByteBuffer block) throws IOException {
    try (Stream<Path> files = Files.find(dir, 8, (_, file) -> file.size() >= MIB)) {
      for (Path path : files.filter(p -> p.toString().contains("/objects/")).toList()) {
        try (FileChannel segment = FileChannel.open(path, READ, WRITE)) {
          ByteBuffer found = ByteBuffer.allocate(BLOCK);
          segment.read(found, 0);
          if (found.flip().equals(block)) {
            segment.write(ByteBuffer.allocate(8), 0);
            return;
          }
        }
      }
    }
    throw new AssertionError("no segment begins with the block");
  }

  /** Writes at random offsets, and replaces the end by a truncate and an append. */
  private static void keepChanging(TroupeFile file, byte[] expected, AtomicBoolean stop) {
    Random random = new Random(5);
    byte[] data = new byte[5000];
    while (!stop.get()) {
      random.nextBytes(data);
      int offset = expected.length - data.length;
      if (random.nextInt(20) == 0) {
        get(file.truncate(offset));
        get(file.append(ByteBuffer.wrap(data)));
      } else {
        offset = random.nextInt(offset);
        get(file.write(ByteBuffer.wrap(data), offset));
      }
      System.arraycopy(data, 0, expected, offset, data.length);
    }
  }

  /** Checks that a new file inherits its directory's replica count. */
  private static void assertNewFilesAreReplicated(TroupeClient troupe, TroupeVolume volume) {
    get(volume.makeDirectory("/safe"));
    get(volume.setNewFileReplicas("/safe", 3));
    get(get(volume.create("/safe/f")).write(ByteBuffer.wrap(new byte[] {1}), 0));
    long inode = get(volume.stat("/safe/f")).inode();

    try (VolumeFileSystem fs = get(troupe.openFileSystem("plain"))) {
      assertThat(get(fs.describe(inode)).orThrow()).contains("of OSDs");
      TestConditionPoller.holds( // the set's master may be changing
          "the set has it",
          Duration.ofSeconds(30),
          () -> get(fs.describe(inode)).orThrow().contains("1 objects"));
    }
  }

  private static void setReplicas(TroupeVolume volume, int copies) throws Exception {
    for (String path : SyncedWriteWorkload.paths()) {
      List<Integer> parts = new ArrayList<>();
      volume
          .setReplicas(path, copies, status -> parts.add(status.done()))
          .toCompletableFuture()
          .get(180, TimeUnit.SECONDS);
      assertThat(parts).first().isEqualTo(0);
      assertThat(parts).last().isEqualTo(1);
    }
  }
}

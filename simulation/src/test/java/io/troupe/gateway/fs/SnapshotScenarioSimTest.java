package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.mrc.volume.SimMrc;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SimEventLoop;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/**
 * Fixed scenarios for the rules of snapshots whose faults need interleavings that {@link
 * SnapshotSim} rarely produces. Each must pass with its rule, and fail without it.
 */
final class SnapshotScenarioSimTest {
  private static final Duration LIMIT = Duration.ofMinutes(10);
  private static final Name FILE = Name.of("file");
  private static final String SNAPSHOT = "snapshot";

  @Test
  void aClientThatResumesByItselfFailsTheAttempt() throws IOException {
    requireRule(SnapshotSafetyRule.CONFIRM_HOLDS, Scenario::writeAfterTheHoldHasExpired);
  }

  @Test
  void aSnapshotHasTheSyncedRecordsOfADeadWriter() throws IOException {
    requireRule(SnapshotSafetyRule.SETTLE_FILES, Scenario::dieWithAnUnreportedSize);
  }

  @Test
  void aSnapshotLacksTruncatedDataThatIsNotPurgedYet() throws IOException {
    requireRule(SnapshotSafetyRule.PURGE_BEFORE_LATER_SNAPSHOTS, Scenario::readBeforeThePurge);
  }

  @Test
  void aTruncateDuringTheSwitchOfAMigrationPreservesItsBlocks() throws IOException {
    new Scenario(ClusterSimSafetyRules.ALL).truncateBeforeTheTargetTakesOver();
  }

  @Test
  void aSnapshotNamesAWriterThatIsCutOffSinceTheMrcLostPower() throws IOException {
    new Scenario(ClusterSimSafetyRules.ALL).missTheNewCoordinator();
  }

  private static void requireRule(SnapshotSafetyRule rule, Consumer<Scenario> steps)
      throws IOException {
    steps.accept(new Scenario(ClusterSimSafetyRules.ALL));

    Scenario withoutRule = new Scenario(new ClusterSimSafetyRules(rule.name()));
    assertThatThrownBy(() -> steps.accept(withoutRule))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("in the snapshot");
  }

  /** A cluster with a mount, a Java client, and an administrator. */
  private static final class Scenario {
    private final ClusterSim cluster;
    private final SimEventLoop events;
    private final SimMount mount;
    private final SimMount javaClient;
    private final SimMount admin;

    Scenario(ClusterSimSafetyRules rules) throws IOException {
      List<SimMount.Kind> kinds =
          List.of(
              SimMount.Kind.DEFERRING, SimMount.Kind.CLOSE_TO_OPEN, SimMount.Kind.CLOSE_TO_OPEN);
      cluster =
          new ClusterSim(
              1,
              rules,
              _ ->
                  ClusterSimScenario.quiet(
                      MetadataDurability.INTERVAL, 1, 0, 1 << 20, kinds, true));
      events = cluster.events;
      mount = cluster.mounts.get(0);
      javaClient = cluster.mounts.get(1);
      admin = cluster.mounts.get(2);
      cluster.osds.forEach(osd -> osd.enableSnapshots(cluster, rules.ofSnapshots()));
      cluster.startServers();
      events.runFor(QuiesceStep.SILENCE_LIMIT);
    }

    /** The stores miss the snapshot, and the client misses the reply that says so. */
    void writeAfterTheHoldHasExpired() {
      long handle = create(javaClient).handle();
      store(javaClient, handle, 0, 100, 1);
      cluster.lostInstallPercent = 100;
      CompletableFuture<Result<SnapshotInfo>> snapshot = startSnapshot();
      events.runUntil(() -> cluster.lostInstalls > 0, LIMIT);
      javaClient.link.cutUntil(events.nanos() + Duration.ofMillis(400).toNanos());
      events.runFor(Duration.ofMillis(500));

      boolean isTaken = snapshot.isDone();
      store(javaClient, handle, 0, 100, 2);
      cluster.lostInstallPercent = 0;
      await(snapshot);

      assertThat(readSnapshot(0, 100)).as("the data in the snapshot").containsOnly(isTaken ? 1 : 2);
    }

    void missTheNewCoordinator() {
      long handle = create(javaClient).handle();
      call(javaClient, fs -> fs.write(handle, 0, MemorySegment.ofArray(new byte[100]), false));
      javaClient.link.cutUntil(events.nanos() + Duration.ofMinutes(1).toNanos());
      cluster.mrc.losePower();
      cluster.mrc.start();

      assertThat(await(startSnapshot()).leftOut())
          .singleElement()
          .asString()
          .endsWith("(does not respond)");
    }

    void dieWithAnUnreportedSize() {
      int records = 20;
      long handle = create(mount).handle();
      for (int i = 0; i < records; i++) {
        store(mount, handle, i * 100L, 100, 1);
      }
      mount.losePower(1, () -> {});

      await(startSnapshot());

      assertThat(readSnapshot(0, records * 100))
          .as("the records in the snapshot")
          .hasSize(records * 100)
          .containsOnly(1);
    }

    void readBeforeThePurge() {
      int size = 60 * ClusterSim.OBJECT_BYTES;
      OpenedFile file = create(javaClient);
      store(javaClient, file.handle(), 0, size, 1);
      call(javaClient, fs -> fs.release(file.handle()));
      cluster.osds.forEach(SimOsd::stopAfterTruncates);
      call(javaClient, fs -> fs.truncate(file.attributes().inode(), 0));
      call(javaClient, fs -> fs.truncate(file.attributes().inode(), size));

      await(startSnapshot());

      // The read restarts the purge, which frees the first object last. Without the rule, a read of
      // a later object can find its blocks freed, and fail a checksum instead of returning old
      // data.
      assertThat(readSnapshot(0, 1)).as("the first byte in the snapshot").containsOnly(0);
      assertThat(readSnapshot(0, size)).as("the hole in the snapshot").containsOnly(0);
    }

    /** The source has given up the file, but the target misses the request to take it over. */
    void truncateBeforeTheTargetTakesOver() {
      int size = 3 * ClusterSim.OBJECT_BYTES;
      OpenedFile file = create(javaClient);
      long inode = file.attributes().inode();
      store(javaClient, file.handle(), 0, size, 1);
      call(javaClient, fs -> fs.release(file.handle()));
      await(startSnapshot());
      cluster.osds.forEach(osd -> osd.dropCommands(ReplicaCommand.Keep.class::isInstance));
      startMigration(inode);
      events.runUntil(
          () -> cluster.osds.stream().anyMatch(osd -> osd.droppedCommands() > 0), LIMIT);

      var truncate = start(javaClient, fs -> fs.truncate(inode, 0));
      events.runFor(Duration.ofSeconds(1));
      cluster.osds.forEach(osd -> osd.dropCommands(_ -> false));
      await(truncate);
      call(javaClient, fs -> fs.truncate(inode, size));

      assertThat(read(inode, 0, size))
          .as("the hole in the live file")
          .hasSize(size)
          .containsOnly(0);
      assertThat(readSnapshot(0, size))
          .as("the data in the snapshot")
          .hasSize(size)
          .containsOnly(1);
    }

    private void startMigration(long inode) {
      cluster.mrc.askFile(
          new FileId(SimMrc.PARTITION.volume(), inode),
          new FileCommand.MoveFrom(
              cluster.stores().get(Math.floorMod(inode, ClusterSimScenario.OSDS)),
              SimActorRefs.to(Result::orThrow)));
    }

    private <T> CompletableFuture<Result<T>> start(
        SimMount client, Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
      CompletableFuture<Result<T>> reply = new CompletableFuture<>();
      client.call(call, reply::complete);
      return reply;
    }

    private <T> T await(CompletableFuture<Result<T>> reply) {
      events.runUntil(reply::isDone, LIMIT);
      return reply.join().orThrow();
    }

    private <T> T call(
        SimMount client, Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
      return await(start(client, call));
    }

    private OpenedFile create(SimMount client) {
      return call(client, fs -> fs.create(cluster.directory, FILE, 0644, Caller.ROOT, true, false));
    }

    private void store(SimMount client, long handle, long offset, int length, int value) {
      MemorySegment bytes = MemorySegment.ofArray(new byte[length]).fill((byte) value);
      call(client, fs -> fs.write(handle, offset, bytes, false));
      call(client, fs -> fs.fsync(handle));
    }

    private CompletableFuture<Result<SnapshotInfo>> startSnapshot() {
      return start(admin, fs -> fs.snapshots().create(SNAPSHOT, SnapshotInfo.Origin.MANUAL));
    }

    private long lookup(long parent, Name name) {
      return call(admin, fs -> fs.lookup(parent, name)).inode();
    }

    private byte[] readSnapshot(long offset, int length) {
      long inode =
          lookup(
              lookup(
                  lookup(cluster.directory, SnapshotInodeNumbers.DIRECTORY_NAME),
                  Name.of(SNAPSHOT)),
              FILE);
      return read(inode, offset, length);
    }

    private byte[] read(long inode, long offset, int length) {
      long handle = call(admin, fs -> fs.open(inode, false)).handle();
      byte[] content = new byte[length];
      int read = call(admin, fs -> fs.read(handle, offset, MemorySegment.ofArray(content)));
      return Arrays.copyOf(content, read);
    }
  }
}

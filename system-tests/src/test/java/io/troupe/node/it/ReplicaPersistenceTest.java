package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.runtime.DataDirectory;
import io.troupe.osd.OsdRole;
import io.troupe.osd.replica.ReplicaState;
import io.troupe.osd.replica.ReplicaStateMapping;
import io.troupe.testkit.TestConditionPoller;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Replica entity persists and recovers its state under its own persistence id. */
@RequiresMount
final class ReplicaPersistenceTest {
  private static final int OBJECT_BYTES = 1 << 20;
  private static final String READY = "is mounted on";

  @TempDir Path dir;

  private record Stored(String id, ReplicaState state) {}

  @AfterEach
  void detach() {
    TroupeProcess.detach(dir.resolve("mnt"));
  }

  @Test
  void aSyncedWriteSurvivesAKillOnlyIfTheEntityPersistsIt() throws Exception {
    Path mount = Files.createDirectory(dir.resolve("mnt"));
    ShellRunner.run(dir, "head -c 300000 /dev/urandom > source");
    long inode;
    try (TroupeProcess node = TroupeProcess.start(READY, up())) {
      ShellRunner.Outcome changed =
          ShellRunner.attempt(
              dir, syncedCopy(2) + " && truncate -s 1000 mnt/file && " + syncedCopy(1));

      assertThat(changed.status()).as("%s%s", changed.output(), node.output()).isZero();
      inode = (Long) Files.getAttribute(mount.resolve("file"), "unix:ino");
      node.kill();
    }

    Stored persisted = readBack(inode);
    assertThat(persisted.state().sizeBytes(OBJECT_BYTES)).hasValue(100_000);
    assertThat(persisted.state().truncateEpoch()).isEqualTo(1);
    assertThat(persisted.state().version()).isPositive();

    Class<?> plugin = ReplicaPersistDroppingPlugin.class;
    Path classes = Path.of(plugin.getProtectionDomain().getCodeSource().getLocation().toURI());
    TroupeProcess dropping =
        TroupeProcess.start(
            Optional.of(classes),
            READY,
            up("-Dlsm-journal.durable-state.class=" + plugin.getName()));
    try (dropping) {
      ShellRunner.run(dir, "head -c 100000 source | cmp - mnt/file");
      assertThat(ShellRunner.attempt(dir, syncedCopy(3)).status()).as("fsync fails").isNotZero();
      String recovery =
          ReplicaPersistDroppingPlugin.recoveryLine(persisted.id(), persisted.state());
      TestConditionPoller.holds(
          recovery, Duration.ofSeconds(60), () -> dropping.output().contains(recovery));
      dropping.kill();
    }

    assertThat(readBack(inode)).usingRecursiveComparison().isEqualTo(persisted);
  }

  private static String syncedCopy(int blocks) {
    return "dd if=source of=mnt/file bs=100000 conv=notrunc,fsync count=" + blocks;
  }

  private List<String> up(String... more) {
    List<String> args =
        new ArrayList<>(List.of("up", "--port", "0", TroupeProcess.localNodes(dir)));
    args.addAll(List.of("--mount", dir + "/mnt", "--data", dir + "/data"));
    args.addAll(List.of(more));
    return args;
  }

  /** Reads a state from the killed node's disk through Pekko's API, without starting an entity. */
  private Stored readBack(long inode) throws Exception {
    try (DataDirectory data = DataDirectory.open(dir.resolve("data"), true, "")) {
      Config config =
          ConfigFactory.parseMap(
                  Map.of(
                      "pekko.actor.provider",
                      "local",
                      "lsm-journal.directory",
                      data.lsm().toString()))
              .withFallback(
                  ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty()));
      ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "reader", config);
      OsdId osd = OsdId.of(data.node());
      try (OsdRole _ = OsdRole.open(system, data.objects(), osd)) {
        FileId file = new FileId(onlyVolume(LsmStores.get(system).store()), inode);
        String id = ReplicaStateMapping.persistenceId(osd, file).id();
        DurableStateStore<?> states =
            DurableStateStoreRegistry.get(system.classicSystem())
                .getDurableStateStoreFor(DurableStateStore.class, "lsm-journal.durable-state");
        return new Stored(
            id,
            (ReplicaState)
                states
                    .getObject(id)
                    .toCompletableFuture()
                    .get(60, TimeUnit.SECONDS)
                    .value()
                    .orElseThrow());
      } finally {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().get(120, TimeUnit.SECONDS);
      }
    }
  }

  private static VolumeId onlyVolume(Store store) {
    try (Cursor objects = store.cursor(store.index("osd.object"), KeyRange.all())) {
      assertThat(objects.next()).isTrue();
      ByteBuffer key = ByteBuffer.wrap(objects.key());
      return new VolumeId(new UUID(key.getLong(), key.getLong()));
    }
  }
}

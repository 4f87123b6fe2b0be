package io.troupe.sharding.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.pekko.LsmPluginConfig;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.VoterConfiguration;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.tool.Repair;
import io.troupe.sharding.ReplicationGroupIdFactory;
import io.troupe.sharding.directory.LocalClusterCatalogReader;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node whose store has lost its group state, across restarts. */
final class DamagedGroupMemberTrackerTest {
  private static final Duration LIMIT = Duration.ofSeconds(15);

  @TempDir Path dir;

  /** Creates a store without groups and with a loss of unknown extent. */
  @BeforeEach
  void loseEverything() throws IOException {
    Path directory = dir.resolve("lsm");
    Store.open(directory, StoreOptions.small()).close();
    Files.write(directory.resolve("LOSSES"), new byte[] {1}); // corrupt, so anything may be lost
    assertThat(Repair.run(directory, false, Map.of()).losses()).isNotEmpty();
  }

  private interface NodeRun {
    void run(ActorSystem<?> system, DamagedGroupMemberTracker damagedMemberTracker)
        throws Exception;
  }

  private void start(List<String> roles, NodeRun nodeRun) throws Exception {
    start(roles, false, nodeRun);
  }

  private void start(List<String> roles, boolean trusts, NodeRun nodeRun) throws Exception {
    ActorTestKit kit =
        ActorTestKit.create(
            "doubtful",
            ConfigFactory.parseMap(
                    Map.of("pekko.cluster.roles", roles, "troupe.node.trust-repaired", trusts))
                .withFallback(LsmPluginConfig.forDirectory(dir.resolve("lsm")))
                .withFallback(ConfigFactory.load()));
    try {
      nodeRun.run(kit.system(), DamagedGroupMemberTracker.get(kit.system()));
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static void awaitResolved(ActorSystem<?> system) {
    Store store = LsmStores.get(system).store();
    TestConditionPoller.holds(
        "losses to be resolved", LIMIT, () -> store.losses("group.").isEmpty());
  }

  @Test
  void lossesPersistUntilAllGroupsAreRejoined() throws Exception {
    List<String> both = List.of("dir", "mrc", "dir.of.3");
    start(
        both,
        (system, damagedMemberTracker) ->
            damagedMemberTracker.markAllJoined(DamagedGroupMemberTracker.Kind.DIRECTORY));
    start(
        both,
        (system, damagedMemberTracker) -> {
          assertThat(damagedMemberTracker.hasLosses()).isTrue();
          damagedMemberTracker.markAllJoined(DamagedGroupMemberTracker.Kind.PARTITIONS);
          damagedMemberTracker.markAllJoined(DamagedGroupMemberTracker.Kind.DIRECTORY);
          awaitResolved(system);
        });
    start(
        both,
        (system, damagedMemberTracker) -> assertThat(damagedMemberTracker.hasLosses()).isFalse());
  }

  @Test
  void aMemberRejoinsTheSetWhoseIndexHasLostRecords() throws Exception {
    start(List.of("gateway"), (system, damagedMemberTracker) -> awaitResolved(system));
    lose(
        ReplicaSet.indices(10) + "osd.object",
        new byte[1],
        List.of(ReplicaSet.log(1), ReplicaSet.log(10)));
    ReplicationGroupId damaged = ReplicationGroupIdFactory.of(ReplicaSet.log(10));

    start(
        List.of("osd"),
        (system, damagedMemberTracker) -> {
          assertThat(damagedMemberTracker.contains(damaged)).isTrue();
          assertThat(damagedMemberTracker.contains(ReplicationGroupIdFactory.of(ReplicaSet.log(1))))
              .isFalse();

          damagedMemberTracker.clear(damaged);
          damagedMemberTracker.markAllJoined(DamagedGroupMemberTracker.Kind.SETS);
          Store store = LsmStores.get(system).store();
          TestConditionPoller.holds(
              "losses to be resolved",
              LIMIT,
              () -> store.losses(ReplicaSet.INDICES).stream().allMatch(loss -> loss.index() < 0));
        });
    start(
        List.of("osd"),
        (system, damagedMemberTracker) ->
            assertThat(damagedMemberTracker.contains(damaged)).isFalse());
  }

  @Test
  void aMemberRejoinsOnlyThePartitionWhoseKeysAreLost() throws Exception {
    start(List.of("gateway"), (system, damagedMemberTracker) -> awaitResolved(system));
    VolumeId volume = new VolumeId(UUID.randomUUID());
    List<PartitionId> all = Stream.of(0, 1, 2).map(n -> new PartitionId(volume, n)).toList();
    lose("mrc.inode", new byte[] {1, 7}, all);

    start(
        List.of("mrc"),
        (system, damagedMemberTracker) -> {
          for (PartitionId partition : all) {
            KeyRange keys = KeyRange.prefix(new byte[] {(byte) partition.number()});
            var ranges = new GroupRanges(List.of(new GroupRanges.Owned("mrc.inode", keys)));
            damagedMemberTracker.clearIfIntact(ReplicationGroupIdFactory.of(partition), ranges);
          }
          assertThat(
                  all.stream()
                      .filter(p -> damagedMemberTracker.contains(ReplicationGroupIdFactory.of(p)))
                      .toList())
              .containsExactly(all.get(1));
          assertThat(damagedMemberTracker.contains(ReplicationGroupIdFactory.DIR)).isFalse();

          damagedMemberTracker.clear(ReplicationGroupIdFactory.of(all.get(1)));
          damagedMemberTracker.markAllJoined(DamagedGroupMemberTracker.Kind.PARTITIONS);
          Store store = LsmStores.get(system).store();
          TestConditionPoller.holds(
              "losses to be resolved", LIMIT, () -> !DamagedGroupMemberTracker.wasRepaired(store));
        });
  }

  @Test
  void aMemberRejoinsTheDirWhoseCatalogIsLost() throws Exception {
    start(List.of("gateway"), (system, damagedMemberTracker) -> awaitResolved(system));
    lose("state", LocalClusterCatalogReader.KEY.getBytes(UTF_8), List.of());

    start(
        List.of("dir", "dir.of.3"),
        (system, damagedMemberTracker) ->
            assertThat(damagedMemberTracker.contains(ReplicationGroupIdFactory.DIR)).isTrue());
  }

  @Test
  void aTrustedMemberLoadsALogWithAGap() throws Exception {
    ReplicationGroupId group = ReplicationGroupIdFactory.of(ReplicaSet.log(1));
    try (Store store = Store.open(dir.resolve("lsm"), StoreOptions.small())) {
      ReplicationGroupBackingStore groups = ReplicationGroupBackingStore.of(store);
      VoterConfiguration members = new VoterConfiguration(1, Set.of(new GroupMemberId("a")));
      GroupMemberStorageLifecycle.adopt(groups, group, ReplicaSet.log(1).toString(), members);
      byte[] afterGap = ByteBuffer.allocate(16).putLong(group.value()).putLong(3).array();
      store.commitAndWait(
          new WriteBatch().put(store.index("group.log"), afterGap, new byte[1]), Durability.SYNC);
      assertThatThrownBy(() -> GroupMemberStorageLifecycle.newestView(groups, group))
          .hasMessageContaining("entry 3 follows 1");
    }

    start(
        List.of("osd"),
        true,
        (system, damagedMemberTracker) -> {
          var groups = ReplicationGroupBackingStore.of(LsmStores.get(system).store());
          assertThat(damagedMemberTracker.contains(group)).isFalse();
          assertThat(GroupMemberStorageLifecycle.newestView(groups, group)).isOne();
        });
  }

  /** Loses one key of a store that has members of the DIR and of the given groups. */
  private void lose(String index, byte[] key, List<PartitionId> logs) throws IOException {
    Path directory = dir.resolve("lsm");
    long table;
    try (Store store = Store.open(directory, StoreOptions.small())) {
      VoterConfiguration members = new VoterConfiguration(1, Set.of(new GroupMemberId("a")));
      GroupMemberStorageLifecycle.adopt(
          ReplicationGroupBackingStore.of(store),
          ReplicationGroupIdFactory.DIR,
          "directory",
          members);
      for (PartitionId log : logs) {
        GroupMemberStorageLifecycle.adopt(
            ReplicationGroupBackingStore.of(store),
            ReplicationGroupIdFactory.of(log),
            log.toString(),
            members);
      }
      Index damaged = store.index(index);
      store.commitAndWait(new WriteBatch().put(damaged, key, new byte[1]), Durability.SYNC);
      store.checkpoint(dir.resolve("flushed"));
      table = store.verifyTable(List.of(damaged), Long.MAX_VALUE).orElseThrow();
    }
    Files.delete(directory.resolve(SstableFormat.fileName(table)));
    assertThat(Repair.run(directory, false, Map.of()).losses()).hasSize(1);
  }

  @Test
  void nodeWithoutGroupsResolvesLossesImmediately() throws Exception {
    start(List.of("gateway", "dir"), (system, damagedMemberTracker) -> awaitResolved(system));
  }

  @Test
  void osdKeepsLossesUntilAllSetsAreJoined() throws Exception {
    start(
        List.of("osd"),
        (system, damagedMemberTracker) -> {
          assertThat(damagedMemberTracker.hasLosses()).isTrue();
          damagedMemberTracker.markAllJoined(DamagedGroupMemberTracker.Kind.SETS);
          awaitResolved(system);
        });
  }
}

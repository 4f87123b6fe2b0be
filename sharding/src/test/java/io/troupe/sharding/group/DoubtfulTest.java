package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.OsdSet;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupId;
import io.troupe.lsm.group.GroupStart;
import io.troupe.lsm.group.GroupStore;
import io.troupe.lsm.pekko.LsmPluginConfig;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.lsm.replicated.Membership;
import io.troupe.lsm.table.TableFormat;
import io.troupe.lsm.tool.Repair;
import io.troupe.testkit.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node whose store lost all that it knew of its groups, and that ends again and again. */
final class DoubtfulTest {
  private static final Duration LIMIT = Duration.ofSeconds(15);

  @TempDir Path dir;

  /** There are no groups in the store, and nobody knows what there was. */
  @BeforeEach
  void loseEverything() throws IOException {
    Path directory = dir.resolve("lsm");
    Store.open(directory, StoreOptions.small()).close();
    Files.write(directory.resolve("LOSSES"), new byte[] {1}); // broken: it may have named anything
    assertThat(Repair.run(directory, false, Map.of()).losses()).isNotEmpty();
  }

  private interface Life {
    void live(ActorSystem<?> system, Doubtful doubtful) throws Exception;
  }

  private void start(List<String> roles, Life life) throws Exception {
    ActorTestKit kit =
        ActorTestKit.create(
            "doubtful",
            ConfigFactory.parseMap(
                    Map.of("pekko.cluster.roles", roles, "troupe.node.trust-repaired", false))
                .withFallback(LsmPluginConfig.forDirectory(dir.resolve("lsm")))
                .withFallback(ConfigFactory.load()));
    try {
      life.live(kit.system(), Doubtful.get(kit.system()));
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static void isResolved(ActorSystem<?> system) {
    Store store = LsmStores.get(system).store();
    Eventually.holds("losses to be resolved", LIMIT, () -> store.losses("group.").isEmpty());
  }

  @Test
  void whatWasLostIsRememberedUntilItTakesPartInAllGroupsAgain() throws Exception {
    List<String> both = List.of("dir", "mrc", "dir.of.3");
    start(both, (system, doubtful) -> doubtful.complete(Doubtful.Kind.DIRECTORY));
    start(
        both,
        (system, doubtful) -> {
          assertThat(doubtful.isAnythingLost()).isTrue();
          doubtful.complete(Doubtful.Kind.PARTITIONS);
          doubtful.complete(Doubtful.Kind.DIRECTORY);
          isResolved(system);
        });
    start(both, (system, doubtful) -> assertThat(doubtful.isAnythingLost()).isFalse());
  }

  @Test
  void aMemberRejoinsTheSetWhoseIndexHasLostRecords() throws Exception {
    start(List.of("gateway"), (system, doubtful) -> isResolved(system));
    loseIndexOfSet(10, List.of(1, 10));
    GroupId damaged = GroupIds.of(OsdSet.log(10));

    start(
        List.of("osd"),
        (system, doubtful) -> {
          assertThat(doubtful.contains(damaged)).isTrue();
          assertThat(doubtful.contains(GroupIds.of(OsdSet.log(1)))).isFalse();

          doubtful.settled(damaged);
          doubtful.complete(Doubtful.Kind.SETS);
          Store store = LsmStores.get(system).store();
          Eventually.holds(
              "losses to be resolved",
              LIMIT,
              () -> store.losses(OsdSet.INDICES).stream().allMatch(loss -> loss.index() < 0));
        });
    start(List.of("osd"), (system, doubtful) -> assertThat(doubtful.contains(damaged)).isFalse());
  }

  private void loseIndexOfSet(int damaged, List<Integer> sets) throws IOException {
    Path directory = dir.resolve("lsm");
    long table;
    try (Store store = Store.open(directory, StoreOptions.small())) {
      for (int set : sets) {
        GroupStart.adopt(
            GroupStore.of(store),
            GroupIds.of(OsdSet.log(set)),
            OsdSet.log(set).toString(),
            new Membership(1, Set.of(new MemberId("a"))));
      }
      Index objects = store.index(OsdSet.indices(damaged) + "osd.object");
      store.commitAndWait(new WriteBatch().put(objects, new byte[1], new byte[1]), Durability.SYNC);
      store.checkpoint(dir.resolve("flushed"));
      table = store.verifyTable(List.of(objects), Long.MAX_VALUE).orElseThrow();
    }
    Files.delete(directory.resolve(TableFormat.fileName(table)));
    assertThat(Repair.run(directory, false, Map.of()).losses()).hasSize(1);
  }

  @Test
  void whoeverIsInNoGroupsForgetsAtOnce() throws Exception {
    start(List.of("gateway", "dir"), (system, doubtful) -> isResolved(system));
  }

  @Test
  void anOsdRemembersUntilItIsInAllItsSets() throws Exception {
    start(
        List.of("osd"),
        (system, doubtful) -> {
          assertThat(doubtful.isAnythingLost()).isTrue();
          doubtful.complete(Doubtful.Kind.SETS);
          isResolved(system);
        });
  }
}

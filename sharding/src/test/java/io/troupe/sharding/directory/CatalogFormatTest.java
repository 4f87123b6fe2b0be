package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.group.ReplicationGroupSettings;
import io.troupe.lsm.pekko.LsmDurableStateStore;
import io.troupe.lsm.pekko.LsmPluginConfig;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.lsm.pekko.WithChanges;
import io.troupe.sharding.NodeRegistrationFixtures;
import io.troupe.sharding.StreamEndpoints;
import io.troupe.sharding.group.DirServiceStorageKeys;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CatalogFormatTest {
  private static final String ID = DirServiceStorageKeys.PERSISTENCE_ID;

  @TempDir Path dir;
  private ActorTestKit kit;
  private CatalogFormat format;
  private LsmDurableStateStore plugin;
  private long revision;

  @BeforeEach
  void start() {
    kit =
        ActorTestKit.create(
            "catalog",
            LsmPluginConfig.forDirectory(dir)
                .withFallback(ConfigFactory.parseString("lsm-journal.store.reserve = 8MiB"))
                .withFallback(ConfigFactory.load()));
    format = CatalogFormat.install(kit.system());
    plugin =
        DurableStateStoreRegistry.get(kit.system().classicSystem())
            .getDurableStateStoreFor(LsmDurableStateStore.class, "lsm-journal.durable-state");
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private static ClusterCatalogState catalog(int protocol, int sets) {
    Random random = new Random(1);
    List<NodeId> ids =
        Stream.generate(() -> new NodeId(new UUID(random.nextLong(), random.nextLong())))
            .limit(360)
            .toList();
    return new ClusterCatalogState(
            ids.stream()
                .map(
                    id ->
                        NodeRegistrationFixtures.create(
                            id, List.of(Role.OSD), "h:1", StreamEndpoints.LISTENING, 1_000, 10))
                .toList(),
            List.of(),
            Optional.empty(),
            protocol,
            IntStream.rangeClosed(1, sets)
                .mapToObj(
                    n ->
                        new ReplicaSet(
                            n,
                            PartitionRecord.first(
                                random
                                    .ints(0, ids.size())
                                    .distinct()
                                    .limit(3)
                                    .mapToObj(ids::get)
                                    .toList()),
                            false,
                            List.of(),
                            0))
                .toList(),
            List.of(ids.getFirst()),
            Optional.empty(),
            List.of(),
            List.of())
        .with(
            new ClusterPolicies(
                List.of(new NodePolicies(ids.getLast(), List.of("ssd"), List.of())),
                List.of(),
                List.of(new ClusterPolicies.OfSet(1, "labels:ssd"))));
  }

  private Optional<CatalogFormat.Stored> read() {
    return plugin
        .getObject(ID)
        .toCompletableFuture()
        .join()
        .value()
        .map(CatalogFormat.Stored.class::cast);
  }

  /** Writes as a new master would, and checks what the next one reads. */
  private CatalogFormat.Write write(ClusterCatalogState state) {
    CatalogFormat.Write write =
        format.encode(state, read().map(CatalogFormat.Stored::records).orElse(Map.of()));
    int bytes = format.serializer().toBinary(write.value().payload()).length;
    for (RecordChange c : write.value().changes()) {
      bytes += c.index().length() + c.key().length + c.value().map(v -> v.length).orElse(0);
    }
    assertThat(bytes).isLessThan(ReplicationGroupSettings.MAX_CONTENT_BYTES * 9 / 10);
    plugin.upsertObject(ID, ++revision, write.value(), "").toCompletableFuture().join();
    assertThat(read()).contains(new CatalogFormat.Stored(state, write.records()));
    return write;
  }

  @Test
  void keepsTheOldFormatDuringARollingUpgrade() {
    ClusterCatalogState old = catalog(ProtocolVersions.RELEASE_0_3, 10);

    WithChanges written = write(old).value();

    assertThat(written.payload()).isEqualTo(old);
    assertThat(written.changes()).isEmpty();
  }

  @Test
  void migratesAFullCatalogWhileItChanges() {
    ClusterCatalogState old = catalog(ProtocolVersions.RELEASE_0_3, 4_800);
    assertThat(CatalogSizeLimit.isTooLargeToReplicate(old)).isTrue();
    write(old);

    ClusterCatalogState state = catalog(ProtocolVersions.RELEASE_0_4, 4_800);
    while (!write(state).isComplete()) {
      state = state.with(List.of(state.sets().getFirst().beginning(true)));
    }

    assertThat(revision).isGreaterThan(2);
    assertThat(CatalogSizeLimit.isTooLargeToReplicate(state)).isFalse();
  }

  @Test
  void commitsAChangeThatIsLargerThanAProposal() {
    assertThat(write(catalog(ProtocolVersions.RELEASE_0_4, 15_000)).isComplete()).isFalse();
  }

  @Test
  void writesOnlyWhatHasChanged() {
    ClusterCatalogState state = catalog(ProtocolVersions.RELEASE_0_4, 100);
    write(state);

    state = state.with(List.of(state.sets().get(7).beginning(true)));
    assertThat(write(state).value().changes()).hasSize(1);
    state = state.withServices(state.services().stream().skip(1).toList());
    assertThat(write(state).value().changes()).hasSize(1);
  }

  @Test
  void entriesSurviveTheLossOfTheHead() {
    ClusterCatalogState state = catalog(ProtocolVersions.RELEASE_0_4, 10);
    write(state);

    plugin.deleteObject(ID, ++revision).toCompletableFuture().join();

    assertThat(read().orElseThrow().state().sets()).isEqualTo(state.sets());
  }

  @Test
  void viewAndStatusOfManySetsFitIntoAFrame() {
    List<ReplicaSet> sets = catalog(ProtocolVersions.RELEASE_0_4, 40_000).sets();
    var view =
        new ClusterViewDelta(
            ViewVersion.NONE,
            ViewVersion.NONE,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            Optional.empty(),
            ProtocolVersions.RELEASE_0_4,
            sets);
    List<PartitionStatus> reports =
        sets.stream()
            .map(
                s ->
                    new PartitionStatus(
                        ReplicaSet.log(s.number()),
                        s.replicas().getFirst(),
                        1,
                        1,
                        s.replicas().stream().map(n -> new MemberStatus(n, true, 100)).toList()))
            .toList();

    for (Object reply : List.of(view, Result.ok(reports))) {
      byte[] bytes = format.serializer().toBinary(reply);

      assertThat(bytes.length).isLessThan(2_000_000);
      assertThat(format.serializer().fromBinaryJava(bytes, null)).isEqualTo(reply);
    }
  }
}

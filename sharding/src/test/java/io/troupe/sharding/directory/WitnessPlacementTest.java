package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.NodeRegistrationFixtures;
import io.troupe.sharding.StreamEndpoints;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests witness placement. A node's number divided by ten is its host, and masters complete each
 * change within two seconds.
 */
final class WitnessPlacementTest {
  private static final Duration REPLACE_AFTER = Duration.ofSeconds(20);

  private Instant now = Instant.EPOCH;
  private final DirServiceStateMachine core =
      new DirServiceStateMachine(
          new DirServiceSettings(
              Duration.ofSeconds(5),
              Duration.ofDays(30),
              99,
              Duration.ofSeconds(30),
              REPLACE_AFTER),
          now);
  private ClusterCatalogState state = ClusterCatalogState.EMPTY;
  private int protocol = ProtocolVersions.NEWEST;
  private int faulty;

  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  private void run(int... online) {
    for (int second = 0; second < 120; second++) {
      now = now.plusSeconds(1);
      for (int n : online) {
        var build = Optional.of(new Build("v", protocol, Instant.EPOCH));
        var osd =
            new NodeRegistration(
                node(n),
                List.of(Role.OSD, Role.MRC),
                "h" + n / 10 + ":" + n,
                StreamEndpoints.LISTENING,
                1_000,
                900,
                build,
                "",
                Optional.empty(),
                Optional.empty(),
                0,
                0,
                Optional.empty(),
                0,
                0,
                n == faulty ? Optional.of("its index is damaged") : Optional.empty(),
                List.of());
        core.services.heartbeat(state, osd, now).orThrow().ifPresent(next -> state = next);
      }
      List<ReplicaSet> before = state.sets();
      core.maintenance.round(state, set -> 1, now).repairSets().ifPresent(next -> state = next);
      state =
          state.with(
              state.sets().stream()
                  .filter(before::contains)
                  .map(s -> s.keptBy(PartitionRecord.first(s.keepers().wanted())))
                  .toList());
    }
  }

  private void createOn(int... online) {
    run(online);
    state = core.sets.withSets(state, "", 2, 1, now).orThrow();
  }

  private void assertVoters(int... nodes) {
    assertThat(state.sets())
        .isNotEmpty()
        .allSatisfy(
            set -> {
              assertThat(set.replicas()).hasSize(2);
              assertThat(set.keepers().members())
                  .containsExactlyInAnyOrderElementsOf(
                      Arrays.stream(nodes).mapToObj(WitnessPlacementTest::node).toList());
            });
  }

  private static void assertThreeHosts(PartitionRecord group) {
    assertThat(group.members())
        .map(n -> n.uuid().getLeastSignificantBits() / 10)
        .hasSize(3)
        .doesNotHaveDuplicates();
  }

  @Test
  void newSetsAndPartitionsSpanThreeHosts() {
    createOn(10, 11, 12, 20, 30);

    state.sets().forEach(s -> assertThreeHosts(s.keepers()));
    PartitionPlacement.partitions(
            SiteRule.NONE, state, 3, 4, core.liveness.confirmedOnline(state, Role.MRC, now))
        .orThrow()
        .forEach(WitnessPlacementTest::assertThreeHosts);
    assertThat(core.sets.planSets(state, "", 2, 1, now).orThrow()).isEmpty();
    assertThat(core.sets.planSets(state, "", 3, 1, now).orThrow()).hasSize(5);
  }

  @Test
  void existingSetsGainAWitnessAfterTheUpgrade() {
    protocol = ProtocolVersions.RELEASE_0_2;
    createOn(10, 20, 30);
    run(10, 20, 30);
    assertThat(state.sets()).allMatch(s -> s.keepers().members().size() == 2);

    protocol = ProtocolVersions.NEWEST;
    run(10, 20, 30);

    assertVoters(10, 20, 30);
  }

  @Test
  void setsSpreadToNewHostsAndConverge() {
    createOn(10, 11, 12);
    run(10, 11, 12, 20, 30);
    List<ReplicaSet> spread = state.sets();
    run(10, 11, 12, 20, 30);

    spread.forEach(s -> assertThreeHosts(s.keepers()));
    assertThat(state.sets()).isEqualTo(spread);
  }

  @Test
  void aLostOsdIsReplacedInEitherRole() {
    createOn(10, 20, 30);
    run(10, 20, 40);

    assertVoters(10, 20, 40);
  }

  @Test
  void aDrainingOsdIsReplacedInEitherRole() {
    createOn(10, 20, 30);
    state = state.draining(node(30), true);
    run(10, 20, 30, 40);

    assertVoters(10, 20, 40);
  }

  @Test
  void anOsdWithFaultyStorageIsReplacedInEitherRole() {
    createOn(10, 20, 30);
    faulty = 30;

    run(10, 20, 30, 40);

    assertVoters(10, 20, 40);
  }

  @Test
  void withoutASpareOsdTheWitnessBecomesAReplica() {
    createOn(10, 20, 30);

    run(10, 20);
    assertVoters(10, 20);
    assertThat(state.sets()).allMatch(core.view(state, now)::lacksWitness);
    run(10, 20, 30);
    assertVoters(10, 20, 30);
  }

  @Test
  void aSilentDirMemberStaysListedSoThatItCanBeReplaced() {
    var dir =
        NodeRegistrationFixtures.create(
            node(10), List.of(Role.DIR), "h1:10", Optional.empty(), 0, 0);
    ClusterCatalogState listed = state.with(dir);
    PartitionRecord group = PartitionRecord.first(List.of(node(10), node(20), node(30)));
    Instant later = now.plus(Duration.ofDays(31));

    assertThat(core.services.dropSilentServices(listed, later)).isPresent();
    assertThat(core.services.dropSilentServices(listed.withDirGroup(group), later)).isEmpty();
  }

  @Test
  void aRecoveredSetDoesNotWaitForDecommissionedOsds() {
    run(10, 20, 30);
    run(10);
    List<NodeId> all = List.of(node(10), node(20), node(30));
    ReplicaSet before = new ReplicaSet(1, PartitionRecord.first(all), false, List.of(), 0);
    ReplicaSet recovered = before.keptBy(new PartitionRecord(9, List.of(node(10)), all));

    state = core.services.decommission(state, node(30), now).orThrow().orElseThrow();

    assertThat(core.view(state, now).hasLeftForGood(recovered, node(30))).isTrue();
    assertThat(core.view(state, now).hasLeftForGood(recovered, node(20))).isFalse();
    assertThat(core.view(state, now).hasLeftForGood(before, node(30))).isFalse();
  }

  @Test
  void offlineReplicaIsLostOnlyAfterDecommissioning() {
    createOn(10, 20, 30);
    run(10, 20);

    assertThat(core.view(state, now).isLost(1, node(30))).isFalse();
    state = core.services.decommission(state, node(30), now).orThrow().orElseThrow();
    assertThat(core.view(state, now).isLost(1, node(30))).isTrue();
  }
}

package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.NodeRegistrationFixtures;
import io.troupe.sharding.StreamEndpoints;
import io.troupe.sharding.reachability.BrokenLinks;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.Test;

/** Tests when the DIR replaces OSDs. A node's number divided by ten is its host. */
final class HostMaintenanceTest {
  private static final DirServiceSettings LIMITS =
      new DirServiceSettings(
          Duration.ofSeconds(5), Duration.ofDays(30), 99, Duration.ZERO, Duration.ofSeconds(20));

  private Instant now = Instant.EPOCH;
  private DirServiceStateMachine core = new DirServiceStateMachine(LIMITS, now);
  private ClusterCatalogState state = ClusterCatalogState.EMPTY;
  private int protocol = ProtocolVersions.NEWEST;
  private int percent = 100;

  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  private static List<NodeId> nodes(int... numbers) {
    return IntStream.of(numbers).mapToObj(HostMaintenanceTest::node).toList();
  }

  /** Lets 30 seconds pass, in which no backfill finishes. */
  private void run(int... online) {
    for (int second = 0; second < 30; second++) {
      now = now.plusSeconds(1);
      for (int n : online) {
        var osd =
            NodeRegistrationFixtures.create(
                node(n),
                List.of(Role.OSD),
                "h" + n / 10 + ":" + n,
                StreamEndpoints.LISTENING,
                1L << 40,
                1L << 39,
                Optional.of(new Build("v", protocol, Instant.EPOCH)));
        state = core.services.heartbeat(state, osd, now).orThrow().orElse(state);
      }
      state =
          core.hosts
              .expire(state, now, now)
              .or(() -> core.cancellations.cancel(state, reports(), now))
              .or(() -> core.maintenance.round(state, set -> 1, now).repairSets())
              .orElse(state);
    }
  }

  private List<PartitionStatus> reports() {
    return state.sets().stream()
        .map(
            s ->
                new PartitionStatus(
                    ReplicaSet.log(s.number()),
                    node(10),
                    1,
                    s.keepers().view(),
                    s.keepers().members().stream()
                        .map(n -> new MemberStatus(n, true, percent))
                        .toList()))
        .toList();
  }

  private void put(int set, List<NodeId> members, List<NodeId> wanted) {
    state =
        state.with(
            List.of(
                new ReplicaSet(set, new PartitionRecord(1, members, wanted), false, List.of(), 0)));
  }

  private void start(int... online) {
    run(online);
    put(1, nodes(10, 20, 30), nodes(10, 20, 30));
  }

  private void maintain(String host, long seconds, boolean force) {
    var request =
        new DirServiceCommand.SetMaintenance(
            host, seconds, force, TestInbox.<Result<Done>>create().getRef());
    state = core.hosts.set(state, request, node(50), now, now).orThrow().orElse(state);
  }

  private List<NodeId> wanted() {
    return core.view(state, now).set(1).orElseThrow().replicas();
  }

  private List<NodeId> published(Predicate<RegisteredNode> selected) {
    return core.view(state, now).services().stream()
        .filter(selected)
        .map(s -> s.record().node())
        .toList();
  }

  @Test
  void suspendsReplacementAcrossARestartUntilItExpires() {
    start(10, 11, 20, 30, 40);
    maintain("h1", 50, false);
    core = new DirServiceStateMachine(LIMITS, now);

    run(20, 30, 40);
    assertThat(wanted()).isEqualTo(nodes(10, 20, 30));
    assertThat(published(RegisteredNode::isInMaintenance)).isEqualTo(nodes(10, 11));
    assertThat(published(RegisteredNode::gone)).isEmpty();

    run(20, 30, 40);
    assertThat(wanted()).hasSameElementsAs(nodes(20, 30, 40));
    assertThat(published(RegisteredNode::isInMaintenance)).isEmpty();
  }

  @Test
  void refusesToCostAQuorumUnlessForced() {
    start(10, 20, 30, 50);
    maintain("h1", 100, false);
    assertThatThrownBy(() -> maintain("h2", 100, false))
        .hasMessageContainingAll("replica set 1", "h1:10 is in maintenance");
    assertThatThrownBy(() -> maintain("h5", 100, false))
        .hasMessageContainingAll("DIR", "not replicated");

    maintain("h1", 0, false);
    run(10, 20, 50);
    assertThatThrownBy(() -> maintain("h2", 100, false)).hasMessageContaining("h3:30 is offline");
    maintain("h2", 100, true);
    maintain("h3", 100, false);
    assertThat(state.maintenance()).hasSize(2);
  }

  @Test
  void waitsForTheUpgradeOfAllNodes() {
    protocol = ProtocolVersions.RELEASE_0_3;
    start(10, 20, 30);

    assertThatThrownBy(() -> maintain("h1", 100, true)).hasMessageContaining("newer version");
  }

  @Test
  void movesMastersAndRetriesWithAnotherMember() {
    start(10, 20, 30);
    maintain("h1", 100, false);
    var balancer = new MasterBalancer(Duration.ZERO, now);
    List<NodeId> forSet = new ArrayList<>();
    List<NodeId> forDir = new ArrayList<>();

    for (int i = 0; i < 4; i++) {
      if (i == 2) {
        run(10, 20, 30);
      }
      balancer
          .evacuationsFor(
              ClusterPolicies.NONE,
              reports(),
              Map.of(),
              core.liveness.masterCandidates(state, now)::contains,
              now)
          .forEach(h -> forSet.add(h.to()));
      core.hosts
          .dirSuccessor(state, node(10), reports().getFirst().members(), links(), now)
          .ifPresent(forDir::add);
    }

    assertThat(forSet).isEqualTo(nodes(20, 30));
    assertThat(forDir).isEqualTo(nodes(20, 30));
  }

  @Test
  void aReturnedMemberCancelsItsReplacementOnceItHasCaughtUp() {
    start(10, 20, 30, 40);
    run(10, 20, 40);
    percent = 90;
    run(10, 20, 30, 40);
    assertThat(wanted()).hasSameElementsAs(nodes(10, 20, 40));

    percent = 100;
    run(10, 20, 30, 40);
    assertThat(wanted()).isEqualTo(nodes(10, 20, 30));
  }

  @Test
  void cancelsNeitherARebalanceNorAReplacementThatVotes() {
    start(10, 20, 30, 40);
    put(1, nodes(10, 20, 30), nodes(10, 20, 40));
    run(10, 20, 30, 40);
    assertThat(wanted()).isEqualTo(nodes(10, 20, 40));

    run(10, 20, 40);
    put(1, nodes(10, 20, 30, 40), nodes(10, 20, 40));
    run(10, 20, 30, 40);
    assertThat(wanted()).isEqualTo(nodes(10, 20, 40));
  }

  @Test
  void aLargeOutagePausesReplacementUntilAnOperatorResumesIt() {
    start(10, 20, 30, 40, 50, 60, 70, 80);
    put(2, nodes(60, 70, 80), nodes(60, 70, 80));
    run(10, 20, 40, 50);
    assertThat(published(RegisteredNode::replacementPaused)).isEqualTo(nodes(30, 60, 70, 80));
    assertThat(published(RegisteredNode::gone)).isEmpty();
    assertThat(wanted()).contains(node(30));

    state = core.hosts.resumeReplacement(state, now).orElseThrow();
    run(10, 20, 40, 50);
    assertThat(wanted()).doesNotContain(node(30));

    run(10, 20, 30, 40, 50);
    assertThat(state.replaceable()).hasSameElementsAs(nodes(60, 70, 80));
  }

  @Test
  void twoLostDisksOfSixAreReplaced() {
    start(10, 20, 30, 40, 50, 60);
    put(2, nodes(40, 50, 60), nodes(40, 50, 60));

    run(10, 20, 40, 50);

    assertThat(state.sets()).flatMap(ReplicaSet::replicas).isSubsetOf(nodes(10, 20, 40, 50));
  }

  @Test
  void lostDisksDoNotPauseTheReplacementOfALostHost() {
    start(10, 20, 30, 31, 32, 40, 50, 60);
    put(2, nodes(10, 31, 50), nodes(10, 31, 50));
    put(3, nodes(20, 32, 60), nodes(20, 32, 60));

    run(10, 20, 40);

    assertThat(published(RegisteredNode::gone)).isEqualTo(nodes(30, 31, 32, 50, 60));
  }

  @Test
  void oneLostHostIsReplacedAlsoAfterAnEarlierLoss() {
    start(10, 20, 30, 31, 40, 50, 60, 70);
    put(2, nodes(10, 20, 31), nodes(10, 20, 31));

    run(10, 20, 40);

    assertThat(published(RegisteredNode::gone)).isEqualTo(nodes(30, 31, 50, 60, 70));
    assertThat(wanted()).hasSameElementsAs(nodes(10, 20, 40));
  }

  @Test
  void repairsUseAHostInMaintenanceOnlyAsALastResort() {
    start(10, 20, 30, 40);
    maintain("h4", 100, false);

    run(10, 20, 40);
    assertThat(wanted()).hasSameElementsAs(nodes(10, 20, 40));
    run(10, 20, 40, 60);
    assertThat(wanted()).hasSameElementsAs(nodes(10, 20, 60));
  }

  @Test
  void theDirMovesToAMemberWithoutBrokenLinks() {
    start(10, 20, 30);
    List<MemberStatus> members = reports().getFirst().members();
    assertThat(core.hosts.dirSuccessor(state, node(10), members, links(), now)).isEmpty();

    var cutOff =
        new NodeRegistration(
            node(20),
            List.of(Role.OSD),
            "h2:20",
            StreamEndpoints.LISTENING,
            1L << 40,
            1L << 39,
            Optional.of(new Build("v", protocol, Instant.EPOCH)),
            "",
            Optional.empty(),
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            nodes(10));
    state = core.services.heartbeat(state, cutOff, now).orThrow().orElse(state);

    assertThat(core.hosts.dirSuccessor(state, node(30), members, links(), now)).isEmpty();
    assertThat(core.hosts.dirSuccessor(state, node(10), members, links(), now)).contains(node(30));
  }

  @Test
  void aReplicaThatWasMovingAwayStaysInPlaceOfALostOne() {
    start(10, 20, 30, 40);
    put(1, nodes(10, 20, 30, 40), nodes(20, 30, 40));

    run(10, 30, 40);

    assertThat(wanted()).hasSameElementsAs(nodes(10, 30, 40));
  }

  @Test
  void aMoveIsCancelledIfItsOnlyTargetIsLost() {
    start(10, 20, 30, 40);
    put(1, nodes(10, 20, 30), nodes(20, 30, 40));

    run(10, 20, 30);

    assertThat(wanted()).hasSameElementsAs(nodes(10, 20, 30));
  }

  private BrokenLinks links() {
    return new BrokenLinks(
        state.services().stream().map(s -> core.liveness.status(s, now)).toList());
  }
}

package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.LeadershipTransferRequest;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MasterBalancerTest {
  private static final Duration PACE = Duration.ofSeconds(30);
  private static final List<NodeId> NODES = List.of(node(0), node(1), node(2));

  private Instant now = Instant.EPOCH;
  private final MasterBalancer masterBalancer = new MasterBalancer(PACE, now);
  private final Map<PartitionId, NodeId> masters = new HashMap<>();
  private long epoch;

  private static NodeId node(int number) {
    return new NodeId(new UUID(0, number));
  }

  private static PartitionId partition(int number) {
    return new PartitionId(new VolumeId(new UUID(1, number)), 0);
  }

  /**
   * Simulates one second in which masters report and perform hand-overs, and returns the
   * hand-overs.
   */
  private List<LeadershipTransferRequest> advanceOneSecond(Map<NodeId, Long> alone) {
    now = now.plusSeconds(1);
    epoch++;
    List<MemberStatus> members = NODES.stream().map(n -> new MemberStatus(n, true, 100)).toList();
    for (NodeId n : NODES) {
      List<PartitionStatus> served =
          masters.entrySet().stream()
              .filter(e -> e.getValue().equals(n))
              .map(e -> new PartitionStatus(e.getKey(), n, epoch, 1, members))
              .toList();
      masterBalancer.reported(served, now);
    }
    for (NodeId n : NODES) {
      List<LeadershipTransferRequest> handovers =
          masterBalancer.handoversFor(
              ClusterPolicies.NONE, n, any -> true, alone, online -> true, now);
      handovers.forEach(h -> masters.put(h.partition(), h.to()));
      if (!handovers.isEmpty()) {
        return handovers;
      }
    }
    return List.of();
  }

  private long count(NodeId node) {
    return masters.values().stream().filter(node::equals).count();
  }

  @Test
  void convergesWithOneMoveAtATime() {
    Random random = new Random(5);
    for (int round = 0; round < 20; round++) {
      for (int i = 0; i < 20; i++) {
        masters.put(partition(i), NODES.get(random.nextInt(1 + random.nextInt(3))));
      }
      int moves = 0;
      for (int s = 0; s < 3600; s++) {
        int handovers = advanceOneSecond(Map.of()).size();
        assertThat(handovers).isLessThanOrEqualTo(1);
        moves += handovers;
      }
      assertThat(moves).isLessThanOrEqualTo(20);
      assertThat(NODES).allMatch(n -> count(n) >= 6 && count(n) <= 8);
      for (int s = 0; s < 3600; s++) {
        assertThat(advanceOneSecond(Map.of())).isEmpty();
      }
    }
  }

  /** The successor may have lacked a recent write. */
  @Test
  void failedHandoverIsRetried() {
    masters.put(partition(0), node(0));
    masters.put(partition(1), node(0));
    List<MemberStatus> members = NODES.stream().map(n -> new MemberStatus(n, true, 100)).toList();
    List<PartitionStatus> unchanged =
        masters.keySet().stream().map(p -> new PartitionStatus(p, node(0), 1, 1, members)).toList();

    int handovers = 0;
    for (int s = 0; s < 120; s++) {
      now = now.plusSeconds(1);
      masterBalancer.reported(unchanged, now);
      handovers +=
          masterBalancer
              .handoversFor(
                  ClusterPolicies.NONE, node(0), any -> true, Map.of(), online -> true, now)
              .size();
    }

    assertThat(handovers).isBetween(2, 3);
  }

  @Test
  void unreplicatedPartitionsCountAsLoad() {
    masters.put(partition(0), node(0));
    masters.put(partition(1), node(0));

    for (int s = 0; s < 3600; s++) {
      advanceOneSecond(Map.of(node(1), 5L, node(2), 5L));
    }

    assertThat(count(node(0))).isEqualTo(2);
  }

  @Test
  void manualMoveStartsLongCooldown() {
    masters.put(partition(0), node(1));
    masters.put(partition(1), node(0));
    masters.put(partition(2), node(0));
    advanceOneSecond(Map.of());

    masterBalancer.requestMove(partition(0), node(0), now);

    assertThat(advanceOneSecond(Map.of()))
        .containsExactly(new LeadershipTransferRequest(partition(0), node(0)));
    for (int s = 0; s < 3000; s++) {
      advanceOneSecond(Map.of());
      assertThat(masters.get(partition(0))).isEqualTo(node(0));
    }
  }

  /** The node may have a damaged record, and would return EIO until it restarts. */
  @Test
  void resignedMasterDoesNotGetPartitionBackImmediately() {
    Map<NodeId, Long> alone = Map.of(node(1), 1L, node(2), 1L);
    masters.put(partition(0), node(0));
    masterBalancer.recordStart(node(0), Instant.EPOCH);
    advanceOneSecond(alone);

    masters.put(partition(0), node(1));

    for (int s = 0; s < 700; s++) {
      masterBalancer.recordStart(node(0), Instant.EPOCH);
      assertThat(advanceOneSecond(alone)).isEmpty();
    }
    masterBalancer.recordStart(node(0), now);
    for (int s = 0; s < 40; s++) {
      advanceOneSecond(alone);
    }
    assertThat(masters).containsEntry(partition(0), node(0));
  }

  @Test
  void aRestartedNodeGetsItsPartitionBackUnlessItKeepsRestarting() {
    Map<NodeId, Long> alone = Map.of(node(1), 1L, node(2), 1L);
    masters.put(partition(0), node(1));
    masterBalancer.recordStart(node(0), Instant.EPOCH);
    assertThat(masterAfter(40, alone)).as("the balance starts a cooldown").isEqualTo(node(0));

    restartFirstNode(alone);
    assertThat(masterAfter(40, alone)).isEqualTo(node(0));

    restartFirstNode(alone);
    assertThat(masterAfter(500, alone)).isEqualTo(node(1));
    assertThat(masterAfter(140, alone)).isEqualTo(node(0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRestartedNodeGetsItsPartitionBackAfterASlowFailover(boolean restartsFirst) {
    Map<NodeId, Long> alone = Map.of(node(1), 1L, node(2), 1L);
    masters.put(partition(0), node(1));
    masterBalancer.recordStart(node(0), Instant.EPOCH);
    assertThat(masterAfter(40, alone)).as("the balance starts a cooldown").isEqualTo(node(0));

    masters.remove(partition(0));
    for (int s = 0; s < 6; s++) {
      advanceOneSecond(alone);
    }
    assertThat(masterBalancer.currentReports(now)).isEmpty();
    if (restartsFirst) {
      masterBalancer.recordStart(node(0), now);
      masters.put(partition(0), node(1));
    } else {
      restartFirstNode(alone);
    }

    assertThat(masterAfter(40, alone)).isEqualTo(node(0));
  }

  @Test
  void aSecondFailoverDoesNotHideTheFirstResignation() {
    Map<NodeId, Long> alone = Map.of(node(2), 1L);
    for (NodeId master : NODES) {
      masters.put(partition(0), master);
      advanceOneSecond(alone);
    }

    assertThat(masterAfter(700, alone)).isEqualTo(node(2));
  }

  @ParameterizedTest
  @ValueSource(ints = {6, 35})
  void aSlowHandoverStillCountsForItsDestination(int seconds) {
    MasterBalancer fast = new MasterBalancer(Duration.ofSeconds(1), now);
    List<MemberStatus> members = NODES.stream().map(n -> new MemberStatus(n, true, 100)).toList();
    List<PartitionStatus> served = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      served.add(new PartitionStatus(partition(i), node(0), 1, 1, members));
    }
    now = now.plusSeconds(1);
    fast.reported(served, now);
    LeadershipTransferRequest first =
        fast.handoversFor(ClusterPolicies.NONE, node(0), any -> true, Map.of(), n -> true, now)
            .getFirst();

    served.removeIf(p -> p.partition().equals(first.partition()));
    now = now.plusSeconds(seconds);
    fast.reported(served, now);

    assertThat(
            fast.handoversFor(ClusterPolicies.NONE, node(0), any -> true, Map.of(), n -> true, now))
        .extracting(LeadershipTransferRequest::to)
        .hasSize(1)
        .doesNotContain(first.to());
  }

  @Test
  void aRemovedPartitionStopsCountingAsLoad() {
    Map<NodeId, Long> alone = Map.of(node(0), 1L, node(2), 5L);
    masters.put(partition(0), node(0));
    masters.put(partition(1), node(1));
    assertThat(masterAfter(40, alone)).isEqualTo(node(0));

    masters.remove(partition(1));

    assertThat(masterAfter(55, alone)).isEqualTo(node(0));
    assertThat(masterAfter(10, alone)).isEqualTo(node(1));
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "6, 1"})
  void aLowerEpochIsIgnoredOnlyWhileTheNewerMasterReports(int seconds, int master) {
    masterBalancer.reported(
        List.of(new PartitionStatus(partition(0), node(0), 2, 1, List.of())), now);

    now = now.plusSeconds(seconds);
    masterBalancer.reported(
        List.of(new PartitionStatus(partition(0), node(1), 1, 1, List.of())), now);

    assertThat(masterBalancer.currentReports(now))
        .extracting(PartitionStatus::master)
        .containsExactly(node(master));
  }

  @Test
  void aRestartDoesNotCancelTheCooldownOfAManualMove() {
    Map<NodeId, Long> alone = Map.of(node(0), 5L);
    masters.put(partition(0), node(1));
    masterBalancer.recordStart(node(0), Instant.EPOCH);
    masterBalancer.requestMove(partition(0), node(0), now);
    assertThat(masterAfter(2, alone)).isEqualTo(node(0));

    masterBalancer.recordStart(node(0), now);

    assertThat(masterAfter(3000, alone)).isEqualTo(node(0));
  }

  private static ClusterPolicies oneNodePerSite() {
    ClusterPolicies policies = ClusterPolicies.NONE;
    for (int i = 0; i < 3; i++) {
      policies =
          policies
              .with(new NodePolicies(node(i), List.of("troupe.site=" + "abc".charAt(i)), List.of()))
              .with(
                  partition(i).volume(),
                  VolumePolicyNames.DEFAULT.withSites(SiteList.parse("a,b,c")));
    }
    return policies;
  }

  @Test
  void aMasterThatKeepsLosingItsLeaseReturnsToTheFirstSiteLaterEachTime() {
    List<Integer> delays = new ArrayList<>();
    for (int loss = 0; loss < 9; loss++) {
      now = now.plusSeconds(20);
      reportThreePartitions(node(0));
      delays.add(secondsUntilReturn(0));
    }
    assertThat(delays).containsExactly(5, 10, 20, 40, 80, 160, 320, 600, 600);
  }

  @Test
  void aMasterDoesNotReturnToAMemberWhileThatDeclines() {
    reportThreePartitions(node(0));
    assertThat(secondsUntilReturn(600)).isEqualTo(605);
  }

  @Test
  void aHandoverThatAnotherMemberWinsIsNotHeldAgainstTheOldMaster() {
    masters.put(partition(0), node(0));
    masters.put(partition(1), node(0));
    now = now.plus(PACE);
    PartitionId moved = advanceOneSecond(Map.of(node(2), 5L)).getFirst().partition();
    masters.put(moved, node(2));
    for (int s = 0; s < 70; s++) {
      advanceOneSecond(Map.of(node(1), 5L, node(2), 5L));
    }
    assertThat(masters).containsEntry(moved, node(0));
  }

  /**
   * Lets node 1 in site b take over, and returns when it is asked to hand over to node 0, which
   * first declines for some seconds.
   */
  private int secondsUntilReturn(int declinedSeconds) {
    for (int s = 0; s < 1_000; s++) {
      reportThreePartitions(node(1));
      if (s > 0 && s <= declinedSeconds) {
        masterBalancer.declined(node(0), List.of(partition(0), partition(1), partition(2)), now);
      }
      List<LeadershipTransferRequest> handovers =
          masterBalancer.handoversFor(
              oneNodePerSite(), node(1), any -> true, Map.of(), n -> true, now);
      if (!handovers.isEmpty()) {
        assertThat(handovers).hasSize(3).allMatch(h -> h.to().equals(node(0)));
        return s;
      }
      now = now.plusSeconds(1);
    }
    throw new AssertionError("the masters stay in site b");
  }

  @Test
  void mastersReturnToTheFirstSiteAfterItsOutageAndStayThere() {
    ClusterPolicies policies = oneNodePerSite();
    reportThreePartitions(node(0));
    reportThreePartitions(node(1));
    assertThat(
            masterBalancer.handoversFor(
                policies, node(1), any -> true, Map.of(), n -> !n.equals(node(0)), now))
        .isEmpty();
    now = now.plusSeconds(5);

    assertThat(
            masterBalancer.handoversFor(policies, node(1), any -> true, Map.of(), n -> true, now))
        .hasSize(3)
        .allMatch(h -> h.to().equals(node(0)));

    now = now.plusSeconds(3_600);
    reportThreePartitions(node(0));
    now = now.plusSeconds(3_600);
    reportThreePartitions(node(0));
    assertThat(
            masterBalancer.handoversFor(policies, node(0), any -> true, Map.of(), n -> true, now))
        .isEmpty();
  }

  @Test
  void aReturnIsRequestedInTheReplyToTheReportThatListsThePartition() {
    reportThreePartitions(node(1));

    for (PartitionId listed : List.of(partition(0), partition(1))) {
      assertThat(
              masterBalancer.handoversFor(
                  oneNodePerSite(), node(1), listed::equals, Map.of(), n -> true, now))
          .containsExactly(new LeadershipTransferRequest(listed, node(0)));
    }
  }

  @Test
  void aReturnThatFailedIsRepeatedWithAnotherMemberOfTheFirstSite() {
    ClusterPolicies policies =
        oneNodePerSite().with(new NodePolicies(node(2), List.of("troupe.site=a"), List.of()));
    List<NodeId> targets = new ArrayList<>();

    for (int s = 0; s < 25; s++) {
      now = now.plusSeconds(1);
      reportThreePartitions(node(1));
      masterBalancer
          .handoversFor(
              policies, node(1), partition(0)::equals, Map.of(node(2), 5L), n -> true, now)
          .forEach(h -> targets.add(h.to()));
    }

    assertThat(targets).containsExactly(node(0), node(2), node(0));
  }

  @Test
  void returnsBecomeRareWhileTheFirstSiteCannotTakeOver() {
    int attemptsInSecondHour = 0;
    for (int s = 0; s < 7_200; s++) {
      now = now.plusSeconds(1);
      reportThreePartitions(node(1));
      int attempts =
          masterBalancer
              .handoversFor(
                  oneNodePerSite(), node(1), partition(0)::equals, Map.of(), n -> true, now)
              .size();
      attemptsInSecondHour += s < 3_600 ? 0 : attempts;
    }
    assertThat(attemptsInSecondHour).isBetween(29, 30);
  }

  @Test
  void returningMastersSpreadOverTheFirstSite() {
    ClusterPolicies policies =
        oneNodePerSite().with(new NodePolicies(node(2), List.of("troupe.site=a"), List.of()));
    reportThreePartitions(node(1));

    assertThat(
            masterBalancer.handoversFor(policies, node(1), any -> true, Map.of(), n -> true, now))
        .extracting(LeadershipTransferRequest::to)
        .hasSize(3)
        .containsOnly(node(0), node(2));
  }

  private void reportThreePartitions(NodeId master) {
    epoch++;
    List<MemberStatus> members = NODES.stream().map(n -> new MemberStatus(n, true, 100)).toList();
    masterBalancer.reported(
        Stream.of(0, 1, 2)
            .map(i -> new PartitionStatus(partition(i), master, epoch, 1, members))
            .toList(),
        now);
  }

  private void restartFirstNode(Map<NodeId, Long> alone) {
    masters.put(partition(0), node(1));
    advanceOneSecond(alone);
    masterBalancer.recordStart(node(0), now);
  }

  private NodeId masterAfter(int seconds, Map<NodeId, Long> alone) {
    for (int s = 0; s < seconds; s++) {
      advanceOneSecond(alone);
    }
    return Objects.requireNonNull(masters.get(partition(0)));
  }

  @Test
  void remembersSetSizeAcrossMasters() {
    ReplicaSet set = new ReplicaSet(3, PartitionRecord.first(NODES), false, List.of(), 0);
    assertThat(masterBalancer.bytes(set)).isZero();
    List<MemberStatus> members = List.of(new MemberStatus(node(0), true, 40));

    masterBalancer.reported(
        List.of(new PartitionStatus(ReplicaSet.log(3), node(0), 1, 1, members, 77)), now);

    assertThat(masterBalancer.bytes(set)).isEqualTo(77);
    assertThat(masterBalancer.currentReports(now))
        .extracting(PartitionStatus::bytes)
        .containsExactly(77L);

    masterBalancer.reported(
        List.of(new PartitionStatus(ReplicaSet.log(3), node(1), 2, 1, members)), now);
    assertThat(masterBalancer.bytes(set)).as("the next master is still counting").isEqualTo(77);
  }

  @Test
  void zeroIntervalDisablesBalancing() {
    MasterBalancer off = new MasterBalancer(Duration.ZERO, now);
    List<MemberStatus> members = NODES.stream().map(n -> new MemberStatus(n, true, 100)).toList();
    for (int i = 0; i < 9; i++) {
      off.reported(
          List.of(new PartitionStatus(partition(i), node(0), 1, 1, members)), now.plusSeconds(100));
    }

    assertThat(
            off.handoversFor(
                ClusterPolicies.NONE,
                node(0),
                any -> true,
                Map.of(),
                online -> true,
                now.plusSeconds(100)))
        .isEmpty();
  }
}

package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.HostRule;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.sharding.NodeRegistrationFixtures;
import io.troupe.sharding.PlacementEvaluator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** An OSD's number is ten times its host's number plus its disk's. */
final class HostSeparationTest {
  private final Map<Integer, RegisteredNode> osds = new TreeMap<>();
  private List<ReplicaSet> sets = List.of();

  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  private static List<NodeId> nodes(int... numbers) {
    return IntStream.of(numbers).mapToObj(HostSeparationTest::node).toList();
  }

  private static ReplicaSet set(int number, int... members) {
    return new ReplicaSet(number, PartitionRecord.first(nodes(members)), false, List.of(), 0);
  }

  private void add(boolean isOnline, long freeBytes, int... numbers) {
    for (int n : numbers) {
      osds.put(
          n,
          new RegisteredNode(
              NodeRegistrationFixtures.create(
                  node(n),
                  List.of(Role.OSD),
                  "h" + n / 10 + ":" + n,
                  Optional.empty(),
                  1_000,
                  freeBytes),
              isOnline,
              0,
              0,
              false,
              false,
              0,
              false));
    }
  }

  private ClusterView view() {
    return new ClusterView(
        ViewVersion.NONE, List.copyOf(osds.values()), List.of(), Optional.empty(), 0, sets);
  }

  private List<NodeRegistration> online() {
    return view().online(Role.OSD).stream().map(RegisteredNode::record).toList();
  }

  private HostRule rule() {
    return HostRule.of(view(), osd -> true, List.of());
  }

  private List<ReplicaSet> create(int copies) {
    return ReplicaSetPlacement.missing(
        SiteRule.NONE, rule(), sets, any -> true, new Redundancy(copies), online(), 1);
  }

  private Optional<List<NodeId>> move(int draining) {
    SetPlacementRules rules =
        SetPlacementRules.of(
            view(),
            ClusterPolicies.NONE,
            new PlacementEvaluator(PolicyRegistry.withBuiltIn(List.of()), () -> 0));
    return new ReplicaSetBalancer(
            rules,
            OsdLoadTable.bySize(rules.siteOf(), sets, online(), set -> 50),
            node(draining)::equals)
        .plan(sets, false).stream().findFirst().map(ReplicaSet::replicas);
  }

  private List<RepairForecast.Cause> afterLossOf(int osd) {
    List<PartitionStatus> reports =
        sets.stream()
            .map(
                s ->
                    new PartitionStatus(ReplicaSet.log(s.number()), node(10), 1, 1, List.of(), 100))
            .toList();
    return new RepairForecast(view(), ClusterPolicies.NONE, reports)
        .afterLossOf(node(osd)::equals).stream().map(RepairForecast.Obstacle::cause).toList();
  }

  @Test
  void newSetsStayApartAlthoughOnlyOneHostHasSpace() {
    add(true, 0, 10, 20);
    add(true, 900, 30, 31, 32);

    assertThat(create(3)).hasSize(5).allMatch(s -> s.replicas().containsAll(nodes(10, 20)));
  }

  @Test
  void aHostGetsOnlyAMinorityOfFiveReplicas() {
    add(true, 0, 10, 11, 20);
    add(true, 900, 30, 31, 32);

    assertThat(create(5)).hasSize(6).allMatch(s -> s.replicas().containsAll(nodes(10, 11, 20)));
  }

  @Test
  void anOfflineHostCountsUntilItIsRemoved() {
    add(true, 900, 10, 11, 20);
    add(false, 900, 30);
    sets = List.of(set(1, 10, 20, 30));

    assertThat(create(3)).isEmpty();
    assertThat(afterLossOf(30)).containsExactly(RepairForecast.Cause.NO_HOST);

    osds.remove(30);

    assertThat(create(3)).isNotEmpty();
    assertThat(afterLossOf(30)).isEmpty();
  }

  @Test
  void anEmptyDrainingHostCountsUntilItIsRemoved() {
    add(true, 900, 10, 11, 20, 30);
    osds.computeIfPresent(30, (n, s) -> s.draining(true));

    assertThat(rule().overloadedHosts(set(1, 10, 11, 20))).containsExactly("h1");
  }

  @Test
  void aDrainWaitsForADiskOnASeparateHost() {
    add(true, 900, 10, 11, 20, 30);
    osds.computeIfPresent(30, (n, s) -> s.draining(true));
    sets = List.of(set(1, 10, 20, 30));

    assertThat(move(30)).isEmpty();

    add(true, 900, 31);

    assertThat(move(30)).contains(nodes(10, 20, 31));
  }

  @Test
  void aSharedHostIsLeftWithoutRebalancingAndForANearlyFullDisk() {
    add(true, 900, 10, 11, 12, 20);
    add(true, 80, 30);
    sets = List.of(set(1, 10, 11, 20));

    assertThat(move(0).orElseThrow()).contains(node(20), node(30));
  }

  @Test
  void aSetThatSharesAHostTakesFilesOnlyIfTooFewOthersExist() {
    add(true, 900, 10, 11, 20);
    add(true, 0, 30);
    sets = List.of(set(1, 10, 11, 20), set(2, 10, 20, 30));

    assertThat(rule().forNewFiles(sets, 1)).containsExactly(sets.getLast());
    assertThat(rule().forNewFiles(sets, 2)).isEqualTo(sets);
  }

  @Test
  void theOnlyHostOfASiteTakesItsWholeShare() {
    add(true, 900, 10, 11, 20, 21, 30);
    HostRule rule =
        HostRule.of(view(), osd -> true, List.of(nodes(10, 11), nodes(10, 11), nodes(20, 21, 30)));

    assertThat(rule.overloadedHosts(set(1, 10, 11, 20))).isEmpty();
    assertThat(rule.overloadedHosts(set(1, 10, 20, 21))).containsExactly("h2");
  }

  @Test
  void theForecastAddsUpAllSetsOfALostDisk() {
    add(true, 500, 10, 11, 20, 30);
    add(true, 350, 40);
    sets = IntStream.rangeClosed(1, 4).mapToObj(n -> set(n, 10, 20, 30)).toList();

    assertThat(afterLossOf(30)).containsExactly(RepairForecast.Cause.NO_SPACE);
    assertThat(afterLossOf(10)).isEmpty();
  }
}

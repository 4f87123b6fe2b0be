package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.HostRule;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.NodeRegistrationFixtures;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class ReplicaSetPlacementTest {
  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  private static NodeRegistration osd(int n, String host) {
    return NodeRegistrationFixtures.create(
        node(n), List.of(Role.OSD), host + ":" + n, Optional.empty(), 1_000, 500);
  }

  /** One OSD on each host. */
  private static List<NodeRegistration> osds(int count) {
    return IntStream.rangeClosed(1, count).mapToObj(n -> osd(n, "h" + n)).toList();
  }

  private static long sets(List<ReplicaSet> all, int n) {
    return all.stream().filter(s -> s.keepers().wanted().contains(node(n))).count();
  }

  @Test
  void eachOsdIsInAsManySetsAsTheOthers() {
    List<ReplicaSet> all =
        ReplicaSetPlacement.missing(
            SiteRule.NONE, HostRule.NONE, List.of(), any -> true, new Redundancy(3), osds(7), 1);

    assertThat(all).hasSize(7);
    for (int n = 1; n <= 7; n++) {
      assertThat(sets(all, n)).isEqualTo(3);
    }
    assertThat(
            ReplicaSetPlacement.missing(
                SiteRule.NONE, HostRule.NONE, all, any -> true, new Redundancy(3), osds(7), 1))
        .isEmpty();
    assertThat(
            ReplicaSetPlacement.missing(
                SiteRule.NONE, HostRule.NONE, all, any -> true, new Redundancy(2), osds(7), 1))
        .hasSize(7);
  }

  @Test
  void membersAreOnDistinctHostsIfPossible() {
    List<NodeRegistration> osds =
        List.of(osd(1, "a"), osd(2, "a"), osd(3, "b"), osd(4, "b"), osd(5, "c"));

    for (ReplicaSet set :
        ReplicaSetPlacement.missing(
            SiteRule.NONE, HostRule.NONE, List.of(), any -> true, new Redundancy(3), osds, 1)) {
      Set<Object> hosts = new HashSet<>();
      set.keepers().members().forEach(m -> hosts.add((m.uuid().getLeastSignificantBits() + 1) / 2));
      assertThat(hosts).hasSize(3);
    }
    // Two members on one host are better than no set.
    assertThat(
            ReplicaSetPlacement.missing(
                SiteRule.NONE,
                HostRule.NONE,
                List.of(),
                any -> true,
                new Redundancy(3),
                osds.subList(0, 3),
                1))
        .hasSize(3);
  }

  private static List<ReplicaSet> repair(
      List<ReplicaSet> known, List<NodeRegistration> online, Predicate<NodeId> gone) {
    return repair(known, online, online, gone, set -> 0);
  }

  private static List<ReplicaSet> repair(
      List<ReplicaSet> known,
      List<NodeRegistration> online,
      List<NodeRegistration> targets,
      Predicate<NodeId> gone,
      ToLongFunction<ReplicaSet> bytes) {
    return new ReplicaSetRepair(
            SetPlacementRules.DEFAULT,
            OsdLoadTable.bySize(n -> "", known, online, bytes),
            online,
            targets,
            gone)
        .plan(known, ReplicaSet.REPAIRS_PER_OSD, n -> false);
  }

  private static Optional<ReplicaSet> move(
      List<ReplicaSet> known,
      List<NodeRegistration> online,
      Predicate<NodeId> drains,
      boolean balances,
      ToLongFunction<ReplicaSet> bytes) {
    return new ReplicaSetBalancer(
            SetPlacementRules.DEFAULT, OsdLoadTable.bySize(n -> "", known, online, bytes), drains)
        .plan(known, balances).stream().findFirst();
  }

  private static List<NodeId> sourceAndTarget(ReplicaSet set) {
    List<NodeId> members = set.keepers().members();
    return Stream.concat(
            Stream.of(members.getFirst()),
            set.replicas().stream().filter(n -> !members.contains(n)))
        .toList();
  }

  @Test
  void aRepairTakesTheLastFreeBytesAndHalfOfTheRecoveryReserve() {
    List<ReplicaSet> all = List.of(set(1, 1, 2, 3));
    List<NodeRegistration> left = List.of(osd(2, 100), osd(3, 100), osd(4, 100));

    assertThat(repair(all, left, left, node(1)::equals, set -> 110)).hasSize(1);
    assertThat(repair(all, left, left, node(1)::equals, set -> 120)).isEmpty();
  }

  @Test
  void lostOsdIsReplaced() {
    List<ReplicaSet> all =
        ReplicaSetPlacement.missing(
            SiteRule.NONE, HostRule.NONE, List.of(), any -> true, new Redundancy(3), osds(3), 1);
    List<NodeRegistration> online = List.of(osd(2, "h2"), osd(3, "h3"), osd(4, "h4"));

    List<ReplicaSet> healed = repair(all, online, node(1)::equals);

    // The number of concurrent repairs is limited.
    assertThat(healed).hasSize(2);
    assertThat(healed)
        .allSatisfy(
            s ->
                assertThat(s.keepers().wanted())
                    .containsExactlyInAnyOrder(node(2), node(3), node(4)));
    assertThat(repair(healed, online, node(1)::equals)).isEmpty();
    assertThat(repair(all, online.subList(0, 2), node(1)::equals)).isEmpty();
  }

  private static ReplicaSet set(int number, int... members) {
    return new ReplicaSet(
        number,
        PartitionRecord.first(
            IntStream.of(members).mapToObj(ReplicaSetPlacementTest::node).toList()),
        false,
        List.of(),
        0);
  }

  private static List<NodeRegistration> osdsWithout(int count, int... gone) {
    return osds(count).stream()
        .filter(s -> IntStream.of(gone).noneMatch(n -> s.node().equals(node(n))))
        .toList();
  }

  @Test
  void mostDegradedSetIsRepairedFirst() {
    ReplicaSet five = set(1, 1, 3, 4, 5, 6);
    ReplicaSet fiveWithoutTwo = set(2, 1, 2, 3, 4, 5);
    ReplicaSet three = set(3, 2, 4, 5);
    Predicate<NodeId> gone = n -> n.equals(node(1)) || n.equals(node(2));

    assertThat(repair(List.of(five, fiveWithoutTwo, three), osdsWithout(9, 1, 2), gone))
        .extracting(ReplicaSet::number)
        .containsExactly(3, 2, 1);
  }

  /** With many OSDs, each carries little of the repair load. */
  @Test
  void repairConcurrencyGrowsWithOsdCount() {
    List<ReplicaSet> known = IntStream.range(1, 10).mapToObj(i -> set(i, 1, i + 1, i + 2)).toList();

    assertThat(repair(known, osdsWithout(21, 1), node(1)::equals))
        .hasSize(9)
        .extracting(s -> s.replicas().getLast())
        .doesNotHaveDuplicates();
  }

  /** Such sets cannot change until a member returns. */
  @Test
  void setsWithoutQuorumDoNotBlockOthers() {
    List<NodeRegistration> online = osdsWithout(6, 1);
    ReplicaSet two = set(1, 1, 2);
    ReplicaSet other = set(2, 1, 3);
    ReplicaSet three = set(3, 1, 4, 5);
    // An older release may have left sets in this state.
    List<ReplicaSet> stuck =
        List.of(
            two.keptBy(two.keepers().wanting(List.of(node(2), node(3)))),
            other.keptBy(other.keepers().wanting(List.of(node(3), node(4)))));

    List<ReplicaSet> known = Stream.concat(stuck.stream(), Stream.of(three)).toList();
    assertThat(repair(known, online, node(1)::equals))
        .extracting(ReplicaSet::number)
        .containsExactly(3);
    assertThat(repair(List.of(two, other, three), online, node(1)::equals))
        .extracting(ReplicaSet::number)
        .containsExactly(3);
    List<ReplicaSet> whole = Stream.concat(stuck.stream(), Stream.of(set(3, 4, 5, 6))).toList();
    assertThat(move(whole, online, node(4)::equals, false, set -> 0))
        .hasValueSatisfying(s -> assertThat(s.number()).isEqualTo(3));
  }

  private static NodeRegistration osd(int n, long freeBytes) {
    return NodeRegistrationFixtures.create(
        node(n), List.of(Role.OSD), "h" + n + ":" + n, Optional.empty(), 1_000, freeBytes);
  }

  @Test
  void fullOsdIsNotChosenAndDoesNotBlockRepair() {
    List<ReplicaSet> all = List.of(set(1, 1, 2, 3), set(2, 1, 2, 3), set(3, 1, 2, 3));
    List<NodeRegistration> online = List.of(osd(2, 500), osd(3, 500), osd(4, 10L));

    assertThat(repair(all, online, node(1)::equals)).isEmpty();
    // An OSD that is low on space is still used if the set fits.
    List<NodeRegistration> withLittle = List.of(osd(2, 900), osd(3, 900), osd(4, 90L));
    assertThat(repair(all, withLittle, node(1)::equals)).hasSize(2);

    // Two sets chose the OSD before it became full; then another OSD joins.
    List<ReplicaSet> stuck =
        all.stream()
            .map(s -> s.number() == 3 ? s : s.keptBy(s.keepers().wanting(nodes(2, 3, 4))))
            .toList();
    assertThat(stuck)
        .noneMatch(OsdLoadTable.bySize(n -> "", stuck, online, set -> 0)::isBackfilling);
    List<NodeRegistration> more = Stream.concat(online.stream(), Stream.of(osd(5, 900L))).toList();
    assertThat(repair(stuck, more, node(1)::equals))
        .hasSize(ReplicaSet.REPAIRS_PER_OSD)
        .allSatisfy(
            s ->
                assertThat(s.keepers().wanted())
                    .containsExactlyInAnyOrderElementsOf(nodes(2, 3, 5)));
  }

  /** The OSD would become full and block writes to its existing sets. */
  @Test
  void setIsNotPlacedOnOsdWithoutSpace() {
    List<ReplicaSet> all =
        List.of(set(1, 1, 2, 3), set(2, 1, 2, 4), set(3, 1, 3, 4), set(4, 2, 3, 4));
    List<NodeRegistration> online = List.of(osd(1, 120L), osd(2, 120L), osd(3, 120L), osd(4, 120L));
    List<NodeRegistration> left = online.subList(1, 4);
    Predicate<NodeId> one = node(1)::equals;

    assertThat(repair(all, left, left, one, set -> 293)).isEmpty();
    assertThat(move(all, online, one, true, set -> 293)).isEmpty();
    assertThat(repair(all, left, left, one, set -> 60)).hasSize(3);
    assertThat(move(all, online, one, true, set -> 60)).isPresent();

    // Each set would fit alone, but there is only one OSD for both.
    List<ReplicaSet> two = List.of(set(1, 1, 2, 3), set(2, 1, 2, 3));
    assertThat(repair(two, left, left, one, set -> 70)).hasSize(1);
  }

  private static List<NodeId> nodes(int... numbers) {
    return IntStream.of(numbers).mapToObj(ReplicaSetPlacementTest::node).toList();
  }

  @Test
  void drainingBackfillTargetIsReplaced() {
    ReplicaSet moving = set(1, 1, 2, 3);
    moving = moving.keptBy(moving.keepers().wanting(nodes(1, 2, 4)));

    List<ReplicaSet> healed =
        repair(List.of(moving), osds(5), osdsWithout(5, 4), gone -> false, set -> 0);

    assertThat(healed)
        .singleElement()
        .satisfies(s -> assertThat(s.keepers().wanted()).contains(node(5)).doesNotContain(node(4)));
  }

  /** Plans and completes moves until none improves the placement. */
  private static List<ReplicaSet> settle(
      List<ReplicaSet> known, List<NodeRegistration> online, Predicate<NodeId> drains, int atMost) {
    List<ReplicaSet> all = new ArrayList<>(known);
    for (int moves = 0; ; moves++) {
      Optional<ReplicaSet> moved = move(all, online, drains, true, set -> 0);
      if (moved.isEmpty()) {
        return all;
      }
      assertThat(moves).isLessThan(atMost);
      assertThat(moved.get().keepers().isSettled()).isFalse();
      all.removeIf(s -> s.number() == moved.get().number());
      // No second move uses the OSDs of the first.
      List<ReplicaSet> underWay = new ArrayList<>(all);
      underWay.add(moved.get());
      assertThat(
              move(underWay, online, drains, true, set -> 0).stream()
                  .flatMap(s -> sourceAndTarget(s).stream()))
          .doesNotContainAnyElementsOf(sourceAndTarget(moved.get()));
      PartitionRecord k = moved.get().keepers();
      assertThat(k.wanted()).doesNotHaveDuplicates().hasSameSizeAs(k.members());
      all.add(moved.get().keptBy(new PartitionRecord(k.view() + 1, k.wanted(), k.wanted())));
    }
  }

  @Test
  void newOsdsGetTheirShareAndDrainingOsdIsEmptied() {
    List<ReplicaSet> all =
        ReplicaSetPlacement.missing(
            SiteRule.NONE, HostRule.NONE, List.of(), any -> true, new Redundancy(3), osds(6), 1);

    List<ReplicaSet> more = settle(all, osds(8), n -> false, 10);
    for (int n = 1; n <= 8; n++) {
      assertThat(sets(more, n)).isBetween(2L, 3L);
    }

    List<ReplicaSet> drained = settle(more, osds(8), node(2)::equals, 20);
    assertThat(sets(drained, 2)).isZero();
    // Without a replacement, the draining OSD keeps its replicas.
    List<ReplicaSet> three =
        ReplicaSetPlacement.missing(
            SiteRule.NONE, HostRule.NONE, List.of(), any -> true, new Redundancy(3), osds(3), 1);
    assertThat(move(three, osds(3), node(1)::equals, true, set -> 0)).isEmpty();
  }

  @Test
  void setWithOfflineMemberIsNotMoved() {
    List<ReplicaSet> all =
        ReplicaSetPlacement.missing(
            SiteRule.NONE, HostRule.NONE, List.of(), any -> true, new Redundancy(3), osds(3), 1);

    assertThat(move(all, osds(9).subList(1, 9), n -> false, true, set -> 0)).isEmpty();
  }

  /**
   * For any topology, rebalancing terminates and spreads each set over as many hosts as possible.
   */
  @Property(tries = 300)
  void copiesAreSpreadOverZonesAndHosts(
      @ForAll @IntRange(min = 3, max = 9) int osds,
      @ForAll @IntRange(min = 1, max = 4) int hosts,
      @ForAll @IntRange(min = 0, max = 3) int zones,
      @ForAll long seed) {
    Random random = new Random(seed);
    List<NodeRegistration> all = new ArrayList<>();
    for (int n = 1; n <= osds; n++) {
      int host = random.nextInt(hosts);
      String zone = zones == 0 ? "" : "z" + host % zones;
      all.add(
          NodeRegistrationFixtures.create(
              node(n),
              List.of(Role.OSD),
              "h" + host + ":" + n,
              Optional.empty(),
              1_000L * (1 + random.nextInt(3)),
              500,
              Optional.empty(),
              zone,
              Optional.empty()));
    }
    int members = 2 + random.nextInt(2);
    long differentHosts = all.stream().map(NodeRegistration::host).distinct().count();
    // The sets were created when there were fewer OSDs.
    List<ReplicaSet> known =
        ReplicaSetPlacement.missing(
            SiteRule.NONE,
            HostRule.NONE,
            List.of(),
            any -> true,
            new Redundancy(members),
            all.subList(0, members),
            osds);

    for (ReplicaSet s : settle(known, all, n -> false, 200)) {
      long used =
          all.stream()
              .filter(r -> s.keepers().members().contains(r.node()))
              .map(NodeRegistration::host)
              .distinct()
              .count();
      assertThat(used).isEqualTo(Math.min(members, differentHosts));
    }
  }

  @Test
  void aRepairAvoidsTheSourceOfALaterOne() {
    List<ReplicaSet> all = List.of(set(1, 1, 2, 3), set(2, 1, 4, 5), set(3, 2, 3, 5));

    assertThat(repair(all, osdsWithout(5, 1), node(1)::equals))
        .extracting(s -> s.replicas().getLast())
        .containsExactly(node(5), node(3));
  }

  @Test
  void eachOsdBeginsAsTheMasterOfOneSet() {
    for (int count = 3; count <= 7; count++) {
      List<ReplicaSet> all =
          ReplicaSetPlacement.missing(
              SiteRule.NONE,
              HostRule.NONE,
              List.of(),
              any -> true,
              new Redundancy(3),
              osds(count),
              1);

      assertThat(all)
          .extracting(set -> set.keepers().members().getFirst())
          .hasSize(count)
          .doesNotHaveDuplicates();
    }
  }
}

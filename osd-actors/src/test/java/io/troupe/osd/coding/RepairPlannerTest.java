package io.troupe.osd.coding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.osd.store.SimShardClient;
import io.troupe.osd.store.SimShardOsd;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RepairPlannerTest {
  private static final ErasureCode CODE = new ErasureCode(2, 1);

  private final SimShardClient cluster = new SimShardClient(1, 6);
  private final StripeReader reader =
      new StripeReader(
          new StripeIndex(SimObjectStore.emptyRecords()),
          cluster,
          new ShardBufferPool(0),
          new ShardFaults(),
          EnumSet.allOf(CodingSafetyRule.class));

  private RepairPlanner planner() {
    return new RepairPlanner(cluster.hosts(), reader, new ShardSpace(cluster), osd -> false);
  }

  private SimShardOsd osd(int number) {
    return cluster.osds().get(number);
  }

  private Stripe stripeOn(int... osds) {
    return new Stripe(
        1,
        CODE,
        1,
        2,
        Arrays.stream(osds).mapToObj(i -> new Stripe.Shard(osd(i).id, i + 1)).toList(),
        0,
        false);
  }

  private Stream<List<SimShardOsd>> placements(ErasureCode code) {
    return IntStream.range(0, 1_000)
        .mapToObj(
            seed ->
                planner()
                    .place(code, Stripe.BLOCK, Optional.empty(), seed)
                    .orElseThrow()
                    .values()
                    .stream()
                    .map(cluster::osd)
                    .toList());
  }

  @Test
  void spreadsEvenlyOverZones() {
    IntStream.range(0, 6).forEach(i -> osd(i).zone = i < 4 ? "a" : "b");

    assertThat(placements(new ErasureCode(2, 2)))
        .allMatch(osds -> osds.stream().filter(osd -> osd.zone.equals("b")).count() == 2);
  }

  @Test
  void avoidsSharedHostsWhileItCan() {
    IntStream.range(0, 4).forEach(i -> osd(i).host = "large");

    assertThat(placements(CODE)).allMatch(osds -> osds.containsAll(List.of(osd(4), osd(5))));
    assertThat(placements(new ErasureCode(4, 2)))
        .allMatch(osds -> osds.containsAll(cluster.osds()));
  }

  @Test
  void prefersOsdsWithMoreFreeSpace() {
    osd(0).disk().setFreeBytes(1L << 26);
    osd(1).disk().setFreeBytes(Stripe.BLOCK - 1);

    assertThat(placements(CODE).filter(osds -> osds.contains(osd(0))).count()).isBetween(20L, 150L);
    assertThat(placements(CODE)).noneMatch(osds -> osds.contains(osd(1)));
  }

  @Test
  void placesShardsOnlyOnOsdsThatStay() {
    osd(0).state = ShardHost.State.LEAVING;
    osd(1).state = ShardHost.State.AWAY;

    assertThat(planner().place(new ErasureCode(3, 1), Stripe.BLOCK, Optional.empty(), 1))
        .isPresent();
    assertThat(planner().place(new ErasureCode(4, 1), Stripe.BLOCK, Optional.empty(), 1)).isEmpty();
  }

  @Test
  void usesAnOsdThatHasJustFailedOnlyIfItMust() {
    RepairPlanner planner =
        new RepairPlanner(cluster.hosts(), reader, new ShardSpace(cluster), osd(0).id::equals);

    assertThat(
            planner.place(new ErasureCode(4, 1), Stripe.BLOCK, Optional.empty(), 1).orElseThrow())
        .doesNotContainValue(osd(0).id);
    assertThat(planner.place(new ErasureCode(4, 2), Stripe.BLOCK, Optional.empty(), 1)).isPresent();
  }

  @Test
  void waitsForAnOfflineOsdUntilItIsGone() {
    Stripe stripe = stripeOn(0, 1, 2);
    IntStream.range(0, 6).forEach(i -> osd(i).zone = "zone-" + i % 3);

    osd(1).state = ShardHost.State.AWAY;
    assertThat(planner().needsRepair(stripe)).isFalse();
    assertThat(planner().spareShards(stripe)).isZero();

    osd(1).state = ShardHost.State.GONE;
    assertThat(planner().repair(stripe).orElseThrow().targets()).isEqualTo(Map.of(1, osd(4).id));
  }

  @Test
  void givesTheOnlyFreeOsdToALostShardBeforeADrainingOne() {
    osd(0).state = ShardHost.State.LEAVING;
    IntStream.of(2, 4, 5).forEach(i -> osd(i).state = ShardHost.State.REMOVED);

    assertThat(planner().repair(stripeOn(0, 1, 2)).orElseThrow().targets())
        .isEqualTo(Map.of(2, osd(3).id));
  }

  @Test
  void movesAShardOutOfASharedZoneOnlyIfThatHelps() {
    IntStream.range(0, 6).forEach(i -> osd(i).zone = i < 5 ? "a" : "b");

    assertThat(planner().spread(stripeOn(0, 1, 2)).orElseThrow().targets().values())
        .containsExactly(osd(5).id);
    assertThat(planner().spread(stripeOn(0, 1, 5))).isEmpty();
  }

  /** OSDs 0 to 3 share a domain, and OSDs 4 and 5 have one each. */
  private void useDomains(String kind) {
    for (int i = 0; i < 6; i++) {
      int domain = Math.max(0, i - 3);
      switch (kind) {
        case "host" -> osd(i).host = kind + domain;
        case "zone" -> osd(i).zone = kind + domain;
        default -> {
          osd(i).siteName = kind + domain;
          osd(i).site = new ShardHost.Site(domain, 1);
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"host", "zone", "site"})
  void keepsTheCopiesWhileANeededDomainIsFullOrOffline(String kind) {
    useDomains(kind);
    assertThat(planner().place(CODE, Stripe.BLOCK, Optional.empty(), 1)).isPresent();

    osd(5).disk().setFreeBytes(0);
    assertThat(planner().place(CODE, Stripe.BLOCK, Optional.empty(), 1)).isEmpty();
    assertThat(planner().isMisplaced(stripeOn(0, 1, 4))).isTrue();
    assertThat(planner().place(CODE, Stripe.BLOCK, Optional.of(stripeOn(0, 1, 4)), 1))
        .as("no worse than before")
        .isPresent();

    osd(5).state = ShardHost.State.GONE;
    assertThat(planner().place(CODE, Stripe.BLOCK, Optional.empty(), 1)).isEmpty();

    osd(5).state = ShardHost.State.REMOVED;
    assertThat(planner().place(CODE, Stripe.BLOCK, Optional.empty(), 1)).isPresent();
  }

  @Test
  void fillsAnOsdOnlyIfAStripeIsUnsafeWithoutIt() {
    useDomains("host");
    osd(2).host = osd(4).host;
    osd(5).recoveryReserveBytes = Stripe.ROW;
    osd(5).disk().setFreeBytes(Stripe.ROW);
    ErasureCode wide = new ErasureCode(2, 2);
    Stripe safe =
        new Stripe(
            1,
            wide,
            1,
            2,
            IntStream.of(0, 1, 2, 4).mapToObj(i -> new Stripe.Shard(osd(i).id, i + 1)).toList(),
            0,
            false);

    assertThat(placements(wide)).noneMatch(osds -> osds.contains(osd(5)));
    assertThat(planner().spread(safe)).isEmpty();
    assertThat(placements(CODE)).allMatch(osds -> osds.contains(osd(5)));
    assertThat(planner().spread(stripeOn(0, 1, 4)).orElseThrow().targets())
        .containsValue(osd(5).id);

    osd(0).state = ShardHost.State.GONE;
    assertThat(planner().repair(safe).orElseThrow().targets()).containsValue(osd(3).id);
  }

  @Test
  void onlyALostShardMovesToAnUnsafeHost() {
    useDomains("host");
    osd(3).host = osd(5).host;
    osd(3).disk().setFreeBytes(0);

    osd(5).state = ShardHost.State.LEAVING;
    assertThat(planner().repair(stripeOn(0, 4, 5))).isEmpty();

    osd(5).state = ShardHost.State.GONE;
    assertThat(planner().repair(stripeOn(0, 4, 5))).isPresent();
  }

  @Test
  void waitsForAnOfflineSiteUntilItIsDecommissioned() {
    useDomains("site");
    osd(1).state = ShardHost.State.GONE;
    osd(5).state = ShardHost.State.GONE;

    assertThat(planner().needsRepair(stripeOn(0, 4, 5))).isFalse();
    assertThat(planner().awaitedSite(stripeOn(0, 4, 5))).contains("site2");
    assertThat(planner().repair(stripeOn(1, 4, 5)).orElseThrow().targets()).containsOnlyKeys(0);

    osd(5).state = ShardHost.State.REMOVED;
    assertThat(planner().needsRepair(stripeOn(0, 4, 5))).isTrue();
  }

  @Test
  void aWellPlacedStripeDoesNotHideAnother() {
    List.of("host", "zone", "site").forEach(this::useDomains);
    StripeTotals totals = new StripeTotals(CODE, planner());

    totals.add(stripeOn(0, 1, 4), 1);
    totals.add(stripeOn(0, 4, 5), 1);

    StripeHealth health = totals.toHealth(List.of());
    assertThat(List.of(health.mostOnHost(), health.mostInZone(), health.mostInSite("site0")))
        .containsOnly(2);
    assertThat(health.mostInSite("site1")).isEqualTo(1);
  }

  @Test
  void balancingKeepsHostsApartAndLeavesDegradedStripesAlone() {
    List<DiskBalance.Disk> disks =
        IntStream.range(0, 4)
            .mapToObj(
                i -> new DiskBalance.Disk(osd(i).id, 100 << 20, (i == 3 ? 100 : 20 + i) << 20))
            .toList();
    Supplier<Optional<Map<Integer, NodeId>>> move =
        () ->
            planner()
                .balance(stripeOn(0, 1, 2), DiskBalance.forShards(disks, 1, 1), osd -> true)
                .map(RepairPlanner.Repair::targets);
    assertThat(move.get()).hasValue(Map.of(0, osd(3).id));

    osd(3).host = osd(2).host;
    assertThat(move.get()).hasValue(Map.of(2, osd(3).id));

    osd(1).state = ShardHost.State.AWAY;
    assertThat(move.get()).isEmpty();
  }

  @Test
  void nearlyAllDisksOfALargeClusterShareARebuild() {
    IntStream.range(6, 60).forEach(i -> cluster.addOsd());
    IntStream.range(0, 60).forEach(i -> osd(i).host = "host-" + i / 4);
    ErasureCode code = new ErasureCode(4, 2);
    List<List<SimShardOsd>> affected =
        placements(code).filter(osds -> osds.contains(osd(0))).toList();
    osd(0).state = ShardHost.State.GONE;

    Set<NodeId> targets = new HashSet<>();
    for (int i = 1; i <= affected.size(); i++) {
      int file = i;
      List<Stripe.Shard> shards =
          affected.get(i - 1).stream().map(osd -> new Stripe.Shard(osd.id, file)).toList();
      targets.addAll(
          planner()
              .repair(new Stripe(i, code, 1, 4, shards, 0, false))
              .orElseThrow()
              .targets()
              .values());
    }

    assertThat(affected.stream().flatMap(List::stream).distinct()).hasSizeGreaterThan(54);
    assertThat(targets).hasSizeGreaterThan(40);
  }
}

package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.NodeRegistrationFixtures;
import io.troupe.sharding.StreamEndpoints;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the number of replica sets as OSDs join and leave. */
final class ReplicaSetGrowthTest {
  private static final DirServiceSettings LIMITS =
      new DirServiceSettings(
          Duration.ofSeconds(5), Duration.ofDays(30), 99, Duration.ZERO, Duration.ofMinutes(10));
  private static final long STEADY = ReplicaSetMaintainer.MIN_STABLE_UPTIME.toSeconds();

  private Instant now = Instant.EPOCH;
  private DirServiceStateMachine core = new DirServiceStateMachine(LIMITS, now);
  private ClusterCatalogState state = ClusterCatalogState.EMPTY;

  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  /** Keeps the given number of OSDs online for the given time. */
  private void run(int osds, long seconds) {
    for (long s = 0; s < seconds; s++) {
      now = now.plusSeconds(1);
      for (int n = 1; n <= osds; n++) {
        Optional<Build> build = Optional.of(new Build("v", ProtocolVersions.NEWEST, Instant.EPOCH));
        NodeRegistration osd =
            NodeRegistrationFixtures.create(
                node(n),
                List.of(Role.OSD),
                "h" + n + ":1",
                StreamEndpoints.LISTENING,
                1_000,
                900,
                build);
        core.services.heartbeat(state, osd, now).orThrow().ifPresent(next -> state = next);
      }
      core.maintenance.round(state, set -> 0, now).addSets().ifPresent(next -> state = next);
    }
  }

  private void createSetsOnThreeOsds(int... copies) {
    run(3, 2 * STEADY);
    for (int replicas : copies) {
      state = core.sets.withSets(state, "", replicas, 1, now).orThrow();
    }
  }

  private long setsOf(int osd) {
    return core.view(state, now).sets().stream()
        .filter(s -> s.replicas().contains(node(osd)))
        .count();
  }

  @Test
  void createsOneSetPerOsdForEachReplicaCount() {
    createSetsOnThreeOsds(2, 3);

    run(10, 3 * STEADY);

    assertThat(state.sets()).extracting(ReplicaSet::number).hasSize(20).doesNotHaveDuplicates();
    assertThat(state.sets()).filteredOn(s -> s.replicas().size() == 3).hasSize(10);
    for (int osd = 1; osd <= 10; osd++) {
      assertThat(setsOf(osd)).isEqualTo(5);
    }
  }

  @Test
  void createsNoSetsWithoutReplication() {
    run(10, 3 * STEADY);

    assertThat(state.sets()).isEmpty();
  }

  @Test
  void anOsdWhoseStorageFailsIsReplacedThoughItIsOnline() {
    createSetsOnThreeOsds(3);
    run(4, 2);
    NodeRegistration failing =
        new NodeRegistration(
            node(1),
            List.of(Role.OSD),
            "h1:1",
            StreamEndpoints.LISTENING,
            1_000,
            900,
            Optional.of(new Build("v", ProtocolVersions.NEWEST, Instant.EPOCH)),
            "",
            Optional.empty(),
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            0,
            0,
            Optional.of("its data disk fails"),
            List.of());

    state = core.services.heartbeat(state, failing, now).orThrow().orElseThrow();

    assertThat(core.maintenance.round(state, set -> 1, now).repairSets().orElseThrow().sets())
        .filteredOn(set -> !set.keepers().isSettled())
        .singleElement()
        .satisfies(
            set ->
                assertThat(set.keepers().wanted())
                    .containsExactlyInAnyOrder(node(2), node(3), node(4)));
  }

  @Test
  void createsNoSetForBrieflyOnlineOsd() {
    createSetsOnThreeOsds(3);

    for (int visit = 0; visit < 10; visit++) {
      run(4, STEADY - 10);
      run(3, 10);
    }

    assertThat(state.sets()).hasSize(3);
  }

  @Test
  void createsNoSetForReplacementOfDrainingOsd() {
    createSetsOnThreeOsds(3);
    state = core.drains.drain(state, node(1), true, now).orThrow().orElseThrow();
    PartitionRecord drained = PartitionRecord.first(List.of(node(2), node(3), node(4)));
    state = state.with(state.sets().stream().map(s -> s.keptBy(drained)).toList());

    run(4, 2 * STEADY);
    assertThat(state.sets()).hasSize(3);

    run(5, 2 * STEADY);
    assertThat(state.sets()).hasSize(4);
    assertThat(setsOf(1)).isZero();
  }

  @Test
  void osdsThatStartOneAfterTheOtherAreWaitedFor() {
    createSetsOnThreeOsds(3);

    for (int osds = 4; osds <= 6; osds++) {
      run(osds, STEADY - 10);
    }
    assertThat(state.sets()).hasSize(3);
    run(6, 20);

    assertThat(List.of(setsOf(1), setsOf(4), setsOf(5), setsOf(6))).containsOnly(3L);
  }

  @Test
  void flappingOsdDoesNotBlockGrowth() {
    createSetsOnThreeOsds(3);

    for (long s = 0; s <= ReplicaSetMaintainer.MAX_GROWTH_DELAY.toSeconds(); s += 6) {
      run(5, 1);
      // too short for the fifth OSD to be seen offline, but long enough to reset its uptime
      run(4, 5);
    }

    assertThat(state.sets()).hasSize(4);
    assertThat(setsOf(5)).isZero();
  }

  @Test
  void newDirMasterWaitsFullStablePeriod() {
    createSetsOnThreeOsds(3);
    run(4, STEADY - 1);

    core = new DirServiceStateMachine(LIMITS, now, core.view(state, now));
    run(4, STEADY);
    assertThat(state.sets()).hasSize(3);

    run(4, 1);
    assertThat(state.sets()).hasSize(4);
  }

  @Test
  void newSetIsInitializedOnceMasterOpensIt() {
    createSetsOnThreeOsds(3);
    run(4, 2 * STEADY);
    assertThat(state.sets())
        .extracting(ReplicaSet::begins)
        .containsExactly(false, false, false, true);

    assertThat(CatalogMembershipUpdates.reported(state, report(0))).isEmpty();
    state = CatalogMembershipUpdates.reported(state, report(100)).orElseThrow();

    assertThat(core.view(state, now).sets()).hasSize(4).noneMatch(ReplicaSet::begins);
    assertThat(CatalogMembershipUpdates.reported(state, report(100))).isEmpty();
  }

  private List<PartitionStatus> report(int percent) {
    ReplicaSet set = state.sets().getLast();
    List<MemberStatus> members =
        set.keepers().members().stream().map(n -> new MemberStatus(n, true, percent)).toList();
    return List.of(new PartitionStatus(ReplicaSet.log(set.number()), node(4), 1, 1, members));
  }

  @Test
  void moreCopiesThanOsdsAreRefusedWithBothNumbers() {
    run(3, 1);
    run(2, 10);

    assertThat(core.sets.planSets(state, "", 4, 1, now))
        .isEqualTo(
            Result.failed(
                Errno.EINVAL, "4 replicas need as many OSDs, but only 2 of 3 are online"));
    assertThat(core.sets.planSets(state, "", 3, 1, now))
        .isEqualTo(
            Result.failed(
                Errno.EAGAIN, "3 replicas need as many OSDs, but only 2 of 3 are online"));
  }
}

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
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests rebalancing together with set growth: three new OSDs join three that are 85 % full. */
final class ReplicaSetRebalancingTest {
  private static final long CAPACITY_BYTES = 6_000;
  private static final long SET_BYTES = 1_700;
  private static final int MOVE_SECONDS = 100;

  private Instant now = Instant.EPOCH;
  private DirServiceStateMachine core = core(Duration.ofMinutes(1));
  private ClusterCatalogState state = ClusterCatalogState.EMPTY;
  private int movingSeconds;
  private int moves;

  private static DirServiceStateMachine core(Duration balanceInterval) {
    return new DirServiceStateMachine(
        new DirServiceSettings(
            Duration.ofSeconds(5),
            Duration.ofDays(30),
            99,
            balanceInterval,
            Duration.ofMinutes(10)),
        Instant.EPOCH);
  }

  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  private static long bytes(ReplicaSet set) {
    return set.number() <= 3 ? SET_BYTES : 0;
  }

  private long usedBytes(int osd) {
    return state.sets().stream()
        .filter(s -> s.keepers().members().contains(node(osd)))
        .mapToLong(ReplicaSetRebalancingTest::bytes)
        .sum();
  }

  private void heartbeat(int n) {
    NodeRegistration osd =
        NodeRegistrationFixtures.create(
            node(n),
            List.of(Role.OSD),
            "h" + n + ":1",
            StreamEndpoints.LISTENING,
            CAPACITY_BYTES,
            CAPACITY_BYTES - usedBytes(n),
            Optional.of(new Build("v", ProtocolVersions.NEWEST, Instant.EPOCH)));
    core.services.heartbeat(state, osd, now).orThrow().ifPresent(next -> state = next);
  }

  /** Keeps a range of OSDs online for the given time. */
  private void run(int first, int last, int seconds) {
    for (int s = 0; s < seconds; s++) {
      now = now.plusSeconds(1);
      IntStream.rangeClosed(first, last).forEach(this::heartbeat);
      core.maintenance
          .round(state, ReplicaSetRebalancingTest::bytes, now)
          .repairSets()
          .or(() -> core.maintenance.round(state, ReplicaSetRebalancingTest::bytes, now).addSets())
          .ifPresent(next -> state = next);
      state.sets().stream().filter(x -> !x.keepers().isSettled()).findFirst().ifPresent(this::copy);
    }
  }

  private void copy(ReplicaSet set) {
    if (++movingSeconds == MOVE_SECONDS) {
      movingSeconds = 0;
      moves++;
      state = state.with(List.of(set.keptBy(PartitionRecord.first(set.keepers().wanted()))));
    }
  }

  private void fillThreeOsds() {
    run(1, 3, 1);
    state = core.sets.withSets(state, "", 3, 1, now).orThrow();
  }

  private void assertBalancedWithMinimalMoves() {
    assertThat(IntStream.rangeClosed(1, 6).mapToObj(this::usedBytes))
        .containsOnly(SET_BYTES, 2 * SET_BYTES);
    assertThat(state.sets()).hasSize(6).allMatch(s -> s.keepers().isSettled());
    assertThat(moves).isEqualTo(3);
  }

  @Test
  void dataIsRebalancedBeforeSetsAreAdded() {
    fillThreeOsds();

    run(1, 6, 10 * MOVE_SECONDS);

    assertBalancedWithMinimalMoves();
  }

  @Test
  void anOldOsdThatRestartsMeanwhileIsWaitedFor() {
    fillThreeOsds();
    run(1, 3, 10);
    run(2, 3, 10);

    run(2, 6, 2 * MOVE_SECONDS);
    run(1, 6, 10 * MOVE_SECONDS);

    assertBalancedWithMinimalMoves();
  }

  @Test
  void offlineOsdIsReplacedBeforeSetsAreAdded() {
    fillThreeOsds();

    run(2, 6, 20 * MOVE_SECONDS);

    assertThat(usedBytes(1)).isZero();
    assertThat(state.sets()).hasSize(5).allMatch(s -> s.keepers().isSettled());
  }

  @Test
  void withoutBalancingSetsAreAddedAfterAMinute() {
    core = core(Duration.ZERO);
    fillThreeOsds();

    run(1, 6, (int) ReplicaSetMaintainer.MIN_STABLE_UPTIME.toSeconds() + 1);

    assertThat(state.sets()).hasSize(6).allMatch(s -> s.keepers().isSettled());
    assertThat(usedBytes(1)).isEqualTo(3 * SET_BYTES);
  }
}

package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.NodeRegistrationFixtures;
import io.troupe.sharding.StreamEndpoints;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the sets that the DIR adds as the present ones fill up. */
final class BoundedReplicaSetsTest {
  private static final long TIB = 1L << 40;
  private final Instant now = Instant.EPOCH;
  private final DirServiceStateMachine core =
      new DirServiceStateMachine(
          new DirServiceSettings(
              Duration.ofSeconds(5),
              Duration.ofDays(30),
              99,
              Duration.ZERO,
              Duration.ofMinutes(10)),
          now);
  private final Map<Integer, Long> bytes = new HashMap<>();
  private ClusterCatalogState state = ClusterCatalogState.EMPTY;
  private int protocol = ProtocolVersions.NEWEST;

  private void heartbeat(int n, String host, long capacityBytes, long freeBytes) {
    NodeRegistration osd =
        NodeRegistrationFixtures.create(
            new NodeId(new UUID(0, n)),
            List.of(Role.OSD),
            host + ":" + n,
            StreamEndpoints.LISTENING,
            capacityBytes,
            freeBytes,
            Optional.of(new Build("v", protocol, Instant.EPOCH)));
    core.services.heartbeat(state, osd, now).orThrow().ifPresent(next -> state = next);
  }

  private void createSets(int redundancy, long setBytes) {
    state = core.sets.withSets(state, "", redundancy, 1, now).orThrow();
    state.sets().forEach(set -> bytes.put(set.number(), setBytes));
  }

  private void startSixOsds(long capacityBytes) {
    IntStream.rangeClosed(1, 6)
        .forEach(n -> heartbeat(n, "h" + n, capacityBytes, capacityBytes / 4 * 3));
  }

  private ReplicaSetPlan plan() {
    return core.maintenance.round(state, set -> bytes.getOrDefault(set.number(), 1L), now).plan();
  }

  private List<ReplicaSet> addedSets() {
    for (int round = 0; round < 5; round++) {
      state = plan().applyTo(state).orElse(state);
    }
    return state.sets().stream().filter(ReplicaSet::begins).toList();
  }

  @Test
  void anEmptyClusterKeepsOneSetPerOsd() {
    startSixOsds(300 << 20);
    createSets(3, 1);

    assertThat(addedSets()).isEmpty();
  }

  @Test
  void aSetGetsOneSuccessorWithAWitnessBeforeItIsFull() {
    startSixOsds(TIB);
    createSets(2, TIB / 40);

    assertThat(addedSets()).hasSize(6).allMatch(set -> set.witness().isPresent());
    assertThat(state.sets())
        .filteredOn(set -> !set.begins())
        .allMatch(set -> set.recordedBytes() == TIB / 40);
  }

  @Test
  void aCodedSetWithABacklogGetsASuccessorWithItsCode() {
    Redundancy code = Redundancy.of(new ErasureCode(4, 1));
    startSixOsds(TIB);
    createSets(code.number(), TIB / 32);

    assertThat(addedSets()).hasSize(6).allMatch(set -> set.redundancy().equals(code));
  }

  @Test
  void smallDisksGetSetsFurtherAhead() {
    startSixOsds(320 << 20);
    createSets(3, 10 << 20);

    assertThat(addedSets()).hasSizeBetween(18, 19);
  }

  @Test
  void nothingChangesUntilAllNodesAreUpgraded() {
    protocol = ProtocolVersions.RELEASE_0_3;
    startSixOsds(TIB);
    createSets(3, TIB / 16);

    assertThat(plan().applyTo(state)).isEmpty();
    protocol = ProtocolVersions.NEWEST;
    startSixOsds(TIB);
    assertThat(addedSets()).hasSize(6);
  }

  @Test
  void aFullHostDoesNotPutAllCopiesOnTheOther() {
    IntStream.rangeClosed(1, 4).forEach(n -> heartbeat(n, n == 4 ? "b" : "a", TIB, TIB));
    createSets(3, TIB / 32);
    heartbeat(4, "b", TIB, 0);

    assertThat(addedSets()).isEmpty();
  }

  @Test
  void aLatePlanUndoesNoChangeAndReusesNoNumber() {
    startSixOsds(TIB);
    createSets(3, TIB / 32);
    ReplicaSetPlan plan = plan();
    ReplicaSet first = state.sets().getFirst();
    ReplicaSet changed = first.keptBy(new PartitionRecord(2, first.replicas(), first.replicas()));

    assertThat(plan.applyTo(state.with(List.of(changed))).orElseThrow().sets())
        .hasSize(12)
        .contains(changed);
    createSets(2, 1);
    assertThat(plan.applyTo(state)).isEmpty();
  }
}

package io.troupe.actors.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class UsableSpaceTest {
  private static final Redundancy CODE = Redundancy.of(new ErasureCode(2, 1));
  private static final Redundancy COPIES = new Redundancy(3);

  private final List<RegisteredNode> osds = new ArrayList<>();
  private final List<ReplicaSet> sets = new ArrayList<>();

  private static List<NodeId> nodes(int... numbers) {
    return IntStream.of(numbers).mapToObj(n -> new NodeId(new UUID(0, n))).toList();
  }

  /** Adds a host. OSDs are numbered from 0. */
  private void host(long... freeBytes) {
    String address = "h" + osds.size() + ":1";
    for (long free : freeBytes) {
      osds.add(
          new RegisteredNode(
              NodeRegistrationFixtures.create(
                  nodes(osds.size()).getFirst(),
                  List.of(Role.OSD),
                  address,
                  Optional.empty(),
                  1_000,
                  free),
              true,
              0,
              0,
              false,
              false,
              0,
              false));
    }
  }

  private void set(Redundancy redundancy, int... members) {
    sets.add(
        new ReplicaSet(
            ReplicaSet.nextNumber(sets, redundancy.code()).orElseThrow(),
            PartitionRecord.first(nodes(members)),
            false,
            List.of(),
            0));
  }

  private UsableSpace space(Redundancy redundancy, PlacementScope scope, int width) {
    return new UsableSpace(
        new ClusterView(ViewVersion.NONE, osds, List.of(), Optional.empty(), 0, sets),
        scope,
        redundancy,
        width);
  }

  private long codedOnOneHost(long... freeBytes) {
    osds.clear();
    sets.clear();
    host(freeBytes);
    set(CODE, 0, 1, 2);
    return space(CODE, PlacementScope.ALL, 1).freeBytes();
  }

  @Test
  void subtractsParity() {
    assertThat(codedOnOneHost(90, 90, 90, 90)).isEqualTo(240);
  }

  @Test
  void isExactForEqualDisks() {
    for (long size = 270_553_174_016L; size < 270_553_174_019L; size++) {
      assertThat(codedOnOneHost(size, size, size, size, size)).isEqualTo(5 * size / 3 * 2);
    }
  }

  @Test
  void leavesOutWhatALargeOsdCannotPairWithOthers() {
    assertThat(codedOnOneHost(10, 1000, 50)).isEqualTo(20);
    assertThat(codedOnOneHost(10, 1000, 10, 10, 10)).isEqualTo(40);
    assertThat(codedOnOneHost(0, 1000, 1000)).isZero();
  }

  @Test
  void countsTheOnlineCopiesWhileThereAreTooFewOsds() {
    assertThat(codedOnOneHost(90, 90)).isEqualTo(90);
  }

  @Test
  void theSmallestOfThreeHostsLimitsCopiesAndCodes() {
    host(100);
    host(900);
    host(900, 900);
    for (Redundancy redundancy : List.of(COPIES, CODE)) {
      set(redundancy, 0, 1, 2);
      set(redundancy, 0, 1, 3);
      set(redundancy, 1, 2, 3);
    }
    UsableSpace copies = space(COPIES, PlacementScope.ALL, 1);

    assertThat(copies.freeBytes()).isEqualTo(100);
    assertThat(copies.totalBytes()).isEqualTo(1_000);
    assertThat(copies.hostsToExtend(s -> s.freeBytes() <= 100)).containsExactly("h0");
    assertThat(space(CODE, PlacementScope.ALL, 1).freeBytes()).isEqualTo(200);
  }

  @Test
  void theSmallestSiteLimitsAVolume() {
    host(100, 900, 900, 900);
    set(CODE, 0, 1, 2);
    set(COPIES, 0, 1, 2);
    set(COPIES, 1, 2, 3);
    PlacementScope scope =
        new PlacementScope(List.of(), List.of(2), List.of(nodes(0), nodes(1), nodes(2, 3)));

    assertThat(space(CODE, scope, 1).freeBytes()).isEqualTo(200);
    assertThat(space(COPIES, scope, 1).freeBytes()).isEqualTo(100);
    assertThat(space(new Redundancy(1), scope, 1).freeBytes()).isEqualTo(100);
  }

  @Test
  void aStripedFileNeedsSpaceOnSeveralOsds() {
    host(100, 900);

    assertThat(space(new Redundancy(1), PlacementScope.ALL, 1).freeBytes()).isEqualTo(1_000);
    assertThat(space(new Redundancy(1), PlacementScope.ALL, 2).freeBytes()).isEqualTo(200);
  }

  @Test
  void countsAllCopiesWhileNoSetServes() {
    host(90, 90);

    assertThat(space(CODE, PlacementScope.ALL, 1).freeBytes()).isEqualTo(60);
  }
}

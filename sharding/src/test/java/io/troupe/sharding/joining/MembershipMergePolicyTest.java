package io.troupe.sharding.joining;

import static io.troupe.sharding.joining.MembershipMergePolicy.givesWay;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class MembershipMergePolicyTest {
  /** Describes the first of these members of a DIR of five. */
  private static PeerProbeResult.Node side(char cluster, int... numbers) {
    var members =
        IntStream.of(numbers)
            .mapToObj(n -> new PeerProbeResult.Resident(new NodeId(new UUID(0, n)), "h" + n + ":1"))
            .toList();
    var ids = members.stream().map(PeerProbeResult.Resident::node).toList();
    return new PeerProbeResult.Node(
        ids.getFirst(),
        numbers[0],
        ClusterJoinPhase.JOINS,
        Optional.of(new UUID(0, cluster)),
        members,
        0,
        "",
        List.of(),
        numbers.length < 3,
        ids);
  }

  @Test
  void theSideOfTheLowestAddressStays() {
    assertThat(givesWay(side('a', 3, 2), side('a', 1, 4))).isTrue();
    assertThat(givesWay(side('a', 4, 1), side('a', 2, 3))).isFalse();
  }

  @Test
  void aMajorityStays() {
    assertThat(givesWay(side('a', 2, 3, 4), side('a', 1))).isFalse();
  }

  @Test
  void anotherClusterCausesNoRestart() {
    assertThat(givesWay(side('a', 3, 2), side('b', 1, 4))).isFalse();
  }

  @Test
  void aNodeThatHasJustJoinedCausesNoRestart() {
    assertThat(givesWay(side('a', 3, 2), side('a', 1, 2))).isFalse();
  }
}

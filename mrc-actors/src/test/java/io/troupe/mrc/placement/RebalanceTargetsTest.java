package io.troupe.mrc.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.sharding.PlacementEvaluator;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RebalanceTargetsTest {
  private static final long DISK = 32L << 30;
  private static final long BOUND = ReplicaSetBound.ofDisk(DISK);
  private static final int ON_FIRST_HOST = 5;
  private static final int OFFLINE = 6;
  private static final int NEARLY_FULL = 7;
  private static final int IN_MAINTENANCE = 8;

  private static NodeId node(int n) {
    return new NodeId(new UUID(1, n));
  }

  private static RegisteredNode osd(int n) {
    return new RegisteredNode(
        new NodeRegistration(
            node(n),
            List.of(Role.OSD),
            "h" + (n == ON_FIRST_HOST ? 1 : n) + ":" + n,
            Optional.empty(),
            DISK,
            n == NEARLY_FULL ? BOUND : DISK / 2,
            Optional.empty(),
            "",
            Optional.empty(),
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            List.of()),
        n != OFFLINE,
        0,
        0,
        false,
        false,
        n == IN_MAINTENANCE ? 1 : 0,
        false);
  }

  private static ReplicaSet set(int number, long bytes, int... osds) {
    return new ReplicaSet(
        number,
        PartitionRecord.first(Arrays.stream(osds).mapToObj(RebalanceTargetsTest::node).toList()),
        false,
        List.of(),
        bytes);
  }

  @Test
  void onlyAHealthySetWithRoomAndAsManyCopiesIsATarget() {
    ReplicaSet source = set(1, 5 * BOUND, 1, 2, OFFLINE);
    ClusterView view =
        new ClusterView(
            new ViewVersion(1, 1),
            IntStream.rangeClosed(1, 8).mapToObj(RebalanceTargetsTest::osd).toList(),
            List.of(),
            Optional.empty(),
            ProtocolVersions.NEWEST,
            List.of(
                source,
                set(2, 0, 2, 3, 4),
                set(3, BOUND, 2, 3, 4),
                set(4, 0, 2, 3),
                set(5, 0, 1, 2, ON_FIRST_HOST),
                set(6, 0, 1, 2, OFFLINE),
                set(7, 0, 1, 2, NEARLY_FULL),
                set(8, 0, 1, 2, IN_MAINTENANCE)));
    PlacementCandidates candidates =
        new PlacementCandidates(
            view,
            ClusterPolicies.NONE,
            new VolumeId(new UUID(2, 2)),
            "",
            new PlacementEvaluator(PolicyRegistry.withBuiltIn(List.of()), () -> 0)
                .weights(view, ClusterPolicies.NONE, ""));

    assertThat(RebalanceTargets.sets(candidates, source, 1))
        .extracting(PlacementCandidates.Candidate::osd)
        .containsExactly(OsdId.ofSet(2));
    assertThat(RebalanceTargets.sets(candidates, source, 2 * BOUND)).hasSize(1);
    assertThat(RebalanceTargets.sets(candidates, source.withRecordedBytes(2 * BOUND), BOUND + 1))
        .isEmpty();
  }
}

package io.troupe.node.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import io.troupe.node.NodeRegistrationFixtures;
import io.troupe.node.RegisteredNodeFixtures;
import io.troupe.node.ReplicaSetFixtures;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class DataSafetyTest {
  private static final PartitionRecord THREE = PartitionRecord.first(List.of(id(1), id(2), id(3)));

  private static NodeId id(int n) {
    return new NodeId(new UUID(0, n));
  }

  private static RegisteredNode node(int n, String host, boolean isOnline) {
    return RegisteredNodeFixtures.create(
        NodeRegistrationFixtures.create(
            id(n), List.of(Role.DIR, Role.OSD), host + ":" + n, Optional.empty(), 1_000, 900),
        isOnline,
        0);
  }

  /**
   * Returns the safety of a DIR and a replica set, whose master reports these percentages, if any.
   */
  private static DataSafety safety(RegisteredNode second, RegisteredNode third, int... percents) {
    ClusterView view =
        new ClusterView(
            ViewVersion.NONE,
            List.of(node(1, "a", true), second, third),
            List.of(),
            Optional.of(THREE),
            0,
            List.of(ReplicaSetFixtures.create(1, THREE)));
    List<MemberStatus> members =
        IntStream.range(0, percents.length)
            .mapToObj(i -> new MemberStatus(id(i + 1), true, percents[i]))
            .toList();
    return new DataSafety(
        view,
        members.isEmpty()
            ? List.of()
            : List.of(new PartitionStatus(ReplicaSet.log(1), id(1), 1, 1, members)),
        CodedSetsReport.EMPTY);
  }

  @Test
  void saysWhetherAMachineMayFail() {
    assertThat(safety(node(2, "b", true), node(3, "c", true), 100, 100, 100).line())
        .isEqualTo(
            "Your data is safe. The cluster would survive the failure of any one node, or of a whole machine.");
    assertThat(safety(node(2, "b", true), node(3, "b", true), 100, 100, 100).line())
        .contains("is not protected", "but not of a whole machine");
  }

  @Test
  void aReplicaThatIsStillFillingDoesNotCount() {
    DataSafety safety = safety(node(2, "b", true), node(3, "c", true), 100, 40, 90);

    assertThat(safety.level()).isEqualTo(DataSafety.Level.DEGRADED);
    assertThat(safety.survival())
        .isEqualTo("The next failure of a node could make file data unavailable.");
  }

  @Test
  void offersToRemoveANodeOnlyIfTheOthersAreKnownToHaveItsData() {
    DataSafety degraded = safety(node(2, "b", true), node(3, "c", false), 100, 100, 100);
    DataSafety silent = safety(node(2, "b", true), node(3, "c", false));
    DataSafety unavailable = safety(node(2, "b", false), node(3, "c", false));

    assertThat(degraded.actions())
        .singleElement()
        .matches(a -> a.command().contains(id(3).toString()));
    assertThat(silent.level()).isEqualTo(DataSafety.Level.UNKNOWN);
    assertThat(silent.actions())
        .containsExactly(new DataSafety.Action("Start node c:3 again.", ""));
    assertThat(unavailable.level()).isEqualTo(DataSafety.Level.UNAVAILABLE);
    assertThat(unavailable.actions())
        .extracting(DataSafety.Action::command)
        .containsOnly("", "troupe recover --help");
  }

  @Test
  void aFailedDiskIsNoCopy() {
    RegisteredNode faulty =
        RegisteredNodeFixtures.create(
            new NodeRegistration(
                id(3),
                List.of(Role.DIR, Role.OSD),
                "c:3",
                Optional.empty(),
                1_000,
                900,
                Optional.empty(),
                "",
                Optional.empty(),
                Optional.empty(),
                0,
                0,
                Optional.empty(),
                0,
                0,
                Optional.of("EIO"),
                List.of()),
            true,
            0);

    DataSafety safety = safety(node(2, "b", true), faulty, 100, 100, 100);

    assertThat(safety.level()).isEqualTo(DataSafety.Level.DEGRADED);
    assertThat(safety.actions())
        .containsExactly(new DataSafety.Action("Check the disk of node c:3: EIO", ""));
  }
}

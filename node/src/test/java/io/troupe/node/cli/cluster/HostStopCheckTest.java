package io.troupe.node.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.KeepersStatus;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.node.NodeRegistrationFixtures;
import io.troupe.node.RegisteredNodeFixtures;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Hosts 1 and 4 of four are in maintenance. */
final class HostStopCheckTest {
  private static final PartitionRecord GROUP =
      PartitionRecord.first(List.of(node(1), node(2), node(3)));

  private final HostStopCheck check =
      new HostStopCheck(
          new ClusterView(
              ViewVersion.NONE,
              Stream.of(1, 2, 3, 4).map(HostStopCheckTest::osd).toList(),
              List.of(),
              Optional.empty(),
              ProtocolVersions.NEWEST,
              List.of(new ReplicaSet(1, GROUP, false, List.of(), 0))),
          "h1");

  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  private static RegisteredNode osd(int n) {
    var record =
        NodeRegistrationFixtures.create(
            node(n), List.of(Role.OSD), "h" + n + ":1", Optional.empty(), 9, 9);
    return RegisteredNodeFixtures.create(record, true, 0)
        .postponed(n == 1 || n == 4 ? 60 : 0, false);
  }

  private static List<PartitionStatus> report(int master, int percent) {
    return List.of(
        new PartitionStatus(
            ReplicaSet.log(1),
            node(master),
            1,
            1,
            List.of(
                new MemberStatus(node(1), true, 100), new MemberStatus(node(2), true, percent))));
  }

  private static CodedSetsReport shards(int spare, int mostOnHost, int... osds) {
    var usage =
        IntStream.of(osds).mapToObj(n -> new CodingStatus.ShardUsage(node(n), 1, true)).toList();
    return new CodedSetsReport(
        Map.of(1, new CodingStatus(0, 1, 0, 0, spare, usage, 0, 0, Optional.empty())),
        Map.of(),
        Map.of(1, new StripeHealth(mostOnHost, 0, List.of(), List.of())));
  }

  @Test
  void waitsForAMasterAndACompleteReplicaElsewhere() {
    var dir = new KeepersStatus(node(2), GROUP, List.of());

    assertThat(check.pending(dir, List.of())).hasSize(1);
    assertThat(check.pending(dir, report(1, 100))).hasSize(1);
    assertThat(check.pending(dir, report(2, 90))).hasSize(1);
    assertThat(check.pending(dir, report(2, 100))).isEmpty();
  }

  @Test
  void countsTheShardsOfAllHostsInMaintenance() {
    assertThat(check.outage(shards(1, 1, 1, 2, 3))).isEmpty();
    assertThat(check.outage(shards(0, 1, 2, 3, 4))).isEmpty();
    assertThat(check.outage(shards(0, 1, 1, 2, 3))).isPresent();
    assertThat(check.outage(shards(1, 2, 1, 2))).isPresent();
    assertThat(check.outage(shards(1, 1, 1, 2, 4)).orElseThrow()).contains("h1 and h4");
  }
}

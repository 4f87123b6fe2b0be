package io.troupe.node.cli.plugins;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.PolicyStatus;
import io.troupe.node.ClusterViewFixtures;
import io.troupe.node.NodeRegistrationFixtures;
import io.troupe.node.RegisteredNodeFixtures;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PluginWarningsTest {
  private static NodeId node(int number) {
    return new NodeId(new UUID(0, number));
  }

  private static RegisteredNode service(int number, Role role, boolean online) {
    return RegisteredNodeFixtures.create(
        NodeRegistrationFixtures.create(
            node(number), List.of(role), "h:" + number, Optional.empty(), 1, 1),
        online,
        0);
  }

  private static NodePolicies loaded(int number, PolicyKind kind, String hash) {
    return new NodePolicies(
        node(number),
        List.of(),
        List.of(new PolicyStatus(kind, "own", "Own.java", hash, Optional.empty())));
  }

  private static List<String> warnings(ClusterPolicies policies) {
    return PluginWarnings.of(
        ClusterViewFixtures.create(
            new ViewVersion(1, 1),
            List.of(
                service(1, Role.DIR, true),
                service(2, Role.OSD, true),
                service(3, Role.MRC, false)),
            List.of()),
        policies);
  }

  @Test
  void offlineNodesAndNodesThatNeverCallAPluginMayLackIt() {
    assertThat(warnings(ClusterPolicies.NONE.with(loaded(1, PolicyKind.AUTHENTICATION, "aa"))))
        .isEmpty();
    assertThat(
            warnings(
                ClusterPolicies.NONE
                    .with(loaded(1, PolicyKind.PLACEMENT, "aa"))
                    .with(loaded(2, PolicyKind.PLACEMENT, "aa"))))
        .isEmpty();
  }

  @Test
  void namesTheNodesThatDiffer() {
    ClusterPolicies first = ClusterPolicies.NONE.with(loaded(1, PolicyKind.PLACEMENT, "aa"));

    assertThat(warnings(first))
        .singleElement()
        .asString()
        .startsWith("the placement plug-in own is missing on h:2;");
    assertThat(warnings(first.with(loaded(2, PolicyKind.PLACEMENT, "bb"))))
        .singleElement()
        .asString()
        .contains("differs between nodes (aa on h:1; bb on h:2)");
  }

  @Test
  void aVolumesPolicyIsMissingUnlessItIsBuiltIn() {
    assertThat(
            warnings(
                ClusterPolicies.NONE.with(
                    new VolumeId(new UUID(1, 1)),
                    new VolumePolicyNames("label:disk=ssd", "", "gone"))))
        .singleElement()
        .asString()
        .contains("gone is missing on h:1, h:2", "requests are refused");
  }

  @Test
  void aLargeClusterGetsOneShortLineForEachProblem() {
    List<RegisteredNode> nodes =
        IntStream.rangeClosed(1, 50).mapToObj(n -> service(n, Role.OSD, true)).toList();
    PolicyStatus faulty =
        new PolicyStatus(
            PolicyKind.PLACEMENT, "own", "Own.java", "aa", Optional.of("returned null"));
    ClusterPolicies policies =
        ClusterPolicies.NONE.withNodes(
            IntStream.rangeClosed(1, 30)
                .mapToObj(n -> new NodePolicies(node(n), List.of(), List.of(faulty)))
                .toList());

    assertThat(
            PluginWarnings.of(
                ClusterViewFixtures.create(new ViewVersion(1, 1), nodes, List.of()), policies))
        .satisfiesExactly(
            line -> assertThat(line).contains("on node h:1 returned null", "failed on 30 nodes"),
            line ->
                assertThat(line).contains("missing on h:31, h:32, h:33, h:34, h:35 and 15 more;"));
  }
}

package io.troupe.node.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.node.NodeRegistrationFixtures;
import io.troupe.node.RegisteredNodeFixtures;
import io.troupe.node.ReplicaSetFixtures;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A volume that has moved from site a to the sites a, b and c. */
final class SiteLossToleranceTest {
  private static final List<String> SITE_OF_NODE = List.of("a", "a", "a", "b", "c");
  private static final PartitionRecord SPREAD = group(0, 3, 4);
  private static final ReplicaSet OLD = ReplicaSetFixtures.create(1, group(0, 1, 2));
  private static final ReplicaSet NEW = ReplicaSetFixtures.create(2, SPREAD);
  private static final ReplicaSet CODED = ReplicaSetFixtures.create(22_001, SPREAD);
  private static final RegisteredVolume VOLUME =
      new RegisteredVolume(
          new VolumeId(new UUID(1, 1)),
          "v",
          new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0).withReplicas(3),
          List.of(SPREAD),
          VolumeRecord.State.ACTIVE);
  private static final String ANY_SITE = "survives the loss of any one site";
  private static final String NEEDS_A =
      "survives the loss of site b or c, but stops without site a (data)";

  private ClusterPolicies policies =
      ClusterPolicies.NONE
          .with(VOLUME.id(), VolumePolicyNames.DEFAULT.withSites(SiteList.parse("a,b,c")))
          .withReplicaSets(List.of(OLD), "sites=a")
          .withReplicaSets(List.of(NEW, CODED), "sites=a,b,c");
  private CodedSetsReport coding = CodedSetsReport.EMPTY;
  private Set<Integer> offline = Set.of();

  SiteLossToleranceTest() {
    for (int n = 0; n < SITE_OF_NODE.size(); n++) {
      policies =
          policies.with(
              new NodePolicies(node(n), List.of("troupe.site=" + SITE_OF_NODE.get(n)), List.of()));
    }
  }

  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  private static PartitionRecord group(int... nodes) {
    return PartitionRecord.first(
        IntStream.of(nodes).mapToObj(SiteLossToleranceTest::node).toList());
  }

  private ClusterView view() {
    return new ClusterView(
        ViewVersion.NONE,
        IntStream.range(0, SITE_OF_NODE.size())
            .mapToObj(
                n ->
                    RegisteredNodeFixtures.create(
                        NodeRegistrationFixtures.create(
                            node(n), List.of(Role.OSD), "h:" + n, Optional.empty(), 1, 1),
                        !offline.contains(n),
                        0))
            .toList(),
        List.of(VOLUME),
        Optional.of(SPREAD),
        ProtocolVersions.NEWEST,
        List.of(OLD, NEW, CODED));
  }

  private static DataLocations in(OsdId store) {
    return new DataLocations(Map.of(store, Set.of(VOLUME.id())), Set.of());
  }

  private String tolerance(DataLocations data) {
    return SiteLossTolerance.of(
            view(),
            policies,
            VOLUME,
            new Redundancy(3),
            data,
            SiteOutage.all(view(), policies, List.of(), coding))
        .text();
  }

  private String warnings(DataLocations data) {
    return String.join("\n", new DataLocationWarnings(view(), policies, data, coding).of(VOLUME));
  }

  private void reportStripes(int mostInA, int spareShards) {
    coding =
        new CodedSetsReport(
            Map.of(
                CODED.number(),
                new CodingStatus(0, 1, 0, 0, spareShards, List.of(), 1, 1, Optional.empty())),
            Map.of(),
            Map.of(
                CODED.number(),
                new StripeHealth(
                    1, 1, List.of(new StripeHealth.SiteShards("a", mostInA)), List.of())));
  }

  @Test
  void anOlderSetCountsOnlyWhileItHoldsDataOfTheVolume() {
    assertThat(tolerance(in(OLD.osd()))).isEqualTo(NEEDS_A);
    assertThat(warnings(in(OLD.osd()))).contains("lack copies in site b and c");
    assertThat(tolerance(in(NEW.osd()))).isEqualTo(ANY_SITE);
    assertThat(warnings(in(NEW.osd()))).isEmpty();
  }

  @Test
  void unreplicatedFilesCount() {
    assertThat(tolerance(in(OsdId.of(node(1))))).isEqualTo(NEEDS_A);
  }

  @Test
  void aSilentStoreIsNotTakenForEmpty() {
    assertThat(tolerance(new DataLocations(Map.of(), Set.of(OLD.osd()))))
        .startsWith("survives the loss of site b or c, but may stop without site a");
    assertThat(tolerance(new DataLocations(Map.of(), Set.of(NEW.osd())))).isEqualTo(ANY_SITE);
  }

  @Test
  void offlineMembersDoNotCount() {
    offline = Set.of(4);

    assertThat(tolerance(in(NEW.osd()))).startsWith("survives the loss of site c, but stops");
  }

  @Test
  void theWorstStripeDecides() {
    assertThat(tolerance(in(CODED.osd()))).startsWith("may stop without site a or b or c");

    reportStripes(1, 1);
    assertThat(tolerance(in(CODED.osd()))).isEqualTo(ANY_SITE);

    reportStripes(1, 0);
    assertThat(tolerance(in(CODED.osd()))).contains("may stop without site a (");

    reportStripes(2, 1);
    assertThat(tolerance(in(CODED.osd()))).isEqualTo(NEEDS_A);
    assertThat(warnings(in(CODED.osd()))).contains("too many shards in site a");
  }

  @Test
  void anOnlyCopyOnACacheIsReported() {
    policies =
        policies.with(
            new NodePolicies(node(1), List.of("troupe.cache=1", "troupe.site=a"), List.of()));

    assertThat(warnings(in(OsdId.of(node(1))))).contains("without the cache on h:1");
    assertThat(warnings(in(OLD.osd()))).doesNotContain("cache");
  }
}

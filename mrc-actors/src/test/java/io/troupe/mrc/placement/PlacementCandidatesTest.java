package io.troupe.mrc.placement;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.mrc.NodeRegistrationFixtures;
import io.troupe.mrc.placement.PlacementCandidates.Candidate;
import io.troupe.sharding.PlacementEvaluator;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PlacementCandidatesTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(2, 2));

  private static NodeId node(int n) {
    return new NodeId(new UUID(1, n));
  }

  private static NodeRegistration osd(int n) {
    return osd(n, 100);
  }

  private static NodeRegistration osd(int n, long capacityBytes) {
    return new NodeRegistration(
        node(n),
        List.of(Role.OSD),
        "h:" + n,
        Optional.empty(),
        capacityBytes,
        capacityBytes / 2,
        Optional.empty(),
        "",
        Optional.empty(),
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        10 * n,
        0,
        Optional.empty(),
        List.of());
  }

  private static ReplicaSet set(int number, int one, int other) {
    return new ReplicaSet(
        number, PartitionRecord.first(List.of(node(one), node(other))), false, List.of(), 0);
  }

  private static ClusterView view(ReplicaSet... sets) {
    return viewOfDisks(100, sets);
  }

  private static ClusterView viewOfDisks(long capacityBytes, ReplicaSet... sets) {
    return new ClusterView(
        new ViewVersion(1, 1),
        Stream.of(1, 2, 3)
            .map(n -> new RegisteredNode(osd(n, capacityBytes), true, 0, 0, false, false, 0, false))
            .toList(),
        List.of(),
        Optional.empty(),
        ProtocolVersions.NEWEST,
        List.of(sets));
  }

  private static final ClusterPolicies LABELS =
      ClusterPolicies.NONE
          .with(new NodePolicies(node(1), List.of("disk=ssd"), List.of()))
          .with(new NodePolicies(node(2), List.of("disk=ssd"), List.of()));
  private static final String SSD = "label:disk=ssd";

  private static PlacementCandidates candidates(
      ClusterView view, ClusterPolicies policies, String placement) {
    return new PlacementCandidates(
        view,
        policies,
        VOLUME,
        placement,
        new PlacementEvaluator(PolicyRegistry.withBuiltIn(List.of()), () -> 0)
            .weights(view, policies, placement));
  }

  private static PlacementCandidates candidates(ClusterView view) {
    return candidates(view, ClusterPolicies.NONE, "");
  }

  @Test
  void setGetsFilesOnceInitialized() {
    assertThat(candidates(view(set(1, 1, 2), set(2, 2, 3).beginning(true))).list(2))
        .extracting(Candidate::osd)
        .containsExactly(OsdId.ofSet(1));
    assertThat(candidates(view(set(1, 1, 2), set(2, 2, 3))).list(2))
        .extracting(Candidate::osd)
        .containsExactly(OsdId.ofSet(1), OsdId.ofSet(2));
  }

  @Test
  void aSetIsAsBusyAsItsBusiestMember() {
    PlacementCandidates candidates = candidates(view(set(1, 1, 2), set(2, 3, 2)));

    List<Double> single = candidates.list(1).stream().map(Candidate::weight).toList();

    assertThat(single).isSortedAccordingTo(Comparator.reverseOrder()).doesNotHaveDuplicates();
    assertThat(candidates.list(2))
        .extracting(Candidate::weight)
        .containsExactly(single.get(1), single.get(2));
  }

  @Test
  void singleCopiesBelongOnlyOnOsdsThatThePolicyAllows() {
    PlacementCandidates candidates = candidates(view(), LABELS, SSD);

    assertThat(candidates.list(1))
        .extracting(Candidate::osd)
        .containsExactly(OsdId.of(node(1)), OsdId.of(node(2)));
    assertThat(candidates.satisfies(OsdId.of(node(2)), 1)).isTrue();
    assertThat(candidates.satisfies(OsdId.of(node(3)), 1)).isFalse();
  }

  @Test
  void aVolumeUsesOnlyTheSetsOfItsPolicy() {
    ClusterView view = view(set(1, 1, 2), set(2, 1, 2));
    ClusterPolicies policies = LABELS.withReplicaSets(List.of(set(2, 1, 2)), SSD);

    assertThat(candidates(view, policies, "").list(2))
        .extracting(Candidate::osd)
        .containsExactly(OsdId.ofSet(1));
    assertThat(candidates(view, policies, SSD).list(2))
        .extracting(Candidate::osd)
        .containsExactly(OsdId.ofSet(2));
    assertThat(candidates(view, policies, SSD).satisfies(OsdId.ofSet(1), 2)).isFalse();
    assertThat(candidates(view, policies, SSD).lacksSets(3)).isTrue();
  }

  @Test
  void onlyALabelPolicyExcludesOsdsFromTheSpaceOfAVolume() {
    VolumeId volume = new VolumeId(new UUID(2, 2));

    assertThat(LABELS.with(volume, new VolumePolicyNames(SSD, "", "")).excludedOsds(view(), volume))
        .containsExactly(node(3));
    assertThat(
            LABELS
                .with(volume, new VolumePolicyNames("plugin:a=b", "", ""))
                .excludedOsds(view(), volume))
        .isEmpty();
    assertThat(LABELS.excludedOsds(view(), volume)).isEmpty();
  }

  private static ClusterPolicies withCache(String cacheOnly) {
    List<String> labels =
        NodeLabels.of(
            ConfigFactory.parseString(
                "troupe.node.site = b, troupe.osd { cache-size = 1GiB, cache-only = "
                    + cacheOnly
                    + " }"));
    return ClusterPolicies.NONE.with(new NodePolicies(node(3), labels, List.of()));
  }

  @Test
  void aCacheGetsNoSingleCopiesEvenWhileTheOtherOsdsAreOffline() {
    PlacementCandidates candidates = candidates(view(), withCache("auto"), "");
    ClusterView outage =
        new ClusterView(
            new ViewVersion(1, 2),
            Stream.of(1, 3)
                .map(n -> new RegisteredNode(osd(n), n == 3, 0, 0, false, false, 0, false))
                .toList(),
            List.of(),
            Optional.empty(),
            ProtocolVersions.NEWEST,
            List.of());

    assertThat(candidates.list(1))
        .extracting(c -> c.osd().node())
        .containsExactly(node(1), node(2));
    assertThat(candidates.satisfies(OsdId.of(node(3)), 1)).isFalse();
    assertThat(candidates(outage, withCache("auto"), "").list(1)).isEmpty();
  }

  @Test
  void anOsdWithACacheStoresFilesIfTheOperatorSaysSoOrTheVolumeHasNoOther() {
    assertThat(candidates(view(), withCache("off"), "").list(1)).hasSize(3);
    assertThat(candidates(view(), withCache("auto"), "sites=b").list(1)).hasSize(1);
  }

  @Test
  void dfCountsACacheOnlyIfItGetsTheVolumesFiles() {
    PartitionId root = new PartitionId(VOLUME, 0);

    assertThat(ExcludedOsds.of(view(), withCache("auto"), root, 0)).containsExactly(node(3));
    assertThat(ExcludedOsds.of(view(), withCache("auto"), root, 3)).isEmpty();
    assertThat(ExcludedOsds.of(view(), withCache("auto"), new PartitionId(VOLUME, 1), 0)).isEmpty();
    assertThat(ExcludedOsds.of(view(), withCache("on"), root, 3)).containsExactly(node(3));
  }

  @Test
  void aHostInMaintenanceIsTheLastChoice() {
    ClusterView before = view(set(1, 1, 2), set(2, 2, 3));
    var nodes =
        before.services().stream()
            .map(s -> s.postponed(s.record().node().equals(node(1)) ? 60 : 0, false))
            .toList();
    var during =
        new ClusterView(
            before.version(), nodes, List.of(), Optional.empty(), before.protocol(), before.sets());

    for (int replicas = 1; replicas <= 2; replicas++) {
      List<Candidate> all = candidates(during).list(replicas);
      assertThat(all.getFirst().weight()).isPositive().isLessThan(all.getLast().weight() / 10_000);
    }
  }

  @Test
  void aSetThatSharesAHostGetsNoFilesEvenIfTheOthersAreFull() {
    NodeRegistration full =
        NodeRegistrationFixtures.create(
            node(3), List.of(Role.OSD), "other:3", Optional.empty(), 100, 0);
    ClusterView view =
        new ClusterView(
            new ViewVersion(1, 1),
            Stream.of(osd(1), osd(2), full)
                .map(s -> new RegisteredNode(s, true, 0, 0, false, false, 0, false))
                .toList(),
            List.of(),
            Optional.empty(),
            ProtocolVersions.NEWEST,
            List.of(set(1, 1, 2), set(2, 1, 3)));

    assertThat(RendezvousPlacement.place(new StripingPolicy(4096, 1), candidates(view).list(2), 1))
        .isEqualTo(Result.failed(Errno.ENOSPC, "fewer than 1 OSDs have free space"));
  }

  @Test
  void filesSpreadOverAllOsdsIfEachHasACache() {
    NodeRegistration head =
        NodeRegistrationFixtures.create(
            node(1),
            List.of(Role.DIR, Role.MRC, Role.OSD),
            "h:1",
            Optional.empty(),
            1L << 40,
            1L << 40);
    ClusterView view =
        new ClusterView(
            new ViewVersion(1, 2),
            Stream.of(head, osd(2), osd(3))
                .map(s -> new RegisteredNode(s, true, 0, 0, false, false, 0, false))
                .toList(),
            List.of(),
            Optional.empty(),
            ProtocolVersions.NEWEST,
            List.of());
    ClusterPolicies policies =
        ClusterPolicies.NONE.withNodes(
            Stream.of(1, 2, 3)
                .map(n -> new NodePolicies(node(n), List.of("troupe.cache=1"), List.of()))
                .toList());

    assertThat(candidates(view, policies, "").list(1)).hasSize(3);
    assertThat(ExcludedOsds.of(view, policies, new PartitionId(VOLUME, 0), 0)).isEmpty();
  }

  @Test
  void aFullSetIsALastResortAndFilesWaitOnlyForStartingSets() {
    ReplicaSet full = set(1, 1, 2).withRecordedBytes(1L << 30);
    List<PlacementCandidates.Candidate> both = candidates(view(full, set(2, 1, 2))).list(2);

    assertThat(both.getFirst().weight()).isPositive().isLessThan(both.getLast().weight() / 1_000);
    assertThat(candidates(view(full)).awaitsSets(2)).isFalse();
    assertThat(candidates(view(full, set(2, 1, 2).beginning(true))).awaitsSets(2)).isTrue();
  }

  @Test
  void filesDoNotWaitWhileAFullSetOnLargeDisksHasSpace() {
    ReplicaSet full = set(1, 1, 2).withRecordedBytes(1L << 38);
    ReplicaSet starting = set(2, 1, 2).beginning(true);

    assertThat(candidates(viewOfDisks(1L << 40, full, starting)).awaitsSets(2)).isFalse();
    assertThat(candidates(viewOfDisks(1L << 30, full, starting)).awaitsSets(2)).isTrue();
  }

  /** Returns the weights of the three pairs of three hosts, whose disks are half full. */
  private static List<Double> pairWeights(long freeOnThirdHost) {
    List<RegisteredNode> osds =
        Stream.of(1, 2, 3)
            .map(
                n -> {
                  long free = n == 3 ? freeOnThirdHost : 100;
                  return NodeRegistrationFixtures.create(
                      node(n),
                      List.of(Role.OSD),
                      "host" + n + ":1",
                      Optional.empty(),
                      2 * free,
                      free);
                })
            .map(s -> new RegisteredNode(s, true, 0, 0, false, false, 0, false))
            .toList();
    ClusterView view =
        new ClusterView(
            new ViewVersion(1, 1),
            osds,
            List.of(),
            Optional.empty(),
            ProtocolVersions.NEWEST,
            List.of(set(1, 1, 2), set(2, 1, 3), set(3, 2, 3)));
    return candidates(view).list(2).stream().map(Candidate::weight).toList();
  }

  @Test
  void filesAvoidASetThatOmitsAHostWhoseSpaceWouldBeLeftOver() {
    List<Double> weights = pairWeights(200);

    assertThat(weights.getFirst()).isPositive().isLessThan(1);
    assertThat(weights).endsWith(100.0, 100.0);
  }

  @Test
  void similarHostsGetNoPreference() {
    assertThat(pairWeights(120)).containsExactly(100.0, 100.0, 100.0);
  }
}

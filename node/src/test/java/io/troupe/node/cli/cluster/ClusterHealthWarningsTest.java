package io.troupe.node.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.node.ClusterViewFixtures;
import io.troupe.node.NodeRegistrationFixtures;
import io.troupe.node.RegisteredNodeFixtures;
import io.troupe.node.ReplicaSetFixtures;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.sharding.directory.RepairForecast;
import io.troupe.sharding.reachability.BrokenLinks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ClusterHealthWarningsTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 1));

  private static NodeId node(int number) {
    return new NodeId(new UUID(0, number));
  }

  private static RegisteredNode service(int number, boolean online, long free) {
    return RegisteredNodeFixtures.create(
        NodeRegistrationFixtures.create(
            node(number), List.of(Role.MRC), "h:" + number, Optional.empty(), 1_000, free),
        online,
        0);
  }

  private static List<String> concerns(
      List<RegisteredNode> services, List<PartitionRecord> partitions, PartitionStatus... served) {
    return concerns(VolumeRecord.State.ACTIVE, services, partitions, served);
  }

  private static List<String> concerns(
      VolumeRecord.State state,
      List<RegisteredNode> services,
      List<PartitionRecord> partitions,
      PartitionStatus... served) {
    RegisteredVolume volume =
        new RegisteredVolume(
            VOLUME,
            "v",
            new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0),
            partitions,
            state);
    return ClusterHealthWarnings.of(
        ClusterViewFixtures.create(new ViewVersion(1, 1), services, List.of(volume)),
        List.of(served));
  }

  @Test
  void healthyClusterHasNoWarnings() {
    List<PartitionRecord> partitions =
        List.of(PartitionRecord.first(List.of(node(1), node(2), node(3))));

    assertThat(
            concerns(
                List.of(service(1, true, 500), service(2, true, 500), service(3, true, 500)),
                partitions,
                new PartitionStatus(new PartitionId(VOLUME, 0), node(1), 1, 1, List.of())))
        .isEmpty();
  }

  @Test
  void warnsAboutDisksNodesAndPartitions() {
    List<PartitionRecord> partitions =
        List.of(
            PartitionRecord.first(List.of(node(1), node(2), node(3))),
            PartitionRecord.first(List.of(node(3))));

    assertThat(
            concerns(
                List.of(service(1, true, 0), service(2, true, 40), service(3, false, 500)),
                partitions))
        .satisfiesExactly(
            c -> assertThat(c).startsWith("node h:1 accepts no new data"),
            c -> assertThat(c).startsWith("node h:2 is low on disk space"),
            c ->
                assertThat(c)
                    .startsWith("node h:3 is offline")
                    .endsWith("troupe node replace " + node(3) + " NEW"),
            c -> assertThat(c).isEqualTo("partition v/0 has no master: offline members: h:3"),
            c -> assertThat(c).isEqualTo("partition v/1 has no master: offline members: h:3"));
  }

  @ParameterizedTest
  @EnumSource(names = {"CREATING", "REMOVING"})
  void anInactiveVolumeNeedsNoReplacementOrRecovery(VolumeRecord.State state) {
    List<RegisteredNode> services = List.of(service(1, true, 500), service(2, false, 500));
    List<PartitionRecord> partitions = List.of(PartitionRecord.first(List.of(node(1), node(2))));

    assertThat(String.join("\n", concerns(services, partitions)))
        .contains("troupe node replace", "troupe recover");
    assertThat(concerns(state, services, partitions))
        .containsExactly(
            "node h:2 is offline; if it is permanently lost: troupe decommission " + node(2));
  }

  @Test
  void warnsAboutDamagedObjects() {
    NodeRegistration osd =
        new NodeRegistration(
            node(1),
            List.of(Role.OSD),
            "h:1",
            Optional.empty(),
            1_000,
            500,
            Optional.empty(),
            "",
            Optional.empty(),
            Optional.empty(),
            3,
            0,
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            List.of());

    assertThat(
            ClusterHealthWarnings.of(
                ClusterViewFixtures.create(
                    new ViewVersion(1, 1),
                    List.of(RegisteredNodeFixtures.create(osd, true, 0)),
                    List.of()),
                List.of()))
        .singleElement()
        .satisfies(c -> assertThat(c).startsWith("3 damaged objects are on node h:1"));
  }

  /** Until the member is replaced, one more failure can cost the quorum. */
  @Test
  void warnsAboutDecommissionedMembers() {
    PartitionRecord kept = PartitionRecord.first(List.of(node(1), node(2), node(3)));
    NodeRegistration r = service(3, false, 500).record();
    RegisteredNode decommissioned =
        RegisteredNodeFixtures.create(
            NodeRegistrationFixtures.create(
                r.node(), List.of(), r.address(), Optional.empty(), 0, 0),
            false,
            0);
    ClusterView view =
        new ClusterView(
            new ViewVersion(1, 1),
            List.of(service(1, true, 500), service(2, true, 500), decommissioned),
            List.of(),
            Optional.of(kept),
            ProtocolVersions.FIRST,
            List.of());

    assertThat(ClusterHealthWarnings.of(view, List.of()))
        .containsExactly(
            "node h:3 was decommissioned but is still a member: troupe node replace "
                + node(3)
                + " NEW");
    assertThat(PartitionArgument.resolveLostNode(view, "h:3")).isEqualTo(node(3));
  }

  @Test
  void warnsAboutClockSkew() {
    NodeRegistration r = service(1, true, 500).record();

    assertThat(
            concerns(
                List.of(new RegisteredNode(r, true, 0, -90, false, false, 0, false)),
                List.of(PartitionRecord.first(List.of(node(1))))))
        .containsExactly("the clock of node h:1 is 90 s behind: run NTP on all nodes");
  }

  private static RegisteredNode osd(int number, String host, String zone, NodeId... unreachable) {
    return RegisteredNodeFixtures.create(
        new NodeRegistration(
            node(number),
            List.of(Role.OSD),
            host + ":" + number,
            Optional.empty(),
            1_000,
            500,
            Optional.empty(),
            zone,
            Optional.of(0L),
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            List.of(unreachable)),
        true,
        0);
  }

  /** Returns a master's report on three members. */
  private static PartitionStatus masterReport(int set, int master, MemberStatus third) {
    return new PartitionStatus(
        ReplicaSet.log(set),
        node(master),
        1,
        1,
        List.of(new MemberStatus(node(1), true, 100), new MemberStatus(node(2), true, 100), third));
  }

  @Test
  void reportsImpactOfNextFailureAndBackfillTime() {
    List<NodeId> three = List.of(node(1), node(2), node(3));
    ReplicaSet set = ReplicaSetFixtures.create(1, PartitionRecord.first(three));
    List<RegisteredNode> osds = List.of(osd(1, "a", ""), osd(2, "b", ""), osd(3, "c", ""));

    assertThat(of(osds, set, masterReport(1, 1, new MemberStatus(node(3), true, 100)))).isEmpty();
    assertThat(of(osds, set, masterReport(1, 1, new MemberStatus(node(3), true, 45, 200))))
        .containsExactly(
            "file data has missing replicas in 1 of 1 replica sets (degraded); each set"
                + " tolerates one more OSD failure; backfill is running (set 1 at 45 %),"
                + " about 3m left");
    assertThat(of(osds.subList(0, 2), set, masterReport(1, 1, new MemberStatus(node(3), true, 0))))
        .containsExactly(
            "file data has missing replicas in 1 of 1 replica sets (degraded); one more"
                + " OSD failure may make 1 of them unavailable, with an unknown number of"
                + " files; no other OSD is available for backfill: start one");
    List<RegisteredNode> another = List.of(osds.get(0), osds.get(1), osd(4, "d", ""));
    assertThat(of(another, set))
        .singleElement()
        .asString()
        .endsWith("or immediately after troupe osd remove or troupe decommission");
  }

  @Test
  void listsABackfillingSetOnceWithItsSlowestMember() {
    assertThat(warningsAtPercent(100, 70, 20))
        .singleElement()
        .asString()
        .endsWith("backfill is running (set 1 at 20 %)");
  }

  @Test
  void reportsNoBackfillBeforeTheMasterHasCheckedTheReplicas() {
    assertThat(warningsAtPercent(0, 0, 0))
        .singleElement()
        .asString()
        .contains("have not checked the replicas yet")
        .doesNotContain("backfill");
  }

  private static List<String> warningsAtPercent(int first, int second, int third) {
    List<MemberStatus> members =
        List.of(
            new MemberStatus(node(1), true, first),
            new MemberStatus(node(2), true, second),
            new MemberStatus(node(3), true, third));
    return of(
        List.of(osd(1, "a", ""), osd(2, "b", ""), osd(3, "c", "")),
        ReplicaSetFixtures.create(1, PartitionRecord.first(List.of(node(1), node(2), node(3)))),
        new PartitionStatus(ReplicaSet.log(1), node(1), 1, 1, members));
  }

  private static PartitionStatus counted(int set, long files) {
    PartitionStatus p = masterReport(set, 1, new MemberStatus(node(3), true, 100));
    return new PartitionStatus(p.partition(), p.master(), 1, 1, p.members(), 1, Optional.of(files));
  }

  @Test
  void reportsNumberOfFilesAtRisk() {
    PartitionRecord three = PartitionRecord.first(List.of(node(1), node(2), node(3)));
    ClusterView view =
        new ClusterView(
            new ViewVersion(1, 1),
            List.of(osd(1, "a", ""), osd(2, "b", "")),
            List.of(),
            Optional.empty(),
            2,
            List.of(
                ReplicaSetFixtures.create(1, three),
                ReplicaSetFixtures.create(2, three),
                new ReplicaSet(3, three, true, List.of(), 0)));
    ReplicaSetHealth all = ReplicaSetHealth.of(view, List.of(counted(1, 700), counted(2, 42)));
    ReplicaSetHealth some = ReplicaSetHealth.of(view, List.of(counted(1, 700)));

    assertThat(
            all.degradedWarning(new RepairForecast(view, ClusterPolicies.NONE, List.of()))
                .orElseThrow())
        .contains("2 of them unavailable, with up to 742 files;");
    assertThat(all.json()).containsEntry("degraded", true).containsEntry("endangeredFiles", 742L);
    assertThat(
            some.degradedWarning(new RepairForecast(view, ClusterPolicies.NONE, List.of()))
                .orElseThrow())
        .contains("up to 700 files plus the files of 1 set not yet counted;");
    assertThat(some.json()).doesNotContainKey("endangeredFiles");
  }

  @Test
  void filesAreCountedOnlyWhileAReplicaIsMissing() {
    List<RegisteredNode> osds =
        List.of(
            osd(1, "a", ""),
            osd(2, "b", ""),
            osd(3, "c", ""),
            RegisteredNodeFixtures.create(osd(4, "d", "").record(), false, 0));
    ClusterView view = ClusterViewFixtures.create(new ViewVersion(1, 1), osds, List.of());
    List<MemberStatus> complete = counted(1, 0).members();

    assertThat(view.endangers(complete)).isFalse();
    assertThat(view.endangers(masterReport(1, 1, new MemberStatus(node(3), true, 99)).members()))
        .isTrue();
    assertThat(view.endangers(masterReport(1, 1, new MemberStatus(node(4), true, 100)).members()))
        .isTrue();
  }

  @Test
  void twoReplicaSetCountsFilesOnlyWhileAnotherSetRecovers() {
    NodeRegistration dead = osd(4, "d", "").record();
    PartitionRecord hit = PartitionRecord.first(List.of(node(1), node(2), node(4)));
    List<NodeId> healed = List.of(node(1), node(2), node(3));

    assertThat(twoReplicaSetCountsFiles(dead, hit)).isTrue();
    assertThat(twoReplicaSetCountsFiles(dead.givenUp(), hit)).isTrue();
    assertThat(twoReplicaSetCountsFiles(dead.givenUp(), hit.wanting(healed))).isTrue();
    assertThat(
            twoReplicaSetCountsFiles(
                dead.givenUp(), PartitionRecord.first(healed.subList(0, 2)).wanting(healed)))
        .isTrue();
    assertThat(twoReplicaSetCountsFiles(dead, PartitionRecord.first(healed))).isFalse();
  }

  /**
   * Whether the master of a healthy two-replica set counts its files, given the state of another
   * set.
   */
  private static boolean twoReplicaSetCountsFiles(NodeRegistration offline, PartitionRecord other) {
    return new ClusterView(
            new ViewVersion(1, 1),
            List.of(
                osd(1, "a", ""),
                osd(2, "b", ""),
                osd(3, "c", ""),
                RegisteredNodeFixtures.create(offline, false, 0)),
            List.of(),
            Optional.empty(),
            2,
            List.of(
                ReplicaSetFixtures.create(1, PartitionRecord.first(List.of(node(1), node(2)))),
                ReplicaSetFixtures.create(2, other)))
        .endangers(counted(1, 0).members().subList(0, 2));
  }

  /** Three voters do not imply three complete replicas. */
  @Test
  void setWithOneCompleteReplicaIsAtRisk() {
    ReplicaSet set =
        ReplicaSetFixtures.create(1, PartitionRecord.first(List.of(node(1), node(2), node(3))));
    PartitionStatus backfilling =
        new PartitionStatus(
            ReplicaSet.log(1),
            node(3),
            1,
            1,
            List.of(
                new MemberStatus(node(1), true, 30),
                new MemberStatus(node(2), true, 60),
                new MemberStatus(node(3), true, 100)));

    assertThat(of(List.of(osd(1, "a", ""), osd(2, "b", ""), osd(3, "c", "")), set, backfilling))
        .singleElement()
        .asString()
        .contains("one more OSD failure may make 1 of them unavailable");
  }

  /** Such a set is not degraded, but needs both of its OSDs online. */
  @Test
  void twoReplicaSetWithoutWitnessIsAtRisk() {
    ClusterView view =
        new ClusterView(
            new ViewVersion(1, 1),
            List.of(osd(1, "a", ""), osd(2, "b", ""), osd(3, "c", "")),
            List.of(),
            Optional.empty(),
            2,
            List.of(
                ReplicaSetFixtures.create(
                    1, PartitionRecord.first(List.of(node(1), node(2), node(3)))),
                ReplicaSetFixtures.create(2, PartitionRecord.first(List.of(node(1), node(2))))));

    assertThat(
            ClusterHealthWarnings.of(
                view, List.of(masterReport(1, 1, new MemberStatus(node(3), true, 45)))))
        .anyMatch(line -> line.startsWith("no witness is online in 1 of 2"))
        .first()
        .asString()
        .contains("in 1 of 2 replica sets", "one more OSD failure may make 1 of them unavailable");
  }

  /** Two sets are backfilled at a time, so two queued sets take as long as one. */
  @Test
  void backfillEstimateIncludesQueuedSets() {
    List<ReplicaSet> sets = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      sets.add(
          ReplicaSetFixtures.create(i, PartitionRecord.first(List.of(node(1), node(2), node(3)))));
    }
    ClusterView view =
        new ClusterView(
            new ViewVersion(1, 1),
            List.of(osd(1, "a", ""), osd(2, "b", ""), osd(4, "d", "")),
            List.of(),
            Optional.empty(),
            2,
            sets);

    assertThat(
            JsonOutput.of(
                ReplicaSetHealth.of(
                        view,
                        List.of(masterReport(1, 1, new MemberStatus(node(4), false, 50, 100))))
                    .json()))
        .isEqualTo(
            "{\"backfillPercent\":50,\"backfilling\":1,\"degraded\":true,\"endangered\":3,"
                + "\"incomplete\":3,\"secondsLeft\":300,\"sets\":3,\"withoutWitness\":0}");
  }

  @Test
  void warnsAboutReplicasInOneFailureDomain() {
    ReplicaSet set =
        new ReplicaSet(
            1,
            PartitionRecord.first(List.of(node(1), node(2), node(3))),
            false,
            List.of(node(3)),
            0);
    RegisteredNode witness = osd(3, "c", "z");

    assertThat(of(List.of(osd(1, "a", "x"), osd(2, "a", "x"), witness), set))
        .containsExactly(
            "replicas share a host in 1 of 1 replica sets: they move apart as space allows; if this lasts, add a disk to host c");
    assertThat(of(List.of(osd(1, "a", "x"), osd(2, "a", "x"), osd(3, "a", "x")), set))
        .containsExactly("replicas share a host in 1 of 1 replica sets: start OSDs on other hosts");
    assertThat(of(List.of(osd(1, "a", "x"), osd(2, "b", "x"), witness), set))
        .singleElement()
        .asString()
        .contains("share a zone");
    assertThat(of(List.of(osd(1, "a", "x"), osd(2, "b", "y"), witness), set)).isEmpty();
  }

  @Test
  void warnsAboutMissingReplicas() {
    ReplicaSet set =
        ReplicaSetFixtures.create(1, PartitionRecord.first(List.of(node(1), node(2), node(3))));
    List<RegisteredNode> services = List.of(osd(1, "a", ""), osd(2, "b", ""));

    assertThat(of(services, set))
        .singleElement()
        .asString()
        .startsWith("file data has missing replicas in 1 of 1 replica sets");
    assertThat(of(services.subList(0, 1), set))
        .first()
        .isEqualTo(
            "file data is unavailable: a replica set has lost its quorum; offline OSDs: "
                + node(2)
                + ", "
                + node(3)
                + "; restart them, the data cannot be read without them");
  }

  @Test
  void doesNotSuggestRemovingAnOsdNeededForQuorum() {
    ReplicaSet two = ReplicaSetFixtures.create(1, PartitionRecord.first(List.of(node(1), node(2))));
    RegisteredNode offline = RegisteredNodeFixtures.create(osd(2, "b", "").record(), false, 0);

    assertThat(of(List.of(osd(1, "a", ""), offline), two))
        .contains("node b:2 is offline, and data is unavailable: restart it")
        .anyMatch(c -> c.endsWith("last replicas on a:1: see troupe recover --help"))
        .noneMatch(c -> c.contains("osd remove " + node(2)) || c.contains("decommission"));
  }

  private static List<String> of(
      List<RegisteredNode> services, ReplicaSet set, PartitionStatus... served) {
    return ClusterHealthWarnings.of(
        new ClusterView(
            new ViewVersion(1, 1), services, List.of(), Optional.empty(), 2, List.of(set)),
        List.of(served));
  }

  /** A new disk in the same host makes a new node at the old address. */
  @Test
  void replaceDistinguishesLostAndRunningNodeAtOneAddress() {
    RegisteredNode lost = service(1, false, 0);
    NodeRegistration r = lost.record();
    RegisteredNode running =
        RegisteredNodeFixtures.create(
            NodeRegistrationFixtures.create(
                node(2), r.roles(), r.address(), Optional.empty(), 1_000, 0),
            true,
            0);
    ClusterView view =
        ClusterViewFixtures.create(new ViewVersion(1, 1), List.of(lost, running), List.of());

    assertThat(RequestedMembershipChange.replace(view, "h:1", "h:1").change())
        .isEqualTo(new PartitionChange.Replace(node(1), node(2)));
    assertThat(RequestedMembershipChange.add(view, "h:1").change())
        .isEqualTo(new PartitionChange.Add(node(2)));
    assertThatThrownBy(() -> RequestedMembershipChange.remove(view, "h:1"))
        .hasMessageContaining("several nodes match h:1: specify the UUID");
  }

  @Test
  void formatsDurationsCompactly() {
    assertThat(
            List.of(
                StatusCommand.formatDuration(Duration.ofSeconds(119)),
                StatusCommand.formatDuration(Duration.ofMinutes(119)),
                StatusCommand.formatDuration(Duration.ofHours(47)),
                StatusCommand.formatDuration(Duration.ofDays(400)),
                StatusCommand.formatDuration(Duration.ofSeconds(-3))))
        .containsExactly("119s", "119m", "47h", "400d", "0s");
  }

  @Test
  void blamesBrokenLinksOnTheNodeThatHasMost() {
    List<RegisteredNode> nodes =
        List.of(
            osd(1, "a", "", node(3)), osd(2, "b", "", node(3), node(9)), osd(3, "c", "", node(1)));
    ClusterView view =
        new ClusterView(ViewVersion.NONE, nodes, List.of(), Optional.empty(), 0, List.of());

    assertThat(ClusterHealthWarnings.of(view, List.of()))
        .filteredOn(line -> line.startsWith("broken link"))
        .containsExactly(
            "broken link: node c:3 cannot reach a:1, b:2; check the network and firewalls between them");
    assertThat(Stream.of(node(1), node(2), node(3)).filter(new BrokenLinks(nodes)::isSuspect))
        .containsExactly(node(3));
  }
}

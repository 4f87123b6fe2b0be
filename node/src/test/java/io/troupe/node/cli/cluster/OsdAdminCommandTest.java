package io.troupe.node.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodeRegistration;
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
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.node.NodeRegistrationFixtures;
import io.troupe.node.RegisteredNodeFixtures;
import io.troupe.node.ReplicaSetFixtures;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.volume.SetReplicaCountCommand;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the output of listing, draining and removing OSDs. */
final class OsdAdminCommandTest {
  private static final ReplicaSet SET =
      ReplicaSetFixtures.create(1, PartitionRecord.first(List.of(node(1), node(2), node(3))));

  private static final CodedSetsReport SILENT =
      new CodedSetsReport(Map.of(), Map.of(22_001, "no master"), Map.of());

  private static NodeId node(int number) {
    return new NodeId(new UUID(0, number));
  }

  /** Returns an OSD with the given amount of unreplicated data. */
  private static RegisteredNode osd(
      int number, boolean online, long unreplicatedBytes, long files) {
    return RegisteredNodeFixtures.create(
        new NodeRegistration(
            node(number),
            List.of(Role.OSD),
            "h" + number + ":2551",
            Optional.empty(),
            8L << 30,
            6L << 30,
            Optional.empty(),
            "",
            Optional.of(unreplicatedBytes),
            Optional.of(files),
            0,
            0,
            Optional.empty(),
            10 * number,
            0,
            Optional.empty(),
            List.of()),
        online,
        0);
  }

  private static RegisteredNode osd(int number) {
    return osd(number, true, 0, 0);
  }

  private static ClusterView view(List<RegisteredNode> osds, ReplicaSet... sets) {
    RegisteredVolume volume =
        new RegisteredVolume(
            new VolumeId(new UUID(1, 1)),
            "v",
            new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0),
            List.of(PartitionRecord.first(List.of(node(9)))),
            VolumeRecord.State.ACTIVE);
    return new ClusterView(
        new ViewVersion(1, 1), osds, List.of(volume), Optional.empty(), 3, List.of(sets));
  }

  /** Returns the given OSD, followed by other OSDs that are online. */
  private static List<RegisteredNode> with(RegisteredNode first, int... others) {
    return Stream.concat(Stream.of(first), Arrays.stream(others).mapToObj(OsdAdminCommandTest::osd))
        .toList();
  }

  private static List<PartitionStatus> masterReports(int percent) {
    return List.of(
        new PartitionStatus(
            ReplicaSet.log(1),
            node(2),
            1,
            1,
            List.of(
                new MemberStatus(node(1), true, 100),
                new MemberStatus(node(2), true, percent),
                new MemberStatus(node(4), false, 30))));
  }

  @Test
  void listsSetsAndLoadOfEachOsd() {
    ClusterView view =
        view(
            List.of(
                osd(1, true, 3L << 20, 7).draining(true),
                osd(2),
                osd(3, false, 1, 0),
                osd(4).draining(true)),
            SET);

    assertThat(
            OsdTableRow.header(CodedSetsReport.EMPTY)
                + String.join(
                    "",
                    OsdTableRow.of(view, masterReports(100), CodedSetsReport.EMPTY).stream()
                        .map(OsdTableRow::text)
                        .toList()))
        .isEqualToNormalizingNewlines(
            """
            NODE                                  STATUS   ADDRESS                ZONE         CAPACITY       FREE  SETS SERVES  ONLY HERE  LOAD
            00000000-0000-0000-0000-000000000001  drains   h1:2551                              8.0 GiB    6.0 GiB     1      0  3.0 MiB    10 MiB/s
            00000000-0000-0000-0000-000000000002  online   h2:2551                              8.0 GiB    6.0 GiB     1      1  0 B        20 MiB/s
            00000000-0000-0000-0000-000000000003  offline  h3:2551                              8.0 GiB    6.0 GiB     1      0  little     ?
            00000000-0000-0000-0000-000000000004  empty    h4:2551                              8.0 GiB    6.0 GiB     0      0  0 B        40 MiB/s
            """);
    assertThat(
            JsonOutput.of(
                OsdTableRow.of(view, masterReports(100), CodedSetsReport.EMPTY).getFirst().json()))
        .contains(
            "\"status\":\"drains\"",
            "\"sets\":1",
            "\"onlyHereFiles\":7",
            "\"loadMibPerSecond\":10");
  }

  @Test
  void replicaChangeNamesNodesThatNeedAnUpgrade() {
    ClusterView view = view(with(osd(1, false, 0, 0), 2));

    SetReplicaCountCommand.requireFeature(
        new ClusterView(
            view.version(),
            view.services(),
            List.of(),
            Optional.empty(),
            ProtocolVersions.RELEASE_0_3,
            List.of()),
        ClusterFeature.SITES);
    assertThatThrownBy(() -> SetReplicaCountCommand.requireFeature(view, ClusterFeature.SITES))
        .hasMessageContaining(
            "h1:2551 (offline), h2:2551; upgrade them, or run troupe decommission");
  }

  @Test
  void allowsRemovingARedundantOsd() {
    List<RegisteredNode> stopped = with(osd(1, false, 0, 0), 2, 3);

    assertThat(
            OsdRemoveCommand.refusalReason(
                view(stopped), List.of(), CodedSetsReport.EMPTY, node(1)))
        .isEmpty();
    assertThat(
            OsdRemoveCommand.refusalReason(
                view(stopped, SET), masterReports(100), CodedSetsReport.EMPTY, node(1)))
        .isEmpty();
  }

  @Test
  void refusesRemovalThatWouldLoseData() {
    assertThat(refusalReason(osd(1), List.of())).contains("stop its node first");
    assertThat(refusalReason(osd(1, true, 7, 1), List.of())).contains("troupe osd drain");
    assertThat(refusalReason(osd(1, false, 7, 1), List.of())).contains("unreplicated files");
    assertThat(refusalReason(osd(1, false, 0, 0), masterReports(80), SET))
        .contains("no other OSD is known to have a complete replica of 1 replica set");
    assertThat(refusalReason(osd(1, false, 0, 0), List.of(), SET)).contains("troupe decommission");
  }

  @Test
  void removalWaitsForFailover() {
    ClusterView dead = view(with(osd(1, false, 0, 0), 2, 3), SET);

    assertThat(OsdRemoveCommand.isFailingOver(dead, masterReports(80), node(1))).isTrue();
    assertThat(OsdRemoveCommand.isFailingOver(dead, masterReports(100), node(1))).isFalse();
    assertThat(
            OsdRemoveCommand.isFailingOver(
                view(with(osd(1), 2, 3), SET), masterReports(80), node(1)))
        .isFalse();
  }

  private static String refusalReason(
      RegisteredNode osd, List<PartitionStatus> reports, ReplicaSet... sets) {
    return OsdRemoveCommand.refusalReason(
            view(with(osd, 2, 3), sets), reports, CodedSetsReport.EMPTY, node(1))
        .orElseThrow();
  }

  /** Decommissioning the OSD would leave the other replica without a quorum. */
  @Test
  void refusesToRemoveOneOfTwoMembers() {
    ReplicaSet two = ReplicaSetFixtures.create(1, PartitionRecord.first(List.of(node(1), node(2))));

    assertThat(refusalReason(osd(1, false, 0, 0), masterReports(100), two))
        .startsWith("without it there is no quorum in 1 replica set")
        .contains("restart it", "even after troupe decommission");
  }

  /** A new machine runs at the address of the OSD being removed. */
  @Test
  void repeatedRemovalRefersToTheSameOsd() {
    RegisteredNode old = osd(1, false, 0, 0);
    RegisteredNode decommissioned = RegisteredNodeFixtures.create(old.record().givenUp(), false, 0);
    NodeRegistration r = old.record();
    RegisteredNode next =
        RegisteredNodeFixtures.create(
            new NodeRegistration(
                node(4),
                r.roles(),
                r.address(),
                Optional.empty(),
                r.capacityBytes(),
                r.freeBytes(),
                Optional.empty(),
                "",
                Optional.of(7L),
                Optional.of(1L),
                0,
                0,
                Optional.empty(),
                0,
                0,
                Optional.empty(),
                List.of()),
            true,
            0);
    List<RegisteredNode> both = List.of(decommissioned, next);

    assertThat(PartitionArgument.resolveLeavingOsd(view(both, SET), "h1:2551")).isEqualTo(node(1));
    assertThat(PartitionArgument.resolveLeavingOsd(view(both), "h1:2551")).isEqualTo(node(4));
    assertThat(
            OsdRemoveCommand.refusalReason(view(both), List.of(), CodedSetsReport.EMPTY, node(4)))
        .hasValueSatisfying(
            t -> assertThat(t).startsWith("the previous OSD at this address is already removed"));
    RegisteredNode stopped = RegisteredNodeFixtures.create(next.record(), false, 0);
    assertThat(
            PartitionArgument.resolveLeavingOsd(
                view(List.of(decommissioned, stopped), SET), "h1:2551"))
        .isEqualTo(node(4));
  }

  private static String evacuationText(List<RegisteredNode> osds, ReplicaSet... sets) {
    return new OsdEvacuationStatus(
            ClusterPolicies.NONE,
            view(osds, sets),
            masterReports(100),
            CodedSetsReport.EMPTY,
            node(1))
        .text();
  }

  @Test
  void reportsWhatEvacuationWaitsFor() {
    ReplicaSet moving = SET.keptBy(SET.keepers().wanting(List.of(node(4), node(2), node(3))));
    ReplicaSet other =
        ReplicaSetFixtures.create(2, PartitionRecord.first(List.of(node(2), node(3), node(5))));
    ReplicaSet otherMoves =
        other.keptBy(other.keepers().wanting(List.of(node(4), node(2), node(3))));

    assertThat(evacuationText(with(osd(1), 2, 3, 4), moving))
        .isEqualTo("1 replica set left to move; copying set 1 to h4:2551: 30 %");
    assertThat(evacuationText(with(osd(1), 2, 3, 4), SET, otherMoves))
        .endsWith("other sets are backfilled first");
    assertThat(evacuationText(with(osd(1), 2, 3, 4), SET))
        .endsWith("the next set starts in a few seconds");
    assertThat(evacuationText(with(osd(1), 2, 3), SET))
        .endsWith("no other OSD has enough free space: add an OSD");
    assertThat(evacuationText(List.of(osd(1), osd(2), osd(3, false, 0, 0), osd(4)), SET))
        .endsWith("waiting for offline OSD h3:2551 to return or be replaced");
    assertThat(evacuationText(with(osd(1, false, 0, 0), 2, 3, 4), SET))
        .contains("it is offline", "troupe osd remove");
    assertThat(evacuationText(with(osd(1), 2, 3, 4), other))
        .isEqualTo("no replica set needs it any more");
  }

  @Test
  void isNotEmptyWhileUnreplicatedFilesRemain() {
    assertThat(remainingManualStep(osd(1))).isEmpty();
    assertThat(remainingManualStep(blockedOsd(3L << 20, 12, "no other OSD has room")))
        .hasValueSatisfying(
            t ->
                assertThat(t)
                    .endsWith(
                        "is not empty: 12 files with one copy (3.0 MiB) remain on it: no other OSD"
                            + " has room"));
    assertThat(remainingManualStep(osd(1, true, 1, 1)))
        .hasValueSatisfying(
            t -> assertThat(t).contains("1 file with one copy (little)", "an older release"));
    assertThat(remainingManualStep(blockedOsd(1, 0, "they are away")))
        .hasValueSatisfying(t -> assertThat(t).contains("empty files remain on it"));
  }

  @Test
  void drainWaitsForPendingMigrations() {
    Build newest = new Build("1", ProtocolVersions.NEWEST, Instant.EPOCH);

    assertThat(OsdDrainCommand.hasNoPendingMigrations(record(7, 2, newest, Optional.empty())))
        .isFalse();
    assertThat(OsdDrainCommand.hasNoPendingMigrations(record(7, 2, newest, Optional.of("full"))))
        .isTrue();
    assertThat(OsdDrainCommand.hasNoPendingMigrations(record(0, 0, newest, Optional.empty())))
        .isTrue();
  }

  private static NodeRegistration record(
      long bytes, long files, Build build, Optional<String> stays) {
    NodeRegistration r = osd(1).record();
    return new NodeRegistration(
        r.node(),
        r.roles(),
        r.address(),
        r.stream(),
        r.capacityBytes(),
        r.freeBytes(),
        Optional.of(build),
        r.zone(),
        Optional.of(bytes),
        Optional.of(files),
        0,
        0,
        stays,
        0,
        0,
        Optional.empty(),
        List.of());
  }

  private static RegisteredNode blockedOsd(long bytes, long files, String why) {
    Build newest = new Build("1", ProtocolVersions.NEWEST, Instant.EPOCH);
    return RegisteredNodeFixtures.create(record(bytes, files, newest, Optional.of(why)), true, 0);
  }

  /** Stopping the node would take the only replica of a volume's metadata offline. */
  @Test
  void doesNotSuggestStoppingANodeWithMetadata() {
    RegisteredNode metadataNode = osd(9).draining(true);

    assertThat(remainingManualStep(metadataNode))
        .hasValueSatisfying(
            t ->
                assertThat(t)
                    .contains(
                        "stores metadata. Replace the node before you stop it",
                        "partition replace"));
    assertThat(OsdTableRow.of(view(List.of(metadataNode)), List.of(), CodedSetsReport.EMPTY))
        .singleElement()
        .satisfies(row -> assertThat(row.text()).contains("drains").doesNotContain("empty"));
    assertThat(
            OsdRemoveCommand.refusalReason(
                view(List.of(metadataNode)), List.of(), CodedSetsReport.EMPTY, node(9)))
        .hasValueSatisfying(t -> assertThat(t).contains("metadata").doesNotContain("stop"));
  }

  /** An unreplicated DIR has no member list. */
  @Test
  void doesNotSuggestStoppingTheOnlyDirNode() {
    NodeRegistration r = osd(1).record();
    RegisteredNode metadataNode =
        RegisteredNodeFixtures.create(
            new NodeRegistration(
                r.node(),
                List.of(Role.DIR, Role.OSD),
                r.address(),
                Optional.empty(),
                r.capacityBytes(),
                r.freeBytes(),
                Optional.empty(),
                "",
                Optional.of(0L),
                Optional.of(0L),
                0,
                0,
                Optional.empty(),
                0,
                0,
                Optional.empty(),
                List.of()),
            true,
            0);

    assertThat(remainingManualStep(metadataNode))
        .hasValueSatisfying(t -> assertThat(t).contains("directory replace"));
  }

  private static Optional<String> remainingManualStep(RegisteredNode osd) {
    return OsdDrainCommand.remainingManualStep(
        new OsdEvacuationStatus(
            ClusterPolicies.NONE,
            view(List.of(osd)),
            List.of(),
            CodedSetsReport.EMPTY,
            osd.record().node()));
  }

  /** Returns the report of a 2+1 set that has shards on OSD 1. */
  private static CodedSetsReport shards(int spare, String... blocked) {
    return new CodedSetsReport(
        Map.of(
            22_001,
            new CodingStatus(
                0,
                2048,
                spare < 1 ? 2048 : 0,
                spare < 0 ? 2048 : 0,
                spare,
                List.of(new CodingStatus.ShardUsage(node(1), 1024, spare == 1)),
                1,
                1,
                Arrays.stream(blocked).findFirst())),
        Map.of(),
        Map.of());
  }

  @Test
  void anOsdIsNotEmptyWhileItHasShardsOrASetIsSilent() {
    RegisteredNode draining = osd(1).draining(true);
    ClusterView view = view(with(draining, 2, 3));

    for (CodedSetsReport coding : List.of(shards(1), SILENT)) {
      assertThat(
              new OsdEvacuationStatus(ClusterPolicies.NONE, view, List.of(), coding, node(1))
                  .isDone())
          .isFalse();
      assertThat(OsdTableRow.of(view, List.of(), coding, draining).json())
          .containsEntry("status", "drains");
      assertThat(OsdRemoveCommand.refusalReason(view, List.of(), coding, node(1)).orElseThrow())
          .contains("troupe osd drain");
    }
    assertThat(
            new OsdEvacuationStatus(
                    ClusterPolicies.NONE, view, List.of(), shards(1, "add an OSD"), node(1))
                .text())
        .isEqualTo("1.0 KiB of shards left, blocked: add an OSD");
  }

  @Test
  void removesAnOfflineOsdOnlyIfItsShardsCanBeRebuilt() {
    ClusterView view = view(with(osd(1, false, 0, 0), 2, 3));

    assertThat(OsdRemoveCommand.refusalReason(view, List.of(), shards(0), node(1))).isEmpty();
    assertThat(OsdRemoveCommand.refusalReason(view, List.of(), shards(-1), node(1)).orElseThrow())
        .contains("unreadable", "troupe decommission");
    assertThat(OsdRemoveCommand.refusalReason(view, List.of(), SILENT, node(1)).orElseThrow())
        .contains("did not report");
  }

  @Test
  void shardFilesThatNoStripeNamesDoNotBlockADrain() {
    RegisteredNode draining = osd(1, true, NodeRegistration.ONLY_SHARDS, 0).draining(true);
    ClusterView view = view(with(draining, 2, 3));
    OsdDrainCommand drain = new OsdDrainCommand();
    OsdEvacuationStatus moved =
        new OsdEvacuationStatus(
            ClusterPolicies.NONE, view, List.of(), CodedSetsReport.EMPTY, node(1));

    assertThat(
            drain.isDone(
                new OsdEvacuationStatus(ClusterPolicies.NONE, view, List.of(), shards(1), node(1))))
        .isFalse();
    assertThat(
            drain.isDone(
                new OsdEvacuationStatus(ClusterPolicies.NONE, view, List.of(), SILENT, node(1))))
        .isFalse();
    assertThat(drain.isDone(moved)).isTrue();
    assertThat(drain.finalMessage(moved)).contains("is empty");
    assertThat(OsdTableRow.of(view, List.of(), CodedSetsReport.EMPTY, draining).json())
        .containsEntry("status", "empty");
  }

  @Test
  void anOsdThatDiesDuringItsDrainNeedsDecommissionOnlyForUnreplicatedFiles() {
    ClusterView onlyShards =
        view(with(osd(1, false, NodeRegistration.ONLY_SHARDS, 0).draining(true), 2, 3));
    ClusterView emptyFiles = view(with(osd(1, false, 1, 0).draining(true), 2, 3));
    OsdDrainCommand drain = new OsdDrainCommand();

    assertThat(
            drain.progressText(
                new OsdEvacuationStatus(
                    ClusterPolicies.NONE, onlyShards, List.of(), shards(0), node(1))))
        .contains("it is offline", "troupe osd remove")
        .doesNotContain("files");
    assertThat(OsdRemoveCommand.refusalReason(onlyShards, List.of(), shards(0), node(1))).isEmpty();
    assertThat(OsdRemoveCommand.refusalReason(onlyShards, List.of(), shards(-1), node(1)))
        .isPresent();
    assertThat(
            drain.progressText(
                new OsdEvacuationStatus(
                    ClusterPolicies.NONE, emptyFiles, List.of(), shards(0), node(1))))
        .contains("restart it", "troupe decommission");
    assertThat(
            OsdRemoveCommand.refusalReason(emptyFiles, List.of(), shards(0), node(1)).orElseThrow())
        .contains("troupe decommission");
  }

  @Test
  void distrustsAMasterThatStillCountsOnAnOfflineOsd() {
    ClusterView view = view(with(osd(1, false, 0, 0), 2, 3));

    CodedSetsReport outdated = shards(1).withoutOutdated(view);

    assertThat(OsdRemoveCommand.refusalReason(view, List.of(), outdated, node(1)).orElseThrow())
        .contains("did not report");
    assertThat(shards(0).withoutOutdated(view)).isEqualTo(shards(0));
    assertThat(shards(1).withoutOutdated(view(with(osd(1), 2, 3)))).isEqualTo(shards(1));
  }

  @Test
  void decommissionAndReplaceAccountForShards() {
    NodeReplacementStatus replacement =
        new NodeReplacementStatus(view(with(osd(1, false, 0, 0), 2, 3)), node(1), node(3));

    assertThat(replacement.awaitsShards(shards(0))).isTrue();
    assertThat(replacement.awaitsShards(shards(0, "add an OSD"))).isFalse();
    assertThat(replacement.shardObstacle(shards(-1)).orElseThrow()).contains("too few shards");
    assertThat(DecommissionCommand.shardWarning(shards(0), node(1)).orElseThrow())
        .contains("stop no other OSD");
    assertThat(DecommissionCommand.shardWarning(shards(0), node(2))).isEmpty();
  }

  @Test
  void statusWarnsAboutMissingShardsEvenIfAllReplicasExist() {
    ClusterView view = view(with(osd(1, false, 0, 0), 2, 3));

    assertThat(new CodingWarnings(view(with(osd(1), 2, 3)), shards(1)).lines()).isEmpty();
    assertThat(new CodingWarnings(view, shards(0)).lines())
        .singleElement()
        .asString()
        .contains("2.0 KiB", "stopping or losing another OSD", "replace-after");
    assertThat(ClusterHealthWarnings.of(view, ClusterPolicies.NONE, List.of(), shards(-1)))
        .anyMatch(line -> line.contains("unreadable") && line.endsWith("restart h1:2551"));
    assertThat(new CodingWarnings(view, SILENT).lines())
        .singleElement()
        .asString()
        .contains("unknown");
    assertThat(ReplicaSetHealth.of(view, List.of(), shards(0)).json())
        .containsEntry("degraded", true);
  }

  @Test
  void statusDoesNotAdviseDeletingFilesJustAfterAnOsdHasRestarted() {
    assertThat(new CodingWarnings(view(with(osd(1), 2, 3)), shards(-1)).lines())
        .hasSize(2)
        .allMatch(line -> line.endsWith("run troupe status again in a few seconds"));
  }

  @Test
  void statusLimitsTheReasonsOfBlockedSets() {
    Map<Integer, CodingStatus> sets = new HashMap<>();
    for (int i = 1; i <= 20; i++) {
      sets.put(22_000 + i, shards(1, "reason " + i).answered().get(22_001));
    }

    assertThat(
            new CodingWarnings(
                    view(with(osd(1), 2, 3)), new CodedSetsReport(sets, Map.of(), Map.of()))
                .lines())
        .hasSize(4)
        .last()
        .asString()
        .contains("20 reasons");
  }

  @Test
  void statusWarnsAboutShardsOnOneHostEvenIfOtherHostsExist() {
    RegisteredNode onFirstHost =
        RegisteredNodeFixtures.create(
            NodeRegistrationFixtures.create(
                node(4), List.of(Role.OSD), "h1:2552", Optional.empty(), 1, 1),
            true,
            0);
    ClusterView view = view(with(onFirstHost, 1, 2, 3));

    assertThat(
            new CodingWarnings(view, placed(new StripeHealth(1, 0, List.of(), List.of()))).lines())
        .isEmpty();
    assertThat(
            new CodingWarnings(view, placed(new StripeHealth(2, 0, List.of(), List.of()))).lines())
        .singleElement()
        .asString()
        .startsWith("shards of code 2+1 share a host");
  }

  @Test
  void statusNamesAnOsdThatReadsSlowly() {
    CodedSetsReport report = placed(new StripeHealth(1, 0, List.of(), List.of(node(2))));

    assertThat(new CodingWarnings(view(with(osd(1), 2, 3, 4)), report).lines())
        .singleElement()
        .asString()
        .contains(osd(2).record().address(), "slowly");
  }

  /** The set as a whole has shards on four OSDs. */
  private static CodedSetsReport placed(StripeHealth stripes) {
    List<CodingStatus.ShardUsage> shards =
        IntStream.rangeClosed(1, 4)
            .mapToObj(n -> new CodingStatus.ShardUsage(node(n), 1024, true))
            .toList();
    return new CodedSetsReport(
        Map.of(22_001, new CodingStatus(0, 2048, 0, 0, 1, shards, 1, 1, Optional.empty())),
        Map.of(),
        Map.of(22_001, stripes));
  }
}

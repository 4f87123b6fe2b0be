package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.sharding.NodeRegistrationFixtures;
import io.troupe.sharding.StreamEndpoints;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/** Tests how the DIR places data and metadata in a volume's sites. */
final class SitePlacementTest {
  private static final DirServiceSettings LIMITS =
      new DirServiceSettings(
          Duration.ofSeconds(5),
          Duration.ofDays(30),
          99,
          Duration.ofSeconds(1),
          Duration.ofSeconds(10));
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 1));

  private Instant now = Instant.EPOCH;
  private final DirServiceStateMachine core = new DirServiceStateMachine(LIMITS, now);
  private ClusterCatalogState state = ClusterCatalogState.EMPTY;
  private int protocol = ProtocolVersions.NEWEST;

  /** The labels of the running nodes. */
  private final Map<Integer, List<String>> nodes = new TreeMap<>();

  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  /** Odd nodes have SSDs. */
  private void start(String site, int... numbers) {
    for (int n : numbers) {
      nodes.put(n, List.of(n % 2 == 1 ? "disk=ssd" : "disk=hdd", "troupe.site=" + site));
    }
    run(1);
  }

  /** Lets time pass. Every membership change of a set completes at once. */
  private void run(int seconds) {
    for (int s = 0; s < seconds; s++) {
      now = now.plusSeconds(1);
      nodes.forEach(
          (n, labels) ->
              core.services
                  .heartbeat(
                      state,
                      NodeRegistrationFixtures.create(
                          node(n),
                          List.of(Role.OSD, Role.MRC),
                          "h" + n + ":1",
                          StreamEndpoints.LISTENING,
                          1_000,
                          900,
                          Optional.of(new Build("v", protocol, Instant.EPOCH))),
                      Optional.of(new NodePolicies(node(n), labels, List.of())),
                      now)
                  .orThrow()
                  .ifPresent(next -> state = next));
      core.maintenance
          .round(state, set -> 0, now)
          .repairSets()
          .or(() -> core.maintenance.round(state, set -> 0, now).addSets())
          .ifPresent(next -> state = next);
      state =
          state.with(
              state.sets().stream()
                  .map(
                      set ->
                          set.keptBy(PartitionRecord.first(set.keepers().wanted()))
                              .beginning(false))
                  .toList());
    }
  }

  private void create(String sites, int replicas) {
    VolumePolicyNames names =
        VolumePolicyValidator.check(
                state, VolumePolicyNames.DEFAULT.withSites(SiteList.parse(sites)))
            .orThrow();
    VolumePolicy policy =
        new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0).withReplicas(replicas);
    ClusterCatalogState next = core.sets.withSets(state, names, policy, now).orThrow();
    RegisteredVolume volume =
        core.volumes.planVolume(names.sites(), next, "v", policy, 3, 2, VOLUME, now).orThrow();
    state =
        next.with(volume.in(VolumeRecord.State.ACTIVE)).with(next.policies().with(VOLUME, names));
  }

  private String sitesOf(List<NodeId> members) {
    return members.stream().map(state.policies()::siteOf).sorted().collect(Collectors.joining());
  }

  private List<ReplicaSet> sets() {
    return state.sets().stream()
        .filter(
            set ->
                state
                    .policies()
                    .placementOfSet(set.number())
                    .equals(state.policies().volume(VOLUME).placement()))
        .toList();
  }

  private Stream<String> dataSites() {
    return sets().stream().map(set -> sitesOf(set.replicas()));
  }

  private Stream<String> metadataSites() {
    return state.volume(VOLUME).orElseThrow().partitions().stream().map(p -> sitesOf(p.wanted()));
  }

  private static ActorRef<Result<Done>> nobody() {
    return TestInbox.<Result<Done>>create().getRef();
  }

  @Test
  void dataAndMetadataAreInTheNamedSitesAlsoAfterGrowth() {
    start("a", 1, 2);
    start("b", 3, 4, 5);
    start("c", 6, 7);
    create("a,a,b", 3);

    start("a", 8);
    start("c", 9);
    run(200);

    assertThat(dataSites()).hasSize(6).containsOnly("aab");
    assertThat(metadataSites()).containsExactly("aab", "aab");
    assertThat(sets()).anyMatch(set -> set.replicas().contains(node(8)));
  }

  @Test
  void aLostOsdIsReplacedInAnotherNamedSiteUntilItsOwnHasRoom() {
    start("a", 1, 2);
    start("b", 3, 4);
    start("c", 5);
    create("a,a,b", 3);

    nodes.remove(2);
    run(30);
    assertThat(dataSites()).containsOnly("abb");

    start("a", 6);
    run(60);
    assertThat(dataSites()).containsOnly("aab");
  }

  @Test
  void aSiteThatIsCutOffKeepsItsReplicasUntilItIsDecommissioned() {
    start("a", 1, 2, 3);
    start("b", 4);
    create("a,a,b", 3);

    nodes.remove(4);
    run(30);
    assertThat(dataSites()).containsOnly("aab");

    state = core.services.decommission(state, node(4), now).orThrow().orElseThrow();
    run(10);
    assertThat(dataSites()).containsOnly("aaa");
  }

  @Test
  void aCacheOnlyOsdGivesUpItsReplicasUntilTheSettingIsRemoved() {
    start("a", 1, 2, 3);
    create("a", 3);

    nodes.put(3, List.of("troupe.cache=1", "troupe.cache-only=true", "troupe.site=a"));
    run(20);
    assertThat(sets()).allMatch(set -> set.replicas().contains(node(3)));

    start("a", 4);
    run(60);
    assertThat(sets()).noneMatch(set -> set.replicas().contains(node(3)));
    assertThatThrownBy(() -> core.drains.drain(state, node(3), false, now).orThrow())
        .hasMessageContaining("is only a cache");

    start("a", 3);
    assertThat(state.draining()).isEmpty();
  }

  @Test
  void aDrainStaysInItsSite() {
    start("a", 1, 2, 3);
    start("b", 4);
    create("a,a,b", 3);
    assertThatThrownBy(() -> core.drains.drain(state, node(4), true, now).orThrow())
        .hasMessageContaining("needs 1 of the OSDs of site b");

    start("b", 5);
    state = core.drains.drain(state, node(4), true, now).orThrow().orElseThrow();
    run(20);

    assertThat(dataSites()).containsOnly("aab");
    assertThat(sets()).noneMatch(set -> set.replicas().contains(node(4)));
  }

  @Test
  void theWitnessTakesTheThirdEntry() {
    start("a", 1, 2);
    start("b", 3, 4);
    start("c", 5);
    start("d", 6);

    create("a,b,c", 2);
    run(30);

    assertThat(dataSites()).containsOnly("ab");
    assertThat(sets()).allMatch(set -> set.witnesses().equals(List.of(node(5))));
  }

  @Test
  void sitesAndAPlacementPolicyChangeIndependently() {
    start("a", 1, 2, 3);
    start("b", 4, 5, 6, 7);
    create("a,a,b", 3);

    state =
        core.volumes
            .changePolicy(
                state,
                new DirServiceCommand.ChangePolicy(
                    "v", PolicyKind.PLACEMENT, "label:disk=ssd", 0, nobody()),
                now)
            .orThrow()
            .orElseThrow();
    assertThat(dataSites()).containsOnly("aab");
    state =
        core.volumes
            .changeSites(
                state,
                new DirServiceCommand.ChangeSites("v", List.of("b", "b", "a"), 0, 3, nobody()),
                now)
            .orThrow()
            .orElseThrow();

    assertThat(dataSites()).containsOnly("abb");
    assertThat(metadataSites()).containsOnly("abb");
    assertThat(sets())
        .flatExtracting(ReplicaSet::replicas)
        .containsOnly(node(1), node(3), node(5), node(7));
  }

  @Test
  void whatTheSitesCannotHoldIsRefused() {
    start("a", 1);
    start("b", 2, 3);

    assertThatThrownBy(() -> create("a,x", 2))
        .hasMessageContaining("no node is in site x (the sites are a, b)");
    assertThatThrownBy(() -> create("a,a,b", 3))
        .hasMessageContaining("3 copies needs 2 OSDs in site a, which has 1");
    assertThatThrownBy(() -> create("a,a,b", 1))
        .hasMessageContaining("metadata needs 2 MRCs in site a");
    assertThatThrownBy(() -> SiteList.parse("a,,b")).hasMessageContaining("not a site name");
  }

  @Test
  void sitesWaitForTheUpgradeOfAllNodes() {
    protocol = ProtocolVersions.RELEASE_0_2;
    start("a", 1, 2, 3);

    assertThatThrownBy(() -> create("a", 3)).hasMessageContaining("newer version");
  }
}

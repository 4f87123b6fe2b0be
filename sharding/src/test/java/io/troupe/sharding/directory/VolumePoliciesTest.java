package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.PolicyStatus;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.sharding.NodeRegistrationFixtures;
import io.troupe.sharding.StreamEndpoints;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.Test;

/** Tests how the DIR records labels and policies, and places replica sets by them. */
final class VolumePoliciesTest {
  private static final DirServiceSettings LIMITS =
      new DirServiceSettings(
          Duration.ofSeconds(5),
          Duration.ofDays(30),
          99,
          Duration.ofSeconds(1),
          Duration.ofSeconds(10));
  private static final String SSD = "label:disk=ssd";
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 1));

  private Instant now = Instant.EPOCH;
  private DirServiceStateMachine core = new DirServiceStateMachine(LIMITS, now);
  private ClusterCatalogState state = ClusterCatalogState.EMPTY;
  private int protocol = ProtocolVersions.NEWEST;

  /** The reports of the running OSDs. */
  private final Map<Integer, NodePolicies> osds = new TreeMap<>();

  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  private void start(String label, int... numbers) {
    for (int n : numbers) {
      osds.put(n, new NodePolicies(node(n), List.of(label), List.of()));
    }
    run(1);
  }

  /** Lets time pass. Every membership change completes at once. */
  private void run(int seconds) {
    for (int s = 0; s < seconds; s++) {
      now = now.plusSeconds(1);
      osds.forEach(
          (n, report) ->
              core.services
                  .heartbeat(
                      state,
                      NodeRegistrationFixtures.create(
                          node(n),
                          List.of(Role.OSD),
                          "h" + n + ":1",
                          StreamEndpoints.LISTENING,
                          1_000,
                          900,
                          Optional.of(new Build("v", protocol, Instant.EPOCH))),
                      Optional.of(report),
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

  private Result<Optional<ClusterCatalogState>> change(
      PolicyKind kind, String policy, int rootRedundancy) {
    state =
        state.with(
            new RegisteredVolume(
                VOLUME,
                "v",
                new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0).withReplicas(3),
                List.of(PartitionRecord.first(List.of(node(1)))),
                VolumeRecord.State.ACTIVE));
    Result<Optional<ClusterCatalogState>> changed =
        core.volumes.changePolicy(
            state,
            new DirServiceCommand.ChangePolicy(
                "v", kind, policy, rootRedundancy, TestInbox.<Result<Done>>create().getRef()),
            now);
    if (changed instanceof Result.Ok<Optional<ClusterCatalogState>>(var next)) {
      state = next.orElse(state);
    }
    return changed;
  }

  private void placeOnThreeOfSixOsds() {
    start("disk=ssd", 1, 2, 3);
    start("disk=hdd", 4, 5, 6);
    var unused = change(PolicyKind.PLACEMENT, SSD, 0).orThrow();
  }

  private List<ReplicaSet> sets(String placement) {
    return state.sets().stream()
        .filter(s -> state.policies().placementOfSet(s.number()).equals(placement))
        .toList();
  }

  private Set<NodeId> replicas(String placement) {
    return sets(placement).stream().flatMap(s -> s.replicas().stream()).collect(Collectors.toSet());
  }

  private static String refusal(Result<?> result) {
    Result.Failed<?> failed = (Result.Failed<?>) result;
    return failed.errno() + " " + failed.detail();
  }

  @Test
  void setsAreCreatedGrownAndRebalancedWithinTheirLabel() {
    placeOnThreeOfSixOsds();
    state = core.sets.withSets(state, "", 3, 1, now).orThrow();
    assertThat(core.sets.planSets(state, SSD, 3, 1, now).orThrow())
        .as("another volume shares them")
        .isEmpty();

    start("disk=ssd", 7);
    start("disk=hdd", 8);
    run(200);

    assertThat(sets(SSD)).hasSize(4);
    assertThat(sets("")).hasSize(8);
    assertThat(replicas(SSD)).containsExactlyInAnyOrder(node(1), node(2), node(3), node(7));
  }

  @Test
  void aLostMemberWaitsForAnOsdWithTheLabel() {
    placeOnThreeOfSixOsds();

    osds.remove(3);
    run(20);
    assertThat(replicas(SSD)).containsExactlyInAnyOrder(node(1), node(2), node(3));

    start("disk=ssd", 7);
    run(5);
    assertThat(replicas(SSD)).containsExactlyInAnyOrder(node(1), node(2), node(7));
  }

  @Test
  void replicasLeaveAnOsdThatLostItsLabel() {
    placeOnThreeOfSixOsds();

    start("disk=hdd", 3);
    start("disk=ssd", 4);
    run(30);

    assertThat(replicas(SSD)).containsExactlyInAnyOrder(node(1), node(2), node(4));
  }

  @Test
  void theLastOsdsOfALabelDrainOnlyOnceNoVolumeNeedsIt() {
    placeOnThreeOfSixOsds();
    assertThat(refusal(core.drains.drain(state, node(1), true, now)))
        .contains("needs 3 OSDs, and allows only 2 others");

    var unused = change(PolicyKind.PLACEMENT, "free-space", 0).orThrow();
    state = core.drains.drain(state, node(1), true, now).orThrow().orElseThrow();
    run(30);

    assertThat(replicas(SSD)).doesNotContain(node(1));
  }

  @Test
  void tooFewOsdsWithTheLabelAreRefusedWithTheNumberNeeded() {
    start("disk=ssd", 1, 2, 3);
    start("disk=hdd", 4, 5);

    assertThat(
            refusal(
                change(PolicyKind.PLACEMENT, SSD, Redundancy.of(new ErasureCode(4, 1)).number())))
        .startsWith(
            "EINVAL code 4+1 needs 5 OSDs, but placement policy label:disk=ssd allows only 3");
    assertThat(refusal(core.sets.planSets(state, "label:disk=tape", 1, 1, now)))
        .startsWith("EINVAL a file needs 1 OSD");
    assertThat(refusal(change(PolicyKind.PLACEMENT, "label:ssd", 0))).contains("like disk=ssd");
  }

  @Test
  void aPluginMustBeLoadedOnEveryNodeThatRunsIt() {
    start("disk=ssd", 1, 2);
    List<PolicyStatus> plugins =
        List.of(
            new PolicyStatus(
                PolicyKind.REPLICA_SELECTION, "near", "Near.java", "1", Optional.empty()));
    osds.put(1, new NodePolicies(node(1), List.of(), plugins));
    run(1);
    assertThat(refusal(change(PolicyKind.REPLICA_SELECTION, "near", 0)))
        .contains("is not loaded on h2:1;");

    osds.put(2, new NodePolicies(node(2), List.of(), plugins));
    run(1);
    var unused = change(PolicyKind.REPLICA_SELECTION, "near:x", 0).orThrow();

    assertThat(state.policies().volume(VOLUME).replicaSelection()).isEqualTo("near:x");
  }

  @Test
  void nothingIsStoredBeforeAllNodesAreUpgraded() {
    protocol = ProtocolVersions.RELEASE_0_2;
    start("disk=ssd", 1, 2, 3);
    assertThat(state.storedPolicies()).isEmpty();
    assertThat(refusal(change(PolicyKind.PLACEMENT, SSD, 0))).startsWith("EAGAIN");

    protocol = ProtocolVersions.RELEASE_0_3;
    run(2);

    assertThat(state.policies().nodes()).hasSize(3);
  }

  @Test
  void aNodeGetsThePoliciesWithTheViewThatChangesThem() {
    core.begin(1);
    start("disk=ssd", 1, 2, 3);
    ClusterUpdate first = core.updateSince(state, ViewVersion.NONE, now);
    assertThat(first.policies()).isPresent();
    assertThat(core.updateSince(state, first.news().version(), now).policies()).isEmpty();

    var unused = change(PolicyKind.PLACEMENT, SSD, 0).orThrow();
    ClusterUpdate second = core.updateSince(state, first.news().version(), now);

    assertThat(second.news().sets()).hasSize(3);
    assertThat(second.policies().orElseThrow().sets()).hasSize(3);
  }

  @Test
  void labelsOutliveTheDirsMaster() {
    start("disk=ssd", 1);

    core = new DirServiceStateMachine(LIMITS, now);

    assertThat(core.services.policies(state).node(node(1)).labels()).containsExactly("disk=ssd");
  }
}

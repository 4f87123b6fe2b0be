package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.sharding.NodeRegistrationFixtures;
import io.troupe.sharding.StreamEndpoints;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class DirServiceStateMachineTest {
  private static final Instant NOW = Instant.ofEpochSecond(1_000);
  private static final VolumeId ID = new VolumeId(new UUID(9, 9));

  private static final VolumePolicy POLICY =
      new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);

  private static final DirServiceSettings LIMITS =
      new DirServiceSettings(
          Duration.ofSeconds(5), Duration.ofDays(30), 4, Duration.ZERO, Duration.ofMinutes(10));

  private final DirServiceStateMachine core = new DirServiceStateMachine(LIMITS, NOW);
  private ClusterCatalogState state = ClusterCatalogState.EMPTY;

  private static NodeRegistration service(int n, long free, Role... roles) {
    return NodeRegistrationFixtures.create(
        new NodeId(new UUID(0, n)),
        List.of(roles),
        "h:" + n,
        StreamEndpoints.of(List.of(roles)),
        1_000,
        free);
  }

  /** The record of a node whose object stream is not listening yet. */
  private static NodeRegistration starting(int n, Role... roles) {
    return NodeRegistrationFixtures.create(
        new NodeId(new UUID(0, n)), List.of(roles), "h:" + n, Optional.empty(), 1_000, 10);
  }

  private void beat(NodeRegistration s) {
    core.services.heartbeat(state, s, NOW).orThrow().ifPresent(next -> state = next);
  }

  private Result<RegisteredVolume> plan(String name, int width) {
    return core.volumes.planVolume(
        SiteList.NONE,
        state,
        name,
        new VolumePolicy(new StripingPolicy(4096, width), 0755, 0, 0),
        1,
        1,
        ID,
        NOW);
  }

  private Result<RegisteredVolume> replicated(int metadataReplicas) {
    VolumePolicy policy = new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
    return core.volumes.planVolume(
        SiteList.NONE, state, "r", policy, metadataReplicas, 1, new VolumeId(new UUID(9, 11)), NOW);
  }

  private static Errno errno(Result<?> r) {
    return ((Result.Failed<?>) r).errno();
  }

  @Test
  void loadChangeIsNotPersisted() {
    beat(service(1, 10, Role.OSD));

    assertThat(core.services.heartbeat(state, service(1, 5, Role.OSD), NOW).orThrow()).isEmpty();
    assertThat(core.services.heartbeat(state, service(1, 5, Role.OSD, Role.MRC), NOW).orThrow())
        .isPresent();
  }

  private static NodeRegistration withProtocol(int n, int protocol) {
    NodeRegistration s = service(n, 10, Role.OSD);
    return NodeRegistrationFixtures.create(
        s.node(),
        s.roles(),
        s.address(),
        s.stream(),
        s.capacityBytes(),
        s.freeBytes(),
        Optional.of(new Build("v" + protocol, protocol, NOW)));
  }

  @Test
  void protocolIsHighestCommonAndNeverDecreases() {
    beat(service(1, 10, Role.OSD));
    beat(withProtocol(2, 3));
    assertThat(core.view(state, NOW).protocol()).isEqualTo(ProtocolVersions.FIRST);

    // An offline node must understand the others when it returns.
    beat(withProtocol(1, 2));
    assertThat(core.view(state, NOW).protocol()).isEqualTo(2);
    beat(withProtocol(1, 3));
    assertThat(core.changesSince(state, ViewVersion.NONE, NOW).protocol()).isEqualTo(3);

    // A node with an older protocol is refused, so it gets no messages that it cannot parse.
    assertThat(core.services.heartbeat(state, withProtocol(4, 2), NOW))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.detail()).contains("install the version"));
    assertThat(core.services.heartbeat(state, withProtocol(1, 1), NOW))
        .isInstanceOf(Result.Failed.class);
    assertThat(core.view(state, NOW).protocol()).isEqualTo(3);
  }

  @Test
  void decommissionedNodeDoesNotBlockProtocolUpgrade() {
    beat(service(1, 10, Role.OSD));
    beat(withProtocol(2, 3));
    Instant later = NOW.plusSeconds(60);

    state = core.services.decommission(state, service(1, 10).node(), later).orThrow().orElseThrow();
    core.services
        .heartbeat(state, withProtocol(2, 3), later)
        .orThrow()
        .ifPresent(next -> state = next);

    assertThat(core.view(state, later).protocol()).isEqualTo(3);
  }

  @Test
  void silentOsdBlocksProtocolUpgradeButGatewayDoesNot() {
    beat(service(1, 10, Role.GATEWAY));
    beat(withProtocol(2, 2));
    beat(withProtocol(3, 3));
    Instant later = NOW.plus(LIMITS.replaceAfter());

    assertThat(core.services.heartbeat(state, withProtocol(3, 3), later).orThrow()).isEmpty();
    assertThat(core.services.heartbeat(state, withProtocol(3, 3), later.plusSeconds(1)).orThrow())
        .hasValueSatisfying(next -> assertThat(next.protocol()).isEqualTo(2));
  }

  @Test
  void drainRequiresEnoughRemainingOsds() {
    for (int n = 1; n <= 3; n++) {
      NodeRegistration s = service(n, 500, Role.OSD, Role.MRC);
      beat(
          NodeRegistrationFixtures.create(
              s.node(),
              s.roles(),
              s.address(),
              s.stream(),
              1_000,
              500,
              withProtocol(n, 3).build()));
    }
    state = state.with(plan("wide", 2).orThrow());
    NodeId first = service(1, 0).node();
    NodeId second = service(2, 0).node();

    state = core.drains.drain(state, first, true, NOW).orThrow().orElseThrow();
    assertThat(core.drains.drain(state, first, true, NOW).orThrow()).isEmpty();
    assertThat(core.drains.drain(state, second, true, NOW))
        .isInstanceOfSatisfying(
            Result.Failed.class,
            f -> assertThat(f.detail()).contains("volume wide need 2 OSDs, and only 1 others"));
    assertThat(errno(plan("wider", 3))).isEqualTo(Errno.EAGAIN);
    assertThat(core.view(state, NOW).service(first).orElseThrow().drains()).isTrue();

    state = core.drains.drain(state, first, false, NOW).orThrow().orElseThrow();
    assertThat(core.drains.drain(state, second, true, NOW).orThrow()).isPresent();
  }

  /** It would soon have to hand over again, and each hand-over pauses the set. */
  @Test
  void drainingOsdIsNotMasterCandidate() {
    beat(withProtocol(1, 3));
    beat(withProtocol(2, 3));
    NodeId first = withProtocol(1, 3).node();

    state = core.drains.drain(state, first, true, NOW).orThrow().orElseThrow();

    assertThat(core.liveness.masterCandidates(state, NOW))
        .containsExactly(withProtocol(2, 3).node());
  }

  @Test
  void reportsClockSkew() {
    NodeRegistration s = service(1, 10, Role.OSD);
    beat(s);
    core.liveness.recordClock(s.node(), NOW.minusSeconds(90), NOW);
    assertThat(clockAheadSeconds()).isEqualTo(-90);

    // A delayed heartbeat must not be taken for clock skew.
    core.liveness.recordClock(s.node(), NOW.minusMillis(5), NOW);
    core.liveness.recordClock(s.node(), NOW.minusSeconds(4), NOW);
    assertThat(clockAheadSeconds()).isZero();

    core.liveness.recordClock(s.node(), NOW.plusSeconds(7), NOW);
    assertThat(clockAheadSeconds()).isEqualTo(7);

    // After the clock is corrected, the skew disappears with the old samples.
    for (int beat = 0; beat < 10; beat++) {
      core.liveness.recordClock(s.node(), NOW, NOW);
    }
    assertThat(clockAheadSeconds()).isZero();
  }

  private long clockAheadSeconds() {
    return core.view(state, NOW).services().getFirst().clockAheadSeconds();
  }

  @Test
  void silenceMakesAServiceOffline() {
    beat(service(1, 10, Role.OSD));

    assertThat(core.view(state, NOW.plusSeconds(5)).online(Role.OSD)).hasSize(1);
    assertThat(core.view(state, NOW.plusSeconds(6)).online(Role.OSD)).isEmpty();
    assertThat(new DirServiceStateMachine(LIMITS, NOW).view(state, NOW).online(Role.OSD)).isEmpty();
  }

  @Test
  void newMasterInheritsServiceStatusUntilTimeout() {
    beat(service(1, 10, Role.OSD, Role.MRC));
    core.services
        .heartbeat(state, service(2, 10, Role.OSD), NOW.minusSeconds(60))
        .orThrow()
        .ifPresent(next -> state = next);
    ClusterView before = core.view(state, NOW);
    Instant later = NOW.plusSeconds(100);

    DirServiceStateMachine next = new DirServiceStateMachine(LIMITS, later, before);

    assertThat(next.view(state, later.plusSeconds(5)).online(Role.OSD))
        .extracting(s -> s.record().address())
        .containsExactly("h:1");
    assertThat(next.view(state, later.plusSeconds(6)).online(Role.OSD)).isEmpty();
    ClusterCatalogState more = state.with(service(3, 10, Role.OSD));
    assertThat(next.view(more, later).online(Role.OSD)).hasSize(2);
    // No volume is placed on a node that may be the failed master.
    assertThat(errno(next.volumes.planVolume(SiteList.NONE, state, "a", POLICY, 1, 1, ID, later)))
        .isEqualTo(Errno.EAGAIN);
    next.services.heartbeat(state, service(1, 10, Role.OSD, Role.MRC), later).orThrow();
    assertThat(
            next.volumes
                .planVolume(SiteList.NONE, state, "a", POLICY, 1, 1, ID, later)
                .orThrow()
                .members())
        .hasSize(1);
  }

  @Test
  void volumeIsPlacedOnLeastLoadedMrc() {
    beat(service(1, 10, Role.MRC, Role.OSD));
    beat(service(2, 10, Role.MRC));
    RegisteredVolume first = plan("a", 1).orThrow();
    state = state.with(first);

    RegisteredVolume second =
        core.volumes
            .planVolume(
                SiteList.NONE, state, "b", first.policy(), 1, 1, new VolumeId(new UUID(9, 10)), NOW)
            .orThrow();

    assertThat(second.members()).hasSize(1).doesNotContainAnyElementsOf(first.members());
  }

  @Test
  void metadataReplicasArePlacedOnLeastLoadedMrcs() {
    for (int n = 1; n <= 4; n++) {
      beat(service(n, 10, Role.MRC, Role.OSD));
    }
    RegisteredVolume first = plan("a", 1).orThrow();
    state = state.with(first);

    RegisteredVolume second = replicated(3).orThrow();

    assertThat(second.partitions().getFirst().isReplicated()).isTrue();
    assertThat(second.members()).hasSize(3).doesNotHaveDuplicates();
    assertThat(second.members()).doesNotContainAnyElementsOf(first.members());
  }

  private Result<RegisteredVolume> spread(int metadataReplicas, int partitions) {
    return core.volumes.planVolume(
        SiteList.NONE,
        state,
        "s",
        POLICY,
        metadataReplicas,
        partitions,
        new VolumeId(new UUID(9, 12)),
        NOW);
  }

  @Test
  void thePartitionsOfAVolumeAreSharedByAllMrcs() {
    for (int n = 1; n <= 3; n++) {
      beat(service(n, 10, Role.MRC, Role.OSD));
    }

    RegisteredVolume alone = spread(1, 6).orThrow();
    RegisteredVolume replicated = spread(2, 6).orThrow();

    assertThat(alone.partitionIds()).hasSize(6);
    for (NodeId node : alone.members()) {
      assertThat(alone.partitions()).filteredOn(p -> p.members().contains(node)).hasSize(2);
      assertThat(replicated.partitions()).filteredOn(p -> p.members().contains(node)).hasSize(4);
      assertThat(replicated.partitions())
          .filteredOn(p -> p.members().getFirst().equals(node))
          .isNotEmpty();
    }
    assertThat(errno(spread(1, 0))).isEqualTo(Errno.EINVAL);
    assertThat(errno(spread(1, 65))).isEqualTo(Errno.EINVAL);
  }

  @Test
  void refusesMoreMetadataReplicasThanMrcs() {
    beat(service(1, 10, Role.MRC, Role.OSD));
    beat(service(2, 10, Role.MRC));

    assertThat(errno(replicated(3))).isEqualTo(Errno.EINVAL);
    assertThat(errno(replicated(0))).isEqualTo(Errno.EINVAL);
    assertThat(errno(replicated(8))).isEqualTo(Errno.EINVAL);
    core.services
        .heartbeat(state, service(3, 10, Role.MRC), NOW.minusSeconds(60))
        .orThrow()
        .ifPresent(next -> state = next);
    assertThat(errno(replicated(3))).isEqualTo(Errno.EAGAIN);
  }

  @Test
  void refusesInvalidVolumes() {
    assertThat(errno(plan("a", 1))).isEqualTo(Errno.EINVAL);
    beat(service(1, 10, Role.OSD));
    assertThat(errno(plan("a", 1))).isEqualTo(Errno.EAGAIN);
    beat(service(2, 10, Role.MRC));
    assertThat(errno(plan("a", 2))).isEqualTo(Errno.EINVAL);
    assertThat(errno(plan("a/b", 1))).isEqualTo(Errno.EINVAL);
    assertThat(errno(plan("", 1))).isEqualTo(Errno.EINVAL);
    state = state.with(plan("a", 1).orThrow());
    assertThat(errno(plan("a", 1))).isEqualTo(Errno.EEXIST);
  }

  @Test
  void onlyOsdsThatAreOnlineCountTowardsAVolumesWidth() {
    beat(service(1, 10, Role.OSD, Role.MRC));
    core.services
        .heartbeat(state, service(2, 10, Role.OSD), NOW.minusSeconds(60))
        .orThrow()
        .ifPresent(next -> state = next);

    Result<RegisteredVolume> plan = plan("a", 2);

    assertThat(errno(plan)).isEqualTo(Errno.EAGAIN);
    assertThat(((Result.Failed<?>) plan).detail()).contains("only 1 of 2 are online");
  }

  @Test
  void viewVersionsIncrease() {
    core.begin(7);
    ViewVersion first = core.view(state, NOW).version();
    beat(service(1, 10, Role.OSD));
    ViewVersion second = core.view(state, NOW).version();
    core.begin(8);

    assertThat(first).isGreaterThan(ViewVersion.NONE).isLessThan(second);
    assertThat(core.view(state, NOW).version()).isGreaterThan(second);
  }

  @Test
  void dropsOnlyLongSilentServicesWithoutData() {
    beat(service(1, 10, Role.OSD));
    beat(service(2, 10, Role.MRC));
    beat(service(3, 10, Role.GATEWAY));
    state = state.with(plan("a", 1).orThrow());
    beat(service(4, 10, Role.MRC));

    assertThat(core.services.dropSilentServices(state, NOW.plus(Duration.ofDays(30)))).isEmpty();
    ClusterCatalogState left =
        core.services.dropSilentServices(state, NOW.plus(Duration.ofDays(31))).orElseThrow();

    assertThat(left.services()).extracting(s -> s.address()).containsExactly("h:1", "h:2");
    assertThat(left.volumes()).hasSize(1);
    // After a restart, silence is counted from the DIR's start.
    DirServiceStateMachine restarted =
        new DirServiceStateMachine(LIMITS, NOW.plus(Duration.ofDays(31)));
    assertThat(restarted.services.dropSilentServices(state, NOW.plus(Duration.ofDays(32))))
        .isEmpty();
  }

  @Test
  void restartingOsdKeepsItsRecordAndStaysOfflineUntilItListens() {
    NodeRegistration before = service(1, 10, Role.OSD);
    beat(before);
    Instant later = NOW.plusSeconds(6);

    assertThat(core.services.heartbeat(state, starting(1, Role.OSD), later).orThrow()).isEmpty();
    assertThat(core.services.heartbeat(state, starting(1), later).orThrow())
        .as("from 0.2")
        .isEmpty();

    assertThat(core.view(state, later).service(before.node()))
        .hasValueSatisfying(
            s -> {
              assertThat(s.record()).isEqualTo(before);
              assertThat(s.online()).isFalse();
              assertThat(s.gone()).isFalse();
            });
    assertThat(core.services.heartbeat(state, before, later).orThrow()).isEmpty();
    assertThat(core.view(state, later).online(Role.OSD)).hasSize(1);
  }

  private static NodeRegistration withRequestPort(NodeRegistration s, int port) {
    return new NodeRegistration(
        s.node(),
        s.roles(),
        s.address(),
        s.stream(),
        s.capacityBytes(),
        s.freeBytes(),
        s.build(),
        s.zone(),
        s.onlyHere(),
        s.filesOnlyHere(),
        s.damagedObjects(),
        port,
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        List.of());
  }

  @Test
  void startingOsdOfAnOlderReleaseKeepsItsRole() {
    beat(withRequestPort(service(1, 10, Role.MRC, Role.OSD), 4000));
    NodeRegistration withoutRole = starting(1, Role.MRC);

    assertThat(core.services.heartbeat(state, withoutRole, NOW).orThrow()).isEmpty();
    assertThat(core.services.heartbeat(state, withRequestPort(withoutRole, 4000), NOW).orThrow())
        .as("the operator has removed the role")
        .isPresent();
  }

  @Test
  void osdThatNeverFinishesStartingIsReplaced() {
    NodeRegistration before = service(1, 10, Role.MRC, Role.OSD);
    beat(before);
    Instant later = NOW.plus(LIMITS.replaceAfter()).plusSeconds(1);

    assertThat(core.services.heartbeat(state, starting(1, Role.MRC, Role.OSD), later).orThrow())
        .isEmpty();

    assertThat(core.view(state, later).service(before.node()))
        .hasValueSatisfying(s -> assertThat(s.gone()).isTrue());
  }

  @Test
  void nodeStaysDecommissionedUntilItReturns() {
    beat(service(1, 10, Role.OSD));
    NodeId lost = new NodeId(new UUID(0, 1));
    assertThat(errno(core.services.decommission(state, lost, NOW))).isEqualTo(Errno.EBUSY);
    assertThat(errno(core.services.decommission(state, new NodeId(new UUID(0, 7)), NOW)))
        .isEqualTo(Errno.ENOENT);

    Instant later = NOW.plusSeconds(6);
    state = core.services.decommission(state, lost, later).orThrow().orElseThrow();

    assertThat(core.services.decommission(state, lost, later).orThrow()).isEmpty();
    assertThat(core.view(state, later).service(lost))
        .hasValueSatisfying(s -> assertThat(s.record().isGivenUp()).isTrue());
    assertThat(core.services.dropSilentServices(state, NOW.plus(Duration.ofDays(99)))).isEmpty();
    beat(service(1, 10, Role.OSD));
    assertThat(core.view(state, NOW).online(Role.OSD)).hasSize(1);
  }

  @Test
  void theNameOfAVolumeIsFreeWhileItIsBeingRemoved() {
    beat(service(1, 10, Role.OSD, Role.MRC));
    RegisteredVolume old = plan("a", 1).orThrow();
    state = state.with(old.in(VolumeRecord.State.ACTIVE));
    assertThat(errno(plan("a", 1))).isEqualTo(Errno.EEXIST);
    state = state.with(old.in(VolumeRecord.State.REMOVING));

    RegisteredVolume next =
        core.volumes
            .planVolume(SiteList.NONE, state, "a", POLICY, 1, 1, new VolumeId(new UUID(9, 10)), NOW)
            .orThrow();
    state = state.with(next);

    assertThat(state.volume("a")).contains(next);
    assertThat(core.view(state, NOW).volume("a")).contains(next);
    assertThat(state.without(next).volume("a")).isPresent();
  }

  @Test
  void refusesServicesBeyondLimit() {
    for (int n = 1; n <= 4; n++) {
      beat(service(n, 10, Role.GATEWAY));
    }

    assertThat(errno(core.services.heartbeat(state, service(5, 10, Role.GATEWAY), NOW)))
        .isEqualTo(Errno.EAGAIN);
    assertThat(core.services.heartbeat(state, service(4, 10, Role.OSD), NOW).orThrow()).isPresent();
  }

  @Test
  void changesTheDurabilityOfAVolume() {
    beat(withProtocol(1, ProtocolVersions.RELEASE_0_2));
    state =
        state.with(
            new RegisteredVolume(
                ID,
                "v",
                POLICY.with(MetadataDurability.ALWAYS),
                List.of(PartitionRecord.first(List.of(withProtocol(1, 1).node()))),
                VolumeRecord.State.ACTIVE));

    state = state.changed("v", MetadataDurability.INTERVAL).orThrow().orElseThrow();

    VolumePolicy policy = state.volume(ID).orElseThrow().policy();
    assertThat(policy.durability()).contains(MetadataDurability.INTERVAL);
    assertThat(state.changed("v", MetadataDurability.INTERVAL).orThrow()).isEmpty();
    assertThat(errno(state.changed("w", MetadataDurability.ALWAYS))).isEqualTo(Errno.ENOENT);
  }
}

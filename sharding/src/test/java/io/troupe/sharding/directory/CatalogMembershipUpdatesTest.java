package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.sharding.NodeRegistrationFixtures;
import io.troupe.sharding.group.ReplicationGroupStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class CatalogMembershipUpdatesTest {
  private static final NodeId A = node(1);
  private static final NodeId B = node(2);
  private static final NodeId C = node(3);
  private static final VolumeId ID = new VolumeId(new UUID(9, 9));

  private final List<NodeId> online = new ArrayList<>(List.of(A, B, C));
  private ClusterCatalogState state = ClusterCatalogState.EMPTY;

  private static NodeId node(int number) {
    return new NodeId(new UUID(0, number));
  }

  private void createPartitionOn(NodeId... nodes) {
    VolumePolicy policy = new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
    state =
        ClusterCatalogState.EMPTY.with(
            new RegisteredVolume(
                ID,
                "home",
                policy,
                List.of(PartitionRecord.first(List.of(nodes))),
                VolumeRecord.State.ACTIVE));
    for (NodeId node : List.of(A, B, C)) {
      state =
          state.with(
              NodeRegistrationFixtures.create(
                  node, List.of(Role.MRC), "h:1", Optional.empty(), 10, 10));
    }
  }

  private PartitionRecord record() {
    return state.volume(ID).orElseThrow().partitions().getFirst();
  }

  private Result<Optional<ClusterCatalogState>> change(PartitionChange change) {
    Result<Optional<ClusterCatalogState>> changed =
        CatalogMembershipUpdates.change(state, "home", 0, change, online::contains);
    if (changed
        instanceof Result.Ok<Optional<ClusterCatalogState>>(Optional<ClusterCatalogState> next)) {
      next.ifPresent(s -> state = s);
    }
    return changed;
  }

  private void refused(PartitionChange change, Errno errno) {
    ClusterCatalogState before = state;
    assertThat(change(change))
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
    assertThat(state).isEqualTo(before);
  }

  private void reported(int view, NodeId... members) {
    List<MemberStatus> all =
        List.of(members).stream().map(n -> new MemberStatus(n, true, 100)).toList();
    CatalogMembershipUpdates.reported(
            state, List.of(new PartitionStatus(new PartitionId(ID, 0), members[0], 1, view, all)))
        .ifPresent(next -> state = next);
  }

  @Test
  void desiredMembersBecomeCurrentWhenMasterReportsThem() {
    createPartitionOn(A);

    change(new PartitionChange.Add(B));

    assertThat(record().members()).containsExactly(A);
    assertThat(record().keepers()).containsExactly(A, B);
    reported(1, A);
    assertThat(record().isSettled()).isFalse();
    reported(2, A, B);
    assertThat(record()).isEqualTo(new PartitionRecord(2, List.of(A, B), List.of(A, B)));
    reported(1, A);
    assertThat(record().view()).isEqualTo(2);
  }

  @Test
  void changesAreIdempotent() {
    createPartitionOn(A, B);

    assertThat(change(new PartitionChange.Replace(B, C)).orThrow()).isPresent();
    assertThat(change(new PartitionChange.Replace(B, C)).orThrow()).isEmpty();
    assertThat(change(new PartitionChange.Remove(B)).orThrow()).isEmpty();
    assertThat(record().wanted()).containsExactly(A, C);
  }

  @Test
  void pendingChangeCanBeReverted() {
    createPartitionOn(A, B);
    change(new PartitionChange.Add(C));
    online.remove(C);

    change(new PartitionChange.Remove(C));

    assertThat(record().isSettled()).isTrue();
  }

  @Test
  void refusesChangeThatLeavesNoQuorum() {
    createPartitionOn(A, B, C);
    online.remove(C);

    refused(new PartitionChange.Remove(B), Errno.EAGAIN);
    change(new PartitionChange.Remove(C));
    change(new PartitionChange.Remove(B));
    refused(new PartitionChange.Remove(A), Errno.EINVAL);
  }

  private Result<Optional<ClusterCatalogState>> changeDirMembers(PartitionChange change) {
    return CatalogMembershipUpdates.changeDirMembers(state, change, online::contains);
  }

  private static ReplicationGroupStatus group(int view, NodeId... members) {
    return new ReplicationGroupStatus(
        view, List.of(members).stream().map(n -> new MemberStatus(n, true, 100)).toList());
  }

  @Test
  void dirMembershipFollowsItsLog() {
    for (NodeId node : List.of(A, B, C)) {
      state =
          state.with(
              NodeRegistrationFixtures.create(
                  node, List.of(Role.DIR), "h:1", Optional.empty(), 10, 10));
    }
    assertThat(changeDirMembers(new PartitionChange.Add(B))).isInstanceOf(Result.Failed.class);
    assertThat(CatalogMembershipUpdates.reported(state, ReplicationGroupStatus.NONE)).isEmpty();

    state = CatalogMembershipUpdates.reported(state, group(1, A, B)).orElseThrow();
    assertThat(state.dirGroup()).contains(PartitionRecord.first(List.of(A, B)));
    online.remove(B);
    state = changeDirMembers(new PartitionChange.Replace(B, C)).orThrow().orElseThrow();

    assertThat(state.dirGroup()).contains(new PartitionRecord(1, List.of(A, B), List.of(A, C)));
    assertThat(CatalogMembershipUpdates.reported(state, group(1, A, B))).isEmpty();
    state = CatalogMembershipUpdates.reported(state, group(3, A, C)).orElseThrow();
    assertThat(state.dirGroup()).hasValueSatisfying(k -> assertThat(k.isSettled()).isTrue());
    assertThat(changeDirMembers(new PartitionChange.Add(node(7))))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.detail()).contains("with role dir"));
  }

  @Test
  void refusesIneligibleNodes() {
    createPartitionOn(A, B);
    refused(new PartitionChange.Add(node(7)), Errno.EINVAL);
    refused(new PartitionChange.MoveMaster(C), Errno.EINVAL);
    online.remove(C);
    refused(new PartitionChange.Add(C), Errno.EAGAIN);
    refused(new PartitionChange.Replace(node(7), node(8)), Errno.EINVAL);
  }
}

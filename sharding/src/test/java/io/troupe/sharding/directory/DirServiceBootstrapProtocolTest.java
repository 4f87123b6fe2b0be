package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.id.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class DirServiceBootstrapProtocolTest {
  private static final NodeId A = new NodeId(new UUID(0, 1));
  private static final NodeId B = new NodeId(new UUID(0, 2));
  private static final NodeId C = new NodeId(new UUID(0, 3));
  private static final NodeId D = new NodeId(new UUID(0, 4));
  private static final List<NodeId> ABC = List.of(A, B, C);
  private static final Set<NodeId> ALL = Set.of(A, B, C);
  private static final Optional<DirServiceMemberList> NONE = Optional.empty();

  private final DirServiceBootstrapProtocol dirBootstrapProtocol =
      new DirServiceBootstrapProtocol(A, 3);

  private static Optional<DirServiceMemberList> agreed(NodeId... nodes) {
    return Optional.of(new DirServiceMemberList(List.of(nodes), false));
  }

  private static Optional<DirServiceMemberList> formed(NodeId... nodes) {
    return Optional.of(new DirServiceMemberList(List.of(nodes), true));
  }

  private DirServiceBootstrapProtocol.Action next(
      Optional<DirServiceMemberList> mine, Set<NodeId> present) {
    return dirBootstrapProtocol.next(mine, present, true);
  }

  @Test
  void waitsUntilAllNodesHaveReported() {
    assertThat(next(NONE, Set.of(A)))
        .isEqualTo(new DirServiceBootstrapProtocol.Action.Wait("2 more nodes with role dir"));
    dirBootstrapProtocol.onPeerList(B, NONE);
    assertThat(next(NONE, Set.of(A, B)))
        .isEqualTo(new DirServiceBootstrapProtocol.Action.Wait("one more node with role dir"));
    assertThat(next(NONE, ALL)).isInstanceOf(DirServiceBootstrapProtocol.Action.Wait.class);
    dirBootstrapProtocol.onPeerList(C, NONE);

    assertThat(next(NONE, ALL))
        .isEqualTo(
            new DirServiceBootstrapProtocol.Action.Write(new DirServiceMemberList(ABC, false)));
  }

  @Test
  void participatesOnlyAfterAllPersistedSameList() {
    dirBootstrapProtocol.onPeerList(B, agreed(A, B, C));
    dirBootstrapProtocol.onPeerList(C, NONE);
    assertThat(next(agreed(A, B, C), ALL))
        .isInstanceOf(DirServiceBootstrapProtocol.Action.Wait.class);
    dirBootstrapProtocol.onPeerList(C, agreed(A, B, C));

    assertThat(next(agreed(A, B, C), ALL))
        .isEqualTo(
            new DirServiceBootstrapProtocol.Action.Write(new DirServiceMemberList(ABC, true)));
    assertThat(next(formed(A, B, C), Set.of(A)))
        .isEqualTo(new DirServiceBootstrapProtocol.Action.Formed(ABC));
  }

  @Test
  void oneFormedPeerConfirmsAgreement() {
    dirBootstrapProtocol.onPeerList(B, formed(A, B, C));

    assertThat(next(agreed(A, B, C), Set.of(A, B)))
        .isEqualTo(
            new DirServiceBootstrapProtocol.Action.Write(new DirServiceMemberList(ABC, true)));
  }

  @Test
  void lateNodeAdoptsPeerList() {
    dirBootstrapProtocol.onPeerList(B, agreed(A, B, C));

    assertThat(next(NONE, Set.of(A, B)))
        .isEqualTo(
            new DirServiceBootstrapProtocol.Action.Write(new DirServiceMemberList(ABC, false)));
  }

  @Test
  void refusesConflictingMemberList() {
    dirBootstrapProtocol.onPeerList(B, agreed(B, C, D));

    assertThat(next(agreed(A, B, C), ALL))
        .isInstanceOfSatisfying(
            DirServiceBootstrapProtocol.Action.Refuse.class,
            r -> assertThat(r.why()).contains("but this node belongs to another DIR on"));
  }

  @Test
  void nonMemberRecordsExistingDir() {
    dirBootstrapProtocol.onPeerList(B, agreed(B, C, D));
    assertThat(next(NONE, ALL)).isInstanceOf(DirServiceBootstrapProtocol.Action.Wait.class);
    dirBootstrapProtocol.onPeerList(B, formed(B, C, D));

    assertThat(next(NONE, ALL))
        .isEqualTo(
            new DirServiceBootstrapProtocol.Action.Write(
                new DirServiceMemberList(List.of(B, C, D), true)));
  }

  @Test
  void memberThatLostStateDoesNotBootstrap() {
    dirBootstrapProtocol.onPeerList(B, formed(A, B, C));

    assertThat(next(NONE, ALL))
        .isEqualTo(
            new DirServiceBootstrapProtocol.Action.Write(
                new DirServiceMemberList(List.of(B, C), true)));
  }

  @Test
  void nodeReplacedDuringBootstrapRecordsNewMembers() {
    dirBootstrapProtocol.onPeerList(B, formed(B, C, D));

    assertThat(next(agreed(A, B, C), ALL))
        .isEqualTo(
            new DirServiceBootstrapProtocol.Action.Write(
                new DirServiceMemberList(List.of(B, C, D), true)));
  }

  @Test
  void singleNodeDirStartsLogUnlessAnotherDirExists() {
    assertThat(next(agreed(A), Set.of(A, B)))
        .isInstanceOf(DirServiceBootstrapProtocol.Action.Wait.class);
    dirBootstrapProtocol.onPeerList(B, NONE);
    assertThat(next(agreed(A), Set.of(A, B)))
        .isEqualTo(
            new DirServiceBootstrapProtocol.Action.Write(
                new DirServiceMemberList(List.of(A), true)));

    dirBootstrapProtocol.onPeerList(B, formed(B, C, D));
    assertThat(next(agreed(A), Set.of(A, B)))
        .isInstanceOf(DirServiceBootstrapProtocol.Action.Refuse.class);
  }

  @Test
  void refusesMoreDirNodesThanReplicas() {
    List.of(B, C, D).forEach(n -> dirBootstrapProtocol.onPeerList(n, NONE));
    assertThat(next(NONE, Set.of(A, B, C, D)))
        .isInstanceOfSatisfying(
            DirServiceBootstrapProtocol.Action.Refuse.class,
            r -> assertThat(r.why()).contains("4 nodes have role dir"));
  }

  @Test
  void refusesBootstrapIfDirMayExist() {
    dirBootstrapProtocol.onPeerList(B, NONE);
    dirBootstrapProtocol.onPeerList(C, NONE);

    assertThat(dirBootstrapProtocol.next(NONE, ALL, false))
        .isInstanceOfSatisfying(
            DirServiceBootstrapProtocol.Action.Refuse.class,
            r -> assertThat(r.why()).contains("second, empty registry"));
  }

  @Test
  void ignoresListOfDepartedNode() {
    dirBootstrapProtocol.onPeerList(D, formed(B, C, D));

    assertThat(next(NONE, Set.of(A))).isInstanceOf(DirServiceBootstrapProtocol.Action.Wait.class);
  }

  @Test
  void memberListRoundTrips() {
    for (DirServiceMemberList m : List.of(formed(A, B, C).get(), agreed(A, B, C).get())) {
      assertThat(DirServiceMemberList.decode(m.encode())).isEqualTo(m);
    }
    assertThatThrownBy(
            () -> DirServiceMemberList.decode("2 formed x".getBytes(StandardCharsets.UTF_8)))
        .isInstanceOf(IllegalArgumentException.class);
  }
}

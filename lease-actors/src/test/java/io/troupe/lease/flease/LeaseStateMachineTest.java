package io.troupe.lease.flease;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests many cells on three nodes with instant message delivery and a shared clock. */
final class LeaseStateMachineTest {
  private static final LeaseTimingParameters TIMING =
      new LeaseTimingParameters(15_000_000, 500_000, 500_000, 3);
  private static final LeaseResourceLimits LIMITS =
      new LeaseResourceLimits(20_000, 1000, 10_000, 100);
  private static final NodeId A = new NodeId(new UUID(0, 1));
  private static final NodeId B = new NodeId(new UUID(0, 2));
  private static final NodeId C = new NodeId(new UUID(0, 3));
  private static final LeaseGroupMembership VIEW = new LeaseGroupMembership(1, List.of(A, B, C));
  private static final long START = 1_000_000_000_000L;

  private final Map<NodeId, LeaseStateMachine> nodes = new HashMap<>();
  private final Map<NodeId, List<LeaseEvent>> events = new HashMap<>();
  private final List<Integer> batches = new ArrayList<>();
  private final Set<NodeId> hanging = new HashSet<>();
  private final Map<NodeId, List<LeasedResourceId>> unconfirmed = new HashMap<>();
  private final Map<NodeId, Long> offsets = new HashMap<>();
  private long now = START;
  private boolean isNetworkDown;

  LeaseStateMachineTest() {
    for (NodeId n : VIEW.members()) {
      start(n, LIMITS);
    }
    now += TIMING.mutePeriod();
  }

  private void start(NodeId n, LeaseResourceLimits limits) {
    List<LeaseEvent> received = new ArrayList<>();
    List<LeasedResourceId> cells = new ArrayList<>();
    events.put(n, received);
    unconfirmed.put(n, cells);
    nodes.put(
        n,
        new LeaseStateMachine(
            n,
            n.uuid().getLeastSignificantBits(),
            TIMING,
            limits,
            LeaseSafetyRules.ALL,
            e -> {
              if (e instanceof LeaseEvent.Unopened u) {
                node(n).open(u.cell(), 0, MasterEpoch.NONE, clock(n));
              } else {
                received.add(e);
                if (e instanceof LeaseEvent.Granted granted) {
                  cells.add(granted.cell());
                } else if (e instanceof LeaseEvent.Lost lost) {
                  cells.add(lost.cell());
                }
              }
            },
            clock(n)));
  }

  private long clock(NodeId n) {
    return now + offsets.getOrDefault(n, 0L);
  }

  private LeaseStateMachine node(NodeId n) {
    return java.util.Objects.requireNonNull(nodes.get(n));
  }

  private List<LeaseEvent> eventsOf(NodeId n) {
    return java.util.Objects.requireNonNull(events.get(n));
  }

  private static LeasedResourceId cell(int i) {
    return new LeasedResourceId("file/" + i);
  }

  private void deliver() {
    while (nodes.values().stream().anyMatch(LeaseStateMachine::hasOutgoing)) {
      for (NodeId from : VIEW.members()) {
        node(from)
            .flush(
                (to, batch) -> {
                  batches.add(batch.size());
                  List<LeaseMessage> copy = List.copyOf(batch);
                  if (!isNetworkDown) {
                    node(to).receive(from, copy, clock(to));
                  }
                });
      }
    }
  }

  private void advance(long micros) {
    long end = now + micros;
    while (now < end) {
      now += 20_000;
      nodes.forEach(
          (id, n) -> {
            confirm(id);
            n.tick(clock(id));
          });
      deliver();
    }
  }

  private void hold(NodeId n, int i) {
    node(n).open(cell(i), 0, MasterEpoch.NONE, clock(n));
    node(n).acquire(cell(i), VIEW, TIMING.maxLease(), true, clock(n));
  }

  /** Confirms the node's leases, unless it is hung. */
  private void confirm(NodeId n) {
    if (!hanging.contains(n)) {
      List<LeasedResourceId> cells = java.util.Objects.requireNonNull(unconfirmed.get(n));
      List.copyOf(cells).forEach(c -> node(n).confirm(c, clock(n)));
      cells.clear();
    }
  }

  private long heldBy(NodeId n, int cells) {
    long held = 0;
    for (int i = 0; i < cells; i++) {
      held += node(n).held(cell(i), now).isPresent() ? 1 : 0;
    }
    return held;
  }

  @Test
  void tenThousandCellsAreHeldAndTheirRenewalsSpread() {
    int cells = 10_000;
    for (int i = 0; i < cells; i++) {
      hold(A, i);
      if (i % 50 == 0) {
        deliver();
      }
    }
    deliver();
    assertThat(heldBy(A, cells)).isEqualTo(cells);
    assertThat(batches).allMatch(size -> size <= LIMITS.batch());

    advance(60_000_000);
    assertThat(heldBy(A, cells)).isEqualTo(cells);
    assertThat(eventsOf(A)).noneMatch(e -> e instanceof LeaseEvent.Lost);
    assertThat(node(A).dropped() + node(B).dropped() + node(C).dropped()).isZero();

    // About 1,200 cells are renewed per second; none of the 50 ticks may handle a third of them.
    long most = 0;
    for (int tick = 0; tick < 200; tick++) {
      eventsOf(A).clear();
      advance(20_000);
      most = Math.max(most, eventsOf(A).size());
    }
    assertThat(most).isBetween(1L, 400L);
  }

  @Test
  void idleCellIsEvictedButHeldCellIsNot() {
    hold(A, 1);
    node(A).open(cell(2), 0, MasterEpoch.NONE, now);
    node(A).acquire(cell(2), VIEW, TIMING.maxLease(), false, now);
    deliver();
    assertThat(node(B).openCells()).isEqualTo(2);

    advance(TIMING.evictAfter() + 100_000);

    for (NodeId n : VIEW.members()) {
      assertThat(node(n).openCells()).isEqualTo(1);
    }
    assertThat(node(A).held(cell(1), now)).isPresent();
    // Granted immediately, because the mute watermark is in the past.
    hold(B, 2);
    deliver();
    assertThat(node(B).held(cell(2), now)).isPresent();
  }

  @Test
  void namedSuccessorAcquiresReleasedLeaseImmediately() {
    hold(A, 1);
    deliver();
    hold(B, 1);
    hold(C, 1);
    deliver();
    advance(1_000_000);
    MasterEpoch first = node(A).held(cell(1), now).orElseThrow().epoch();

    node(A).release(cell(1), first, Optional.of(C), now);
    assertThat(node(A).held(cell(1), now)).isEmpty();
    deliver();
    advance(40_000);

    assertThat(node(C).held(cell(1), now).orElseThrow().epoch()).isGreaterThan(first);
    assertThat(eventsOf(B)).noneMatch(e -> e instanceof LeaseEvent.Granted);
  }

  @Test
  void refusalNamesHolderAndRetryTime() {
    hold(A, 1);
    deliver();
    node(B).open(cell(1), 0, MasterEpoch.NONE, now);
    node(B).acquire(cell(1), VIEW, TIMING.maxLease(), false, now);
    deliver();

    assertThat(eventsOf(B)).hasSize(1);
    LeaseEvent.Refused no = (LeaseEvent.Refused) eventsOf(B).getFirst();
    assertThat(no.reason()).contains(A.toString());
    assertThat(no.retryAt()).isBetween(now + TIMING.maxLease(), now + TIMING.maxLease() + 600_000);
  }

  @Test
  void leaseSurvivesMinorityRestartButNotMajorityRestart() {
    hold(A, 1);
    deliver();
    start(B, LIMITS);
    advance(30_000_000);
    start(C, LIMITS);
    advance(30_000_000);
    assertThat(node(A).held(cell(1), now)).isPresent();
    assertThat(eventsOf(A)).noneMatch(e -> e instanceof LeaseEvent.Lost);

    start(B, LIMITS);
    start(C, LIMITS);
    advance(TIMING.maxLease() + TIMING.drift());
    assertThat(eventsOf(A)).last().isInstanceOf(LeaseEvent.Lost.class);
    advance(8_000_000);
    assertThat(node(A).held(cell(1), now)).isPresent();
  }

  @Test
  void soleParticipantSkipsMutePeriod() {
    for (int life = 0; life < 2; life++) {
      start(A, LIMITS);
      node(A).open(cell(1), 0, new MasterEpoch(7), now);
      node(A).acquire(cell(1), LeaseGroupMembership.ALONE, TIMING.maxLease(), false, now);

      assertThat(eventsOf(A)).hasSize(1).first().isInstanceOf(LeaseEvent.Granted.class);
      assertThat(node(A).hasOutgoing()).isFalse();
    }
  }

  @Test
  void aClosedViewHasNoMoreLeases() {
    hold(A, 1);
    deliver();

    assertThat(node(B).close(cell(1), VIEW.version(), now)).isGreaterThan(now + TIMING.maxLease());
    assertThat(node(A).close(cell(1), VIEW.version(), now)).isLessThan(now + 3_000_000);

    assertThat(eventsOf(A)).last().isInstanceOf(LeaseEvent.Lost.class);
    hold(C, 1);
    deliver();
    assertThat(eventsOf(C)).last().isInstanceOf(LeaseEvent.Refused.class);
    LeaseGroupMembership next = new LeaseGroupMembership(2, List.of(C, B));
    node(C).acquire(cell(1), next, TIMING.maxLease(), true, now);
    deliver();
    assertThat(node(C).held(cell(1), now)).isPresent();
  }

  @Test
  void memoryIsBounded() {
    start(B, new LeaseResourceLimits(10, 5, 20, 4));
    for (int i = 0; i < 100; i++) {
      hold(A, i);
    }
    deliver();
    assertThat(node(B).openCells()).isEqualTo(10);
    assertThat(node(B).open(cell(99), 0, MasterEpoch.NONE, now)).isFalse();

    start(A, new LeaseResourceLimits(1000, 5, 20, 4));
    for (int i = 0; i < 100; i++) {
      hold(A, i);
    }
    assertThat(node(A).dropped()).isEqualTo(160);
    node(A).flush((to, batch) -> assertThat(batch).hasSizeLessThanOrEqualTo(4));
  }

  @Test
  void clockSkewIsReported() {
    hold(A, 1);
    deliver();
    node(B).open(cell(2), 0, MasterEpoch.NONE, now);
    now += 1_100_000;
    node(A).open(cell(2), 0, MasterEpoch.NONE, now);
    node(A).acquire(cell(2), VIEW, TIMING.maxLease(), true, now);
    node(A).flush((to, batch) -> node(to).receive(A, List.copyOf(batch), now - 1_100_000));

    assertThat(eventsOf(B)).hasOnlyElementsOfType(LeaseEvent.ClockSkew.class);
  }

  @Test
  void hungHolderLosesLeaseUntilItConfirmsAgain() {
    hold(A, 1);
    deliver();
    advance(1_000_000);
    hold(B, 1);
    deliver();
    hanging.add(A);

    advance(2 * TIMING.maxLease()); // its last confirmation allows one more renewal

    assertThat(node(B).held(cell(1), now)).isPresent();
    node(B).withdraw(cell(1), now);
    deliver();
    advance(TIMING.maxLease());
    assertThat(node(A).held(cell(1), now)).isEmpty();

    hanging.clear();
    advance(TIMING.maxLease());
    assertThat(node(A).held(cell(1), now)).isPresent();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void temporaryClockJumpDoesNotBlockLeases(int howMany) {
    long hour = 3_600_000_000L;
    List<NodeId> ahead = VIEW.members().subList(0, howMany);
    hold(A, 1);
    deliver();
    advance(5_000_000);
    ahead.forEach(n -> offsets.put(n, hour));
    advance(10_000_000);
    offsets.clear();
    advance(10_000_000);
    hold(B, 1);
    hold(C, 1);
    deliver();
    advance(5_000_000);

    start(A, LIMITS); // regardless of the current holder
    advance(TIMING.mutePeriod() + TIMING.maxLease());

    assertThat(VIEW.members()).anyMatch(n -> node(n).held(cell(1), now).isPresent());
  }

  @Test
  void theExitOfItsHolderEndsALeaseBeforeItExpires() {
    for (NodeId n : List.of(A, B)) {
      node(n).open(cell(1), 0, MasterEpoch.NONE, now);
      node(n).acquire(cell(1), VIEW, TIMING.maxLease(), true, now);
      advance(TIMING.timeout());
    }
    long incarnation = A.uuid().getLeastSignificantBits();
    assertThat(node(B).onProcessExited(incarnation + 100, now)).isEmpty();
    start(A, LIMITS);

    assertThat(node(B).onProcessExited(incarnation, now)).contains(A);
    advance(TIMING.timeout()); // B tries before C has the notice
    assertThat(node(B).held(cell(1), now)).isEmpty();
    assertThat(node(C).onProcessExited(incarnation, now)).contains(A);
    advance(TIMING.timeout());

    assertThat(node(B).held(cell(1), now)).isPresent();
  }

  @Test
  void aRestartedParticipantRegainsItsVoteAlthoughItAnswersLast() {
    node(A).open(cell(1), 0, MasterEpoch.NONE, now);
    node(A).acquire(cell(1), VIEW, TIMING.maxLease(), true, now);
    advance(TIMING.timeout());
    start(C, LIMITS);
    advance(TIMING.mutePeriod() + 2 * TIMING.maxLease());

    assertThat(node(C).onProcessExited(A.uuid().getLeastSignificantBits(), now)).contains(A);
  }

  @Test
  void aHolderKeepsItsLeasesIfAnOutageEndsShortlyBeforeTheyExpire() {
    for (int i = 0; i < 50; i++) {
      hold(A, i);
    }
    deliver();

    isNetworkDown = true;
    advance(TIMING.maxLease() - TIMING.drift() - 2 * TIMING.timeout());
    isNetworkDown = false;
    advance(TIMING.maxLease());

    assertThat(heldBy(A, 50)).isEqualTo(50);
    assertThat(eventsOf(A)).noneMatch(e -> e instanceof LeaseEvent.Lost);
  }
}

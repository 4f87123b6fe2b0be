package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.SeededSimulationRunner;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that deletes keep succeeding when members are full or restored from a backup. */
final class FullDisksTest {
  private static final long MILLI = 1_000_000;
  private static final long STEP = 10 * MILLI;
  private static final int SECOND = 100;

  /** How long a slow disk takes. */
  private static final long SYNC = 3_000 * MILLI;

  private static final long SEEDS = 60;

  private record Envelope(GroupMemberId from, GroupMemberId to, LogReplicationMessage message) {}

  private final Map<GroupMemberId, SimulatedLogMember> members = new HashMap<>();
  private final ArrayDeque<Envelope> network = new ArrayDeque<>();
  private final Set<GroupMemberId> full = new HashSet<>();
  private final Set<GroupMemberId> hanging = new HashSet<>();
  private final Set<GroupMemberId> slow = new HashSet<>();
  private GroupMemberId holder = id(0);
  private Optional<GroupMemberId> next = Optional.empty();
  private long now;
  private int rejected;

  private static GroupMemberId id(int number) {
    return new GroupMemberId("m" + number);
  }

  private SimulatedLogMember member(GroupMemberId id) {
    return Objects.requireNonNull(members.get(id));
  }

  private void begin(int count) {
    Set<GroupMemberId> all = new HashSet<>();
    for (int i = 0; i < count; i++) {
      all.add(id(i));
    }
    for (GroupMemberId id : all) {
      SimulatedLogMember member =
          new SimulatedLogMember(
              id,
              new LogReplicationSettings(200 * MILLI, 64),
              new VoterConfiguration(all),
              LogProtocolMutant.NONE);
      members.put(id, member);
      member.start();
    }
    lease(id(0));
    advance(5 * SECOND, false);
    assertThat(member(id(0)).core().isServing()).isTrue();
  }

  private void lease(GroupMemberId to) {
    input(holder, new ReplicatedLogInput.LeaseLost());
    holder = to;
    input(to, new ReplicatedLogInput.LeaseGained());
  }

  private void input(GroupMemberId id, ReplicatedLogInput input) {
    SimulatedLogMember member = member(id);
    for (ReplicatedLogAction effect : member.core().on(input, now)) {
      switch (effect) {
        case ReplicatedLogAction.PersistPromise p -> member.persistPromise(p);
        case ReplicatedLogAction.PersistEntries p -> member.persistEntries(p);
        case ReplicatedLogAction.Send(GroupMemberId to, LogReplicationMessage message) ->
            network.add(new Envelope(id, to, message));
        case ReplicatedLogAction.Ship ship ->
            network.add(new Envelope(id, ship.to(), message(member, ship)));
        case ReplicatedLogAction.Rejected r -> rejected++;
        case ReplicatedLogAction.ReleaseLease(Optional<GroupMemberId> to) -> {
          if (id.equals(holder)) {
            next = Optional.of(to.orElse(id(new Random(now).nextInt(members.size()))));
          }
        }
        case ReplicatedLogAction.ShipSnapshot s -> throw new AssertionError(s);
        case ReplicatedLogAction.Commit c -> {}
        case ReplicatedLogAction.Serve s -> {}
        case ReplicatedLogAction.StopServing s -> {}
      }
    }
  }

  private static LogReplicationMessage message(
      SimulatedLogMember member, ReplicatedLogAction.Ship ship) {
    List<ReplicatedLogEntry> entries = member.entries(ship.after(), ship.upTo());
    return ship.fetched()
        ? new LogReplicationMessage.Fetched(ship.epoch(), ship.after(), entries)
        : new LogReplicationMessage.Append(ship.epoch(), ship.after(), entries, ship.committed());
  }

  /**
   * Runs the steps, optionally with one delete each, and returns the number of deletes attempted.
   */
  private int advance(int steps, boolean deletes) {
    int asked = 0;
    for (int i = 0; i < steps; i++) {
      now += STEP;
      for (int left = network.size(); left > 0; left--) {
        Envelope e = network.remove();
        input(e.to(), new ReplicatedLogInput.Received(e.from(), e.message()));
      }
      for (SimulatedLogMember member : members.values()) {
        boolean writes = !slow.contains(member.id) || now % SYNC < STEP;
        while (member.hasWrites() && writes && !hanging.contains(member.id)) {
          input(member.id, new ReplicatedLogInput.Persisted(member.finishWrite()));
        }
        if (i % 20 == 0) {
          input(member.id, new ReplicatedLogInput.SpaceStatus(!full.contains(member.id)));
          input(member.id, new ReplicatedLogInput.Tick());
        }
      }
      next.ifPresent(this::lease);
      next = Optional.empty();
      if (deletes) {
        asked++;
        if (member(holder).core().isServing()) {
          input(
              holder,
              new ReplicatedLogInput.Propose(new ReplicatedLogEntry.Batch(new byte[] {(byte) i})));
        } else {
          rejected++;
        }
      }
    }
    return asked;
  }

  /** A minority hangs or is slow, and the master and some others are full. */
  private void run(long seed) {
    Random random = new Random(seed);
    int count = 3 + 2 * random.nextInt(2);
    begin(count);
    full.add(id(0));
    for (int i = 1; i < count; i++) {
      if (random.nextBoolean()) {
        full.add(id(i));
      }
    }
    advance(random.nextInt(5 * SECOND), true);
    for (int i = 1; i <= count / 2; i++) {
      (random.nextBoolean() ? hanging : slow).add(id(i));
    }
    rejected = 0;
    int asked = advance(60 * SECOND, true);
    assertThat(rejected).as("deletes refused").isLessThan(asked / 10);
  }

  @Test
  void restoredMemberCatchesUpInIdleGroup() {
    begin(3);
    advance(2 * SECOND, true);
    advance(SECOND, false);

    member(id(1)).restore(5);
    advance(5 * SECOND, false);

    assertThat(member(id(1)).core().committed())
        .isGreaterThan(SECOND)
        .isEqualTo(member(id(0)).core().last().index());
  }

  @Test
  void deletesSucceedWhileMembersWithSpaceHang() {
    SeededSimulationRunner.each(SEEDS, seed -> new FullDisksTest().run(seed));
  }
}

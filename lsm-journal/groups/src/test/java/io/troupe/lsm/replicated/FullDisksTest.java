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

  private record Envelope(MemberId from, MemberId to, LogMessage message) {}

  private final Map<MemberId, SimulatedLogMember> members = new HashMap<>();
  private final ArrayDeque<Envelope> network = new ArrayDeque<>();
  private final Set<MemberId> full = new HashSet<>();
  private final Set<MemberId> hanging = new HashSet<>();
  private final Set<MemberId> slow = new HashSet<>();
  private MemberId holder = id(0);
  private Optional<MemberId> next = Optional.empty();
  private long now;
  private int rejected;

  private static MemberId id(int number) {
    return new MemberId("m" + number);
  }

  private SimulatedLogMember member(MemberId id) {
    return Objects.requireNonNull(members.get(id));
  }

  private void begin(int count) {
    Set<MemberId> all = new HashSet<>();
    for (int i = 0; i < count; i++) {
      all.add(id(i));
    }
    for (MemberId id : all) {
      SimulatedLogMember member =
          new SimulatedLogMember(
              id,
              new LogReplicationSettings(200 * MILLI, 64),
              new Membership(all),
              LogProtocolMutant.NONE);
      members.put(id, member);
      member.start();
    }
    lease(id(0));
    advance(5 * SECOND, false);
    assertThat(member(id(0)).core().isServing()).isTrue();
  }

  private void lease(MemberId to) {
    input(holder, new LogInput.LeaseLost());
    holder = to;
    input(to, new LogInput.LeaseGained());
  }

  private void input(MemberId id, LogInput input) {
    SimulatedLogMember member = member(id);
    for (LogEffect effect : member.core().on(input, now)) {
      switch (effect) {
        case LogEffect.PersistPromise p -> member.persistPromise(p);
        case LogEffect.PersistEntries p -> member.persistEntries(p);
        case LogEffect.Send(MemberId to, LogMessage message) ->
            network.add(new Envelope(id, to, message));
        case LogEffect.Ship ship -> network.add(new Envelope(id, ship.to(), message(member, ship)));
        case LogEffect.Rejected r -> rejected++;
        case LogEffect.ReleaseLease(Optional<MemberId> to) -> {
          if (id.equals(holder)) {
            next = Optional.of(to.orElse(id(new Random(now).nextInt(members.size()))));
          }
        }
        case LogEffect.ShipSnapshot s -> throw new AssertionError(s);
        case LogEffect.Commit c -> {}
        case LogEffect.Serve s -> {}
        case LogEffect.StopServing s -> {}
      }
    }
  }

  private static LogMessage message(SimulatedLogMember member, LogEffect.Ship ship) {
    List<LogEntry> entries = member.entries(ship.after(), ship.upTo());
    return ship.fetched()
        ? new LogMessage.Fetched(ship.epoch(), ship.after(), entries)
        : new LogMessage.Append(ship.epoch(), ship.after(), entries, ship.committed());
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
        input(e.to(), new LogInput.Received(e.from(), e.message()));
      }
      for (SimulatedLogMember member : members.values()) {
        boolean writes = !slow.contains(member.id) || now % SYNC < STEP;
        while (member.hasWrites() && writes && !hanging.contains(member.id)) {
          input(member.id, new LogInput.Persisted(member.finishWrite()));
        }
        if (i % 20 == 0) {
          input(member.id, new LogInput.SpaceStatus(!full.contains(member.id)));
          input(member.id, new LogInput.Tick());
        }
      }
      next.ifPresent(this::lease);
      next = Optional.empty();
      if (deletes) {
        asked++;
        if (member(holder).core().isServing()) {
          input(holder, new LogInput.Propose(new LogEntry.Batch(new byte[] {(byte) i})));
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

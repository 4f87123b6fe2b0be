package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ScrubSchedulerTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final long START = 1_000_000;
  private static final int OBJECTS = 200;
  private static final long BYTES = 1 << 20;

  /** Runs a daily scrub of 200 objects, and records the times of its reads. */
  private static final class SimulatedScrub {
    private final List<Long> readAt = new ArrayList<>();
    private ScrubScheduler core = new ScrubScheduler(DAY, Optional.empty(), START);
    private long now = START;

    void runFor(Duration time, boolean busy) {
      long end = now + time.toMillis();
      while (now < end) {
        switch (core.next(now, OBJECTS * BYTES, busy)) {
          case ScrubScheduler.ScrubAction.Pause(Duration rest) ->
              now += Math.max(1, rest.toMillis());
          case ScrubScheduler.ScrubAction.Recheck(byte[] object) -> core.rechecked(false);
          case ScrubScheduler.ScrubAction.Read(byte[] from) -> {
            readAt.add(now);
            int object = from.length == 0 ? 0 : from[0] & 0xff;
            core.read(
                object + 1 < OBJECTS
                    ? Optional.of(new byte[] {(byte) (object + 1)})
                    : Optional.empty(),
                BYTES,
                object == 7 ? List.of(new byte[] {7}) : List.of(),
                now);
          }
        }
      }
    }
  }

  @Test
  void readsEverythingOnceInAnIntervalAndEvenly() {
    SimulatedScrub simulatedScrub = new SimulatedScrub();

    simulatedScrub.runFor(DAY.minusMinutes(2), false);

    assertThat(simulatedScrub.readAt).hasSize(OBJECTS);
    long first = simulatedScrub.readAt.getFirst();
    assertThat(simulatedScrub.readAt.get(OBJECTS / 2) - first)
        .isBetween(DAY.toMillis() / 4, DAY.toMillis() / 2);
    simulatedScrub.runFor(DAY, false);
    assertThat(simulatedScrub.readAt.size()).isBetween(2 * OBJECTS - 2, 2 * OBJECTS);
  }

  private static ScrubScheduler withDamaged(Duration interval, int objects) {
    List<byte[]> damaged = Collections.nCopies(objects, new byte[] {1});
    return new ScrubScheduler(
        interval,
        Optional.of(new ScrubProgress(START, Optional.of(new byte[0]), 0, 0, damaged)),
        START);
  }

  @Test
  void manyRechecksLeaveTimeForTheRound() {
    ScrubScheduler core = withDamaged(Duration.ofSeconds(10), ScrubScheduler.MAX_DAMAGED);
    long now = START + 1_000;
    assertThat(core.next(now, BYTES, false)).isInstanceOf(ScrubScheduler.ScrubAction.Recheck.class);
    core.rechecked(true);

    now += ((ScrubScheduler.ScrubAction.Pause) core.next(now, BYTES, false)).time().toMillis();

    assertThat(core.next(now, BYTES, false)).isInstanceOf(ScrubScheduler.ScrubAction.Read.class);
  }

  @Test
  void aClockThatIsSetBackDelaysRechecksOnlyBriefly() {
    ScrubScheduler core = withDamaged(DAY, 2);
    core.recheckAll();
    core.next(START + Duration.ofHours(1).toMillis(), BYTES, false);
    core.rechecked(true);

    assertThat(core.next(START, BYTES, false))
        .isEqualTo(new ScrubScheduler.ScrubAction.Pause(ScrubScheduler.MAX_PAUSE));
    assertThat(core.next(START + ScrubScheduler.MAX_PAUSE.toMillis(), BYTES, false))
        .isInstanceOf(ScrubScheduler.ScrubAction.Recheck.class);
  }

  @Test
  void yieldsToClientsWhileAheadOfSchedule() {
    SimulatedScrub simulatedScrub = new SimulatedScrub();
    simulatedScrub.runFor(DAY.dividedBy(4), false);
    int before = simulatedScrub.readAt.size();

    simulatedScrub.runFor(DAY.dividedBy(20), true);
    assertThat(simulatedScrub.readAt).hasSize(before);

    simulatedScrub.runFor(DAY, true);
    assertThat(simulatedScrub.readAt.size()).isGreaterThanOrEqualTo(OBJECTS);
  }

  @Test
  void resumesFromSavedProgressWithinTheRateLimit() {
    SimulatedScrub simulatedScrub = new SimulatedScrub();
    simulatedScrub.runFor(DAY.dividedBy(4), false);
    int before = simulatedScrub.readAt.size();
    Optional<ScrubProgress> note = ScrubProgress.decode(simulatedScrub.core.progress().encode());
    assertThat(note.orElseThrow().next().orElseThrow()).containsExactly(before);

    simulatedScrub.now += DAY.toMillis() / 2; // downtime
    simulatedScrub.core = new ScrubScheduler(DAY, note, simulatedScrub.now);
    simulatedScrub.runFor(Duration.ofSeconds(1), false);

    assertThat(simulatedScrub.readAt.size() - before)
        .isBetween(30, 1 + (int) (ScrubScheduler.MAX_BYTES_PER_SECOND / BYTES));
  }

  @Test
  void forgetsDamageThatIsGone() {
    SimulatedScrub simulatedScrub = new SimulatedScrub();
    simulatedScrub.runFor(DAY.dividedBy(30), false);
    assertThat(simulatedScrub.core.progress().damaged()).hasSize(1);

    simulatedScrub.runFor(ScrubScheduler.RECHECK_INTERVAL.multipliedBy(2), false);

    assertThat(simulatedScrub.core.progress().damaged()).isEmpty();
  }

  @Test
  void toleratesAClockThatGoesBack() {
    SimulatedScrub simulatedScrub = new SimulatedScrub();
    simulatedScrub.runFor(DAY.dividedBy(4), false);

    simulatedScrub.now = START - DAY.toMillis();
    simulatedScrub.runFor(DAY, false);

    assertThat(simulatedScrub.readAt.size()).isGreaterThanOrEqualTo(OBJECTS);
  }
}

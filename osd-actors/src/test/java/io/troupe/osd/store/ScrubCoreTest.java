package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ScrubCoreTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final long START = 1_000_000;
  private static final int OBJECTS = 200;
  private static final long BYTES = 1 << 20;

  /** Runs a daily scrub of 200 objects, and records the times of its reads. */
  private static final class Day {
    private final List<Long> readAt = new ArrayList<>();
    private ScrubCore core = new ScrubCore(DAY, Optional.empty(), START);
    private long now = START;

    void pass(Duration time, boolean busy) {
      long end = now + time.toMillis();
      while (now < end) {
        switch (core.next(now, OBJECTS * BYTES, busy)) {
          case ScrubCore.Next.Rest(Duration rest) -> now += Math.max(1, rest.toMillis());
          case ScrubCore.Next.LookAgain(byte[] object) -> core.lookedAgain(false);
          case ScrubCore.Next.Read(byte[] from) -> {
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
    Day day = new Day();

    day.pass(DAY.minusMinutes(2), false);

    assertThat(day.readAt).hasSize(OBJECTS);
    long first = day.readAt.getFirst();
    assertThat(day.readAt.get(OBJECTS / 2) - first)
        .isBetween(DAY.toMillis() / 4, DAY.toMillis() / 2);
    day.pass(DAY, false);
    assertThat(day.readAt.size()).isBetween(2 * OBJECTS - 2, 2 * OBJECTS);
  }

  @Test
  void givesWayAsLongAsThereIsTime() {
    Day day = new Day();
    day.pass(DAY.dividedBy(4), false);
    int before = day.readAt.size();

    day.pass(DAY.dividedBy(20), true);
    assertThat(day.readAt).hasSize(before);

    day.pass(DAY, true);
    assertThat(day.readAt.size()).isGreaterThanOrEqualTo(OBJECTS);
  }

  @Test
  void goesOnWhereItWasAndNotFasterThanTheDiskBears() {
    Day day = new Day();
    day.pass(DAY.dividedBy(4), false);
    int before = day.readAt.size();
    Optional<ScrubNote> note = ScrubNote.decode(day.core.note().encode());
    assertThat(note.orElseThrow().next().orElseThrow()).containsExactly(before);

    day.now += DAY.toMillis() / 2; // downtime
    day.core = new ScrubCore(DAY, note, day.now);
    day.pass(Duration.ofSeconds(1), false);

    assertThat(day.readAt.size() - before)
        .isBetween(30, 1 + (int) (ScrubCore.MOST_BYTES_PER_SECOND / BYTES));
  }

  @Test
  void forgetsDamageThatIsGone() {
    Day day = new Day();
    day.pass(DAY.dividedBy(30), false);
    assertThat(day.core.note().damaged()).hasSize(1);

    day.pass(ScrubCore.LOOK_AGAIN.multipliedBy(2), false);

    assertThat(day.core.note().damaged()).isEmpty();
  }

  @Test
  void bearsAClockThatGoesBack() {
    Day day = new Day();
    day.pass(DAY.dividedBy(4), false);

    day.now = START - DAY.toMillis();
    day.pass(DAY, false);

    assertThat(day.readAt.size()).isGreaterThanOrEqualTo(OBJECTS);
  }
}

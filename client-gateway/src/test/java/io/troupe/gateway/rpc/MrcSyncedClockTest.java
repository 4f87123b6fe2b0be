package io.troupe.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.FileTime;
import io.troupe.gateway.fs.SimTimer;
import java.time.Duration;
import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class MrcSyncedClockTest {
  private final SimTimer local = new SimTimer(1);
  private final MrcSyncedClock clock = new MrcSyncedClock(local);

  /** Simulates a create at an MRC with a skewed clock, and returns its timestamp. */
  private Instant createAtMrc(Duration ahead, int millisThere, int millisBack) {
    Instant asked = clock.localInstant();
    local.advance(Duration.ofMillis(millisThere));
    Instant made = local.instant().plus(ahead);
    local.advance(Duration.ofMillis(millisBack));
    clock.onReply(asked, FileTime.of(made));
    return made;
  }

  @Test
  void ordersWritesBetweenCreatesDespiteClockSkew() {
    Random random = new Random(1);
    for (int millis : new int[] {-3_600_000, -200, 0, 150, 7_200_000}) {
      Duration ahead = Duration.ofMillis(millis);
      for (int i = 0; i < 100; i++) {
        Instant made = createAtMrc(ahead, random.nextInt(5), random.nextInt(5));
        Instant written = clock.instant();
        Instant next = createAtMrc(ahead, random.nextInt(5), random.nextInt(5));

        // The message latency limits the accuracy.
        assertThat(written).isBetween(made.minusMillis(4), next.plusMillis(4));
      }
    }
  }

  @Test
  void keepsAnOffsetWithinTheBounds() {
    createAtMrc(Duration.ofMillis(2), 5, 5);

    assertThat(clock.instant()).isEqualTo(local.instant());
  }
}

package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ReplicationWindowTest {
  private static final int MIB = 1 << 20;
  private static final int MAX_WRITES = 16;

  private long nanos;
  private final ReplicationWindow window = new ReplicationWindow(() -> nanos);

  private int fill(int bytes, boolean isRemote) {
    int admitted = 0;
    for (int i = 0; i <= MAX_WRITES; i++) {
      admitted += window.acquire(bytes, MAX_WRITES, isRemote, Duration.ZERO) ? 1 : 0;
    }
    return admitted;
  }

  private void leaveUnanswered(int bytes) {
    assertThat(window.tryAcquire(bytes, MAX_WRITES, false)).isTrue();
    nanos += ReplicationWindow.MAX_QUEUEING_NANOS + 1;
  }

  @Test
  void aLateReplyShrinksTheWindowUntilItArrives() {
    leaveUnanswered(MIB);

    assertThat(fill(MIB, false)).isEqualTo(1);

    window.release(MIB, true);
    assertThat(window.delayNanos()).isEqualTo(nanos);
    assertThat(fill(MIB, false)).isEqualTo(MAX_WRITES - 1);
  }

  @Test
  void smallWritesKeepTheWholeWindow() {
    leaveUnanswered(4096);

    assertThat(fill(4096, false)).isEqualTo(MAX_WRITES - 1);
  }

  @Test
  void aMemberInAnotherSiteKeepsTheWholeWindow() {
    leaveUnanswered(MIB);

    assertThat(fill(MIB, true)).isEqualTo(MAX_WRITES - 1);
  }

  @Test
  void aTimeoutIsNoMeasureOfTheLink() {
    leaveUnanswered(MIB);

    window.release(MIB, false);

    assertThat(window.delayNanos()).isZero();
  }
}

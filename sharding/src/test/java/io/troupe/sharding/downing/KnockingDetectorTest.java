package io.troupe.sharding.downing;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.sharding.downing.Door.Answer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class KnockingDetectorTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private long now = 7;
  private Answer answer = Answer.NONE;
  private int knocks;

  private CompletableFuture<Answer> knock() {
    knocks++;
    return CompletableFuture.completedFuture(answer);
  }

  private KnockingDetector detector() {
    KnockingDetector d =
        new KnockingDetector(
            Duration.ofSeconds(2),
            Duration.ofSeconds(10),
            address -> new Door(this::knock, () -> now),
            () -> now);
    d.setAddress("pekko://troupe@h:1");
    return d;
  }

  /** Checks twice, because the first check only starts the probe. */
  private boolean availableAfter(KnockingDetector d, long seconds) {
    now += seconds * SECOND;
    boolean unused = d.isAvailable();
    return d.isAvailable();
  }

  @Test
  void whoWasNeverHeardOfIsAwaited() {
    KnockingDetector d = detector();

    assertThat(d.isMonitoring()).isFalse();
    assertThat(availableAfter(d, 100)).isTrue();
  }

  @Test
  void whoIsHeardOfIsNotKnockedAt() {
    KnockingDetector d = detector();
    d.heartbeat();

    assertThat(availableAfter(d, 1)).isTrue();
    assertThat(d.isMonitoring()).isTrue();
    assertThat(knocks).isZero();
  }

  @Test
  void aProcessThatHasEndedIsFoundSoon() {
    KnockingDetector d = detector();
    d.heartbeat();
    answer = Answer.REFUSED;

    assertThat(availableAfter(d, 2)).isFalse();
  }

  @Test
  void aSilentOneHasTheAcceptablePause() {
    for (Answer a : new Answer[] {Answer.OPENED, Answer.NONE}) {
      KnockingDetector d = detector();
      d.heartbeat();
      answer = a;

      assertThat(availableAfter(d, 9)).isTrue();
      assertThat(availableAfter(d, 1)).isFalse();
    }
  }

  @Test
  void aRefusalFromBeforeTheLastHeartbeatDoesNotCount() {
    KnockingDetector d = detector();
    d.heartbeat();
    answer = Answer.REFUSED;
    assertThat(availableAfter(d, 3)).isFalse();

    answer = Answer.OPENED;
    now += SECOND;
    d.heartbeat();

    assertThat(d.isAvailable()).isTrue();
    assertThat(availableAfter(d, 2)).isTrue();
  }

  private static Answer answerOf(Door door) {
    long begun = System.nanoTime();
    Answer found = door.since(begun);
    while (found == Answer.NONE && System.nanoTime() - begun < 30 * SECOND) {
      Thread.onSpinWait();
      found = door.since(begun);
    }
    return found;
  }

  @Test
  void aPortTellsWhetherSomebodyListens() throws IOException {
    String host = InetAddress.getLoopbackAddress().getHostAddress();
    int port;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = socket.getLocalPort();

      assertThat(answerOf(Door.of(host, port))).isEqualTo(Answer.OPENED);
    }

    assertThat(answerOf(Door.of(host, port))).isEqualTo(Answer.REFUSED);
  }
}

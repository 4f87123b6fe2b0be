package io.troupe.sharding.downing;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.sharding.link.TcpLivenessProbe;
import io.troupe.sharding.link.TcpLivenessProbe.Outcome;
import io.troupe.sharding.reachability.MonitoredPeer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class KnockingDetectorTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private long now = 7;
  private Outcome outcome = Outcome.NONE;
  private int probeCount;
  private final List<MonitoredPeer> published = new ArrayList<>();

  private CompletableFuture<Outcome> probe() {
    probeCount++;
    return CompletableFuture.completedFuture(outcome);
  }

  private KnockingDetector detector() {
    KnockingDetector d =
        new KnockingDetector(
            Duration.ofSeconds(2),
            Duration.ofSeconds(10),
            address -> new TcpLivenessProbe(this::probe, () -> now),
            published::add,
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
  void memberIsAvailableBeforeFirstHeartbeat() {
    KnockingDetector d = detector();

    assertThat(d.isMonitoring()).isFalse();
    assertThat(availableAfter(d, 100)).isTrue();
  }

  @Test
  void memberWithRecentHeartbeatIsNotProbed() {
    KnockingDetector d = detector();
    d.heartbeat();

    assertThat(availableAfter(d, 1)).isTrue();
    assertThat(d.isMonitoring()).isTrue();
    assertThat(probeCount).isZero();
  }

  @Test
  void exitedProcessIsDetectedEarly() {
    KnockingDetector d = detector();
    d.heartbeat();
    outcome = Outcome.REFUSED;

    assertThat(availableAfter(d, 2)).isFalse();
  }

  @Test
  void aHelpersLastContactDoesNotDelayTheProbe() {
    KnockingDetector d = detector();
    d.heartbeat();
    published.getLast().recordAlive(now + SECOND / 2);
    outcome = Outcome.REFUSED;

    assertThat(availableAfter(d, 2)).isTrue();
    now += SECOND / 2;
    assertThat(d.isAvailable()).isFalse();
  }

  @Test
  void silentMemberGetsAcceptablePause() {
    for (Outcome a : new Outcome[] {Outcome.OPENED, Outcome.NONE}) {
      KnockingDetector d = detector();
      d.heartbeat();
      outcome = a;

      assertThat(availableAfter(d, 9)).isTrue();
      assertThat(availableAfter(d, 1)).isFalse();
    }
  }

  @Test
  void aRefusalFromBeforeTheLastHeartbeatDoesNotCount() {
    KnockingDetector d = detector();
    d.heartbeat();
    outcome = Outcome.REFUSED;
    assertThat(availableAfter(d, 3)).isFalse();

    outcome = Outcome.OPENED;
    now += SECOND;
    d.heartbeat();

    assertThat(d.isAvailable()).isTrue();
    assertThat(availableAfter(d, 2)).isTrue();
  }

  @Test
  void memberStaysAvailableWhileAHelperReachesIt() {
    for (Outcome probed : Outcome.values()) {
      KnockingDetector d = detector();
      d.heartbeat();
      outcome = probed;
      now += 60 * SECOND;
      published.getLast().recordAlive(now);

      assertThat(availableAfter(d, 9)).isTrue();
      assertThat(availableAfter(d, 1)).isFalse();
    }
  }

  private static Outcome outcomeOf(TcpLivenessProbe tcpLivenessProbe) {
    long begun = System.nanoTime();
    Outcome found = tcpLivenessProbe.outcomeSince(begun);
    while (found == Outcome.NONE && System.nanoTime() - begun < 30 * SECOND) {
      Thread.onSpinWait();
      found = tcpLivenessProbe.outcomeSince(begun);
    }
    return found;
  }

  @Test
  void probeDistinguishesOpenAndClosedPorts() throws IOException {
    String host = InetAddress.getLoopbackAddress().getHostAddress();
    int port;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = socket.getLocalPort();

      assertThat(outcomeOf(TcpLivenessProbe.of(host, port))).isEqualTo(Outcome.OPENED);
    }

    assertThat(outcomeOf(TcpLivenessProbe.of(host, port))).isEqualTo(Outcome.REFUSED);
  }
}

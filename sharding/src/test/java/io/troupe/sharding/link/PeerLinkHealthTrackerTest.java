package io.troupe.sharding.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.security.TlsContext;
import io.troupe.sharding.link.PeerLinkHealthTracker.Choice;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PeerLinkHealthTrackerTest {
  private static final long BACKOFF_NANOS = PeerLinkHealthTracker.INITIAL_BACKOFF.delay().toNanos();
  // the clock overflows during the test
  private static final long BEGIN = Long.MAX_VALUE - PeerLinkHealthTracker.REPLY_TIMEOUT_NANOS;

  private ServerSocket other;
  private FramedConnection link;
  private final PeerLinkHealthTracker peerLinkState = new PeerLinkHealthTracker(BEGIN);

  @BeforeEach
  void open() throws IOException {
    other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    SocketChannel channel = SocketChannel.open(other.getLocalSocketAddress());
    link =
        new FramedConnection(
            channel, FramedConnection.End.PEER_SENDER, TlsContext.NONE, 100, Runnable::run);
  }

  @AfterEach
  void close() throws IOException {
    link.close();
    other.close();
  }

  private Choice ask(long at) {
    return peerLinkState.choose(true, at);
  }

  @Test
  void requestsLinkPeriodically() {
    assertThat(ask(BEGIN)).isEqualTo(Choice.REQUEST_LINK);
    peerLinkState.onReply();
    assertThat(ask(BEGIN + BACKOFF_NANOS - 1)).isEqualTo(Choice.FALLBACK);
    peerLinkState.onReply();
    assertThat(ask(BEGIN + BACKOFF_NANOS)).isEqualTo(Choice.REQUEST_LINK);
    assertThat(peerLinkState.acceptInvitation()).isTrue();
    assertThat(peerLinkState.acceptInvitation()).isFalse();
    peerLinkState.opened(link);
    assertThat(ask(BEGIN + BACKOFF_NANOS + 1)).isEqualTo(Choice.LINK);
  }

  /** Repeats an unanswered request every second. */
  private List<Choice> sendUnanswered(int seconds) {
    List<Choice> choices = new ArrayList<>();
    for (int i = 0; i < seconds; i++) {
      choices.add(ask(BEGIN + TimeUnit.SECONDS.toNanos(i)));
    }
    return choices;
  }

  @Test
  void silentLinkIsResetInBothDirections() {
    peerLinkState.opened(link);

    assertThat(sendUnanswered(4))
        .containsExactly(Choice.LINK, Choice.LINK, Choice.LINK, Choice.RECONNECT);

    assertThat(peerLinkState.link()).isNull();
    assertThat(link.send(LengthPrefixedFrameCodec.encode(new byte[1]))).isFalse();
  }

  @Test
  void linkRequestsBackOff() {
    assertThat(sendUnanswered(600).stream().filter(c -> c != Choice.FALLBACK))
        .hasSizeBetween(8, 16);
  }

  @Test
  void keepsALinkHoweverLongItWasNotUsed() {
    peerLinkState.opened(link);
    assertThat(ask(BEGIN)).isEqualTo(Choice.LINK);
    assertThat(ask(BEGIN + 100 * PeerLinkHealthTracker.REPLY_TIMEOUT_NANOS)).isEqualTo(Choice.LINK);
  }

  @Test
  void repliesDoNotStartTimeout() {
    peerLinkState.opened(link);
    for (int i = 0; i < 10; i++) {
      assertThat(
              peerLinkState.choose(
                  false, BEGIN + i * PeerLinkHealthTracker.REPLY_TIMEOUT_NANOS / 2))
          .isEqualTo(Choice.LINK);
    }
  }
}

package io.troupe.sharding.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.security.Security;
import io.troupe.sharding.link.Way.Choice;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class WayTest {
  private static final long SECRET = 7;
  // the clock overflows during the test
  private static final long BEGIN = Long.MAX_VALUE - Way.SILENCE;

  private Listener other;
  private LinkWriter link;
  private final Way way = new Way(BEGIN);

  @BeforeEach
  void open() throws IOException {
    other =
        Listener.open(
            "127.0.0.1",
            1,
            (channel, ended) ->
                new Incoming(channel, Security.NONE, SECRET, 100, bytes -> {}, ended));
    link =
        LinkWriter.connect(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), other.port()),
            Security.NONE,
            Frames.of(Incoming.greeting(SECRET)),
            Runnable::run);
  }

  @AfterEach
  void close() {
    link.close();
    other.close();
  }

  private Choice ask(long at) {
    return way.choose(true, at);
  }

  @Test
  void asksForALinkNowAndThen() {
    assertThat(ask(BEGIN)).isEqualTo(Choice.ASK);
    way.heard();
    assertThat(ask(BEGIN + Way.AGAIN - 1)).isEqualTo(Choice.OTHER);
    way.heard();
    assertThat(ask(BEGIN + Way.AGAIN)).isEqualTo(Choice.ASK);
    assertThat(way.follows()).isTrue();
    assertThat(way.follows()).isFalse();
    way.opened(link);
    assertThat(ask(BEGIN + Way.AGAIN + 1)).isEqualTo(Choice.LINK);
  }

  /** Repeats an unanswered request every second. */
  private List<Choice> askUnheard(int seconds) {
    List<Choice> choices = new ArrayList<>();
    for (int i = 0; i < seconds; i++) {
      choices.add(ask(BEGIN + TimeUnit.SECONDS.toNanos(i)));
    }
    return choices;
  }

  @Test
  void givesUpALinkOverWhichNothingComesBackAndHasTheOtherNodeDoTheSame() {
    way.opened(link);

    assertThat(askUnheard(4))
        .containsExactly(Choice.LINK, Choice.LINK, Choice.LINK, Choice.BEGIN_ANEW);

    assertThat(way.link()).isNull();
    assertThat(link.send(Frames.of(new byte[1]))).isFalse();
  }

  @Test
  void asksANodeThatNeverAnswersLessAndLessOften() {
    assertThat(askUnheard(600).stream().filter(c -> c != Choice.OTHER)).hasSizeBetween(8, 16);
  }

  @Test
  void keepsALinkHoweverLongItWasNotUsed() {
    way.opened(link);
    assertThat(ask(BEGIN)).isEqualTo(Choice.LINK);
    assertThat(ask(BEGIN + 100 * Way.SILENCE)).isEqualTo(Choice.LINK);
  }

  @Test
  void answersNeedNoAnswer() {
    way.opened(link);
    for (int i = 0; i < 10; i++) {
      assertThat(way.choose(false, BEGIN + i * Way.SILENCE / 2)).isEqualTo(Choice.LINK);
    }
  }
}

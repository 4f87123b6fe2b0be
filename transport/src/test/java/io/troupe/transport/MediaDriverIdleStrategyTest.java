package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sleeps here take an hour, unless something ends them. */
@Timeout(60)
final class MediaDriverIdleStrategyTest {
  private static final long HOUR = TimeUnit.HOURS.toNanos(1);

  private final AtomicInteger remotePeers = new AtomicInteger(1);
  private final MediaDriverIdleStrategy idle = new MediaDriverIdleStrategy(remotePeers, HOUR, HOUR);
  private final SocketReadiness readiness = new SocketReadiness();
  private DatagramChannel socket;

  @BeforeEach
  void open() throws IOException {
    socket =
        DatagramChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    socket.configureBlocking(false);
  }

  @AfterEach
  void close() throws IOException {
    socket.close();
    idle.close();
  }

  /** Starts a driver thread that runs the given number of idle cycles. */
  private Thread sleeper(int idleCycles) {
    return Thread.ofPlatform()
        .daemon()
        .start(
            () -> {
              for (int i = 0; i < MediaDriverIdleStrategy.SPINS + idleCycles; i++) {
                idle.idle(0, false);
              }
            });
  }

  private void sendPacket() throws IOException {
    try (DatagramChannel sender = DatagramChannel.open()) {
      sender.send(ByteBuffer.wrap(new byte[1]), socket.getLocalAddress());
    }
  }

  @Test
  void aPacketEndsASleep() throws Exception {
    idle.listen(socket, readiness);
    Thread driver = sleeper(2); // listen has ended the first sleep

    sendPacket();

    driver.join();
    assertThat(driver.isAlive()).isFalse();
  }

  @Test
  void aPacketMarksItsSocketUntilAReadFindsNothing() throws Exception {
    idle.listen(socket, readiness);
    sendPacket();
    assertThat(readiness.isReadable()).isFalse();

    sleeper(3).join(); // the wake-up of listen may end the first two sleeps

    assertThat(readiness.isReadable()).isTrue();
    assertThat(read()).isNotNull();
    assertThat(readiness.isReadable()).isTrue();
    assertThat(read()).isNull();
    assertThat(readiness.isReadable()).isFalse();
  }

  private @Nullable InetSocketAddress read() throws IOException {
    return readiness.afterRead((InetSocketAddress) socket.receive(ByteBuffer.allocate(1)));
  }

  @Test
  void aDriverThatNeverSleepsStillPollsItsSockets() {
    int polls = 0;

    for (int i = 0; i < 3 * MediaDriverIdleStrategy.CYCLES_PER_POLL; i++) {
      polls += idle.isPollDue() ? 1 : 0;
      idle.idle(1, false);
    }

    assertThat(polls).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void wakeEndsSleep(int peers) throws Exception {
    remotePeers.set(peers);
    Thread driver = sleeper(1);

    idle.wake();

    driver.join();
    assertThat(driver.isAlive()).isFalse();
  }

  @Test
  void aSocketThatNobodyReadsDoesNotKeepItAwake() throws Exception {
    idle.listen(socket, readiness);
    sendPacket();
    Thread driver = sleeper(1_000_000);

    while (driver.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }

    assertThat(driver.isAlive()).isTrue();
  }
}

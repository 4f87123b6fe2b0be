package io.troupe.node.keys;

import static io.aeron.protocol.HeaderFlyweight.HDR_TYPE_RSP_SETUP;
import static io.aeron.protocol.HeaderFlyweight.TYPE_FIELD_OFFSET;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.security.SecurityMode;
import io.troupe.sharding.NodeAddresses;
import io.troupe.testkit.LogbackLoggers;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Object streams through a relay that hides the client's address, and can drop Aeron's frames. */
final class StreamsBehindNatTest {
  private static final String NAT = "127.0.0.2";
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final List<AutoCloseable> open = new ArrayList<>();

  @AfterEach
  void close() {
    CloseHelper.closeAll(open.reversed());
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "TLS"})
  void connectsWithoutWaitingForAeronsPeriodicHandshake(SecurityMode mode) throws IOException {
    StreamClientServerFixture pair = pair(mode);
    StreamEndpoint osd = behindNat(pair, type -> type != HDR_TYPE_RSP_SETUP, _ -> true);

    TestConditionPoller.holds("copied", LIMIT, () -> pair.writesAndReads(osd, 1));
  }

  @Test
  void repeatsALostSetupRequest() throws IOException {
    StreamClientServerFixture pair = pair(SecurityMode.NONE);
    AtomicBoolean prompted = new AtomicBoolean();
    IntPredicate watching =
        type -> {
          prompted.compareAndSet(false, type == HDR_TYPE_RSP_SETUP);
          return true;
        };
    StreamEndpoint osd = behindNat(pair, watching, type -> prompted.get());

    assertThat(pair.writesAndReads(osd, 1)).isTrue();
  }

  @Test
  void anOlderClientIsServedWithoutNat() {
    StreamClientServerFixture pair = pair(SecurityMode.NONE);

    TestConditionPoller.holds(
        "copied", LIMIT, () -> pair.writesAndReads(older(pair.endpoint()), 1));
  }

  private static StreamEndpoint older(StreamEndpoint osd) {
    return new StreamEndpoint(osd.hostId(), osd.driverDirectory(), osd.udp());
  }

  @Test
  void logsWhichFlowIsBlocked() throws IOException {
    StreamClientServerFixture pair =
        new StreamClientServerFixture(SecurityMode.NONE, Duration.ofSeconds(4));
    open.add(pair);
    TestConditionPoller.holds("warmed up", LIMIT, () -> pair.writesAndReads(pair.endpoint(), 1));
    StreamEndpoint noRequests = behindNat(pair, _ -> false, _ -> true);
    StreamEndpoint noReplies = behindNat(pair, _ -> true, _ -> false);
    StreamEndpoint older = older(behindNat(pair, _ -> true, _ -> true));
    List<ILoggingEvent> log = captureLog();

    List.of(noRequests, noReplies, older).forEach(pair::connect);

    assertThat(awaitWarning(log, noRequests)).contains("nothing answers on that UDP port");
    assertThat(awaitWarning(log, noReplies))
        .contains("allow outgoing UDP to its port " + noReplies.responsePort());
    assertThat(awaitWarning(log, older)).contains("no replies arrive", "upgrade the cluster");
  }

  private List<ILoggingEvent> captureLog() {
    Logger logger =
        LogbackLoggers.of(getClass())
            .getLoggerContext()
            .getLogger("io.troupe.transport.UnreachableOsdLogger");
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    logger.setLevel(Level.WARN);
    logger.addAppender(appender);
    open.add(() -> logger.detachAppender(appender));
    return appender.list;
  }

  private static String awaitWarning(List<ILoggingEvent> log, StreamEndpoint osd) {
    String start = "event=osd-unreachable osd=" + osd.udp() + " ";
    List<String> found = new ArrayList<>();
    TestConditionPoller.holds(
        start,
        LIMIT,
        () ->
            found.addAll(
                log.stream()
                    .map(ILoggingEvent::getFormattedMessage)
                    .filter(line -> line.startsWith(start))
                    .toList()));
    return found.getFirst();
  }

  private StreamClientServerFixture pair(SecurityMode mode) {
    StreamClientServerFixture pair = new StreamClientServerFixture(mode, LIMIT);
    open.add(pair);
    return pair;
  }

  /** The predicates choose the frame types that pass in each of the two flows. */
  private StreamEndpoint behindNat(
      StreamClientServerFixture pair, IntPredicate requests, IntPredicate replies)
      throws IOException {
    StreamEndpoint osd = pair.endpoint();
    return new StreamEndpoint(
        osd.hostId(),
        osd.driverDirectory(),
        NAT + ":" + relayTo(osd.udp(), requests),
        relayTo("127.0.0.1:" + osd.responsePort(), replies));
  }

  private int relayTo(String address, IntPredicate passes) throws IOException {
    DatagramSocket socket = new DatagramSocket(0, InetAddress.ofLiteral(NAT));
    open.add(socket);
    socket.setReceiveBufferSize(4 << 20);
    Thread.ofPlatform().daemon().start(() -> relay(socket, NodeAddresses.socket(address), passes));
    return socket.getLocalPort();
  }

  private static void relay(DatagramSocket socket, SocketAddress osd, IntPredicate passes) {
    byte[] bytes = new byte[1 << 16];
    // A client has two sockets while it resizes its streams. Each ignores the other's datagrams.
    Set<SocketAddress> clients = new HashSet<>();
    try {
      while (true) {
        DatagramPacket packet = new DatagramPacket(bytes, bytes.length);
        socket.receive(packet);
        if (packet.getLength() == 1) {
          continue; // a port probe, which comes from another socket of the client
        }
        boolean incoming = packet.getSocketAddress().equals(osd);
        if (!incoming) {
          clients.add(packet.getSocketAddress());
        }
        if (passes.test(bytes[TYPE_FIELD_OFFSET])) {
          for (SocketAddress to : incoming ? clients : Set.of(osd)) {
            packet.setSocketAddress(to);
            socket.send(packet);
          }
        }
      }
    } catch (IOException e) {
      // The test has closed the socket.
    }
  }
}

package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.aeron.Aeron;
import io.aeron.Subscription;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ServerStreamsTest {
  private static final String HOST = "127.0.0.1";
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final ObjectStreamSettings SETTINGS = ObjectStreamSettingsFixture.of("");

  private final DatagramSocket other = new DatagramSocket(0, InetAddress.ofLiteral(HOST));
  private final String taken = HOST + ":" + other.getLocalPort();

  ServerStreamsTest() throws IOException {}

  @AfterEach
  void close() {
    other.close();
  }

  private static ObjectStreamServer start(Supplier<String> ports) {
    return ObjectStreamServer.start(
        SETTINGS,
        ports,
        (_, _, responder) -> {
          if (responder.begin()) {
            responder.ok(MemorySegment.NULL, 7);
          }
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"request port taken", "response port taken", "same port twice"})
  void servesOnOtherPortsIfTheFirstCannotBeBound(String conflict) throws Exception {
    String free = UdpAddresses.freePort(HOST);
    Iterator<String> first =
        List.of(
                conflict.startsWith("request") ? taken : free,
                conflict.startsWith("response") ? taken : free)
            .iterator();
    ObjectRequest write =
        ObjectRequest.of(
            ObjectRequest.Kind.WRITE,
            ObjectTarget.live(new FileId(new VolumeId(new UUID(1, 2)), 3), 0, 1),
            new ObjectExtent(0, 0, 8));

    try (ObjectStreamServer server =
            start(() -> first.hasNext() ? first.next() : UdpAddresses.freePort(HOST));
        ObjectStreamClient client = ObjectStreamClient.start(SETTINGS)) {
      StreamEndpoint remote = server.endpoint().withHostId("elsewhere");

      assertThat(client.transfer(remote, write, MemorySegment.ofArray(new byte[8])))
          .succeedsWithin(LIMIT)
          .isEqualTo(Result.ok(new ObjectIoResult.Transferred(8, 7)));
    }
  }

  @Test
  void driverKeepsThePortsWithoutStreamsUntilItStops() {
    ServerStreams streams;
    try (var driver = MediaDriverLauncher.launch(SETTINGS, 1)) {
      streams = ServerStreams.openOnFreePorts(driver, () -> HOST + ":" + FreePortFinder.find());
      Path log =
          Path.of(
              driver.directory(),
              "publications",
              streams.prototype().registrationId() + ".logbuffer");
      assertThat(log).exists();

      streams.close();
      TestConditionPoller.holds(
          "the driver has freed the streams", LIMIT, () -> !Files.exists(log));

      assertThat(ports(streams)).noneMatch(ServerStreamsTest::isFree);
      try (var reopened =
          ServerStreams.open(driver.directory(), streams.address(), streams.responses())) {
        assertClientConnectsInBothDirections(reopened);
      }
    }
    TestConditionPoller.holds(
        "the ports are free", LIMIT, () -> ports(streams).allMatch(ServerStreamsTest::isFree));
  }

  private static void assertClientConnectsInBothDirections(ServerStreams server) {
    int stream = ObjectStreamFrameHeader.FIRST_REPLY_STREAM;
    StreamEndpoint osd =
        new StreamEndpoint(
            "elsewhere", "/nowhere", server.address(), server.responses().control().getPort());
    try (var driver = MediaDriverLauncher.launch(SETTINGS, 1);
        OsdStreamRoute route = OsdStreamRoute.overUdp(osd, TermLengths.LIGHT, driver)) {
      Aeron client = route.client().aeron();
      Subscription replies = client.addSubscription(route.subscription(stream), stream);
      client.addExclusivePublication(
          route.publication(replies.registrationId(), SETTINGS.datagram()),
          ObjectStreamServer.REQUEST_STREAM);
      TestConditionPoller.holds("the request stream connects", LIMIT, server.udp()::isConnected);

      long image = server.udp().imageAtIndex(0).correlationId();
      server
          .client()
          .aeron()
          .addExclusivePublication(
              TermLengths.publication(
                  server.responses().replies(image, stream),
                  TermLengths.LIGHT,
                  SETTINGS.datagram()),
              stream);
      TestConditionPoller.holds("the reply stream connects", LIMIT, replies::isConnected);
    }
  }

  private static Stream<InetSocketAddress> ports(ServerStreams streams) {
    return Stream.of(UdpAddresses.resolve(streams.address()), streams.responses().control());
  }

  private static boolean isFree(InetSocketAddress address) {
    try (var _ = new DatagramSocket(address)) {
      return true;
    } catch (SocketException e) {
      return false;
    }
  }

  @Test
  void reportsThePortIfEveryAttemptFails() {
    assertThatThrownBy(() -> start(() -> taken)).hasMessageContaining(taken);
  }
}

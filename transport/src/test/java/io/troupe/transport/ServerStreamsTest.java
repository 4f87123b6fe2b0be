package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ServerStreamsTest {
  private static final String HOST = "127.0.0.1";
  private static final ObjectStreamSettings SETTINGS = ObjectStreamSettingsFixture.of("");

  private final DatagramSocket other = new DatagramSocket(0, InetAddress.getByName(HOST));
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
          .succeedsWithin(20, TimeUnit.SECONDS)
          .isEqualTo(Result.ok(new ObjectIoResult.Transferred(8, 7)));
    }
  }

  @Test
  void reportsThePortIfEveryAttemptFails() {
    assertThatThrownBy(() -> start(() -> taken)).hasMessageContaining(taken);
  }
}

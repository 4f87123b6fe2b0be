package io.troupe.node.keys;

import static io.troupe.node.keys.InMemoryOsd.transfers;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.sharding.NodeAddresses;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ObjectStreamServer;
import io.troupe.transport.ObjectStreamSettings;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests object streams over UDP through a relay that inspects and modifies datagrams. */
@Timeout(120)
final class EncryptedStreamsTest {
  private static final ClusterKeyFixture KEYS = new ClusterKeyFixture();
  private static final String TEXT = "what nobody else is to read. ";
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final InMemoryOsd memory = new InMemoryOsd();
  private final List<AutoCloseable> open = new ArrayList<>();
  private final AtomicBoolean corruptNext = new AtomicBoolean();
  private volatile boolean sawPlaintext;

  @AfterEach
  void close() {
    CloseHelper.closeAll(open.reversed());
  }

  private static ObjectStreamSettings settings(TlsContext tlsContext) {
    Config all = ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty());
    return ObjectStreamSettings.of(
        ConfigFactory.parseString("keep-idle = 1h").withFallback(all.getConfig("troupe.stream")),
        tlsContext);
  }

  private ObjectStreamClient client(TlsContext tlsContext) {
    ObjectStreamClient client = ObjectStreamClient.start(settings(tlsContext));
    open.add(client);
    return client;
  }

  private StreamEndpoint osd(TlsContext tlsContext) throws IOException {
    ObjectStreamServer server = ObjectStreamServer.start(settings(tlsContext), "127.0.0.1", memory);
    open.add(server);
    StreamEndpoint real = server.endpoint();
    return new StreamEndpoint(
        "elsewhere",
        real.driverDirectory(),
        "127.0.0.1:" + relayTo(real.udp()),
        relayTo("127.0.0.1:" + real.responsePort()));
  }

  private int relayTo(String address) throws IOException {
    DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    socket.setReceiveBufferSize(4 << 20);
    open.add(socket);
    Thread.ofPlatform().daemon().start(() -> relay(socket, NodeAddresses.socket(address)));
    return socket.getLocalPort();
  }

  /** Relays datagrams until the socket is closed. */
  private void relay(DatagramSocket socket, SocketAddress osd) {
    byte[] bytes = new byte[1 << 16];
    // A client has two sockets while it resizes its streams. Each ignores the other's datagrams.
    Set<SocketAddress> clients = new HashSet<>();
    while (!socket.isClosed()) {
      try {
        DatagramPacket p = new DatagramPacket(bytes, bytes.length);
        socket.receive(p);
        if (p.getLength() == 1) {
          continue; // a port probe, which comes from another socket of the client
        }
        boolean isAnswer = p.getSocketAddress().equals(osd);
        if (!isAnswer) {
          clients.add(p.getSocketAddress());
        }
        if (new String(bytes, 0, p.getLength(), StandardCharsets.ISO_8859_1).contains(TEXT)) {
          sawPlaintext = true;
        }
        if (p.getLength() > 1200 && corruptNext.getAndSet(false)) {
          bytes[1000] ^= 1;
        }
        for (SocketAddress to : isAnswer ? clients : Set.of(osd)) {
          p.setSocketAddress(to);
          socket.send(p);
        }
      } catch (IOException e) {
        clients.clear();
      }
    }
  }

  private static byte[] content(int length) {
    return Arrays.copyOf(
        TEXT.repeat(length / TEXT.length() + 1).getBytes(StandardCharsets.UTF_8), length);
  }

  private static boolean writes(
      ObjectStreamClient client, StreamEndpoint osd, long object, int length) {
    return transfers(client, osd, ObjectRequest.Kind.WRITE, object, content(length));
  }

  @ParameterizedTest
  @CsvSource({"TLS,TLS,false", "PREFER,ACCEPT,false", "ACCEPT,PREFER,true"})
  void transfersObjectsInBothDirections(
      SecurityMode ofClient, SecurityMode ofOsd, boolean isReadable) throws IOException {
    StreamEndpoint osd = osd(KEYS.security(ofOsd));
    ObjectStreamClient client = client(KEYS.security(ofClient));

    // The sizes lie around TLS record boundaries, and together exceed an Aeron term.
    IntStream.concat(
            IntStream.of(1, 4096, 16_254, 16_255, 16_256, 16_272, 16_273),
            IntStream.range(0, 20).map(i -> (1 << 20) - i))
        .parallel()
        .forEach(
            length -> {
              byte[] read = new byte[length];
              TestConditionPoller.holds(
                  "written", LIMIT, () -> writes(client, osd, length, length));
              TestConditionPoller.holds(
                  "read",
                  LIMIT,
                  () -> transfers(client, osd, ObjectRequest.Kind.READ, length, read));
              assertThat(read).isEqualTo(content(length));
            });

    assertThat(sawPlaintext).isEqualTo(isReadable);
  }

  @Test
  void worksWithoutAResponsePortAsOlderPeersDo() throws IOException {
    StreamEndpoint osd = osd(KEYS.security(SecurityMode.TLS));
    StreamEndpoint older = new StreamEndpoint(osd.hostId(), osd.driverDirectory(), osd.udp());
    ObjectStreamClient client = client(KEYS.security(SecurityMode.TLS));

    TestConditionPoller.holds("written", LIMIT, () -> writes(client, older, 1, 4096));
  }

  @Test
  void sendsAnEncryptedMibInAtMost25SystemCalls() {
    ObjectStreamServer server =
        ObjectStreamServer.start(settings(KEYS.security(SecurityMode.TLS)), "127.0.0.1", memory);
    open.add(server);
    StreamEndpoint osd = server.endpoint().withHostId("elsewhere");
    ObjectStreamClient client = client(KEYS.security(SecurityMode.TLS));
    byte[] read = new byte[1 << 20];
    TestConditionPoller.holds("written", LIMIT, () -> writes(client, osd, 1, read.length));
    TestConditionPoller.holds(
        "the streams have grown",
        LIMIT,
        () -> {
          // Reads of an absent object count as bulk traffic, however slowly this JVM encrypts.
          IntStream.range(0, 16)
              .forEach(_ -> transfers(client, osd, ObjectRequest.Kind.READ, 2, read));
          long start = server.sendCalls();
          return transfers(client, osd, ObjectRequest.Kind.READ, 1, read)
              && server.sendCalls() - start <= 25;
        });
    long before = server.sendCalls();

    for (int i = 0; i < 20; i++) {
      assertThat(transfers(client, osd, ObjectRequest.Kind.READ, 1, read)).isTrue();
    }

    assertThat(server.sendCalls() - before).isBetween(20L * 16, 20L * 25);
  }

  @Test
  void tamperedWriteIsRejectedAndClientReconnects() throws IOException {
    StreamEndpoint osd = osd(KEYS.security(SecurityMode.TLS));
    ObjectStreamClient client = client(KEYS.security(SecurityMode.TLS));
    TestConditionPoller.holds("connected", LIMIT, () -> writes(client, osd, 0, 1));

    corruptNext.set(true);

    assertThat(writes(client, osd, 1, 65_536)).isFalse();
    assertThat(memory.stored).doesNotContainKey(1L);
    TestConditionPoller.holds("written again", LIMIT, () -> writes(client, osd, 1, 65_536));
    assertThat(memory.stored.get(1L)).isEqualTo(content(65_536));
  }

  @Test
  void sharedMemoryIsPrivateWithoutKeysToo() throws IOException {
    Path driver = Path.of(osd(TlsContext.NONE).driverDirectory());

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(driver)))
        .isEqualTo("rwx------");
  }

  @Test
  void refusesClientsWithoutAValidKey() throws IOException {
    TlsContext ofOsd = KEYS.security(SecurityMode.TLS);
    StreamEndpoint osd = osd(ofOsd);
    TlsCredentials tlsCredentials = KEYS.client("laptop");
    TlsCredentials foreign = new ClusterKeyFixture().client("stranger");
    ObjectStreamClient member = client(TlsContext.of(SecurityMode.TLS, tlsCredentials));
    TestConditionPoller.holds("written", LIMIT, () -> writes(member, osd, 0, 100));

    ofOsd.revoke(tlsCredentials.subject().orElseThrow());

    for (ObjectStreamClient client :
        List.of(
            member,
            client(TlsContext.NONE),
            client(
                TlsContext.of(
                    SecurityMode.TLS,
                    new TlsCredentials(
                        foreign.privateKey(), foreign.chain(), tlsCredentials.authorities()))))) {
      byte[] read = new byte[100];
      assertThat(transfers(client, osd, ObjectRequest.Kind.READ, 0, read)).isFalse();
      assertThat(read).containsOnly(0);
    }
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(Path.of(osd.driverDirectory()))))
        .isEqualTo("rwx------");
  }
}

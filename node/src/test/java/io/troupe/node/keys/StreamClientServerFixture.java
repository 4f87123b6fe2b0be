package io.troupe.node.keys;

import static io.troupe.node.keys.InMemoryOsd.transfers;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ObjectStreamServer;
import io.troupe.transport.ObjectStreamSettings;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.agrona.CloseHelper;

/** A stream client and an in-memory server that talk over UDP, with generous time-outs. */
final class StreamClientServerFixture implements AutoCloseable {
  private static final int OBJECT_BYTES = 256 << 10;

  private final ObjectStreamServer server;
  private final ObjectStreamClient client;

  StreamClientServerFixture(SecurityMode mode, Duration connectTimeout) {
    Config all = ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty());
    Config config =
        ConfigFactory.parseString(
                "request-timeout=30s, silence=30s, send-timeout=30s, connect-timeout="
                    + connectTimeout.toMillis())
            .withFallback(all.getConfig("troupe.stream"));
    ObjectStreamSettings settings =
        ObjectStreamSettings.of(
            config,
            mode == SecurityMode.NONE ? TlsContext.NONE : new ClusterKeyFixture().security(mode));
    server = ObjectStreamServer.start(settings, "127.0.0.1", new InMemoryOsd());
    client = ObjectStreamClient.start(settings);
  }

  StreamEndpoint endpoint() {
    return server.endpoint().withHostId("elsewhere");
  }

  /** Starts to connect, and returns at once. */
  void connect(StreamEndpoint osd) {
    boolean unused = client.isReachable(osd);
  }

  /** Returns false if a request fails, and throws if the data differs. */
  boolean writesAndReads(StreamEndpoint osd, long object) {
    byte[] written = new byte[OBJECT_BYTES];
    byte[] read = new byte[OBJECT_BYTES];
    new Random(object).nextBytes(written);
    if (!transfers(client, osd, ObjectRequest.Kind.WRITE, object, written)
        || !transfers(client, osd, ObjectRequest.Kind.READ, object, read)) {
      return false;
    }
    assertThat(read).isEqualTo(written);
    return true;
  }

  @Override
  public void close() {
    CloseHelper.closeAll(client, server);
  }
}

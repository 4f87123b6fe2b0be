package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import io.troupe.testkit.FreePortFinder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a trusted client with open files connects to a node. */
@Isolated("a process that another test starts would hold a copy of the proxy's socket")
@Timeout(140)
final class ClientConnectionTest {
  /** Artery cannot start with this setting. */
  private static final Config NO_ARTERY =
      ConfigFactory.parseString("pekko.remote.artery.bind.port = none");

  @TempDir Path dir;

  private Config config(String security, String host, int port) {
    return ConfigurationLoader.load(
        Optional.empty(),
        Map.of(
            "troupe.security",
            security,
            "troupe.node.host",
            host,
            "troupe.node.port",
            Integer.toString(port)),
        ConfigFactory.parseMap(Map.of("troupe.tls.local-nodes", dir.resolve("nodes").toString())));
  }

  private NodeRuntime node(Config config) throws IOException, InterruptedException {
    return NodeRuntime.start(
        new NodeOptions(
            Set.of(Role.DIR, Role.MRC, Role.OSD),
            dir.resolve("data"),
            List.of(),
            config,
            Optional.empty()));
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get();
  }

  /** Such a file exists only for as long as the node knows the client's session. */
  private static TroupeFile unlinkedFile(TroupeClient client) throws Exception {
    get(client.createVolume("v", new VolumePolicy(new StripingPolicy(4096, 1), 0777, 0, 0)));
    TroupeVolume volume = get(client.openVolume("v"));
    TroupeFile file = get(volume.create("/a"));
    get(file.write(ByteBuffer.wrap(new byte[] {1, 2, 3}), 0));
    get(file.flush());
    get(volume.delete("/a"));
    get(volume.sync());
    return file;
  }

  private static void assertUsable(TroupeFile file) throws Exception {
    get(file.truncate(2));
    assertThat(file.inputStream(0).readAllBytes()).containsExactly(1, 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "tls"})
  void needsNoArteryAndMayUseTheIpAddressOfANamedNode(String security) throws Exception {
    Config config = config(security, "localhost", 0);
    try (NodeRuntime node = node(config);
        TroupeClient client =
            TroupeClient.connect(
                node.address().replace("localhost", "127.0.0.1"), NO_ARTERY.withFallback(config));
        TroupeFile file = unlinkedFile(client)) {
      assertUsable(file);
    }
  }

  @Test
  @SuppressWarnings("try") // the first node is closed early, and the second only has to run
  void keepsItsFilesWhileANodeWithoutLinksIsUpgraded() throws Exception {
    int inner = FreePortFinder.find();
    int outer = FreePortFinder.find();
    Config config = config("none", "127.0.0.1", outer);
    NodeRuntime old =
        node(
            ConfigFactory.parseString("pekko.remote.artery.bind.port = " + inner)
                .withFallback(config));
    LegacyNodeProxy forwarder = new LegacyNodeProxy(outer, inner);
    try (old;
        forwarder;
        TroupeClient client = TroupeClient.connect(old.address(), config)) {
      TroupeFile file = unlinkedFile(client);
      assertUsable(file);

      old.close();
      forwarder.close();

      try (NodeRuntime upgraded = node(config);
          file) {
        assertUsable(file);
      }
    }
  }
}

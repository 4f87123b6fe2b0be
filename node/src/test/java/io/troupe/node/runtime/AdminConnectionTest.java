package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.client.TroupeAdmin;
import io.troupe.node.config.ConfigurationLoader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how short-lived subcommands connect to a node. */
final class AdminConnectionTest {
  /** An ActorSystem cannot start with this setting. */
  private static final Config NO_ACTOR_SYSTEM =
      ConfigFactory.parseString("pekko.scheduler.implementation = no.such.Scheduler");

  @TempDir Path dir;

  private Config config(String security) {
    return ConfigurationLoader.load(
        Optional.empty(),
        Map.of(
            "troupe.security", security, "troupe.node.host", "127.0.0.1", "troupe.node.port", "0"),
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

  @Test
  void aClientWithAKeyNeedsNoActorSystemAndMayUseAnyHostName() throws Exception {
    Config config = config("tls");
    try (NodeRuntime node = node(config);
        TroupeAdmin admin =
            TroupeAdmin.connect(
                node.address().replace("127.0.0.1", "localhost"),
                NO_ACTOR_SYSTEM.withFallback(config))) {
      VolumePolicy policy = new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
      VolumeRecord volume = admin.createVolume("v", policy, 1, 1).toCompletableFuture().get();

      assertThat(admin.volumes().toCompletableFuture().get())
          .extracting(VolumeRecord::name)
          .containsExactly("v");
      assertThat(admin.rootReplicas(volume).toCompletableFuture().get()).isOne();
    }
  }

  @Test
  void aClientWithoutAKeyNeedsNoActorSystemEither() throws Exception {
    Config config = config("none");
    try (NodeRuntime node = node(config);
        TroupeAdmin admin =
            TroupeAdmin.connect(node.address(), NO_ACTOR_SYSTEM.withFallback(config))) {
      assertThat(admin.status().toCompletableFuture().get().isOnline(node.node())).isTrue();
    }
  }
}

package io.troupe.sharding.joining;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.TlsContext;
import io.troupe.sharding.NodeAddresses;
import io.troupe.testkit.TestConditionPoller;
import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Test;

final class ClusterJoinerTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private static IllegalStateException errorAfter(CoordinatedShutdown.Reason reason) {
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "joining", ConfigFactory.defaultReference());
    var unused = CoordinatedShutdown.get(system).runAll(reason);
    system.getWhenTerminated().toCompletableFuture().join();
    return ClusterJoiner.terminationError(system);
  }

  /** Starts a node of a cluster whose members come up only when there are two. */
  private static ActorSystem<?> join(
      List<String> seeds, Duration limit, CompletableFuture<ActorSystem<?>> created)
      throws InterruptedException {
    Config config =
        ConfigFactory.parseString(
                """
                pekko.cluster.min-nr-of-members = 2
                pekko.coordinated-shutdown.run-by-actor-system-terminate = off
                """)
            .withFallback(ConfigFactory.parseFile(new File("../application.conf")))
            .withFallback(ConfigFactory.defaultReference())
            .resolve();
    NodeId node = new NodeId(UUID.randomUUID());
    return ClusterMemberLifecycle.start(
        new ClusterJoinSettings(
            "127.0.0.1",
            0,
            node,
            Set.of(Role.OSD),
            seeds,
            List.of(),
            ClusterIdentityStore.NONE,
            config),
        TlsContext.NONE,
        limit,
        created::complete);
  }

  @Test
  void aNodeThatHasFoundItsClusterOutlastsTheJoinTimeoutAndSaysWhatItWaitsFor() throws Exception {
    CompletableFuture<ActorSystem<?>> first = new CompletableFuture<>();
    CompletableFuture<ActorSystem<?>> second = new CompletableFuture<>();
    FutureTask<ActorSystem<?>> joining =
        new FutureTask<>(() -> join(List.of(), Duration.ZERO, first));
    Thread.ofVirtual().start(joining);
    try {
      ActorSystem<?> system = first.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
      TestConditionPoller.holds(
          "the node names what it waits for",
          LIMIT,
          () -> StartupWaitReason.get(system).reason().contains("all members to acknowledge"));

      join(List.of(NodeAddresses.addressOf(system)), LIMIT, second);

      assertThat(joining.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isSameAs(system);
      assertThat(StartupWaitReason.get(system).reason()).isEmpty();
    } finally {
      var unused = first.thenAccept(ActorSystem::terminate);
      unused = second.thenAccept(ActorSystem::terminate);
    }
  }

  @Test
  void incompatibleSettingsAreNoReasonToJoinAgain() {
    assertThat(errorAfter(CoordinatedShutdown.incompatibleConfigurationDetectedReason()))
        .isNotInstanceOf(NodeEvictedException.class)
        .hasMessageContaining("settings differ");
    assertThat(errorAfter(CoordinatedShutdown.clusterDowningReason()))
        .isInstanceOf(NodeEvictedException.class);
  }
}

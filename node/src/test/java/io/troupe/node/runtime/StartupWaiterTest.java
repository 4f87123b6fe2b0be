package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.Entities;
import io.troupe.sharding.joining.NodeEvictedException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class StartupWaiterTest {
  private static final NodeId NODE = new NodeId(new UUID(0, 1));

  private static NodeRegistration osd(long startMillis, Optional<StreamEndpoint> stream) {
    Build build = Build.ofNodeStartedAt(Instant.ofEpochMilli(startMillis));
    return new NodeRegistration(
        NODE,
        List.of(Role.OSD),
        "h:1",
        stream,
        1,
        1,
        Optional.of(build),
        "",
        Optional.empty(),
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        List.of());
  }

  @Test
  void onlyTheCompleteRecordOfThisProcessEndsTheWait() {
    Optional<StreamEndpoint> listening = Optional.of(new StreamEndpoint("host", "/driver", "h:2"));

    assertThat(StartupWaiter.isCurrent(osd(1_000, listening), 2_000)).isFalse();
    assertThat(StartupWaiter.isCurrent(osd(2_000, Optional.empty()), 2_000)).isFalse();
    assertThat(StartupWaiter.isCurrent(osd(2_000, listening), 2_000)).isTrue();
  }

  @Test
  void evictedNodeStopsWaiting() {
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "starting", ConfigFactory.defaultReference());
    var unused = Entities.over(system, NODE, Map.of());

    system.terminate();

    assertThatThrownBy(() -> StartupWaiter.awaitRegistered(system, NODE, Duration.ofDays(1)))
        .isInstanceOf(NodeEvictedException.class);
    assertThatThrownBy(() -> StartupWaiter.await(system, NODE, new CompletableFuture<>()))
        .isInstanceOf(NodeEvictedException.class);
  }

  @Test
  void aStartThatFailsDuringAnEvictionReportsTheEviction() throws InterruptedException {
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "starting", ConfigFactory.defaultReference());
    StartupWaiter.failIfBeingEvicted(system, NODE, Duration.ofDays(1));

    var unused = CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.clusterDowningReason());

    assertThatThrownBy(() -> StartupWaiter.failIfBeingEvicted(system, NODE, Duration.ofDays(1)))
        .isInstanceOf(NodeEvictedException.class);
  }
}

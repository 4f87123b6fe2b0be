package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.Entities;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class StartupWaiterTest {
  private static final NodeId NODE = new NodeId(new UUID(0, 1));

  @Test
  void evictedNodeStopsWaiting() {
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "starting", ConfigFactory.defaultReference());
    var unused = Entities.over(system, NODE, Map.of());

    system.terminate();

    assertThatThrownBy(() -> StartupWaiter.awaitRegistered(system, NODE, false, Duration.ofDays(1)))
        .hasMessage(StartupWaiter.EVICTED);
    assertThatThrownBy(() -> StartupWaiter.await(system, NODE, new CompletableFuture<>()))
        .hasMessage(StartupWaiter.EVICTED);
  }
}

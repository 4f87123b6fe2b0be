package io.troupe.sharding.joining;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Test;

final class ClusterJoinerTest {
  private static IllegalStateException errorAfter(CoordinatedShutdown.Reason reason) {
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "joining", ConfigFactory.defaultReference());
    var unused = CoordinatedShutdown.get(system).runAll(reason);
    system.getWhenTerminated().toCompletableFuture().join();
    return ClusterJoiner.terminationError(system);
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

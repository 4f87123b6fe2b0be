package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ClusterViewCacheTest {
  private final ActorTestKit kit = ActorTestKit.create();
  private final ClusterViewCache dirViewCache = ClusterViewCache.get(kit.system());

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private static ClusterView view(long incarnation, long number) {
    return ClusterViewFixtures.create(new ViewVersion(incarnation, number), List.of(), List.of());
  }

  @Test
  void ignoresOlderViews() {
    dirViewCache.publish(view(2, 5));
    dirViewCache.publish(view(2, 4));
    dirViewCache.publish(view(1, 9));
    assertThat(dirViewCache.view()).isEqualTo(view(2, 5));

    dirViewCache.publish(view(3, 1));
    assertThat(dirViewCache.view()).isEqualTo(view(3, 1));
  }

  @Test
  void refreshReturnsNewestViewDespiteStaleReply() {
    dirViewCache.setRefresher(
        () -> {
          dirViewCache.publish(view(1, 2));
          return CompletableFuture.completedFuture(
              new ClusterUpdate(
                  ClusterViewDelta.none(new ViewVersion(1, 1)),
                  Optional.empty(),
                  Optional.empty(),
                  false));
        });

    assertThat(dirViewCache.refresh().toCompletableFuture().join()).isEqualTo(view(1, 2));
  }

  @Test
  void topologyIsRebuiltOnlyAfterAChange() {
    NodeId self = new NodeId(new UUID(0, 1));
    dirViewCache.setSelf(self);
    assertThat(dirViewCache.topology().ownSite()).isEmpty();

    dirViewCache.publish(
        view(1, 1),
        ClusterPolicies.NONE.with(new NodePolicies(self, List.of("troupe.site=a"), List.of())));
    assertThat(dirViewCache.topology().ownSite()).isEqualTo("a");

    receiveRoundTrip(50);
    SiteTopology first = dirViewCache.topology();
    receiveRoundTrip(50);
    assertThat(dirViewCache.topology()).isSameAs(first);

    receiveRoundTrip(70);
    assertThat(dirViewCache.topology().distances().longest()).hasMillis(70);
  }

  private void receiveRoundTrip(long millis) {
    dirViewCache.apply(
        new ClusterUpdate(
            ClusterViewDelta.none(new ViewVersion(1, 1)),
            Optional.empty(),
            Optional.of(
                new SiteDistances(List.of(new SiteDistances.Pair("a", "b", millis * 1_000)))),
            false));
  }
}

package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.UsableSpace;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.gateway.NodeRegistrationFixtures;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class UsableSpaceCacheTest {
  private final List<Runnable> timers = new ArrayList<>();
  private final UsableSpaceCache cache = new UsableSpaceCache((delay, task) -> timers.add(task));

  private long shownPerOsd(int osds, long freeBytes) {
    List<RegisteredNode> nodes =
        IntStream.range(0, osds)
            .mapToObj(
                n ->
                    NodeRegistrationFixtures.create(
                        new NodeId(new UUID(0, n)),
                        List.of(Role.OSD),
                        "h:" + n,
                        Optional.empty(),
                        1_000,
                        freeBytes))
            .map(r -> new RegisteredNode(r, true, 0, 0, false, false, 0, false))
            .toList();
    ClusterView view =
        new ClusterView(ViewVersion.NONE, nodes, List.of(), Optional.empty(), 0, List.of());
    return cache.get(new UsableSpace(view, PlacementScope.ALL, new Redundancy(1), 1)).freeBytes()
        / osds;
  }

  @Test
  void aSmallClusterShowsEachChange() {
    assertThat(shownPerOsd(UsableSpaceCache.SMALL_CLUSTER_NODES, 900)).isEqualTo(900);
    assertThat(shownPerOsd(UsableSpaceCache.SMALL_CLUSTER_NODES, 800)).isEqualTo(800);
  }

  @Test
  void aLargeClusterIsNotProjectedForEachHeartbeat() {
    assertThat(shownPerOsd(360, 900)).isEqualTo(900);
    assertThat(shownPerOsd(360, 800)).isEqualTo(900);
    timers.removeFirst().run();
    assertThat(shownPerOsd(360, 800)).isEqualTo(800);
  }
}

package io.troupe.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import io.troupe.gateway.ClusterViewFixtures;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class SeedAddressesTest {
  private static RegisteredNode online(String host) {
    return new RegisteredNode(
        new NodeRegistration(
            new NodeId(UUID.nameUUIDFromBytes(host.getBytes(StandardCharsets.UTF_8))),
            List.of(Role.MRC),
            host + ":2551",
            Optional.empty(),
            1,
            1,
            Optional.empty(),
            "",
            Optional.empty(),
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            List.of()),
        true,
        0,
        0,
        false,
        false,
        0,
        false);
  }

  @Test
  void triesTheLastReachableNodeFirst() {
    SeedAddresses seedAddresses = new SeedAddresses("a, b:7,c");
    assertThat(seedAddresses.candidates(ClusterView.EMPTY))
        .containsExactly("a:2551", "b:7", "c:2551");

    seedAddresses.markReachable("b:7");
    assertThat(seedAddresses.candidates(ClusterView.EMPTY))
        .containsExactly("b:7", "a:2551", "c:2551");

    seedAddresses.markReachable("d:9");
    assertThat(seedAddresses.candidates(ClusterView.EMPTY))
        .containsExactly("d:9", "a:2551", "b:7", "c:2551");
  }

  /** The nodes of one rack may be adjacent in the view and fail together. */
  @Test
  void eventuallyTriesEveryNode() {
    List<RegisteredNode> services = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      services.add(online("n" + i));
    }
    ClusterView view = ClusterViewFixtures.create(new ViewVersion(1, 1), services, List.of());
    SeedAddresses seedAddresses = new SeedAddresses("a");

    Set<String> asked = new HashSet<>();
    for (int i = 0; i < 1_000; i++) {
      List<String> some = seedAddresses.candidates(view);
      assertThat(some).hasSizeLessThan(10);
      asked.addAll(some);
    }

    assertThat(asked).hasSize(31);
  }

  @Test
  void rejectsANodeOfAnotherCluster() {
    UUID ours = new UUID(0, 1);
    SeedAddresses seedAddresses = new SeedAddresses("a,b");

    assertThat(seedAddresses.isSameCluster(Optional.of(ours))).isTrue();

    assertThat(seedAddresses.isSameCluster(Optional.of(new UUID(0, 2)))).isFalse();
    assertThat(seedAddresses.isSameCluster(Optional.of(ours))).isTrue();
    assertThat(seedAddresses.isSameCluster(Optional.empty())).isTrue(); // an older release
  }

  @Test
  void rejectsAMalformedAddress() {
    assertThatThrownBy(() -> new SeedAddresses("a,,b"))
        .isInstanceOf(IllegalArgumentException.class);
  }
}

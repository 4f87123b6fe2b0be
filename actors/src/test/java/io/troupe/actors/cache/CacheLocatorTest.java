package io.troupe.actors.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.NodeRegistrationFixtures;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.NodeLabels;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class CacheLocatorTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 3);

  private static NodeId node(int number) {
    return new NodeId(new UUID(7, number));
  }

  /** Node i is in the i-th of the sites, and has a cache of i GiB. The locator runs in site b. */
  private static CacheLocator locator(SiteDistances distances, String... sites) {
    List<RegisteredNode> services = new ArrayList<>();
    List<NodePolicies> labels = new ArrayList<>();
    for (int i = 0; i < sites.length; i++) {
      services.add(
          new RegisteredNode(
              NodeRegistrationFixtures.create(
                  node(i), List.of(Role.OSD), "test", Optional.empty(), 0, 0),
              true,
              0,
              0,
              false,
              false,
              0,
              false));
      labels.add(
          new NodePolicies(
              node(i),
              List.of("troupe.cache=" + ((long) i << 30), NodeLabels.SITE_KEY + "=" + sites[i]),
              List.of()));
    }
    return CacheLocator.of(
        new ClusterView(
            ClusterView.EMPTY.version(),
            services,
            List.of(),
            ClusterView.EMPTY.keepers(),
            ProtocolVersions.RELEASE_0_3,
            List.of()),
        new SiteTopology("b", ClusterPolicies.NONE.withNodes(labels), distances));
  }

  /** Clients and caches of different releases must agree on the homes. */
  @Test
  void homesNeverChange() {
    CacheLocator locator = locator(SiteDistances.NONE, "a", "b", "b", "b");

    assertThat(
            LongStream.range(0, 40)
                .mapToObj(
                    object ->
                        Long.toString(
                            locator
                                .home("b", FILE, object)
                                .orElseThrow()
                                .uuid()
                                .getLeastSignificantBits()))
                .collect(Collectors.joining()))
        .isEqualTo("3132333233333332233322333231133333232232");
  }

  @Test
  void aFillAsksDistantPeersUnlessTheMasterIsInItsSite() {
    SiteDistances onlyToPeer = new SiteDistances(List.of(new SiteDistances.Pair("b", "c", 50_000)));

    assertThat(
            locator(onlyToPeer, "a", "b", "c").peers(node(1), FILE, 0, Optional.of(node(0)), true))
        .containsExactly(node(2));
    assertThat(
            locator(onlyToPeer, "b", "b", "c").peers(node(1), FILE, 0, Optional.of(node(0)), true))
        .isEmpty();
  }
}

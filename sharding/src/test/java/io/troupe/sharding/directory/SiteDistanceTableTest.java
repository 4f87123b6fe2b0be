package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.id.NodeId;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class SiteDistanceTableTest {
  private static final NodeId A = new NodeId(new UUID(0, 1));
  private static final NodeId B = new NodeId(new UUID(0, 2));
  private static final ClusterPolicies ONLY_A =
      ClusterPolicies.NONE.with(new NodePolicies(A, List.of("troupe.site=a"), List.of()));
  private static final ClusterPolicies BOTH =
      ONLY_A.with(new NodePolicies(B, List.of("troupe.site=b"), List.of()));

  private final SiteDistanceTable table = new SiteDistanceTable(SiteDistances.NONE);
  private Instant now = Instant.EPOCH;

  private long publishedAfter(NodeId node, long millis) {
    table.report(
        node,
        List.of(
            node.equals(A)
                ? new SiteDistances.Pair("a", "b", millis * 1_000)
                : new SiteDistances.Pair("b", "a", millis * 1_000)),
        now);
    return table.published(BOTH).roundTrip("b", "a").toMillis();
  }

  @Test
  void onlyClearChangesArePublished() {
    assertThat(Stream.of(50, 60, 48, 70, 51).map(millis -> publishedAfter(A, millis)))
        .containsExactly(50L, 50L, 50L, 70L, 51L);
  }

  @Test
  void theShortestRecentReportCounts() {
    assertThat(publishedAfter(A, 50)).isEqualTo(50);
    assertThat(publishedAfter(B, 200)).isEqualTo(50);

    now = now.plusSeconds(60);

    assertThat(publishedAfter(B, 200)).isEqualTo(200);
  }

  @Test
  void aSiteWithoutNodesIsForgotten() {
    assertThat(publishedAfter(A, 50)).isPositive();

    assertThat(table.published(ONLY_A)).isEqualTo(SiteDistances.NONE);
  }

  @Test
  void aReportAboutAnUnknownSiteIsNotPublished() {
    assertThat(table.published(ONLY_A)).isEqualTo(SiteDistances.NONE);

    table.report(A, List.of(new SiteDistances.Pair("a", "b", 1_000)), now);

    assertThat(table.published(ONLY_A)).isEqualTo(SiteDistances.NONE);
  }
}

package io.troupe.osd.coding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class ShardSitesTest {
  private static final ShardHost.Site FIRST = new ShardHost.Site(0, 2);
  private static final ShardHost.Site SECOND = new ShardHost.Site(2, 1);

  private static ShardHost host(int number, ShardHost.Site site) {
    return new ShardHost(
        new NodeId(new UUID(0, number)),
        ShardHost.State.UP,
        "h" + number,
        "",
        1_000,
        true,
        0,
        site,
        "",
        0);
  }

  @Test
  void dataShardsFillTheFirstSiteAndParityTheNext() {
    for (long seed = 0; seed < 20; seed++) {
      List<ShardHost> free =
          new ArrayList<>(
              List.of(
                  host(1, SECOND),
                  host(2, SECOND),
                  host(3, FIRST),
                  host(4, FIRST),
                  host(5, FIRST)));
      List<ShardHost> chosen = new ArrayList<>();
      for (int shard = 0; shard < 3; shard++) {
        chosen.add(ShardPlacement.choose(free, chosen, 3 * seed + shard).orElseThrow());
        free.remove(chosen.getLast());
      }

      assertThat(chosen).extracting(ShardHost::site).containsExactly(FIRST, FIRST, SECOND);
    }
  }

  @Test
  void aShardTooManyInASiteIsAcceptedUntilABetterOsdExists() {
    List<ShardHost> others = List.of(host(3, FIRST), host(4, FIRST));

    assertThat(ShardPlacement.choose(List.of(host(5, FIRST)), others, 1)).isPresent();
    assertThat(ShardPlacement.overlap(host(5, FIRST), others))
        .isGreaterThan(ShardPlacement.overlap(host(1, SECOND), others));
  }
}

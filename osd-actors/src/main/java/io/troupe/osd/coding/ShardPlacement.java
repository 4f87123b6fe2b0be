package io.troupe.osd.coding;

import io.troupe.actors.placement.RendezvousHashing;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Chooses the OSDs of shards: in the sites of their set, spread over hosts and zones first, and
 * otherwise in proportion to free space. Pure.
 */
final class ShardPlacement {
  /** A shard on the same host counts more than any number in the same zone. */
  private static final int SAME_HOST = 1000;

  /** A shard too many in a site counts more than any number on the same host. */
  private static final int SITE_EXCESS = 1_000_000;

  private ShardPlacement() {}

  /**
   * Chooses an OSD for one more shard of a stripe.
   *
   * @param candidates the OSDs that may take it
   * @param holders the OSDs of the other shards
   * @param seed differs between shards
   */
  static Optional<ShardHost> choose(
      Collection<ShardHost> candidates, List<ShardHost> holders, long seed) {
    return candidates.stream().min(bestFirst(holders, seed));
  }

  /** Orders the candidates of {@link #choose}. */
  static Comparator<ShardHost> bestFirst(List<ShardHost> holders, long seed) {
    return Comparator.comparing((ShardHost host) -> exceedsSite(host, holders))
        .thenComparingInt(host -> exceedsSite(host, holders) ? 0 : host.site().rank())
        .thenComparingInt(host -> overlap(host, holders))
        .thenComparingDouble(host -> -score(host, seed));
  }

  /** Measures how many failure domains an OSD shares with others; 0 if none. */
  static int overlap(ShardHost host, List<ShardHost> others) {
    int overlap = exceedsSite(host, others) ? SITE_EXCESS : 0;
    for (ShardHost other : others) {
      overlap += host.host().equals(other.host()) ? SAME_HOST : 0;
      overlap += !host.zone().isEmpty() && host.zone().equals(other.zone()) ? 1 : 0;
    }
    return overlap;
  }

  private static boolean exceedsSite(ShardHost host, List<ShardHost> others) {
    return others.stream().filter(other -> other.site().equals(host.site())).count()
        >= host.site().shards();
  }

  private static double score(ShardHost host, long seed) {
    double uniform =
        new SplittableRandom(host.osd().uuid().getLeastSignificantBits() + 31 * seed)
            .nextDouble(Double.MIN_NORMAL, 1);
    return RendezvousHashing.score((double) Math.max(1, host.freeBytes()), uniform);
  }
}

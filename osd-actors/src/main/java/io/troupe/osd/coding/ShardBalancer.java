package io.troupe.osd.coding;

import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.id.NodeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/** Finds the shards of one set that should move to emptier disks. Not thread-safe. */
final class ShardBalancer {
  /** Bounds the search in a cluster whose failure domains allow no better balance. */
  private static final int STRIPES_PER_ROUND = 256;

  private final ShardClient client;
  private final Map<NodeId, Long> bytesByOsd = new HashMap<>();
  private final Deque<Integer> segments = new ArrayDeque<>();
  private DiskBalance balance = DiskBalance.forShards(List.of(), 1, 0);
  private long startedAtMillis = Long.MIN_VALUE / 2;

  ShardBalancer(ShardClient client) {
    this.client = client;
  }

  /** Plans the next move. A stripe is tried at most once in a round. */
  Optional<RepairPlanner.Repair> next(
      StripeCatalog catalog, RepairPlanner planner, long nowMillis) {
    if (!catalog.all().isEmpty()
        && Math.abs(nowMillis - startedAtMillis) >= DiskBalance.ROUND.toMillis()) {
      startRound(catalog.all(), nowMillis);
    }
    Optional<RepairPlanner.Repair> move = Optional.empty();
    while (move.isEmpty() && !segments.isEmpty()) {
      move =
          catalog
              .get(segments.remove())
              .flatMap(stripe -> planner.balance(stripe, balance, this::isSource));
    }
    return move;
  }

  private boolean isSource(NodeId osd) {
    return balance.isSource(osd, bytesByOsd.getOrDefault(osd, 0L));
  }

  private void startRound(Collection<Stripe> stripes, long nowMillis) {
    startedAtMillis = nowMillis;
    balance = client.startBalancing();
    bytesByOsd.clear();
    segments.clear();
    for (Stripe stripe : stripes) {
      stripe.shards().forEach(s -> bytesByOsd.merge(s.osd(), stripe.shardBytes(), Long::sum));
    }
    if (bytesByOsd.keySet().stream().anyMatch(this::isSource)) {
      List<Stripe> shuffled = new ArrayList<>(stripes);
      Collections.shuffle(shuffled, new SplittableRandom(nowMillis));
      shuffled.stream().limit(STRIPES_PER_ROUND).forEach(s -> segments.add(s.segment()));
    }
  }
}

package io.troupe.osd.coding;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.StripeHealth;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Adds up the stripes of a set for its {@link CodingStatus} and {@link StripeHealth}. Not
 * thread-safe.
 */
final class StripeTotals {
  private final RepairPlanner planner;
  private final Map<NodeId, Long> usage = new LinkedHashMap<>();
  private long codedBytes;
  private long degradedBytes;
  private long unreadableBytes;
  private int leastSpare;
  private ShardConcentration worst = ShardConcentration.NONE;

  StripeTotals(ErasureCode code, RepairPlanner planner) {
    this.planner = planner;
    this.leastSpare = code.parityShards();
  }

  /** Counts a file that a job is about to write, so that a drain waits for it. */
  void addUnfinished(Stripe.Shard shard) {
    usage.merge(shard.osd(), (long) Stripe.BLOCK, Long::sum);
  }

  void add(Stripe stripe, long liveBytes) {
    int spare = planner.spareShards(stripe);
    leastSpare = Math.min(leastSpare, spare);
    codedBytes += liveBytes;
    worst = worst.max(ShardConcentration.of(planner.holders(stripe)));
    degradedBytes += spare < stripe.code().parityShards() ? liveBytes : 0;
    unreadableBytes += spare < 0 || stripe.isDamaged() ? liveBytes : 0;
    stripe.shards().forEach(shard -> usage.merge(shard.osd(), stripe.shardBytes(), Long::sum));
  }

  CodingStatus toStatus(CodingBacklog backlog, int openSegment, Optional<String> blockedBy) {
    return new CodingStatus(
        backlog.waitingBytes(),
        codedBytes,
        degradedBytes,
        unreadableBytes,
        leastSpare,
        usage.entrySet().stream()
            .map(
                e ->
                    new CodingStatus.ShardUsage(
                        e.getKey(), e.getValue(), planner.isOnline(e.getKey())))
            .toList(),
        openSegment,
        backlog.codedBelow(),
        blockedBy);
  }

  StripeHealth toHealth(List<NodeId> slowOsds) {
    return new StripeHealth(
        worst.onHost(),
        worst.inZone(),
        worst.bySite().entrySet().stream()
            .map(e -> new StripeHealth.SiteShards(e.getKey(), e.getValue()))
            .toList(),
        slowOsds);
  }
}

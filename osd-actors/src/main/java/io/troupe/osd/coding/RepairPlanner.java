package io.troupe.osd.coding;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Judges stripes and chooses the OSDs of new shards, from one view of the cluster. Has no I/O. */
final class RepairPlanner {
  /**
   * New places for some shards of a stripe.
   *
   * @param targets by position in the stripe
   */
  record Repair(Stripe stripe, Map<Integer, NodeId> targets) {}

  private final Map<NodeId, ShardHost> hosts = new LinkedHashMap<>();
  private final StripeReader reader;
  private final Predicate<NodeId> hasJustFailed;

  /**
   * Creates a planner.
   *
   * @param hasJustFailed the OSDs that get a shard only if no other can
   */
  RepairPlanner(List<ShardHost> hosts, StripeReader reader, Predicate<NodeId> hasJustFailed) {
    hosts.forEach(host -> this.hosts.put(host.osd(), host));
    this.reader = reader;
    this.hasJustFailed = hasJustFailed;
  }

  private ShardHost host(Stripe.Shard shard) {
    return Objects.requireNonNullElseGet(
        hosts.get(shard.osd()), () -> ShardHost.unknown(shard.osd()));
  }

  boolean isOnline(NodeId osd) {
    return hosts.getOrDefault(osd, ShardHost.unknown(osd)).state().isOnline();
  }

  /** Returns how many more shards a stripe can lose. */
  int spareShards(Stripe stripe) {
    return (int)
            stripe.shards().stream()
                .filter(shard -> host(shard).state().isOnline() && !reader.faults().isBad(shard))
                .count()
        - stripe.code().dataShards();
  }

  /** Whether a shard must be rebuilt or moved. One whose OSD is merely offline is waited for. */
  boolean needsRepair(Stripe stripe) {
    return stripe.shards().stream().anyMatch(this::mustLeave);
  }

  private boolean mustLeave(Stripe.Shard shard) {
    return switch (host(shard).state()) {
      case UP, AWAY -> reader.faults().isBad(shard);
      case LEAVING, GONE, REMOVED -> true;
    };
  }

  /** Places a new stripe; empty if there are too few OSDs. */
  Optional<Map<Integer, NodeId>> place(ErasureCode code, long shardBytes, long seed) {
    List<ShardHost> chosen = new ArrayList<>();
    Map<Integer, NodeId> targets = new TreeMap<>();
    for (int shard = 0; shard < code.shards(); shard++) {
      Optional<ShardHost> next = choose(chosen, shardBytes, seed * code.shards() + shard);
      if (next.isEmpty()) {
        return Optional.empty();
      }
      chosen.add(next.get());
      targets.put(shard, next.get().osd());
    }
    return Optional.of(targets);
  }

  /**
   * Plans as many of the necessary replacements as there are OSDs for. Bad shards come before those
   * of a draining OSD.
   */
  Optional<Repair> repair(Stripe stripe) {
    List<ShardHost> holders = new ArrayList<>(stripe.shards().stream().map(this::host).toList());
    Map<Integer, NodeId> targets = new TreeMap<>();
    List<Integer> leaving =
        IntStream.range(0, holders.size())
            .filter(i -> mustLeave(stripe.shards().get(i)))
            .boxed()
            .sorted(Comparator.comparing(i -> holders.get(i).state() == ShardHost.State.LEAVING))
            .toList();
    for (int shard : leaving) {
      choose(without(holders, shard), stripe.shardBytes(), stripe.shards().get(shard).file())
          .ifPresent(
              target -> {
                holders.set(shard, target);
                targets.put(shard, target.osd());
              });
    }
    return targets.isEmpty() ? Optional.empty() : Optional.of(new Repair(stripe, targets));
  }

  /**
   * Plans the move of one shard of a healthy stripe out of a host or zone that has another, if a
   * better OSD exists.
   */
  Optional<Repair> spread(Stripe stripe) {
    List<ShardHost> holders = stripe.shards().stream().map(this::host).toList();
    if (holders.stream().anyMatch(host -> host.state() != ShardHost.State.UP)) {
      return Optional.empty();
    }
    for (int shard = 0; shard < holders.size(); shard++) {
      List<ShardHost> others = without(holders, shard);
      int overlap = ShardPlacement.overlap(holders.get(shard), others);
      Optional<ShardHost> better =
          overlap == 0
              ? Optional.empty()
              : choose(others, stripe.shardBytes(), stripe.shards().get(shard).file())
                  .filter(host -> ShardPlacement.overlap(host, others) < overlap);
      if (better.isPresent()) {
        return Optional.of(new Repair(stripe, Map.of(shard, better.get().osd())));
      }
    }
    return Optional.empty();
  }

  private static List<ShardHost> without(List<ShardHost> holders, int shard) {
    List<ShardHost> others = new ArrayList<>(holders);
    others.remove(shard);
    return others;
  }

  private Optional<ShardHost> choose(List<ShardHost> holders, long shardBytes, long seed) {
    boolean isDistinct = reader.rules().contains(CodingSafetyRule.DISTINCT_OSDS);
    List<ShardHost> candidates =
        hosts.values().stream()
            .filter(
                host ->
                    host.state() == ShardHost.State.UP
                        && host.isEligible()
                        && host.freeBytes() >= shardBytes
                        && !(isDistinct && holders.contains(host)))
            .toList();
    return ShardPlacement.choose(
            candidates.stream().filter(host -> !hasJustFailed.test(host.osd())).toList(),
            holders,
            seed)
        .or(() -> ShardPlacement.choose(candidates, holders, seed));
  }
}

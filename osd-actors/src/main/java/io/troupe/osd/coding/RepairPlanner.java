package io.troupe.osd.coding;

import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Judges stripes and chooses the OSDs of new shards, from one view of the cluster. Its only I/O is
 * that of {@link ShardSpace}.
 */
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
  private final ShardSpace space;
  private final boolean hasSites;
  private final Set<String> onlineSites;
  private final Map<ErasureCode, ShardConcentration> attainable = new HashMap<>();

  /**
   * Creates a planner.
   *
   * @param hasJustFailed the OSDs that get a shard only if no other can
   */
  RepairPlanner(
      List<ShardHost> hosts,
      StripeReader reader,
      ShardSpace space,
      Predicate<NodeId> hasJustFailed) {
    hosts.forEach(host -> this.hosts.put(host.osd(), host));
    this.reader = reader;
    this.space = space;
    this.hasSites = hosts.stream().anyMatch(host -> !host.site().equals(ShardHost.Site.ANY));
    this.onlineSites =
        hosts.stream()
            .filter(host -> host.state().isOnline())
            .map(ShardHost::siteName)
            .collect(Collectors.toSet());
    this.hasJustFailed = hasJustFailed;
  }

  private ShardHost host(Stripe.Shard shard) {
    return Objects.requireNonNullElseGet(
        hosts.get(shard.osd()), () -> ShardHost.unknown(shard.osd()));
  }

  List<ShardHost> holders(Stripe stripe) {
    return stripe.shards().stream().map(this::host).toList();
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
      case GONE -> !isCutOff(host(shard)) || reader.faults().isBad(shard);
      case LEAVING, REMOVED -> true;
    };
  }

  /** An offline site is waited for, as with copies: its shards would later cross the link again. */
  private boolean isCutOff(ShardHost host) {
    return host.state() == ShardHost.State.GONE
        && !host.site().equals(ShardHost.Site.ANY)
        && host.site().shards() > 0
        && !onlineSites.contains(host.siteName());
  }

  /** Returns the offline site for which a stripe waits instead of being rebuilt. */
  Optional<String> awaitedSite(Stripe stripe) {
    return holders(stripe).stream().filter(this::isCutOff).map(ShardHost::siteName).findFirst();
  }

  private static boolean takesShards(ShardHost host) {
    return host.state() == ShardHost.State.UP && host.isEligible();
  }

  /** Whether enough OSDs take shards, whatever their space and failure domains. */
  boolean hasOsdsFor(ErasureCode code) {
    return hosts.values().stream().filter(RepairPlanner::takesShards).count() >= code.shards();
  }

  /**
   * Places a new stripe. Empty if too few OSDs have room, or if the data would be less safe than it
   * is now and than it could be.
   *
   * @param replaced the stripe that has the data now; empty if it is in copies
   */
  Optional<Map<Integer, NodeId>> place(
      ErasureCode code, long shardBytes, Optional<Stripe> replaced, long seed) {
    List<ShardHost> before = replaced.map(this::holders).orElse(List.of());
    List<ShardHost> chosen = new ArrayList<>();
    Map<Integer, NodeId> targets = new TreeMap<>();
    Predicate<ShardHost> isSafe = host -> isSafe(code, with(chosen, host), before);
    for (int shard = 0; shard < code.shards(); shard++) {
      Optional<ShardHost> next =
          choose(chosen, shardBytes, before, isSafe, isSafe, seed * code.shards() + shard);
      if (next.isEmpty()) {
        return Optional.empty();
      }
      chosen.add(next.get());
      targets.put(shard, next.get().osd());
    }
    return Optional.of(targets);
  }

  private boolean isSafe(ErasureCode code, List<ShardHost> holders, List<ShardHost> before) {
    ShardConcentration allowed =
        attainable.computeIfAbsent(code, this::bestPlacement).max(ShardConcentration.of(before));
    return ShardConcentration.of(holders).isAsSafeAs(allowed, code.parityShards(), hasSites);
  }

  /** Places a stripe as if no OSD were full or offline. */
  private ShardConcentration bestPlacement(ErasureCode code) {
    List<ShardHost> candidates = new ArrayList<>(hosts.values());
    candidates.removeIf(
        host ->
            !host.isEligible()
                || host.state() == ShardHost.State.LEAVING
                || host.state() == ShardHost.State.REMOVED);
    List<ShardHost> chosen = new ArrayList<>();
    while (chosen.size() < code.shards() && !candidates.isEmpty()) {
      chosen.add(ShardPlacement.choose(candidates, chosen, 0).orElseThrow());
      candidates.remove(chosen.getLast());
    }
    return ShardConcentration.of(chosen);
  }

  /** Whether a complete stripe would be lost with a host, zone or site that it could survive. */
  boolean isMisplaced(Stripe stripe) {
    List<ShardHost> holders = holders(stripe);
    return holders.stream().allMatch(RepairPlanner::takesShards)
        && !isSafe(stripe.code(), holders, List.of());
  }

  /**
   * Plans as many of the necessary replacements as there are OSDs for. Bad shards come before those
   * of a draining OSD.
   */
  Optional<Repair> repair(Stripe stripe) {
    List<ShardHost> holders = new ArrayList<>(holders(stripe));
    Map<Integer, NodeId> targets = new TreeMap<>();
    List<Integer> leaving =
        IntStream.range(0, holders.size())
            .filter(i -> mustLeave(stripe.shards().get(i)))
            .boxed()
            .sorted(Comparator.comparing(i -> holders.get(i).state() == ShardHost.State.LEAVING))
            .toList();
    for (int shard : leaving) {
      Stripe.Shard old = stripe.shards().get(shard);
      List<ShardHost> others = without(holders, shard);
      Predicate<ShardHost> isSafe = host -> isSafe(stripe.code(), with(others, host), holders);
      // A shard in any place is better than none, but the move of a good one can wait.
      boolean isLost = !isOnline(old.osd()) || reader.faults().isBad(old);
      choose(
              others,
              stripe.shardBytes(),
              reader.faults().isMissing(old) ? List.of() : List.of(host(old)),
              isSafe,
              isSafe.or(host -> isLost),
              old.file())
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
   * better OSD exists. Only a misplaced stripe may fill that OSD.
   */
  Optional<Repair> spread(Stripe stripe) {
    List<ShardHost> holders = holders(stripe);
    if (holders.stream().anyMatch(host -> host.state() != ShardHost.State.UP)) {
      return Optional.empty();
    }
    for (int shard = 0; shard < holders.size(); shard++) {
      List<ShardHost> others = without(holders, shard);
      int overlap = ShardPlacement.overlap(holders.get(shard), others);
      Predicate<ShardHost> isBetter =
          host ->
              ShardPlacement.overlap(host, others) < overlap
                  && isSafe(stripe.code(), with(others, host), holders);
      Optional<ShardHost> better =
          overlap == 0
              ? Optional.empty()
              : choose(
                  others,
                  stripe.shardBytes(),
                  List.of(),
                  isBetter,
                  isBetter.and(
                      host ->
                          !ShardSpace.wouldFill(host, stripe.shardBytes()) || isMisplaced(stripe)),
                  stripe.shards().get(shard).file());
      if (better.isPresent()) {
        return Optional.of(new Repair(stripe, Map.of(shard, better.get().osd())));
      }
    }
    return Optional.empty();
  }

  /** Plans the move of one shard of a healthy stripe to an emptier disk that is placed as well. */
  Optional<Repair> balance(Stripe stripe, DiskBalance balance, Predicate<NodeId> isSource) {
    List<ShardHost> holders = holders(stripe);
    if (stripe.isDamaged()
        || needsRepair(stripe)
        || spareShards(stripe) < stripe.code().parityShards()) {
      return Optional.empty();
    }
    List<Integer> fullestFirst =
        IntStream.range(0, holders.size())
            .filter(i -> isSource.test(holders.get(i).osd()))
            .boxed()
            .sorted(Comparator.comparingDouble(i -> -balance.fill(holders.get(i).osd())))
            .toList();
    for (int shard : fullestFirst) {
      ShardHost from = holders.get(shard);
      List<ShardHost> others = without(holders, shard);
      int overlap = ShardPlacement.overlap(from, others);
      Optional<NodeId> target =
          balance.plan(
              from.osd(),
              stripe.shardBytes(),
              osd -> {
                ShardHost to = hosts.get(osd);
                return to != null
                    && takesShards(to)
                    && !holders.contains(to)
                    && !hasJustFailed.test(osd)
                    && to.site().equals(from.site())
                    && !ShardSpace.wouldFill(to, stripe.shardBytes())
                    && ShardPlacement.overlap(to, others) <= overlap
                    && isSafe(stripe.code(), with(others, to), holders);
              });
      if (target.isPresent()) {
        return Optional.of(new Repair(stripe, Map.of(shard, target.get())));
      }
    }
    return Optional.empty();
  }

  private static List<ShardHost> without(List<ShardHost> holders, int shard) {
    List<ShardHost> others = new ArrayList<>(holders);
    others.remove(shard);
    return others;
  }

  private static List<ShardHost> with(List<ShardHost> holders, ShardHost added) {
    return Stream.concat(holders.stream(), Stream.of(added)).toList();
  }

  /**
   * Returns the best acceptable OSD with room. Only the best ones are asked for their space.
   *
   * @param replaced the OSDs on which the job deletes a shard
   * @param isGood the acceptable OSDs that are preferred to filling a better one, because a full
   *     OSD blocks the writes to all its replica sets
   */
  private Optional<ShardHost> choose(
      List<ShardHost> holders,
      long shardBytes,
      List<ShardHost> replaced,
      Predicate<ShardHost> isGood,
      Predicate<ShardHost> isAcceptable,
      long seed) {
    boolean isDistinct = reader.rules().contains(CodingSafetyRule.DISTINCT_OSDS);
    List<ShardHost> candidates = new ArrayList<>(hosts.values());
    candidates.removeIf(host -> !takesShards(host) || (isDistinct && holders.contains(host)));
    Comparator<ShardHost> order =
        Comparator.comparing((ShardHost host) -> hasJustFailed.test(host.osd()))
            .thenComparing(ShardPlacement.bestFirst(holders, seed));
    Predicate<ShardHost> hasRoom = host -> space.hasRoom(host, shardBytes, replaced.contains(host));
    Predicate<ShardHost> isSpared =
        host ->
            hasJustFailed.test(host.osd())
                || (!replaced.contains(host) && ShardSpace.wouldFill(host, shardBytes));
    // The best one usually serves, which saves the sort.
    return candidates.stream()
        .filter(isSpared.negate())
        .min(order)
        .filter(isGood.and(hasRoom))
        .or(
            () ->
                candidates.stream().filter(isAcceptable).sorted(order).filter(hasRoom).findFirst());
  }
}

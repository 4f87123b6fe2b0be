package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the round trips that nodes report into the published {@link SiteDistances}. Pure, and in
 * memory only.
 */
final class SiteDistanceTable {
  private static final Duration REPORT_TTL = Duration.ofSeconds(10);

  /**
   * A figure rises only by more than a quarter, so that load does not make choices change back and
   * forth.
   */
  private static final int RISE_DIVISOR = 4;

  /** It falls more readily, because a measurement can only be too high. */
  private static final int FALL_DIVISOR = 16;

  private record Report(List<SiteDistances.Pair> pairs, Instant at) {}

  private final Map<NodeId, Report> reports = new HashMap<>();
  private SiteDistances published;

  /** The policies whose sites {@link #published} was last restricted to; null after a change. */
  private @Nullable ClusterPolicies restrictedTo;

  SiteDistanceTable(SiteDistances inherited) {
    this.published = inherited;
  }

  /**
   * Returns the table. A site that is cut off keeps its last figures, because time-outs depend on
   * them.
   */
  @SuppressWarnings("ReferenceEquality") // comparing the contents would scan all nodes
  SiteDistances published(ClusterPolicies policies) {
    if (policies != restrictedTo) {
      restrictedTo = policies;
      List<String> sites = policies.siteNames();
      published =
          new SiteDistances(
              published.pairs().stream()
                  .filter(p -> sites.contains(p.from()) && sites.contains(p.to()))
                  .toList());
    }
    return published;
  }

  void report(NodeId node, List<SiteDistances.Pair> pairs, Instant now) {
    if (pairs.isEmpty()) {
      return;
    }
    reports.values().removeIf(report -> now.isAfter(report.at().plus(REPORT_TTL)));
    reports.put(node, new Report(pairs, now));
    pairs.forEach(this::update);
  }

  private void update(SiteDistances.Pair reported) {
    Predicate<SiteDistances.Pair> isSame = pair -> pair.connects(reported.from(), reported.to());
    long micros =
        reports.values().stream()
            .flatMap(report -> report.pairs().stream())
            .filter(isSame)
            .mapToLong(SiteDistances.Pair::roundTripMicros)
            .min()
            .orElseThrow();
    long before =
        TimeUnit.MICROSECONDS.convert(published.roundTrip(reported.from(), reported.to()));
    if (micros > before + before / RISE_DIVISOR || micros < before - before / FALL_DIVISOR) {
      restrictedTo = null;
      published =
          new SiteDistances(
              Stream.concat(
                      published.pairs().stream().filter(isSame.negate()),
                      Stream.of(new SiteDistances.Pair(reported.from(), reported.to(), micros)))
                  .toList());
    }
  }
}

package io.troupe.osd.coding;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** The most shards that a stripe has on one host, in one zone, and in each site. Pure. */
record ShardConcentration(int onHost, int inZone, Map<String, Integer> bySite) {
  static final ShardConcentration NONE = new ShardConcentration(0, 0, Map.of());

  static ShardConcentration of(List<ShardHost> holders) {
    return new ShardConcentration(
        most(holders, ShardHost::host),
        most(holders, ShardHost::zone),
        count(holders, ShardHost::siteName));
  }

  private static int most(List<ShardHost> holders, Function<ShardHost, String> domain) {
    return count(holders, domain).values().stream().reduce(0, Math::max);
  }

  private static Map<String, Integer> count(
      List<ShardHost> holders, Function<ShardHost, String> domain) {
    Map<String, Integer> counts = new TreeMap<>();
    holders.forEach(host -> counts.merge(domain.apply(host), 1, Integer::sum));
    counts.remove("");
    return counts;
  }

  /** Returns the higher figure of the two for each domain. */
  ShardConcentration max(ShardConcentration other) {
    Map<String, Integer> sites = new TreeMap<>(bySite);
    other.bySite.forEach((site, shards) -> sites.merge(site, shards, Math::max));
    return new ShardConcentration(
        Math.max(onHost, other.onHost), Math.max(inZone, other.inZone), sites);
  }

  /**
   * Whether this stripe survives the loss of any host, of any zone, and of each site, wherever the
   * other one does.
   */
  boolean isAsSafeAs(ShardConcentration other, int parityShards, boolean comparesSites) {
    return (onHost <= parityShards || other.onHost > parityShards)
        && (inZone <= parityShards || other.inZone > parityShards)
        && (!comparesSites
            || bySite.entrySet().stream()
                .allMatch(
                    e ->
                        e.getValue() <= parityShards
                            || other.bySite.getOrDefault(e.getKey(), 0) > parityShards));
  }
}

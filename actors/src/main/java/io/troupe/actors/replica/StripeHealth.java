package io.troupe.actors.replica;

import io.troupe.actors.id.NodeId;
import java.util.List;

/**
 * Where the stripes of a coded set are, as its master sees it. Shards on offline OSDs count. The
 * stripes survive the loss of a failure domain that has at most M shards of each.
 *
 * @param mostOnHost the most shards that any stripe has on one host
 * @param mostInZone the same for zones; 0 if no OSD with a shard names its zone
 * @param slowOsds the OSDs whose shards are reconstructed because their reads keep being late
 */
public record StripeHealth(
    int mostOnHost, int mostInZone, List<SiteShards> sites, List<NodeId> slowOsds) {
  /** The most shards that any stripe has in a site. */
  public record SiteShards(String site, int most) {}

  public StripeHealth {
    sites = List.copyOf(sites);
    slowOsds = List.copyOf(slowOsds);
  }

  public int mostInSite(String site) {
    return sites.stream().filter(s -> s.site().equals(site)).mapToInt(SiteShards::most).sum();
  }
}

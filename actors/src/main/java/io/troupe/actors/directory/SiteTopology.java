package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import java.time.Duration;

/**
 * Where a node or a client is, and how far the nodes are from it.
 *
 * @param ownSite empty if it has none
 * @param policies has the sites of the nodes
 */
public record SiteTopology(String ownSite, ClusterPolicies policies, SiteDistances distances) {
  public static final SiteTopology NONE =
      new SiteTopology("", ClusterPolicies.NONE, SiteDistances.NONE);

  /** Returns a node's site; empty if it has none. */
  public String siteOf(NodeId node) {
    return policies.siteOf(node);
  }

  /** Whether a node is known to be in another site. */
  public boolean isRemote(NodeId node) {
    if (ownSite.isEmpty()) {
      return false;
    }
    String site = siteOf(node);
    return !site.isEmpty() && !site.equals(ownSite);
  }

  /** Returns the round trip to a node's site; zero within the own site or if it is unknown. */
  public Duration roundTripTo(NodeId node) {
    return ownSite.isEmpty() ? Duration.ZERO : distances.roundTrip(ownSite, siteOf(node));
  }
}

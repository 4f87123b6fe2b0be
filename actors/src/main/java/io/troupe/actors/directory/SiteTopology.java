package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.Comparator;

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

  /** Orders nodes by distance, those of the own site first. */
  public Comparator<NodeId> nearestFirst() {
    return Comparator.comparing(this::isRemote).thenComparing(this::roundTripTo);
  }

  /**
   * Whether a node is clearly nearer than another: only it is in the own site, or its round trip is
   * a third shorter.
   */
  public boolean isNearer(NodeId node, NodeId other) {
    if (!isRemote(other) || siteOf(node).isEmpty()) {
      return false;
    }
    long nanos = roundTripTo(node).toNanos();
    return !isRemote(node) || (nanos > 0 && 3 * nanos < 2 * roundTripTo(other).toNanos());
  }
}

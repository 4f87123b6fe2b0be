package io.troupe.gateway.rpc;

import com.typesafe.config.Config;
import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.actors.time.Backoff;
import io.troupe.sharding.SiteRoundTripMeter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a remote client's {@link SiteTopology}. The client is in the site that it was told, or else
 * in the one that answers fastest. Non-blocking and thread-safe.
 */
public final class ClientSiteLocator {
  private static final Logger LOG = LoggerFactory.getLogger(ClientSiteLocator.class);

  /** Sites rarely change, and a laptop that moves is slow for at most a minute. */
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /**
   * Without sites, the interval doubles. A node gets a site or a cache only when it starts, which
   * the view shows; but its labels may reach the DIR a few heartbeats later.
   */
  private static final Backoff FIRST_INTERVAL_WITHOUT_SITES =
      new Backoff(INTERVAL, Duration.ofMinutes(10));

  /** A node since its last start, whose time is part of the build. */
  private record RunningNode(NodeId node, Optional<Build> build) {}

  private final String toldSite;
  private final SiteRoundTripMeter meter;
  private final LongSupplier nanoClock;
  private volatile SiteTopology topology = SiteTopology.NONE;
  private long dueAt;
  private Backoff intervalWithoutSites = FIRST_INTERVAL_WITHOUT_SITES;
  private boolean isFetching;

  /** The online nodes at the last fetch. A node that starts may bring a site or a cache. */
  private List<RunningNode> fetchedFor = List.of();

  /**
   * The first rounds of probes follow each other quickly, because a starting JVM measures badly.
   */
  private int rounds;

  /**
   * An unknown site is logged only after a while, because a command that checks it reports it
   * first.
   */
  private final long warnAt;

  private boolean hasWarned;

  ClientSiteLocator(String toldSite, SiteRoundTripMeter meter, LongSupplier nanoClock) {
    this.toldSite = toldSite;
    this.meter = meter;
    this.nanoClock = nanoClock;
    this.dueAt = nanoClock.getAsLong();
    this.warnAt = dueAt + INTERVAL.toNanos();
  }

  /**
   * Returns the site that a client's settings name; empty if it has to find its site.
   *
   * @throws IllegalArgumentException if the name is malformed
   */
  public static String configuredSite(Config config) {
    String site = NodeLabels.site(config, "troupe.gateway.site");
    return site.isEmpty() ? NodeLabels.site(config, "troupe.node.site") : site;
  }

  SiteTopology topology() {
    return topology;
  }

  /** Called with each refreshed view, about every second. */
  void onView(ClusterView view, Supplier<CompletionStage<Result<SiteTopology>>> fetch) {
    if (ClusterFeature.SITES.isEnabled(view) && beginFetch(view)) {
      var unused =
          fetch
              .get()
              .whenComplete(
                  (answer, failure) ->
                      fetched(
                          view,
                          answer instanceof Result.Ok<SiteTopology>(SiteTopology sites)
                              ? Optional.of(sites)
                              : Optional.empty()));
    }
  }

  private synchronized boolean beginFetch(ClusterView view) {
    if (isFetching) {
      return false;
    }
    List<RunningNode> online =
        view.services().stream()
            .filter(RegisteredNode::online)
            .map(s -> new RunningNode(s.record().node(), s.record().build()))
            .toList();
    if (!online.equals(fetchedFor)) {
      fetchedFor = online;
      dueAt = nanoClock.getAsLong();
      intervalWithoutSites = FIRST_INTERVAL_WITHOUT_SITES;
    }
    isFetching = nanoClock.getAsLong() - dueAt >= 0;
    return isFetching;
  }

  private synchronized void fetched(ClusterView view, Optional<SiteTopology> answer) {
    isFetching = false;
    if (answer.isEmpty()) {
      return;
    }
    ClusterPolicies policies = answer.get().policies();
    List<String> sites = policies.siteNames();
    boolean isTold = sites.contains(toldSite);
    if (!isTold && !toldSite.isEmpty() && !hasWarned && nanoClock.getAsLong() - warnAt >= 0) {
      hasWarned = true;
      LOG.warn(
          "site={} event=site-unknown detail=\"no node is in this site, so the nearest one is used\"",
          toldSite);
    }
    String site =
        isTold
            ? toldSite
            : sites.size() == 1
                ? sites.getFirst()
                : sites.contains(topology.ownSite()) ? topology.ownSite() : "";
    topology = new SiteTopology(site, policies, answer.get().distances());
    boolean measures = !isTold && sites.size() > 1;
    meter.measure(
        measures ? SiteRoundTripMeter.onlineBySite(view, policies) : Map.of(), this::chooseFastest);
    if (sites.isEmpty()) {
      dueAt = nanoClock.getAsLong() + intervalWithoutSites.delay().toNanos();
      intervalWithoutSites = intervalWithoutSites.next();
    } else {
      boolean isStarting = measures && ++rounds < SiteRoundTripMeter.SAMPLES;
      dueAt = nanoClock.getAsLong() + (isStarting ? 0 : INTERVAL.toNanos());
    }
  }

  /**
   * Changes the site only for one that is a third faster, so that the client does not switch
   * between equals.
   */
  private synchronized void chooseFastest() {
    if (topology.ownSite().equals(toldSite) && !toldSite.isEmpty()) {
      return;
    }
    Map<String, Duration> roundTrips = meter.roundTrips();
    Duration current = roundTrips.get(topology.ownSite());
    roundTrips.entrySet().stream()
        .min(Map.Entry.comparingByValue())
        .filter(best -> current == null || 3 * best.getValue().toNanos() < 2 * current.toNanos())
        .ifPresent(
            best -> {
              LOG.debug("site={} event=site-chosen round-trip={}", best.getKey(), best.getValue());
              topology = new SiteTopology(best.getKey(), topology.policies(), topology.distances());
            });
  }
}

package io.troupe.sharding;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.sharding.link.TcpLivenessProbe;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Measures the round trip to sites, as the time that a TCP connection to one of their nodes takes
 * to open. The node's kernel answers, so its load does not count, and a client behind NAT can
 * measure too. Non-blocking and thread-safe.
 */
public final class SiteRoundTripMeter {
  /** The shortest of this many samples counts, because queues and lost packets only add time. */
  public static final int SAMPLES = 5;

  private final Function<String, CompletionStage<Optional<Duration>>> probe;
  private final Map<String, Deque<Duration>> samples = new HashMap<>();
  private final Set<String> probing = new HashSet<>();
  private int round;

  public SiteRoundTripMeter() {
    this(SiteRoundTripMeter::timeConnect);
  }

  /**
   * Creates a meter with another probe.
   *
   * @param probe measures the round trip to {@code host:port} within a bounded time; empty if there
   *     is no answer
   */
  public SiteRoundTripMeter(Function<String, CompletionStage<Optional<Duration>>> probe) {
    this.probe = probe;
  }

  /** Returns the online nodes of each site. */
  public static Map<String, List<NodeRegistration>> onlineBySite(
      ClusterView view, ClusterPolicies policies) {
    Map<String, List<NodeRegistration>> sites = new HashMap<>();
    for (NodePolicies node : policies.nodes()) {
      String site = NodeLabels.siteIn(node.labels());
      if (!site.isEmpty()) {
        view.service(node.node())
            .filter(RegisteredNode::online)
            .ifPresent(s -> sites.computeIfAbsent(site, name -> new ArrayList<>()).add(s.record()));
      }
    }
    return sites;
  }

  /**
   * Probes one node of each of these sites, the nodes in turn, and forgets all other sites.
   *
   * @param onSample runs after each probe
   */
  public void measure(Map<String, List<NodeRegistration>> sites, Runnable onSample) {
    begin(sites)
        .forEach(
            (site, address) -> {
              var unused =
                  probe
                      .apply(address)
                      .exceptionally(failure -> Optional.empty())
                      .thenAccept(sample -> record(site, sample))
                      .thenRun(onSample);
            });
  }

  private synchronized Map<String, String> begin(Map<String, List<NodeRegistration>> sites) {
    samples.keySet().retainAll(sites.keySet());
    round++;
    Map<String, String> addresses = new HashMap<>();
    sites.forEach(
        (site, nodes) -> {
          if (probing.add(site)) {
            addresses.put(site, nodes.get(Math.floorMod(round, nodes.size())).address());
          }
        });
    return addresses;
  }

  private synchronized void record(String site, Optional<Duration> sample) {
    probing.remove(site);
    if (sample.isPresent()) {
      Deque<Duration> recent = samples.computeIfAbsent(site, name -> new ArrayDeque<>());
      recent.add(sample.get());
      if (recent.size() > SAMPLES) {
        recent.remove();
      }
    }
  }

  /** Returns the round trip to each site that has answered. */
  public synchronized Map<String, Duration> roundTrips() {
    Map<String, Duration> shortest = new TreeMap<>();
    samples.forEach((site, recent) -> shortest.put(site, Collections.min(recent)));
    return shortest;
  }

  private static CompletionStage<Optional<Duration>> timeConnect(String address) {
    return CompletableFuture.supplyAsync(() -> NodeAddresses.socket(address))
        .thenCompose(
            socket -> {
              long start = System.nanoTime();
              return TcpLivenessProbe.probe(socket)
                  .thenApply(
                      outcome ->
                          outcome == TcpLivenessProbe.Outcome.OPENED
                              ? Optional.of(Duration.ofNanos(System.nanoTime() - start))
                              : Optional.empty());
            });
  }
}

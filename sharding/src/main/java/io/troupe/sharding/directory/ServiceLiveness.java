package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Tracks heartbeats, and tells which services are online, silent or lost. Pure, and in memory only.
 */
final class ServiceLiveness {
  /**
   * Skew from this size on is reported, since it shifts leases and file times. Less may be
   * heartbeat latency.
   */
  private static final long CLOCK_SKEW_THRESHOLD_MILLIS = 2_000;

  /** A clock's offset is taken from the fastest of this many heartbeats. */
  private static final int CLOCK_SAMPLES = 10;

  /** Automatic replacement pauses while more than a quarter of the OSDs are offline. */
  private static final int MAX_OFFLINE_DIVISOR = 4;

  /**
   * The loss of one host and this many other OSDs never pauses replacement. In a small cluster,
   * ordinary hardware failures exceed a quarter.
   */
  private static final int MAX_INDEPENDENT_FAILURES = 2;

  /**
   * The last heartbeat of a service.
   *
   * @param since since when this DIR has seen the service continuously online
   */
  private record LastHeartbeat(NodeRegistration record, Instant at, Instant since) {}

  private final DirServiceSettings limits;
  private final Instant started;

  /** The previous master's view. If empty, services without a heartbeat are offline. */
  private final Optional<ClusterView> inheritedView;

  /** The last heartbeat of each service; not durable. */
  private final Map<NodeId, LastHeartbeat> heartbeats = new HashMap<>();

  /** Recent samples of how far each service's clock is ahead of the local one. */
  private final Map<NodeId, Deque<Long>> aheadMillis = new HashMap<>();

  ServiceLiveness(DirServiceSettings limits, Instant started, Optional<ClusterView> inheritedView) {
    this.limits = limits;
    this.started = started;
    this.inheritedView = inheritedView;
  }

  void recordHeartbeat(NodeRegistration service, Instant now) {
    LastHeartbeat last = heartbeats.get(service.node());
    Instant since =
        last != null && silentMillis(last.at(), now) <= limits.offlineAfter().toMillis()
            ? last.since()
            : now;
    heartbeats.put(service.node(), new LastHeartbeat(service, now, since));
  }

  boolean hasHeartbeat(NodeId node) {
    return heartbeats.containsKey(node);
  }

  void forget(NodeId node) {
    heartbeats.remove(node);
    aheadMillis.remove(node);
  }

  /** Forgets all nodes but these. */
  void retainOnly(List<NodeId> nodes) {
    heartbeats.keySet().retainAll(nodes);
    aheadMillis.keySet().retainAll(heartbeats.keySet());
  }

  /**
   * Records a sample of a service's clock. Latency makes a clock look slow, so the fastest recent
   * heartbeat counts.
   */
  void recordClock(NodeId node, Instant shown, Instant now) {
    if (heartbeats.containsKey(node)) {
      Deque<Long> seen = aheadMillis.computeIfAbsent(node, n -> new ArrayDeque<>());
      seen.add(Duration.between(now, shown).toMillis());
      if (seen.size() > CLOCK_SAMPLES) {
        seen.remove();
      }
    }
  }

  RegisteredNode status(NodeRegistration stored, Instant now) {
    LastHeartbeat h = heartbeats.get(stored.node());
    if (h == null) {
      return inheritedStatus(stored, now);
    }
    long silent = silentMillis(h.at(), now);
    long ahead =
        aheadMillis.getOrDefault(stored.node(), new ArrayDeque<>()).stream()
            .mapToLong(a -> a)
            .max()
            .orElse(0);
    return new RegisteredNode(
        h.record(),
        silent <= limits.offlineAfter().toMillis(),
        silent,
        Math.abs(ahead) < CLOCK_SKEW_THRESHOLD_MILLIS ? 0 : ahead / 1000,
        false,
        false,
        0,
        false);
  }

  /**
   * The status of a service without a heartbeat yet. One that the inherited view lacks registered
   * later, and counts as online.
   */
  private RegisteredNode inheritedStatus(NodeRegistration stored, Instant now) {
    RegisteredNode offline =
        new RegisteredNode(stored, false, Long.MAX_VALUE, 0, false, false, 0, false);
    long since = silentMillis(started, now);
    if (inheritedView.isEmpty() || since > limits.offlineAfter().toMillis()) {
      return offline;
    }
    RegisteredNode inherited =
        inheritedView
            .get()
            .service(stored.node())
            .orElse(new RegisteredNode(stored, true, 0, 0, false, false, 0, false));
    return inherited.online()
        ? new RegisteredNode(
            inherited.record(), true, inherited.silentMillis() + since, 0, false, false, 0, false)
        : offline;
  }

  /**
   * The time since the last heartbeat, or since this DIR started, because heartbeats are not
   * durable.
   */
  Duration silence(NodeId node, Instant now) {
    LastHeartbeat h = heartbeats.get(node);
    return Duration.between(h == null ? started : h.at(), now);
  }

  private static long silentMillis(Instant since, Instant now) {
    return Math.max(0, Duration.between(since, now).toMillis());
  }

  boolean isOnlineFor(NodeRegistration online, Duration minDuration, Instant now) {
    return !now.isBefore(
        Objects.requireNonNull(heartbeats.get(online.node())).since().plus(minDuration));
  }

  /** Unlike an offline service, a silent one has had time to send this DIR a heartbeat. */
  boolean isSilent(NodeId node, Instant now) {
    return silence(node, now).compareTo(limits.offlineAfter()) > 0;
  }

  /** Selects the nodes that sets must replace: those that are gone, unknown or no OSDs. */
  Predicate<NodeId> needsReplacement(ClusterCatalogState state, Instant now) {
    Set<NodeId> paused = pausedReplacements(state, now);
    Set<NodeId> staying =
        state.services().stream()
            .filter(s -> s.has(Role.OSD) && !isGone(state, s, paused, now))
            .map(NodeRegistration::node)
            .collect(Collectors.toSet());
    return node -> !staying.contains(node);
  }

  /**
   * Whether the service is decommissioned, or an OSD that has been silent for the replacement time
   * and is not waited for.
   *
   * @param paused the result of {@link #pausedReplacements}
   */
  boolean isGone(
      ClusterCatalogState state, NodeRegistration service, Set<NodeId> paused, Instant now) {
    return service.isGivenUp()
        || (service.has(Role.OSD)
            && silence(service.node(), now).compareTo(limits.replaceAfter()) > 0
            && !state.isInMaintenance(service)
            && !paused.contains(service.node()));
  }

  /**
   * The offline OSDs, if there are too many to replace. Such an outage is usually one of power or
   * of the network, and rebuilding would fill the remaining disks. OSDs that have been replaced
   * already do not count.
   */
  Set<NodeId> pausedReplacements(ClusterCatalogState state, Instant now) {
    List<NodeRegistration> osds = state.services().stream().filter(s -> s.has(Role.OSD)).toList();
    List<NodeRegistration> silent =
        osds.stream().filter(s -> isSilent(s.node(), now) && !state.isInMaintenance(s)).toList();
    if (!ClusterFeature.MAINTENANCE.isEnabled(state.protocol())
        || !areTooMany(silent, osds.size())) {
      return Set.of();
    }
    Set<NodeId> needed = new HashSet<>();
    state.sets().forEach(set -> needed.addAll(set.keepers().wanted()));
    state.replaceable().forEach(needed::remove);
    List<NodeRegistration> missing =
        silent.stream().filter(s -> needed.contains(s.node())).toList();
    return areTooMany(missing, osds.size() - silent.size() + missing.size())
        ? missing.stream().map(NodeRegistration::node).collect(Collectors.toSet())
        : Set.of();
  }

  private static boolean areTooMany(List<NodeRegistration> offline, int osds) {
    Map<String, Long> perHost =
        offline.stream()
            .collect(Collectors.groupingBy(NodeRegistration::host, Collectors.counting()));
    return offline.size() * MAX_OFFLINE_DIVISOR > osds
        && offline.size() - Collections.max(perHost.values()) > MAX_INDEPENDENT_FAILURES;
  }

  /**
   * The nodes with a role that are online by their own heartbeats. An inherited status may be that
   * of the master that just failed.
   */
  List<NodeId> confirmedOnline(ClusterCatalogState state, Role role, Instant now) {
    return state.services().stream()
        .filter(s -> heartbeats.containsKey(s.node()))
        .map(s -> status(s, now))
        .filter(s -> s.online() && s.record().has(role))
        .map(s -> s.record().node())
        .toList();
  }

  /** The online OSDs, with the free space from their last heartbeats. */
  List<NodeRegistration> onlineOsds(ClusterCatalogState state, Instant now) {
    return confirmedOnline(state, Role.OSD, now).stream()
        .map(n -> Objects.requireNonNull(heartbeats.get(n)).record())
        .toList();
  }

  /** The OSDs that are online, not draining and without a storage fault. */
  List<NodeRegistration> eligibleOsds(ClusterCatalogState state, Instant now) {
    return onlineOsds(state, now).stream()
        .filter(s -> !state.draining().contains(s.node()) && s.storageFault().isEmpty())
        .toList();
  }

  /** The nodes that may become master of a partition or set. */
  Set<NodeId> masterCandidates(ClusterCatalogState state, Instant now) {
    Set<NodeId> nodes = new HashSet<>(confirmedOnline(state, Role.MRC, now));
    eligibleOsds(state, now).forEach(s -> nodes.add(s.node()));
    nodes.removeAll(state.nodesInMaintenance());
    return nodes;
  }
}

package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.policy.NodeLabels;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Adds services and their labels to the catalog, and removes or decommissions them. Pure. */
final class ServiceRegistrar {

  private final DirServiceSettings limits;
  private final ServiceLiveness liveness;
  private final CatalogSizeLimit sizeLimit;

  /** The last report of each node's plug-ins, with the parts that are not durable. */
  private final Map<NodeId, NodePolicies> reports = new HashMap<>();

  ServiceRegistrar(
      DirServiceSettings limits, ServiceLiveness liveness, CatalogSizeLimit sizeLimit) {
    this.limits = limits;
    this.liveness = liveness;
    this.sizeLimit = sizeLimit;
  }

  /**
   * Records a heartbeat, and returns a new state only if more than the load changed. Fails with
   * EAGAIN if no more services fit. Fails with EINVAL if the service's protocol is too old; it may
   * have joined before the cluster's protocol was known. The heartbeat of a starting OSD changes
   * nothing: the node needs the view in the reply, but cannot serve yet.
   */
  Result<Optional<ClusterCatalogState>> heartbeat(
      ClusterCatalogState state, NodeRegistration service, Instant now) {
    if (service.protocol() < state.protocol()) {
      return Result.failed(
          Errno.EINVAL,
          "the node supports protocol %d, but the cluster uses %d: install the version that the other nodes run"
              .formatted(service.protocol(), state.protocol()));
    }
    if (isStartingOsd(state, service)) {
      return Result.ok(Optional.empty());
    }
    boolean registered = state.services().stream().anyMatch(s -> s.node().equals(service.node()));
    if (!registered && state.services().size() >= limits.maxServices()) {
      return Result.failed(
          Errno.EAGAIN,
          "the cluster registry (DIR) has its maximum of "
              + limits.maxServices()
              + " nodes already");
    }
    if (!registered && sizeLimit.isFull(state.with(service))) {
      return Result.failed(
          Errno.EAGAIN, "the cluster registry (DIR) is full; remove unused volumes");
    }
    liveness.recordHeartbeat(service, now);
    boolean same = state.services().stream().anyMatch(s -> sameService(s, service));
    ClusterCatalogState next =
        (same ? state : state.with(service)).withCommonProtocol(s -> isAbandonedGateway(s, now));
    return Result.ok(
        same && next.protocol() == state.protocol() ? Optional.empty() : Optional.of(next));
  }

  /**
   * Like {@link #heartbeat(ClusterCatalogState, NodeRegistration, Instant)}, and also records the
   * node's labels and plug-ins.
   */
  Result<Optional<ClusterCatalogState>> heartbeat(
      ClusterCatalogState state,
      NodeRegistration service,
      Optional<NodePolicies> report,
      Instant now) {
    return heartbeat(state, service, now)
        .map(
            changed ->
                report.flatMap(r -> recordReport(changed.orElse(state), r)).or(() -> changed));
  }

  private Optional<ClusterCatalogState> recordReport(
      ClusterCatalogState state, NodePolicies report) {
    if (!ClusterFeature.CODES_AND_POLICIES.isEnabled(state.protocol())
        || !liveness.hasHeartbeat(report.node())) {
      return Optional.empty();
    }
    reports.put(report.node(), report);
    NodePolicies durable = report.durablePart();
    ClusterCatalogState next = state;
    NodePolicies stored = state.policies().node(report.node());
    boolean isChanged = !durable.equals(stored);
    if (isChanged) {
      next = next.with(next.policies().with(durable));
    }
    // A cache-only OSD drains for as long as it has that setting. Nodes of every release then place
    // nothing on it, and the data that it had before moves away.
    boolean isCacheOnly = NodeLabels.isCacheOnly(report.labels());
    if (isCacheOnly
        ? !state.draining().contains(report.node())
        : NodeLabels.isCacheOnly(stored.labels())) {
      next = next.draining(report.node(), isCacheOnly);
      isChanged = true;
    }
    return isChanged && !sizeLimit.isFull(next) ? Optional.of(next) : Optional.empty();
  }

  /**
   * Whether a heartbeat comes from an OSD whose object stream is not listening yet. Until then, an
   * OSD of 0.2 omits its role, and a record without roles would mark it as decommissioned.
   */
  private static boolean isStartingOsd(ClusterCatalogState state, NodeRegistration beat) {
    return beat.stream().isEmpty()
        && (beat.has(Role.OSD) || beat.roles().isEmpty() || omitsOsdRoleAtStart(state, beat));
  }

  /**
   * Whether a 0.2 node with several roles is restarting its OSD. A node opens its request port
   * after the object stream, so one that has given up role osd is registered a moment later.
   */
  private static boolean omitsOsdRoleAtStart(ClusterCatalogState state, NodeRegistration beat) {
    return !ClusterFeature.RESILIENCE.isEnabled(beat.protocol())
        && beat.requestPort() == 0
        && state.services().stream()
            .anyMatch(s -> s.node().equals(beat.node()) && s.has(Role.OSD) && s.requestPort() != 0);
  }

  /**
   * Whether a gateway-only node, as a legacy mount is, has been silent for the OSD replacement
   * time. Such a node stores nothing and does not deregister. If it returns, it must be upgraded.
   */
  private boolean isAbandonedGateway(NodeRegistration s, Instant now) {
    return s.roles().equals(List.of(Role.GATEWAY))
        && liveness.silence(s.node(), now).compareTo(limits.replaceAfter()) > 0;
  }

  /** Compares two records, ignoring their load. */
  static boolean sameService(NodeRegistration a, NodeRegistration b) {
    return a.node().equals(b.node())
        && a.roles().equals(b.roles())
        && a.address().equals(b.address())
        && a.stream().equals(b.stream())
        && a.capacityBytes() == b.capacityBytes()
        && a.build().equals(b.build())
        && a.zone().equals(b.zone())
        && hasSoleCopies(a) == hasSoleCopies(b)
        && a.hasOnlyShards() == b.hasOnlyShards()
        && a.damagedObjects() == b.damagedObjects()
        && a.storageFault().equals(b.storageFault())
        && a.requestPort() == b.requestPort()
        && a.officePort() == b.officePort();
  }

  /** Whether the service has the only copy of some data; assumed if unknown. */
  private static boolean hasSoleCopies(NodeRegistration s) {
    return s.onlyHere().orElse(1L) > 0;
  }

  /** The stored policies, with the nodes' last reports. */
  ClusterPolicies policies(ClusterCatalogState state) {
    ClusterPolicies stored = state.policies();
    return stored.withNodes(
        stored.nodes().stream().map(n -> reports.getOrDefault(n.node(), n)).toList());
  }

  /** Declares an offline node permanently lost, so that nothing waits for its data. */
  Result<Optional<ClusterCatalogState>> decommission(
      ClusterCatalogState state, NodeId node, Instant now) {
    Optional<NodeRegistration> found =
        state.services().stream().filter(s -> s.node().equals(node)).findFirst();
    if (found.isEmpty()) {
      return Result.failed(Errno.ENOENT, "no node " + node);
    }
    if (liveness.status(found.get(), now).online()) {
      return Result.failed(
          Errno.EBUSY, "node " + node + " is online; only an offline node can be decommissioned");
    }
    liveness.forget(node);
    return Result.ok(
        found.get().isGivenUp()
            ? Optional.empty()
            : Optional.of(state.with(found.get().givenUp()).draining(node, false)));
  }

  /**
   * Drops long-silent services that can hold no data. OSDs and members of a partition or of the DIR
   * stay. A service that is dropped by mistake registers again.
   */
  Optional<ClusterCatalogState> dropSilentServices(ClusterCatalogState state, Instant now) {
    List<NodeRegistration> retained =
        state.services().stream().filter(s -> mustRetain(state, s) || !isExpired(s, now)).toList();
    if (retained.size() == state.services().size()) {
      return Optional.empty();
    }
    liveness.retainOnly(retained.stream().map(NodeRegistration::node).toList());
    reports.keySet().removeIf(node -> !liveness.hasHeartbeat(node));
    return Optional.of(state.withServices(retained));
  }

  private static boolean mustRetain(ClusterCatalogState state, NodeRegistration s) {
    return s.has(Role.OSD)
        || s.isGivenUp() // nodes with pending deletions for it still look it up
        || state.dirGroup().filter(dir -> dir.keepers().contains(s.node())).isPresent()
        || state.volumes().stream().anyMatch(v -> v.members().contains(s.node()));
  }

  private boolean isExpired(NodeRegistration s, Instant now) {
    return liveness.silence(s.node(), now).compareTo(limits.forgetAfter()) > 0;
  }
}

package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.DirectoryNews;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.PlacementWeights;
import java.nio.charset.StandardCharsets;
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
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** The DIR's decision logic, without Pekko, clock or I/O. */
final class DirServiceStateMachine {
  /** Limit on volumes being created or removed, since each is retried every second. */
  static final int MAX_PENDING_VOLUMES = 100;

  /** Limited because a majority must acknowledge each change. */
  static final int MAX_METADATA_REPLICAS = 7;

  /** Limited because each replicated partition is a group, and each statfs asks all partitions. */
  static final int MAX_PARTITIONS = 64;

  /** A replicated DIR's state is one proposal, which is limited to 1 MiB. */
  private static final long MAX_BYTES = 960 << 10;

  /**
   * Skew from this size on is reported, since it shifts leases and file times. Less may be
   * heartbeat latency.
   */
  private static final long CLOCK_SKEW_THRESHOLD_MILLIS = 2_000;

  /** A clock's offset is taken from the fastest of this many heartbeats. */
  private static final int CLOCK_SAMPLES = 10;

  /** Paces replica moves: finding one takes some milliseconds, and each may pause clients. */
  private static final Duration MOVE_INTERVAL = Duration.ofSeconds(5);

  /**
   * Sets are permanent, so they are created only for OSDs that have been continuously online this
   * long.
   */
  static final Duration MIN_STABLE_UPTIME = Duration.ofMinutes(1);

  /**
   * New sets spread best once all starting OSDs are online. A flapping OSD delays them by at most
   * this time.
   */
  static final Duration MAX_GROWTH_DELAY = Duration.ofMinutes(5);

  private final DirServiceSettings limits;
  private final Instant started;

  /** The previous master's view. If empty, services without a heartbeat are offline. */
  private final Optional<DirectoryView> inheritedView;

  private Instant nextMove = Instant.MIN;
  private PlacementEvaluator placement =
      new PlacementEvaluator(PolicyRegistry.withBuiltIn(List.of()), () -> 0);
  private final ClusterViewDeltaTracker history = new ClusterViewDeltaTracker();
  private final WitnessPlacement witnesses = new WitnessPlacement();

  /** The last heartbeat of each service; not durable. */
  private final Map<NodeId, LastHeartbeat> heartbeats = new HashMap<>();

  /**
   * The last heartbeat of a service.
   *
   * @param since since when this DIR has seen the service continuously online
   */
  private record LastHeartbeat(ServiceRecord record, Instant at, Instant since) {}

  /** The last report of each node's plug-ins, with the parts that are not durable. */
  private final Map<NodeId, NodePolicies> reports = new HashMap<>();

  /** Recent samples of how far each service's clock is ahead of the local one. */
  private final Map<NodeId, Deque<Long>> aheadMillis = new HashMap<>();

  /** Creates a DIR that treats services as offline until their first heartbeat. */
  DirServiceStateMachine(DirServiceSettings limits, Instant started) {
    this(limits, started, Optional.empty());
  }

  /**
   * Creates a DIR that takes over from another master. Services keep their previous status for the
   * offline timeout, to give them time for a heartbeat.
   *
   * @param inheritedView the newest view of the previous master that this node has seen
   */
  DirServiceStateMachine(DirServiceSettings limits, Instant started, DirectoryView inheritedView) {
    this(limits, started, Optional.of(inheritedView));
  }

  private DirServiceStateMachine(
      DirServiceSettings limits, Instant started, Optional<DirectoryView> inheritedView) {
    this.limits = limits;
    this.started = started;
    this.inheritedView = inheritedView;
  }

  /** Replaces the evaluator that knows only the built-in placement policies. */
  void usePlacement(PlacementEvaluator evaluator) {
    placement = evaluator;
  }

  /** Views given out from now on are newer than all of earlier incarnations. */
  void begin(long incarnation) {
    history.begin(incarnation);
  }

  /**
   * Records a heartbeat, and returns a new state only if more than the load changed. Fails with
   * EAGAIN if no more services fit. Fails with EINVAL if the service's protocol is too old; it may
   * have joined before the cluster's protocol was known. The heartbeat of a starting OSD changes
   * nothing: the node needs the view in the reply, but cannot serve yet.
   */
  Result<Optional<ClusterCatalogState>> heartbeat(
      ClusterCatalogState state, ServiceRecord service, Instant now) {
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
    if (!registered && isFull(state.with(service))) {
      return Result.failed(
          Errno.EAGAIN, "the cluster registry (DIR) is full; remove unused volumes");
    }
    LastHeartbeat last = heartbeats.get(service.node());
    Instant since =
        last != null && silentMillis(last.at(), now) <= limits.offlineAfter().toMillis()
            ? last.since()
            : now;
    heartbeats.put(service.node(), new LastHeartbeat(service, now, since));
    boolean same = state.services().stream().anyMatch(s -> sameService(s, service));
    ClusterCatalogState next =
        (same ? state : state.with(service)).withCommonProtocol(s -> isAbandonedGateway(s, now));
    return Result.ok(
        same && next.protocol() == state.protocol() ? Optional.empty() : Optional.of(next));
  }

  /**
   * Like {@link #heartbeat(ClusterCatalogState, ServiceRecord, Instant)}, and also records the
   * node's labels and plug-ins.
   */
  Result<Optional<ClusterCatalogState>> heartbeat(
      ClusterCatalogState state,
      ServiceRecord service,
      Optional<NodePolicies> report,
      Instant now) {
    return heartbeat(state, service, now)
        .map(
            changed ->
                report.flatMap(r -> recordReport(changed.orElse(state), r)).or(() -> changed));
  }

  private Optional<ClusterCatalogState> recordReport(
      ClusterCatalogState state, NodePolicies report) {
    if (state.protocol() < ProtocolVersions.CODES || !heartbeats.containsKey(report.node())) {
      return Optional.empty();
    }
    reports.put(report.node(), report);
    NodePolicies durable = report.durablePart();
    return durable.equals(state.policies().node(report.node()))
        ? Optional.empty()
        : Optional.of(state.with(state.policies().with(durable))).filter(next -> !isFull(next));
  }

  /**
   * Whether a heartbeat comes from an OSD whose object stream is not listening yet. Until then, an
   * OSD of 0.2 omits its role, and a record without roles would mark it as decommissioned.
   */
  private static boolean isStartingOsd(ClusterCatalogState state, ServiceRecord beat) {
    return beat.stream().isEmpty()
        && (beat.has(Role.OSD) || beat.roles().isEmpty() || omitsOsdRoleAtStart(state, beat));
  }

  /**
   * Whether a 0.2 node with several roles is restarting its OSD. A node opens its request port
   * after the object stream, so one that has given up role osd is registered a moment later.
   */
  private static boolean omitsOsdRoleAtStart(ClusterCatalogState state, ServiceRecord beat) {
    return beat.protocol() < ProtocolVersions.RESILIENCE
        && beat.requestPort() == 0
        && state.services().stream()
            .anyMatch(s -> s.node().equals(beat.node()) && s.has(Role.OSD) && s.requestPort() != 0);
  }

  /**
   * Whether a gateway-only node, as a legacy mount is, has been silent for the OSD replacement
   * time. Such a node stores nothing and does not deregister. If it returns, it must be upgraded.
   */
  private boolean isAbandonedGateway(ServiceRecord s, Instant now) {
    return s.roles().equals(List.of(Role.GATEWAY))
        && silence(s.node(), now).compareTo(limits.replaceAfter()) > 0;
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

  /**
   * Drops long-silent services that can hold no data. OSDs and members of a partition or of the DIR
   * stay. A service that is dropped by mistake registers again.
   */
  Optional<ClusterCatalogState> dropSilentServices(ClusterCatalogState state, Instant now) {
    List<ServiceRecord> retained =
        state.services().stream().filter(s -> mustRetain(state, s) || !isExpired(s, now)).toList();
    if (retained.size() == state.services().size()) {
      return Optional.empty();
    }
    heartbeats.keySet().retainAll(retained.stream().map(ServiceRecord::node).toList());
    aheadMillis.keySet().retainAll(heartbeats.keySet());
    reports.keySet().retainAll(heartbeats.keySet());
    return Optional.of(state.withServices(retained));
  }

  /**
   * Replaces lost OSDs in replica sets, and then draining or overloaded ones. Empty if there is
   * nothing to do.
   *
   * @param bytes the size of a set, or 0 if unknown
   */
  Optional<ClusterCatalogState> repairSets(
      ClusterCatalogState state, ToLongFunction<OsdSet> bytes, Instant now) {
    if (state.sets().isEmpty()) {
      return Optional.empty();
    }
    List<ServiceRecord> online = onlineOsds(state, now);
    List<ServiceRecord> eligibleOsds = eligibleOsds(state, now);
    List<OsdSet> healed =
        ReplicaSetPlacement.repair(
            rules(state, now),
            state.sets(),
            online,
            eligibleOsds,
            node -> needsReplacement(state, node, now),
            bytes);
    if (!healed.isEmpty()) {
      return Optional.of(state.with(healed));
    }
    List<OsdSet> witnessed =
        witnesses.changes(state, eligibleOsds, node -> needsReplacement(state, node, now), now);
    if (!witnessed.isEmpty()) {
      return Optional.of(state.with(witnessed));
    }
    if (now.isBefore(nextMove) || !ReplicaSetPlacement.isStable(state.sets(), online)) {
      return Optional.empty();
    }
    Optional<OsdSet> moved = move(state, online, bytes, now);
    if (moved.isEmpty() || state.draining().isEmpty()) {
      // drains are not paced, since an operator may be waiting
      nextMove = now.plus(MOVE_INTERVAL);
    }
    return moved.map(m -> state.with(List.of(m)));
  }

  private Optional<OsdSet> move(
      ClusterCatalogState state,
      List<ServiceRecord> online,
      ToLongFunction<OsdSet> bytes,
      Instant now) {
    Set<NodeId> leaving = new HashSet<>(state.draining());
    online.stream().filter(s -> s.storageFault().isPresent()).forEach(s -> leaving.add(s.node()));
    return ReplicaSetPlacement.move(
        rules(state, now),
        state.sets(),
        online,
        leaving::contains,
        !limits.balanceInterval().isZero() && state.protocol() >= ProtocolVersions.DRAINING,
        bytes);
  }

  /**
   * Adds sets up to the number of eligible OSDs, once the existing sets are rebalanced. Empty if
   * there is nothing to do.
   *
   * @param bytes the size of a set, or 0 if unknown
   */
  Optional<ClusterCatalogState> addSets(
      ClusterCatalogState state, ToLongFunction<OsdSet> bytes, Instant now) {
    List<ServiceRecord> eligibleOsds = eligibleOsds(state, now);
    List<ServiceRecord> steady =
        eligibleOsds.stream().filter(s -> isOnlineFor(s, MIN_STABLE_UPTIME, now)).toList();
    if (steady.size() < eligibleOsds.size()
        && !steady.stream().allMatch(s -> isOnlineFor(s, MAX_GROWTH_DELAY, now))) {
      return Optional.empty();
    }
    ClusterCatalogState next = state;
    for (String policy : usedPlacements(state)) {
      SetPlacementRules rules = rules(next, now);
      Optional<OsdSet> sample =
          next.sets().stream()
              .filter(rules.hasPlacement(policy))
              .findFirst()
              .filter(rules::mayRebalance);
      if (sample.isPresent()) {
        SiteRule sites = rules.sites(sample.get());
        List<OsdSet> more =
            ReplicaSetPlacement.additionalSets(
                sites,
                next.sets(),
                rules.hasPlacement(policy),
                rules.allowed(sample.get(), steady));
        next = next.withNewSets(WitnessPlacement.forNew(sites, next, more, steady), policy);
      }
    }
    return Optional.of(next)
        .filter(
            s ->
                s.sets().size() > state.sets().size()
                    && !isFull(s)
                    && isRebalanced(state, bytes, now));
  }

  private static List<String> usedPlacements(ClusterCatalogState state) {
    return Stream.concat(
            Stream.of(""), state.policies().volumes().stream().map(v -> v.names().placement()))
        .distinct()
        .toList();
  }

  private SetPlacementRules rules(ClusterCatalogState state, Instant now) {
    if (state.policies().sets().isEmpty()) {
      return SetPlacementRules.DEFAULT;
    }
    DirectoryView osds = osdView(state, now);
    ClusterPolicies policies = state.policies();
    return new SetPlacementRules(
        policies,
        set ->
            policies.placementOfSet(set.number()).isEmpty()
                ? Optional.empty()
                : Optional.of(placement.weightsOfSet(osds, policies, set.number())));
  }

  /**
   * The current services. Unlike {@link #view}, it may be called for a state that is not stored
   * yet.
   */
  private DirectoryView osdView(ClusterCatalogState state, Instant now) {
    return new DirectoryView(
        ViewVersion.NONE, state.services().stream().map(s -> status(s, now)).toList(), List.of());
  }

  /** Returns the OSDs among these that a placement policy allows. */
  private List<ServiceRecord> allowed(
      ClusterCatalogState state, String policy, List<ServiceRecord> osds, Instant now) {
    if (policy.isEmpty()) {
      return osds;
    }
    PlacementWeights weights = placement.weights(osdView(state, now), state.policies(), policy);
    return osds.stream().filter(s -> weights.allows(s.node())).toList();
  }

  /**
   * Whether no set is moving or about to. Load is counted in replicas, so empty sets would use up
   * the share of new OSDs and leave the data on the old ones. A set with an offline member may move
   * once that member returns.
   */
  private boolean isRebalanced(
      ClusterCatalogState state, ToLongFunction<OsdSet> bytes, Instant now) {
    List<ServiceRecord> online = onlineOsds(state, now);
    Set<NodeId> onlineNodes = ReplicaSetPlacement.nodes(online);
    return ReplicaSetPlacement.isStable(state.sets(), online)
        && state.sets().stream()
            .flatMap(s -> s.keepers().keepers().stream())
            .allMatch(n -> onlineNodes.contains(n) || needsReplacement(state, n, now))
        && move(state, online, bytes, now).isEmpty();
  }

  private boolean isOnlineFor(ServiceRecord online, Duration minDuration, Instant now) {
    return !now.isBefore(
        Objects.requireNonNull(heartbeats.get(online.node())).since().plus(minDuration));
  }

  /** The online OSDs, with the free space from their last heartbeats. */
  private List<ServiceRecord> onlineOsds(ClusterCatalogState state, Instant now) {
    return confirmedOnline(state, Role.OSD, now).stream()
        .map(n -> Objects.requireNonNull(heartbeats.get(n)).record())
        .toList();
  }

  private boolean needsReplacement(ClusterCatalogState state, NodeId node, Instant now) {
    Optional<ServiceRecord> known =
        state.services().stream().filter(s -> s.node().equals(node)).findFirst();
    return known.isEmpty() || !known.get().has(Role.OSD) || needsReplacement(known.get(), now);
  }

  /**
   * Whether the service is decommissioned, or an OSD that has been silent for the replacement time.
   */
  private boolean needsReplacement(ServiceRecord service, Instant now) {
    return service.isGivenUp()
        || (service.has(Role.OSD)
            && silence(service.node(), now).compareTo(limits.replaceAfter()) > 0);
  }

  /** Declares an offline node permanently lost, so that nothing waits for its data. */
  Result<Optional<ClusterCatalogState>> decommission(
      ClusterCatalogState state, NodeId node, Instant now) {
    Optional<ServiceRecord> found =
        state.services().stream().filter(s -> s.node().equals(node)).findFirst();
    if (found.isEmpty()) {
      return Result.failed(Errno.ENOENT, "no node " + node);
    }
    if (status(found.get(), now).online()) {
      return Result.failed(
          Errno.EBUSY, "node " + node + " is online; only an offline node can be decommissioned");
    }
    heartbeats.remove(node);
    aheadMillis.remove(node);
    return Result.ok(
        found.get().isGivenUp()
            ? Optional.empty()
            : Optional.of(state.with(found.get().givenUp()).draining(node, false)));
  }

  /**
   * Starts or stops draining an OSD, which then gets no new data and has its data moved. Fails with
   * EINVAL if too few OSDs would remain for some volume's new files.
   */
  Result<Optional<ClusterCatalogState>> drain(
      ClusterCatalogState state, NodeId node, boolean drains, Instant now) {
    if (state.services().stream().noneMatch(s -> s.node().equals(node) && s.has(Role.OSD))) {
      return Result.failed(Errno.ENOENT, "no OSD " + node);
    }
    if (state.protocol() < ProtocolVersions.DRAINING) {
      return Result.failed(
          Errno.EAGAIN,
          "draining an OSD needs a newer version of Troupe than some of the registered nodes run");
    }
    if (state.draining().contains(node) == drains) {
      return Result.ok(Optional.empty());
    }
    ClusterCatalogState next = state.draining(node, drains);
    Optional<String> shortage = drains ? drainShortage(next, node, now) : Optional.empty();
    if (shortage.isPresent()) {
      return Result.failed(Errno.EINVAL, shortage.get());
    }
    int left = eligibleOsds(next, now).size();
    Optional<VolumeRecord> tooWide =
        state.volumes().stream()
            .filter(v -> v.policy().replicas() == 1 && v.policy().striping().width() > left)
            .findFirst();
    return drains && tooWide.isPresent()
        ? Result.failed(
            Errno.EINVAL,
            "new files of volume %s need %d OSDs, and only %d others are available: start another OSD first"
                .formatted(tooWide.get().name(), tooWide.get().policy().striping().width(), left))
        : Result.ok(Optional.of(next));
  }

  /** Says which placement policy would have too few OSDs without the draining one, if any. */
  private Optional<String> drainShortage(ClusterCatalogState state, NodeId draining, Instant now) {
    for (VolumeRecord volume : state.volumes()) {
      String policy = state.policies().volume(volume.id()).placement();
      if (policy.isEmpty()
          || allowed(
                  state,
                  policy,
                  ReplicaSetPlacement.records(state.services(), List.of(draining)),
                  now)
              .isEmpty()) {
        continue;
      }
      SiteRule sites = SiteRule.ofPlacement(state.policies(), policy);
      List<Redundancy> used =
          state.sets().stream()
              .filter(s -> state.policies().placementOfSet(s.number()).equals(policy))
              .map(OsdSet::redundancy)
              .toList();
      if (!sites.sites().isEmpty()) {
        String site = state.policies().siteOf(draining);
        int share =
            Stream.concat(used.stream(), Stream.of(new Redundancy(volume.policy().replicas())))
                .mapToInt(
                    r ->
                        Collections.frequency(
                            sites.osdSlots(r, volume.policy().striping().width()), site))
                .max()
                .orElse(0);
        int others =
            sites.inSite(allowed(state, policy, eligibleOsds(state, now), now), site).size();
        if (others < share) {
          return Optional.of(
              "volume %s needs %d of the OSDs of site %s, which has only %d others: start another OSD there first, or change the sites with troupe chvol"
                  .formatted(volume.name(), share, site, others));
        }
        continue;
      }
      int needed =
          used.stream()
              .mapToInt(Redundancy::minOsds)
              .reduce(
                  volume.policy().replicas() == 1 ? volume.policy().striping().width() : 1,
                  Math::max);
      int left = allowed(state, policy, eligibleOsds(state, now), now).size();
      if (left < needed) {
        return Optional.of(
            "placement policy %s of volume %s needs %d OSDs, and allows only %d others: start another such OSD first, or change the policy with troupe chvol"
                .formatted(policy, volume.name(), needed, left));
      }
    }
    return Optional.empty();
  }

  /** The OSDs that are online, not draining and without a storage fault. */
  private List<ServiceRecord> eligibleOsds(ClusterCatalogState state, Instant now) {
    return onlineOsds(state, now).stream()
        .filter(s -> !state.draining().contains(s.node()) && s.storageFault().isEmpty())
        .toList();
  }

  /** The nodes that may become master of a partition or set. */
  Set<NodeId> masterCandidates(ClusterCatalogState state, Instant now) {
    Set<NodeId> nodes = new HashSet<>(confirmedOnline(state, Role.MRC, now));
    eligibleOsds(state, now).forEach(s -> nodes.add(s.node()));
    return nodes;
  }

  private static boolean mustRetain(ClusterCatalogState state, ServiceRecord s) {
    return s.has(Role.OSD)
        || s.isGivenUp() // nodes with pending deletions for it still look it up
        || state.dirGroup().filter(dir -> dir.keepers().contains(s.node())).isPresent()
        || state.volumes().stream().anyMatch(v -> v.members().contains(s.node()));
  }

  private boolean isExpired(ServiceRecord s, Instant now) {
    return silence(s.node(), now).compareTo(limits.forgetAfter()) > 0;
  }

  /**
   * The time since the last heartbeat, or since this DIR started, because heartbeats are not
   * durable.
   */
  private Duration silence(NodeId node, Instant now) {
    LastHeartbeat h = heartbeats.get(node);
    return Duration.between(h == null ? started : h.at(), now);
  }

  /** Compares two records, ignoring their load. */
  static boolean sameService(ServiceRecord a, ServiceRecord b) {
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
  private static boolean hasSoleCopies(ServiceRecord s) {
    return s.onlyHere().orElse(1L) > 0;
  }

  DirectoryView view(ClusterCatalogState state, Instant now) {
    updateHistory(state, now);
    return history.view();
  }

  /** The changes since the given view. */
  DirectoryNews changesSince(ClusterCatalogState state, ViewVersion known, Instant now) {
    updateHistory(state, now);
    return history.since(known);
  }

  /** The changes since the given view, with the policies if they have changed. */
  ClusterUpdate updateSince(ClusterCatalogState state, ViewVersion known, Instant now) {
    return history.withPolicies(changesSince(state, known, now));
  }

  /** The stored policies, with the nodes' last reports. */
  ClusterPolicies policies(ClusterCatalogState state) {
    ClusterPolicies stored = state.policies();
    return stored.withNodes(
        stored.nodes().stream().map(n -> reports.getOrDefault(n.node(), n)).toList());
  }

  private void updateHistory(ClusterCatalogState state, Instant now) {
    history.updatePolicies(policies(state));
    history.update(
        state.services().stream()
            .map(
                s ->
                    status(s, now)
                        .draining(state.draining().contains(s.node()))
                        .gone(needsReplacement(s, now)))
            .toList(),
        state.volumes(),
        state.dirGroup(),
        state.protocol(),
        state.sets());
  }

  private ServiceStatus status(ServiceRecord stored, Instant now) {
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
    return new ServiceStatus(
        h.record(),
        silent <= limits.offlineAfter().toMillis(),
        silent,
        Math.abs(ahead) < CLOCK_SKEW_THRESHOLD_MILLIS ? 0 : ahead / 1000);
  }

  /**
   * The status of a service without a heartbeat yet. One that the inherited view lacks registered
   * later, and counts as online.
   */
  private ServiceStatus inheritedStatus(ServiceRecord stored, Instant now) {
    ServiceStatus offline = new ServiceStatus(stored, false, Long.MAX_VALUE);
    long since = silentMillis(started, now);
    if (inheritedView.isEmpty() || since > limits.offlineAfter().toMillis()) {
      return offline;
    }
    ServiceStatus inherited =
        inheritedView.get().service(stored.node()).orElse(new ServiceStatus(stored, true, 0));
    return inherited.online()
        ? new ServiceStatus(inherited.record(), true, inherited.silentMillis() + since)
        : offline;
  }

  private static long silentMillis(Instant since, Instant now) {
    return Math.max(0, Duration.between(since, now).toMillis());
  }

  /**
   * Plans a new volume on the MRCs with the fewest partitions, or returns the error that prevents
   * it.
   */
  Result<VolumeRecord> planVolume(
      SiteList sites,
      ClusterCatalogState state,
      String name,
      VolumePolicy policy,
      int metadataReplicas,
      int partitions,
      VolumeId id,
      Instant now) {
    Optional<String> problem = validateName(name);
    if (problem.isPresent()) {
      return Result.failed(Errno.EINVAL, "volume name " + problem.get());
    }
    if (state.volume(name).filter(v -> v.state() != VolumeRecord.State.REMOVING).isPresent()) {
      return Result.failed(Errno.EEXIST, "volume " + name + " exists");
    }
    if (isBusy(state)) {
      return Result.failed(
          Errno.EAGAIN,
          MAX_PENDING_VOLUMES + " volumes are already being created or removed; try again later");
    }
    // The same check as in file placement: a volume in which no file can be created is useless.
    int width = policy.striping().width();
    int online = eligibleOsds(state, now).size();
    if (online < width && policy.replicas() == 1) {
      long registered = state.services().stream().filter(s -> s.has(Role.OSD)).count();
      return Result.failed(
          registered < width ? Errno.EINVAL : Errno.EAGAIN,
          "stripe width %d needs as many OSDs, but only %d of %d are online"
              .formatted(width, online, registered));
    }
    Result<VolumeRecord> planned =
        PartitionPlacement.partitions(
                new SiteRule(sites, state.policies()),
                state,
                metadataReplicas,
                partitions,
                confirmedOnline(state, Role.MRC, now))
            .map(parts -> new VolumeRecord(id, name, policy, parts, VolumeRecord.State.CREATING));
    return planned instanceof Result.Ok<VolumeRecord>(VolumeRecord volume)
            && isFull(state.with(volume))
        ? Result.failed(Errno.ENOSPC, "the cluster registry (DIR) is full; remove unused volumes")
        : planned;
  }

  /** Adds the replica sets that a new volume needs, or returns the error that prevents them. */
  Result<ClusterCatalogState> withSets(
      ClusterCatalogState state, VolumePolicyNames names, VolumePolicy volume, Instant now) {
    return volume.replicas() > Redundancy.MAX_COPIES
        ? invalidReplicas(volume.replicas())
        : withSets(
            state,
            names.placement(),
            names.defaultRedundancy(volume.replicas()),
            volume.striping().width(),
            now);
  }

  /** Adds the sets that {@link #planSets} finds missing. */
  Result<ClusterCatalogState> withSets(
      ClusterCatalogState state, String policy, int replicas, int width, Instant now) {
    return planSets(state, policy, replicas, width, now)
        .map(missing -> state.withNewSets(missing, policy));
  }

  /** Changes a volume's policy, and adds the sets that it then needs; empty if nothing changes. */
  Result<Optional<ClusterCatalogState>> changePolicy(
      ClusterCatalogState state, DirServiceCommand.ChangePolicy change, Instant now) {
    Optional<VolumeRecord> found =
        state.volume(change.volume()).filter(v -> v.state() == VolumeRecord.State.ACTIVE);
    if (found.isEmpty()) {
      return Result.failed(Errno.ENOENT, "no volume " + change.volume());
    }
    VolumeRecord volume = found.get();

    Result<String> checked = VolumePolicyValidator.check(state, change.kind(), change.policy());
    if (!(checked instanceof Result.Ok<String>(String policy))) {
      return ((Result.Failed<String>) checked).as();
    }
    ClusterCatalogState next =
        state.with(
            state
                .policies()
                .with(
                    volume.id(), state.policies().volume(volume.id()).with(change.kind(), policy)));
    return ifChanged(
        state,
        change.kind() == PolicyKind.PLACEMENT
            ? withSetsOf(next, volume, change.rootRedundancy(), now)
            : Result.ok(next));
  }

  /**
   * Changes a volume's sites, adds the sets that it then needs, and moves its metadata; empty if
   * nothing changes.
   */
  Result<Optional<ClusterCatalogState>> changeSites(
      ClusterCatalogState state, DirServiceCommand.ChangeSites change, Instant now) {
    Optional<VolumeRecord> volume =
        state.volume(change.volume()).filter(v -> v.state() == VolumeRecord.State.ACTIVE);
    if (volume.isEmpty()) {
      return Result.failed(Errno.ENOENT, "no volume " + change.volume());
    }
    SiteList sites = new SiteList(change.sites());
    if (VolumePolicyValidator.check(state, sites) instanceof Result.Failed<SiteList> f) {
      return f.as();
    }
    Result<VolumeRecord> moved =
        PartitionPlacement.moveTo(
            new SiteRule(sites, state.policies()),
            state,
            volume.get(),
            change.metadataReplicas(),
            confirmedOnline(state, Role.MRC, now));
    if (moved instanceof Result.Failed<VolumeRecord> f) {
      return f.as();
    }
    VolumeId id = volume.get().id();
    ClusterCatalogState next =
        state
            .with(moved.orThrow())
            .with(state.policies().with(id, state.policies().volume(id).withSites(sites)));
    return ifChanged(state, withSetsOf(next, volume.get(), change.rootRedundancy(), now));
  }

  /**
   * Adds the sets for a volume's default redundancy and for that of its root directory, if that is
   * not 0.
   */
  private Result<ClusterCatalogState> withSetsOf(
      ClusterCatalogState state, VolumeRecord volume, int rootRedundancy, Instant now) {
    VolumePolicyNames names = state.policies().volume(volume.id());
    int byDefault = names.defaultRedundancy(volume.policy().replicas());
    int width = volume.policy().striping().width();
    Result<ClusterCatalogState> forRoot =
        withSets(
            state, names.placement(), rootRedundancy > 0 ? rootRedundancy : byDefault, width, now);
    return forRoot instanceof Result.Ok<ClusterCatalogState>(ClusterCatalogState next)
        ? withSets(next, names.placement(), byDefault, width, now)
        : forRoot;
  }

  private Result<Optional<ClusterCatalogState>> ifChanged(
      ClusterCatalogState state, Result<ClusterCatalogState> planned) {
    if (planned instanceof Result.Failed<ClusterCatalogState> f) {
      return f.as();
    }
    ClusterCatalogState next = planned.orThrow();
    return next.sizeBytes() > state.sizeBytes() && isFull(next)
        ? Result.failed(Errno.ENOSPC, "the cluster registry (DIR) is full; remove unused volumes")
        : Result.ok(Optional.of(next).filter(n -> !n.equals(state)));
  }

  /**
   * Returns the error if a placement policy allows fewer OSDs than a file needs, in all or in one
   * site.
   */
  private <T> Optional<Result<T>> shortage(
      ClusterCatalogState state,
      String policy,
      Redundancy redundancy,
      int width,
      String requirement,
      Instant now) {
    List<ServiceRecord> eligible = allowed(state, policy, eligibleOsds(state, now), now);
    List<ServiceRecord> osds = state.services().stream().filter(s -> s.has(Role.OSD)).toList();
    SiteRule sites = SiteRule.ofPlacement(state.policies(), policy);
    if (!sites.sites().isEmpty()) {
      String name = SiteList.policyInPlacement(policy);
      return sites.shortage(
          sites.osdSlots(redundancy, width),
          "data with " + redundancy + (name.isEmpty() ? "" : " and placement policy " + name),
          Role.OSD,
          allowed(state, policy, osds, now),
          eligible);
    }
    int needed = redundancy.number() == 1 ? width : redundancy.minOsds();
    int online = eligible.size();
    if (online >= needed) {
      return Optional.empty();
    }
    int registered = allowed(state, policy, osds, now).size();
    String message =
        policy.isEmpty()
            ? "%s, but only %d of %d are online".formatted(requirement, online, registered)
            : "%s, but placement policy %s allows only %d (%d online); see the labels in troupe osd list"
                .formatted(requirement, policy, registered, online);
    return Optional.of(Result.failed(registered < needed ? Errno.EINVAL : Errno.EAGAIN, message));
  }

  /**
   * Plans the additional replica sets for a placement policy, a {@link Redundancy#number} and a
   * stripe width.
   */
  Result<List<OsdSet>> planSets(
      ClusterCatalogState state, String policy, int replicas, int width, Instant now) {
    if (replicas == 1) {
      return policy.isEmpty()
          ? Result.ok(List.of())
          : this.<List<OsdSet>>shortage(
                  state,
                  policy,
                  new Redundancy(1),
                  width,
                  width == 1
                      ? "a file needs 1 OSD"
                      : "stripe width " + width + " needs as many OSDs",
                  now)
              .orElse(Result.ok(List.of()));
    }
    if (!Redundancy.isValid(replicas)) {
      return invalidReplicas(replicas);
    }
    Redundancy redundancy = new Redundancy(replicas);
    if (redundancy.code().isPresent() && state.protocol() < ProtocolVersions.CODES) {
      return Result.failed(
          Errno.EAGAIN,
          "erasure codes need a newer version of Troupe than some of the registered nodes run");
    }
    if (state.protocol() < ProtocolVersions.SETS) {
      return Result.failed(
          Errno.EAGAIN,
          "replicas need a newer version of Troupe than some of the registered nodes run");
    }
    List<ServiceRecord> online = eligibleOsds(state, now);
    SiteRule sites = SiteRule.ofPlacement(state.policies(), policy);
    return this.<List<OsdSet>>shortage(
            state, policy, redundancy, width, requirement(redundancy), now)
        .orElseGet(
            () ->
                Result.ok(
                    WitnessPlacement.forNew(
                        sites,
                        state,
                        ReplicaSetPlacement.missing(
                            sites,
                            state.sets(),
                            rules(state, now).hasPlacement(policy),
                            redundancy,
                            allowed(state, policy, online, now),
                            width),
                        online)));
  }

  private static String requirement(Redundancy redundancy) {
    return redundancy.code().isPresent()
        ? "%s needs %d OSDs".formatted(redundancy, redundancy.minOsds())
        : redundancy.copies() + " replicas need as many OSDs";
  }

  private static <T> Result<T> invalidReplicas(int replicas) {
    return Result.failed(
        Errno.EINVAL, "replicas must be 1 to " + Redundancy.MAX_COPIES + ", not " + replicas);
  }

  private boolean isFull(ClusterCatalogState state) {
    return inheritedView.isPresent() && isTooLargeToReplicate(state);
  }

  /** Whether the state exceeds the size of one proposal. */
  static boolean isTooLargeToReplicate(ClusterCatalogState state) {
    return state.sizeBytes() > MAX_BYTES;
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

  boolean isBusy(ClusterCatalogState state) {
    return state.volumes().stream().filter(v -> v.state() != VolumeRecord.State.ACTIVE).count()
        >= MAX_PENDING_VOLUMES;
  }

  /**
   * Completes the creation or removal that was requested for the given record. Empty if the
   * volume's state has changed since: a late reply to Initialize says nothing about Destroy.
   */
  Optional<ClusterCatalogState> completeTransition(
      ClusterCatalogState state, VolumeRecord requested) {
    return state
        .volume(requested.id())
        .filter(v -> v.state() == requested.state())
        .flatMap(
            v ->
                switch (v.state()) {
                  case CREATING -> Optional.of(state.with(v.in(VolumeRecord.State.ACTIVE)));
                  case REMOVING -> Optional.of(state.without(v));
                  case ACTIVE -> Optional.empty();
                });
  }

  private static Optional<String> validateName(String name) {
    int bytes = name.getBytes(StandardCharsets.UTF_8).length;
    if (bytes < 1 || bytes > 255) {
      return Optional.of("must have 1 to 255 bytes, not " + bytes);
    }
    if (name.equals(".") || name.equals("..")) {
      return Optional.of("must not be " + name);
    }
    return name.chars().anyMatch(c -> c == '/' || c == '@' || Character.isISOControl(c))
        ? Optional.of("must not have a slash, '@' or control characters: " + name)
        : Optional.empty();
  }
}

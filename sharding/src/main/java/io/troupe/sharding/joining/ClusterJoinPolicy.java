package io.troupe.sharding.joining;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.NodeAddresses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a node joins its cluster, from the results of probing the known addresses. Uses no
 * clock or I/O.
 *
 * <p>A node joins only its own cluster, and not while another process has its node id. A DIR member
 * may bootstrap a cluster once a majority of the DIR is waiting, since no cluster can then serve
 * elsewhere. So may a node configured to do so, once it is sure that no peer is running or has
 * searched long enough.
 *
 * <p>If several nodes may bootstrap, only one does, even in a race. Each announces its intent and
 * probes the others again. The announcer with the lowest address proceeds once all others have
 * withdrawn (the one-bit algorithm of Burns and Lynch).
 */
final class ClusterJoinPolicy {
  /** A process that listens but does not reply may just be busy, so it gets this many probes. */
  private static final int MAX_SILENT_PROBES = 3;

  private final LocalNode localNode;
  private final Timeouts timeouts;
  private final Set<String> known = new LinkedHashSet<>();
  private final Map<String, PeerProbeResult> results = new LinkedHashMap<>();
  private final Map<String, Integer> silences = new LinkedHashMap<>();

  /** When the search started or last found a member. */
  private long aloneSince;

  /** Whether this node has announced that it will bootstrap. */
  private boolean announced;

  /** Whether a majority of the DIR was waiting, as of the announcement if there is one. */
  private boolean hasMajority;

  /**
   * The joining node.
   *
   * @param address its own {@code host:port}
   * @param process see {@link PeerProbeResult.Node}
   * @param seeds the nodes to join through; it may bootstrap if there are none or it is the first
   * @param peers the members from its earlier runs
   * @param former the peers that had already left, which are not waited for if unreachable or
   *     repeatedly silent
   * @param dirMembers the DIR's members from its last run; empty unless it has role dir
   */
  record LocalNode(
      NodeId node,
      String address,
      long process,
      Optional<UUID> cluster,
      List<String> seeds,
      List<String> peers,
      Set<String> former,
      List<NodeId> dirMembers) {
    boolean isDirMember() {
      return dirMembers.contains(node);
    }

    boolean mayBootstrap() {
      return seeds.isEmpty() || seeds.getFirst().equals(address);
    }
  }

  /**
   * How long a node that may bootstrap searches for unreachable peers.
   *
   * @param firstStart applies if it has never been a member
   * @param rejoin applies if it had peers, so that a cluster may exist
   */
  record Timeouts(Duration firstStart, Duration rejoin) {}

  /** The node's next action. */
  sealed interface Action {
    /** Keep probing the {@link #addresses}. */
    record KeepProbing(String forWhat) implements Action {}

    record Join(List<String> through) implements Action {}

    /** Report {@link ClusterJoinPhase#BEGINS} to peers. Only the results of later probes count. */
    record Announce() implements Action {}

    record Bootstrap() implements Action {}

    record Refuse(String why) implements Action {}
  }

  ClusterJoinPolicy(LocalNode localNode, Timeouts timeouts, long nowNanos) {
    this.localNode = localNode;
    this.timeouts = timeouts;
    this.aloneSince = nowNanos;
    known.addAll(localNode.seeds());
    known.addAll(localNode.peers());
    known.remove(localNode.address());
  }

  /** The stage to report to peers while no member has been found. */
  ClusterJoinPhase stage() {
    if (announced) {
      return ClusterJoinPhase.BEGINS;
    }
    return localNode.mayBootstrap() || hasMajority
        ? ClusterJoinPhase.MAY_BEGIN
        : ClusterJoinPhase.LOOKS;
  }

  /** The addresses to probe repeatedly. */
  Set<String> addresses() {
    return Set.copyOf(known);
  }

  void onProbeResult(String address, PeerProbeResult result) {
    if (result instanceof PeerProbeResult.Node n && n.process() == localNode.process()) {
      // The address is an alias of this process.
      known.remove(address);
      return;
    }
    results.put(address, result);
    silences.merge(
        address, result instanceof PeerProbeResult.NoReply ? 1 : 0, (a, b) -> b == 0 ? 0 : a + b);
    if (result instanceof PeerProbeResult.Node n) {
      // The members found first may stop before admitting this node. The list may also include a
      // previous incarnation, which must be confirmed as gone.
      n.members().stream()
          .filter(m -> !m.address().equals(localNode.address()))
          .filter(m -> !isOtherCluster(n) || m.node().equals(localNode.node()))
          .forEach(m -> known.add(m.address()));
    }
  }

  /** The member addresses that peers have reported. */
  Set<String> members() {
    return results.values().stream()
        .filter(PeerProbeResult.Node.class::isInstance)
        .flatMap(n -> ((PeerProbeResult.Node) n).members().stream())
        .map(PeerProbeResult.Resident::address)
        .filter(a -> !a.equals(localNode.address()))
        .collect(Collectors.toSet());
  }

  Action next(long nowNanos) {
    if (known.isEmpty()) {
      return new Action.Bootstrap();
    }
    List<String> members = new ArrayList<>();
    List<String> cutOffMembers = new ArrayList<>();
    for (Map.Entry<String, PeerProbeResult> e : results.entrySet()) {
      if (e.getValue() instanceof PeerProbeResult.Node n) {
        if (n.node().equals(localNode.node())) {
          return new Action.Refuse(
              ("node id %s is already in use at %s; if this node's data directory is a copy of that"
                      + " node's, start this node with an empty data directory")
                  .formatted(localNode.node(), e.getKey()));
        }
        if (isOtherCluster(n) && localNode.seeds().contains(e.getKey())) {
          return new Action.Refuse(
              "%s is a node of another cluster (%s), but this node belongs to cluster %s; check --seed and --data"
                  .formatted(
                      e.getKey(), n.cluster().orElseThrow(), localNode.cluster().orElseThrow()));
        }
        if (n.protocol() > ProtocolVersions.NEWEST && !isOtherCluster(n)) {
          return new Action.Refuse(
              "the cluster of %s uses protocol %d, and this version of Troupe knows up to %d: install the version that the other nodes run"
                  .formatted(e.getKey(), n.protocol(), ProtocolVersions.NEWEST));
        }
        if (n.mayPredateRelease02() && !isOtherCluster(n)) {
          return new Action.Refuse(
              "the cluster of %s uses protocol %d, which is too old for a rolling upgrade: stop all nodes, install this version of Troupe on them, and start them again"
                  .formatted(e.getKey(), n.protocol()));
        }
        if (n.isMember() && !isOtherCluster(n)) {
          (n.isCutOff() ? cutOffMembers : members).add(e.getKey());
        }
      }
    }
    if (!members.isEmpty() || !cutOffMembers.isEmpty()) {
      announced = false;
      hasMajority = false;
      aloneSince = nowNanos;
      // The nodes of a site that was cut off answer first, but may all have been evicted.
      if (members.isEmpty()
          && known.stream().anyMatch(a -> !results.containsKey(a) || mayStillReply(a))) {
        return new Action.KeepProbing(describePeers());
      }
      if (isCutOffFromDir()) {
        return new Action.KeepProbing("a connection to a DIR member: " + describePeers());
      }
      return isPreviousIncarnationGone()
          ? new Action.Join(
              members.isEmpty() ? sponsor().map(List::of).orElse(cutOffMembers) : members)
          : new Action.KeepProbing("the node's previous process to stop");
    }
    if (!announced) {
      hasMajority = isDirMajorityWaiting();
    }
    return localNode.mayBootstrap() || hasMajority
        ? tryBootstrap(nowNanos)
        : new Action.KeepProbing(describePeers());
  }

  /** The nodes of this cluster that have answered, by address. */
  private Map<String, PeerProbeResult.Node> answers() {
    Map<String, PeerProbeResult.Node> answers = new LinkedHashMap<>();
    results.forEach(
        (address, result) -> {
          if (result instanceof PeerProbeResult.Node n && !isOtherCluster(n)) {
            answers.put(address, n);
          }
        });
    return answers;
  }

  /** A sole DIR member needs an answer from another host, because its own network may be down. */
  private boolean isDirMajorityWaiting() {
    if (!localNode.isDirMember()) {
      return false;
    }
    if (localNode.dirMembers().size() == 1) {
      Optional<String> host = NodeAddresses.address(localNode.address()).getHost();
      return answers().keySet().stream()
          .anyMatch(a -> !NodeAddresses.address(a).getHost().equals(host));
    }
    long others =
        answers().values().stream()
            .map(PeerProbeResult.Node::node)
            .filter(localNode.dirMembers()::contains)
            .distinct()
            .count();
    return others + 1 > localNode.dirMembers().size() / 2;
  }

  /**
   * Whether the DIR is running, and would evict this node again because none of its members reaches
   * it.
   */
  private boolean isCutOffFromDir() {
    Collection<PeerProbeResult.Node> nodes = answers().values();
    Set<NodeId> dirMembers =
        nodes.stream()
            .filter(n -> !n.isCutOff())
            .flatMap(n -> n.dirMembers().stream())
            .filter(node -> !node.equals(localNode.node()))
            .collect(Collectors.toSet());
    return !dirMembers.isEmpty() && nodes.stream().noneMatch(n -> dirMembers.contains(n.node()));
  }

  /**
   * The member that gets this DIR member's vote on evictions, if the running members lack a
   * majority of the DIR. Only one gets it, so that two members never evict each other with it.
   */
  Optional<String> sponsor() {
    Map<String, PeerProbeResult.Node> members = answers();
    members.values().removeIf(n -> !n.isMember());
    if (!localNode.isDirMember()
        || !members.values().stream().allMatch(PeerProbeResult.Node::isCutOff)) {
      return Optional.empty();
    }
    Set<NodeId> candidates =
        members.values().stream().map(PeerProbeResult.Node::node).collect(Collectors.toSet());
    // A seed may be an alias, so the addresses come from the member lists.
    return members.values().stream()
        .flatMap(n -> n.members().stream())
        .filter(m -> candidates.contains(m.node()) && members.containsKey(m.address()))
        .min(
            Comparator.comparing(
                    (PeerProbeResult.Resident m) -> !localNode.dirMembers().contains(m.node()))
                .thenComparing(m -> NodeAddresses.address(m.address()), NodeAddresses.ORDER))
        .map(PeerProbeResult.Resident::address);
  }

  private boolean isOtherCluster(PeerProbeResult.Node n) {
    return n.cluster().isPresent()
        && localNode.cluster().isPresent()
        && !n.cluster().equals(localNode.cluster());
  }

  /**
   * Whether no previous incarnation is running. A running one would reply, and an unreachable one
   * cannot interfere.
   */
  private boolean isPreviousIncarnationGone() {
    return results.values().stream()
        .filter(PeerProbeResult.Node.class::isInstance)
        .flatMap(n -> ((PeerProbeResult.Node) n).members().stream())
        .filter(m -> m.node().equals(localNode.node()) && !m.address().equals(localNode.address()))
        .map(PeerProbeResult.Resident::address)
        .allMatch(a -> !known.contains(a) || (results.containsKey(a) && !mayStillReply(a)));
  }

  private boolean mayStillReply(String address) {
    return results.get(address) instanceof PeerProbeResult.NoReply
        && silences.getOrDefault(address, 0) < MAX_SILENT_PROBES;
  }

  private Action tryBootstrap(long nowNanos) {
    boolean allAnswered = true;
    boolean allAsked = true;
    for (String address : known) {
      PeerProbeResult result = results.get(address);
      if (result instanceof PeerProbeResult.Node n && !isOtherCluster(n)) {
        boolean isLower = address.compareTo(localNode.address()) < 0;
        if (n.stage() == ClusterJoinPhase.BEGINS && isLower) {
          announced = false;
        }
        // A peer outside the DIR may have to wait for its timeout, unlike a node with a majority.
        boolean isAsFast = !hasMajority || localNode.dirMembers().contains(n.node());
        // A peer that may bootstrap will see this node's announcement first.
        boolean goesFirst =
            n.stage() == ClusterJoinPhase.BEGINS
                || n.stage() == ClusterJoinPhase.JOINS
                || (n.stage() == ClusterJoinPhase.MAY_BEGIN && isLower && isAsFast && !announced);
        if (goesFirst) {
          return new Action.KeepProbing(address + " to bootstrap the cluster");
        }
      }
      allAsked &= result != null;
      allAnswered &= isConclusive(address, result);
    }
    Duration limit = mayHaveClusterElsewhere() ? timeouts.rejoin() : timeouts.firstStart();
    // A majority waits for failed hosts only once, after the announcement.
    boolean needsAnswers = announced || !hasMajority;
    if (needsAnswers && !allAnswered && nowNanos - aloneSince < limit.toNanos()) {
      return new Action.KeepProbing(describePeers());
    }
    if (announced) {
      return allAsked ? new Action.Bootstrap() : new Action.KeepProbing(describePeers());
    }
    announced = true;
    results.clear();
    return new Action.Announce();
  }

  /**
   * Whether a cluster may exist elsewhere. A node that last ran alone is the whole cluster, unless
   * a former peer may just be busy.
   */
  private boolean mayHaveClusterElsewhere() {
    return localNode.peers().stream()
        .anyMatch(p -> !localNode.former().contains(p) || mayStillReply(p));
  }

  /**
   * Whether the result rules out an undiscovered member at the address, or at least one that can
   * serve.
   */
  private boolean isConclusive(String address, @Nullable PeerProbeResult result) {
    boolean mayBeAbsent = hasMajority || localNode.former().contains(address);
    return switch (result) {
      case null -> false;
      case PeerProbeResult.Node n -> true;
      case PeerProbeResult.NotListening n -> true;
      // Another program may have taken the port.
      case PeerProbeResult.NoReply s -> mayBeAbsent && !mayStillReply(address);
      case PeerProbeResult.Unreachable n -> mayBeAbsent;
      case PeerProbeResult.NoSuchHost n -> mayBeAbsent;
    };
  }

  /** Describes the state of each known address, for the operator. */
  String describePeers() {
    return known.stream().map(a -> a + " " + describe(a)).collect(Collectors.joining(", "));
  }

  private String describe(String address) {
    return switch (results.get(address)) {
      case null -> "(was not asked yet)";
      case PeerProbeResult.NoSuchHost n -> "(the host name cannot be resolved)";
      case PeerProbeResult.Unreachable n -> "(cannot be reached)";
      case PeerProbeResult.NotListening n -> "(no process listens there)";
      case PeerProbeResult.NoReply s -> "(is not a Troupe node, or hangs)";
      case PeerProbeResult.Node n when isOtherCluster(n) -> "(belongs to another cluster)";
      case PeerProbeResult.Node n -> n.isMember() ? "(is a member)" : "(is also waiting to join)";
    };
  }
}

package io.troupe.sharding.joining;

import io.troupe.actors.directory.Protocol;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.ArrayList;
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
 * <p>A node joins only its own cluster, and not while another process has its node id. Only a node
 * configured to do so may bootstrap a cluster, once it is sure that no peer is running or has
 * searched long enough.
 *
 * <p>If several nodes may bootstrap, only one does, even in a race. Each announces its intent and
 * probes the others again. The announcer with the lowest address proceeds once all others have
 * withdrawn (the one-bit algorithm of Burns and Lynch).
 */
final class Arrival {
  /** A process that listens but does not reply may just be busy, so it gets this many probes. */
  private static final int SILENT_FOR_GOOD = 3;

  private final Self self;
  private final Patience patience;
  private final Set<String> known = new LinkedHashSet<>();
  private final Map<String, Found> found = new LinkedHashMap<>();
  private final Map<String, Integer> silences = new LinkedHashMap<>();

  /** When the search started or last found a member. */
  private long alone;

  /** Whether this node has announced that it will bootstrap. */
  private boolean announced;

  /**
   * The joining node.
   *
   * @param address its own {@code host:port}
   * @param process see {@link Found.Node}
   * @param seeds the nodes to join through; it may bootstrap if there are none or it is the first
   * @param peers the members from its earlier runs
   * @param former the peers that had already left, which are not waited for if unreachable or
   *     repeatedly silent
   */
  record Self(
      NodeId node,
      String address,
      long process,
      Optional<UUID> cluster,
      List<String> seeds,
      List<String> peers,
      Set<String> former) {
    boolean mayBegin() {
      return seeds.isEmpty() || seeds.getFirst().equals(address);
    }
  }

  /**
   * How long a node that may bootstrap searches for unreachable peers.
   *
   * @param first applies if it has never been a member
   * @param again applies if it had peers, so that a cluster may exist
   */
  record Patience(Duration first, Duration again) {}

  /** The node's next action. */
  sealed interface Next {
    /** Keep probing the {@link #addresses}. */
    record Look(String forWhat) implements Next {}

    record Join(List<String> through) implements Next {}

    /** Report {@link Stage#BEGINS} to peers. Only the results of later probes count. */
    record Announce() implements Next {}

    record Begin() implements Next {}

    record Refuse(String why) implements Next {}
  }

  Arrival(Self self, Patience patience, long nowNanos) {
    this.self = self;
    this.patience = patience;
    this.alone = nowNanos;
    known.addAll(self.seeds());
    known.addAll(self.peers());
    known.remove(self.address());
  }

  /** The stage to report to peers while no member has been found. */
  Stage stage() {
    if (announced) {
      return Stage.BEGINS;
    }
    return self.mayBegin() ? Stage.MAY_BEGIN : Stage.LOOKS;
  }

  /** The addresses to probe repeatedly. */
  Set<String> addresses() {
    return Set.copyOf(known);
  }

  void found(String address, Found who) {
    if (who instanceof Found.Node n && n.process() == self.process()) {
      // The address is an alias of this process.
      known.remove(address);
      return;
    }
    found.put(address, who);
    silences.merge(address, who instanceof Found.Silence ? 1 : 0, (a, b) -> b == 0 ? 0 : a + b);
    if (who instanceof Found.Node n) {
      // The members found first may stop before admitting this node. The list may also include a
      // previous incarnation, which must be confirmed as gone.
      n.members().stream()
          .filter(m -> !m.address().equals(self.address()))
          .filter(m -> !isOther(n) || m.node().equals(self.node()))
          .forEach(m -> known.add(m.address()));
    }
  }

  /** The member addresses that peers have reported. */
  Set<String> members() {
    return found.values().stream()
        .filter(Found.Node.class::isInstance)
        .flatMap(n -> ((Found.Node) n).members().stream())
        .map(Found.Resident::address)
        .filter(a -> !a.equals(self.address()))
        .collect(Collectors.toSet());
  }

  Next next(long nowNanos) {
    if (known.isEmpty()) {
      return new Next.Begin();
    }
    List<String> members = new ArrayList<>();
    for (Map.Entry<String, Found> e : found.entrySet()) {
      if (e.getValue() instanceof Found.Node n) {
        if (n.node().equals(self.node())) {
          return new Next.Refuse(
              "another process is node %s already, at %s: is this a copy of its data directory? Start it with an empty one"
                  .formatted(self.node(), e.getKey()));
        }
        if (isOther(n) && self.seeds().contains(e.getKey())) {
          return new Next.Refuse(
              "%s is a node of another cluster (%s) than this one was a member of (%s)"
                  .formatted(e.getKey(), n.cluster().orElseThrow(), self.cluster().orElseThrow()));
        }
        if (n.protocol() > Protocol.NEWEST && !isOther(n)) {
          return new Next.Refuse(
              "the cluster of %s uses protocol %d, and this version of Troupe knows up to %d: install the version that the other nodes run"
                  .formatted(e.getKey(), n.protocol(), Protocol.NEWEST));
        }
        if (n.isMember() && !isOther(n)) {
          members.add(e.getKey());
        }
      }
    }
    if (!members.isEmpty()) {
      announced = false;
      alone = nowNanos;
      return isEarlierSelfGone()
          ? new Next.Join(members)
          : new Next.Look("the node's previous process to stop");
    }
    return self.mayBegin() ? begin(nowNanos) : new Next.Look(missing());
  }

  private boolean isOther(Found.Node n) {
    return n.cluster().isPresent()
        && self.cluster().isPresent()
        && !n.cluster().equals(self.cluster());
  }

  /**
   * Whether no previous incarnation is running. A running one would reply, and an unreachable one
   * cannot interfere.
   */
  private boolean isEarlierSelfGone() {
    return found.values().stream()
        .filter(Found.Node.class::isInstance)
        .flatMap(n -> ((Found.Node) n).members().stream())
        .filter(m -> m.node().equals(self.node()) && !m.address().equals(self.address()))
        .map(Found.Resident::address)
        .allMatch(a -> !known.contains(a) || (found.containsKey(a) && !mayAnswerYet(a)));
  }

  private boolean mayAnswerYet(String address) {
    return found.get(address) instanceof Found.Silence
        && silences.getOrDefault(address, 0) < SILENT_FOR_GOOD;
  }

  private Next begin(long nowNanos) {
    boolean allAnswered = true;
    boolean allAsked = true;
    for (String address : known) {
      Found who = found.get(address);
      if (who instanceof Found.Node n && !isOther(n)) {
        boolean isLower = address.compareTo(self.address()) < 0;
        if (n.stage() == Stage.BEGINS && isLower) {
          announced = false;
        }
        // A peer that may bootstrap will see this node's announcement first.
        boolean goesFirst =
            n.stage() == Stage.BEGINS
                || n.stage() == Stage.JOINS
                || (n.stage() == Stage.MAY_BEGIN && isLower && !announced);
        if (goesFirst) {
          return new Next.Look(address + " to bootstrap the cluster");
        }
      }
      allAsked &= who != null;
      allAnswered &= isCertain(address, who);
    }
    Duration limit = hasToFindOthers() ? patience.again() : patience.first();
    if (!allAnswered && nowNanos - alone < limit.toNanos()) {
      return new Next.Look(missing());
    }
    if (announced) {
      return allAsked ? new Next.Begin() : new Next.Look(missing());
    }
    announced = true;
    found.clear();
    return new Next.Announce();
  }

  /**
   * Whether a cluster may exist elsewhere. A node that last ran alone is the whole cluster, unless
   * a former peer may just be busy.
   */
  private boolean hasToFindOthers() {
    return self.peers().stream().anyMatch(p -> !self.former().contains(p) || mayAnswerYet(p));
  }

  /** Whether the result rules out an undiscovered member at the address. */
  private boolean isCertain(String address, @Nullable Found who) {
    return switch (who) {
      case null -> false;
      case Found.Node n -> true;
      case Found.Nobody n -> true;
      // Another program may have taken the port.
      case Found.Silence s -> self.former().contains(address) && !mayAnswerYet(address);
      case Found.NoWay n -> self.former().contains(address);
      case Found.NoSuchHost n -> self.former().contains(address);
    };
  }

  /** Describes the state of each known address, for the operator. */
  String missing() {
    return known.stream().map(a -> a + " " + describe(a)).collect(Collectors.joining(", "));
  }

  private String describe(String address) {
    return switch (found.get(address)) {
      case null -> "(was not asked yet)";
      case Found.NoSuchHost n -> "(the name has no address)";
      case Found.NoWay n -> "(cannot be reached)";
      case Found.Nobody n -> "(no process listens there)";
      case Found.Silence s -> "(is not a Troupe node, or hangs)";
      case Found.Node n when isOther(n) -> "(belongs to another cluster)";
      case Found.Node n -> n.isMember() ? "(is a member)" : "(is also waiting to join)";
    };
  }
}

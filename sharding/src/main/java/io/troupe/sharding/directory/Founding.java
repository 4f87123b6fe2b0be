package io.troupe.sharding.directory;

import io.troupe.actors.id.NodeId;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One node's logic for bootstrapping a replicated DIR or discovering an existing one, without
 * Pekko, clock or I/O.
 *
 * <p>When the configured number of DIR nodes is present and none knows of a DIR, each persists the
 * member list. None participates until it knows that all have persisted the same list, since
 * different lists would give different majorities. From then on a majority suffices, and the log
 * defines the membership.
 *
 * <p>A node without state that learns of an existing DIR records that the DIR is on other nodes,
 * and never bootstraps one. Any earlier state of that node is lost.
 *
 * <p>A node that has held an unreplicated DIR starts the log alone, unless another DIR exists.
 */
final class Founding {
  private final NodeId self;
  private final int replicas;

  /** The member lists reported by current cluster members. */
  private final Map<NodeId, Optional<DirectoryMembers>> heard = new HashMap<>();

  /** The node's next action. */
  sealed interface Next {
    /** Check again later. */
    record Wait(String forWhat) implements Next {}

    /** Persist the member list. */
    record Write(DirectoryMembers members) implements Next {}

    /** The DIR exists; this node participates if it is listed. */
    record Formed(List<NodeId> nodes) implements Next {}

    /** This node cannot be a DIR member. */
    record Refuse(String why) implements Next {}
  }

  Founding(NodeId self, int replicas) {
    this.self = self;
    this.replicas = replicas;
  }

  void heard(NodeId from, Optional<DirectoryMembers> theirs) {
    heard.put(from, theirs);
  }

  /**
   * Decides the next action.
   *
   * @param mine this node's persisted member list
   * @param present the cluster members with role dir, including this one
   * @param mayFound whether the cluster certainly has no other DIR
   */
  Next next(Optional<DirectoryMembers> mine, Set<NodeId> present, boolean mayFound) {
    heard.keySet().retainAll(present);
    if (mine.isPresent() && mine.get().formed()) {
      return new Next.Formed(mine.get().nodes());
    }
    Optional<DirectoryMembers> told =
        heard.values().stream()
            .flatMap(Optional::stream)
            .filter(t -> mine.isEmpty() || !t.nodes().equals(mine.get().nodes()))
            .max((a, b) -> Boolean.compare(a.formed(), b.formed()));
    if (told.isPresent()) {
      return follow(mine, told.get());
    }
    return mine.isPresent() ? agree(mine.get(), present) : found(present, mayFound);
  }

  private Next follow(Optional<DirectoryMembers> mine, DirectoryMembers told) {
    if (mine.isPresent() && (!told.formed() || isAlone(mine.get()))) {
      return new Next.Refuse(
          "the DIR of this cluster is on the nodes %s, but this node belongs to another DIR on %s"
              .formatted(names(told.nodes()), names(mine.get().nodes())));
    }
    if (told.formed()) {
      DirectoryMembers others = DirectoryMembers.others(told.nodes(), self);
      return others.nodes().isEmpty()
          ? new Next.Refuse("this node was the only DIR member and has lost its DIR state")
          : new Next.Write(others);
    }
    return told.nodes().contains(self)
        ? new Next.Write(told)
        : new Next.Wait("the DIR to start on the nodes " + names(told.nodes()));
  }

  private boolean isAlone(DirectoryMembers mine) {
    return mine.nodes().equals(List.of(self));
  }

  private Next agree(DirectoryMembers mine, Set<NodeId> present) {
    Set<NodeId> missing = sorted(isAlone(mine) ? present : mine.nodes());
    missing.remove(self);
    boolean formed = false;
    for (Map.Entry<NodeId, Optional<DirectoryMembers>> e : heard.entrySet()) {
      if (e.getValue().isPresent() || isAlone(mine)) {
        missing.remove(e.getKey());
      }
      formed |= e.getValue().filter(DirectoryMembers::formed).isPresent();
    }
    return formed || missing.isEmpty()
        ? new Next.Write(new DirectoryMembers(mine.nodes(), true))
        : new Next.Wait("the nodes " + names(missing) + " with role dir");
  }

  private Next found(Set<NodeId> present, boolean mayFound) {
    if (present.size() < replicas) {
      int missing = replicas - present.size();
      return new Next.Wait(
          missing == 1 ? "one more node with role dir" : missing + " more nodes with role dir");
    }
    if (!present.stream().allMatch(n -> n.equals(self) || heard.containsKey(n))) {
      return new Next.Wait("a reply from the other nodes with role dir");
    }
    if (present.size() > replicas) {
      return new Next.Refuse(
          "%d nodes have role dir, but troupe.directory.replicas is %d; start this one without it"
              .formatted(present.size(), replicas));
    }
    if (!mayFound) {
      return new Next.Refuse(SECOND);
    }
    return new Next.Write(
        new DirectoryMembers(
            Stream.concat(Stream.of(self), present.stream()).distinct().toList(), false));
  }

  private static final String SECOND =
      "the nodes with role dir have no DIR state and would give the cluster that they joined"
          + " a second catalog; start the nodes that hold the DIR instead, or, if there has"
          + " never been one, start these nodes once with -Dtroupe.directory.create=true";

  private static Set<NodeId> sorted(Collection<NodeId> nodes) {
    Set<NodeId> sorted = new TreeSet<>(java.util.Comparator.comparing(NodeId::toString));
    sorted.addAll(nodes);
    return sorted;
  }

  private static String names(Collection<NodeId> nodes) {
    return nodes.stream().map(NodeId::toString).collect(Collectors.joining(", "));
  }
}

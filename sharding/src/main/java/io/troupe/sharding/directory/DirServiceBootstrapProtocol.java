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
final class DirServiceBootstrapProtocol {
  private final NodeId self;
  private final int replicas;

  /** The member lists reported by current cluster members. */
  private final Map<NodeId, Optional<DirServiceMemberList>> peerLists = new HashMap<>();

  /** The node's next action. */
  sealed interface Action {
    /** Check again later. */
    record Wait(String forWhat) implements Action {}

    /** Persist the member list. */
    record Write(DirServiceMemberList members) implements Action {}

    /** The DIR exists; this node participates if it is listed. */
    record Formed(List<NodeId> nodes) implements Action {}

    /** This node cannot be a DIR member. */
    record Refuse(String why) implements Action {}
  }

  DirServiceBootstrapProtocol(NodeId self, int replicas) {
    this.self = self;
    this.replicas = replicas;
  }

  void onPeerList(NodeId from, Optional<DirServiceMemberList> peerList) {
    peerLists.put(from, peerList);
  }

  /**
   * Decides the next action.
   *
   * @param localList this node's persisted member list
   * @param present the cluster members with role dir, including this one
   * @param mayBootstrap whether the cluster certainly has no other DIR
   */
  Action next(Optional<DirServiceMemberList> localList, Set<NodeId> present, boolean mayBootstrap) {
    peerLists.keySet().retainAll(present);
    if (localList.isPresent() && localList.get().formed()) {
      return new Action.Formed(localList.get().nodes());
    }
    Optional<DirServiceMemberList> conflicting =
        peerLists.values().stream()
            .flatMap(Optional::stream)
            .filter(t -> localList.isEmpty() || !t.nodes().equals(localList.get().nodes()))
            .max((a, b) -> Boolean.compare(a.formed(), b.formed()));
    if (conflicting.isPresent()) {
      return follow(localList, conflicting.get());
    }
    return localList.isPresent()
        ? agree(localList.get(), present)
        : bootstrap(present, mayBootstrap);
  }

  private Action follow(
      Optional<DirServiceMemberList> localList, DirServiceMemberList conflicting) {
    if (localList.isPresent() && (!conflicting.formed() || isAlone(localList.get()))) {
      return new Action.Refuse(
          "the DIR of this cluster is on the nodes %s, but this node belongs to another DIR on %s"
              .formatted(names(conflicting.nodes()), names(localList.get().nodes())));
    }
    if (conflicting.formed()) {
      DirServiceMemberList others = DirServiceMemberList.formedWithout(conflicting.nodes(), self);
      return others.nodes().isEmpty()
          ? new Action.Refuse(
              "this node was the only DIR member and has lost its DIR state (the registry of nodes and volumes)")
          : new Action.Write(others);
    }
    return conflicting.nodes().contains(self)
        ? new Action.Write(conflicting)
        : new Action.Wait("the DIR to start on the nodes " + names(conflicting.nodes()));
  }

  private boolean isAlone(DirServiceMemberList localList) {
    return localList.nodes().equals(List.of(self));
  }

  private Action agree(DirServiceMemberList localList, Set<NodeId> present) {
    Set<NodeId> missing = sorted(isAlone(localList) ? present : localList.nodes());
    missing.remove(self);
    boolean formed = false;
    for (Map.Entry<NodeId, Optional<DirServiceMemberList>> e : peerLists.entrySet()) {
      if (e.getValue().isPresent() || isAlone(localList)) {
        missing.remove(e.getKey());
      }
      formed |= e.getValue().filter(DirServiceMemberList::formed).isPresent();
    }
    return formed || missing.isEmpty()
        ? new Action.Write(new DirServiceMemberList(localList.nodes(), true))
        : new Action.Wait("the nodes " + names(missing) + " with role dir");
  }

  private Action bootstrap(Set<NodeId> present, boolean mayBootstrap) {
    if (present.size() < replicas) {
      int missing = replicas - present.size();
      return new Action.Wait(
          missing == 1 ? "one more node with role dir" : missing + " more nodes with role dir");
    }
    if (!present.stream().allMatch(n -> n.equals(self) || peerLists.containsKey(n))) {
      return new Action.Wait("a reply from the other nodes with role dir");
    }
    if (present.size() > replicas) {
      return new Action.Refuse(
          ("%d nodes have role dir, but troupe.directory.replicas is %d; start this node without"
                  + " role dir")
              .formatted(present.size(), replicas));
    }
    if (!mayBootstrap) {
      return new Action.Refuse(SECOND_CATALOG_MESSAGE);
    }
    return new Action.Write(
        new DirServiceMemberList(
            Stream.concat(Stream.of(self), present.stream()).distinct().toList(), false));
  }

  private static final String SECOND_CATALOG_MESSAGE =
      "the nodes with role dir have no DIR state and would create a second, empty registry of nodes"
          + " and volumes in this cluster; start the nodes that hold the DIR instead, or, if the"
          + " cluster never had a DIR, start these nodes once with -Dtroupe.directory.create=true";

  private static Set<NodeId> sorted(Collection<NodeId> nodes) {
    Set<NodeId> sorted = new TreeSet<>(java.util.Comparator.comparing(NodeId::toString));
    sorted.addAll(nodes);
    return sorted;
  }

  private static String names(Collection<NodeId> nodes) {
    return nodes.stream().map(NodeId::toString).collect(Collectors.joining(", "));
  }
}

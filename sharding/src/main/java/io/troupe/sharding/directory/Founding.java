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
 * How the nodes of a replicated directory find together the first time, and how one that comes
 * later learns that there is one, for one of them, without Pekko, clock or I/O.
 *
 * <p>When there are as many nodes with role dir as are to keep it, and none of them knows of a
 * directory, each writes down who they are. None takes part until it knows that all have written
 * the same: two that have written different names would count different majorities. From then on a
 * majority goes on alone, and its log tells who the members are.
 *
 * <p>A node that has nothing, and hears that there is a directory, writes down that it is on
 * others, and never begins one. What it had before, if anything, is lost.
 *
 * <p>One that has kept a directory alone until now begins the log by itself, unless there is
 * another directory: it has agreed with nobody but itself.
 */
final class Founding {
  private final NodeId self;
  private final int replicas;

  /** What others have said, as long as they are members. */
  private final Map<NodeId, Optional<DirectoryMembers>> heard = new HashMap<>();

  /** What is to be done. */
  sealed interface Next {
    /** Look again later. */
    record Wait(String forWhat) implements Next {}

    /** To write it to the disk. */
    record Write(DirectoryMembers members) implements Next {}

    /** There is a directory; this node takes part if it is among them. */
    record Formed(List<NodeId> nodes) implements Next {}

    /** This node cannot keep the directory. */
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
   * What to do now.
   *
   * @param mine what this node has on disk
   * @param present the cluster's members with role dir, this one included
   * @param mayFound whether there can be no other directory of this cluster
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
          "the DIR of this cluster is on the nodes %s, but this one knows another on %s"
              .formatted(names(told.nodes()), names(mine.get().nodes())));
    }
    if (told.formed()) {
      DirectoryMembers others = DirectoryMembers.others(told.nodes(), self);
      return others.nodes().isEmpty()
          ? new Next.Refuse("this node kept the DIR alone, and has lost it")
          : new Next.Write(others);
    }
    return told.nodes().contains(self)
        ? new Next.Write(told)
        : new Next.Wait("the DIR to begin on the nodes " + names(told.nodes()));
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
      return new Next.Wait("word of the other nodes with role dir");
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
      "the nodes with role dir have an empty directory and would give the cluster that they joined"
          + " a second catalog; start the nodes that hold the DIR instead, or, if there has"
          + " never been one, these once with -Dtroupe.directory.create=true";

  private static Set<NodeId> sorted(Collection<NodeId> nodes) {
    Set<NodeId> sorted = new TreeSet<>(java.util.Comparator.comparing(NodeId::toString));
    sorted.addAll(nodes);
    return sorted;
  }

  private static String names(Collection<NodeId> nodes) {
    return nodes.stream().map(NodeId::toString).collect(Collectors.joining(", "));
  }
}

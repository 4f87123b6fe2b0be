package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.fs.Redundancy;
import io.troupe.node.cli.output.Pluralizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Describes which failures a volume survives, from where its replicas are. */
public final class FaultToleranceSummary {
  private FaultToleranceSummary() {}

  /** Returns the summary of a volume without an erasure code. */
  public static String of(RegisteredVolume volume, ClusterView view) {
    return of(volume, new Redundancy(volume.policy().replicas()), view);
  }

  /**
   * Returns a one-line summary. Data, metadata and the DIR each need a majority, so the smallest
   * group decides.
   */
  public static String of(RegisteredVolume volume, Redundancy redundancy, ClusterView view) {
    int data = redundancy.copies();
    int metadata = volume.partitions().getFirst().members().size();
    int dir = view.keepers().map(group -> group.members().size()).orElse(1);
    List<ReplicaSet> sets =
        view.sets().stream().filter(s -> s.redundancy().equals(redundancy)).toList();
    boolean hasWitness = !sets.isEmpty() && sets.stream().allMatch(s -> s.witness().isPresent());
    int voters = Math.min(hasWitness ? data + 1 : data, metadata);
    String counts =
        redundancy.code().isPresent()
            ? " (data: %s; replicas: metadata %d, DIR %d)".formatted(redundancy, metadata, dir)
            : " (replicas: data %d%s, metadata %d, DIR %d)"
                .formatted(data, hasWitness ? " and a witness" : "", metadata, dir);
    if (voters < 3) {
      return "This volume may not survive the loss of a node"
          + counts
          + "; "
          + warning(data, view)
              .orElse(
                  hasWitness || redundancy.code().isPresent()
                      ? "that requires 3 replicas of the metadata and of the DIR"
                      : "that requires 3 replicas of each");
    }
    List<PartitionRecord> groups = new ArrayList<>(volume.partitions());
    sets.forEach(s -> groups.add(s.keepers()));
    view.keepers().filter(group -> dir >= 3).ifPresent(groups::add);
    int survived = ((dir < 3 ? voters : Math.min(voters, dir)) - 1) / 2;
    return "This volume survives the loss of any "
        + Pluralizer.count(survived, "node")
        + (dir < 3 ? " except a DIR node; surviving that requires 3 DIR replicas" : "")
        + counts
        + caveat(groups, redundancy, view)
        + redundancy
            .code()
            .filter(code -> survived < code.parityShards())
            .map(
                code ->
                    "; surviving any %d requires %d replicas of the metadata and of the DIR"
                        .formatted(code.parityShards(), code.copies()))
            .orElse("");
  }

  private static String caveat(
      List<PartitionRecord> groups, Redundancy redundancy, ClusterView view) {
    long offline =
        groups.stream()
            .flatMap(g -> g.wanted().stream())
            .distinct()
            .filter(n -> !view.isOnline(n))
            .count();
    return (offline > 0 ? ", counting the " + offline + " already offline" : "")
        + (shardsShareHosts(redundancy, view)
                || groups.stream()
                    .anyMatch(g -> ReplicaSetHealth.shares(view, g, NodeRegistration::host))
            ? ", but some nodes share a host and can fail together"
            : "");
  }

  /** A stripe has each shard on another host if there are enough hosts. */
  private static boolean shardsShareHosts(Redundancy redundancy, ClusterView view) {
    long hosts =
        view.online(Role.OSD).stream()
            .filter(s -> !s.drains())
            .map(s -> s.record().host())
            .distinct()
            .count();
    return redundancy.code().filter(code -> hosts < code.shards()).isPresent();
  }

  /** Users who ask for a second replica expect to survive the loss of one. */
  public static Optional<String> warning(int replicas, ClusterView view) {
    return witnessRemedy(view)
        .filter(remedy -> replicas == 2)
        .map(
            remedy -> "without a witness, 2 replicas are unavailable if either is lost: " + remedy);
  }

  /** Returns what the operator must do before the DIR can assign witnesses, if anything. */
  static Optional<String> witnessRemedy(ClusterView view) {
    if (view.online(Role.OSD).stream().filter(s -> !s.drains()).count() < 3) {
      return Optional.of("start a third node with role osd");
    }
    return !ClusterFeature.RESILIENCE.isEnabled(view)
        ? Optional.of("upgrade all nodes")
        : Optional.empty();
  }
}

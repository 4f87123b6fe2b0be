package io.troupe.mrc.file;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.mrc.placement.PlacementCandidates;
import io.troupe.mrc.placement.RendezvousPlacement;
import io.troupe.mrc.placement.SpanPlanner;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.PlacementEvaluator;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Offers a file's spans the stores that a new file of the same redundancy could get. */
record ClusterViewSpanStores(FileId file, ClusterViewCache cluster, PlacementEvaluator placement)
    implements LayoutGrower.Stores {
  @Override
  public List<SpanPlanner.Store> list(ReplicaLocationList layout, OptionalInt redundancy) {
    PlacementCandidates candidates = PlacementCandidates.of(cluster, placement, file.volume());
    ClusterView view = candidates.view();
    OsdId first = layout.osds().getFirst();
    Optional<Integer> current =
        first.isSet() ? view.set(first.set()).map(s -> s.redundancy().number()) : Optional.of(1);
    long seed = file.inode() ^ Long.reverse(layout.version());
    return rank(
        view, current.map(n -> candidates.list(redundancy.orElse(n))).orElse(List.of()), seed);
  }

  /** Draws an order by weight. */
  static List<SpanPlanner.Store> rank(
      ClusterView view, List<PlacementCandidates.Candidate> candidates, long seed) {
    ReplicaSetBound bound = new ReplicaSetBound(view);
    return candidates.stream()
        .sorted(Comparator.comparingDouble(c -> -RendezvousPlacement.score(c, seed)))
        .map(
            c ->
                new SpanPlanner.Store(
                    c.osd(),
                    disksOf(view, c.osd()),
                    c.freeBytes(),
                    c.weight(),
                    view.set(c.osd().set()).map(bound::bytes).orElse(Long.MAX_VALUE)))
        .toList();
  }

  private static List<NodeId> disksOf(ClusterView view, OsdId store) {
    return store.isSet() ? view.set(store.set()).orElseThrow().replicas() : List.of(store.node());
  }
}

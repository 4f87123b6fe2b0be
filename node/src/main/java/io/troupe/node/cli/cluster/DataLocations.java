package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.time.Deadline;
import io.troupe.node.cli.connection.CliConnection;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Which OSDs and replica sets hold data of which volumes, as their indices say.
 *
 * @param unknown the stores that did not answer, and may hold data of any volume
 */
record DataLocations(Map<OsdId, Set<VolumeId>> volumes, Set<OsdId> unknown) {
  static final DataLocations NONE = new DataLocations(Map.of(), Set.of());

  private static final int STORES_AT_ONCE = 64;

  /** For all questions together. */
  private static final Duration TIME_LIMIT = Duration.ofSeconds(10);

  static DataLocations fetch(CliConnection troupe, ClusterView view) throws InterruptedException {
    Map<OsdId, Set<VolumeId>> volumes = new HashMap<>();
    Set<OsdId> unknown = new HashSet<>(view.stores());
    view.sets().stream().filter(ReplicaSet::begins).forEach(set -> unknown.remove(set.osd()));
    Deadline deadline = Deadline.after(TIME_LIMIT);
    for (List<OsdId> group :
        unknown.stream()
            .filter(view::canServe)
            .gather(Gatherers.windowFixed(STORES_AT_ONCE))
            .toList()) {
      if (ClusterFeature.DATA_LOCATIONS.isEnabled(view) && !deadline.hasExpired()) {
        volumes.putAll(ask(troupe, group));
      }
    }
    unknown.removeAll(volumes.keySet());
    view.services().stream()
        .filter(s -> OsdTableRow.reportsNoFiles(s.record()))
        .forEach(s -> unknown.remove(OsdId.of(s.record().node())));
    return new DataLocations(volumes, unknown);
  }

  private static Map<OsdId, Set<VolumeId>> ask(CliConnection troupe, List<OsdId> stores)
      throws InterruptedException {
    Map<OsdId, CompletionStage<List<VolumeId>>> asked = new LinkedHashMap<>();
    stores.forEach(store -> asked.put(store, troupe.admin().volumesIn(store)));
    Map<OsdId, Set<VolumeId>> answers = new HashMap<>();
    for (var reply : asked.entrySet()) {
      try {
        answers.put(reply.getKey(), Set.copyOf(troupe.await(reply.getValue())));
      } catch (FsException e) {
        // The store stays unknown.
      }
    }
    return answers;
  }

  boolean holds(OsdId store, VolumeId volume) {
    return volumes.getOrDefault(store, Set.of()).contains(volume);
  }

  /** Returns the OSDs that are known to hold unreplicated files of a volume. */
  Stream<NodeId> osdsOf(VolumeId volume) {
    return volumes.keySet().stream()
        .filter(store -> !store.isSet() && holds(store, volume))
        .map(OsdId::node);
  }

  /** Returns the replica sets that are known to hold data of a volume. */
  Stream<ReplicaSet> setsOf(ClusterView view, VolumeId volume) {
    return view.sets().stream().filter(set -> holds(set.osd(), volume));
  }
}

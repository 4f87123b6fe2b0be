package io.troupe.node.metrics;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.PartitionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Counts the replicas that are wanted, but offline or incomplete. */
final class MissingReplicaCounter {
  private final ClusterView view;
  private final Map<PartitionId, PartitionStatus> reports = new HashMap<>();

  MissingReplicaCounter(ClusterView view, List<PartitionStatus> partitions) {
    this.view = view;
    partitions.forEach(p -> reports.put(p.partition(), p));
  }

  long data() {
    return view.sets().stream()
        .filter(set -> !set.begins())
        .mapToLong(
            set ->
                set.replicas().size()
                    - view.completeReplicas(set, report(ReplicaSet.log(set.number()))))
        .filter(missing -> missing > 0)
        .sum();
  }

  long witnesses() {
    return view.sets().stream().filter(view::lacksWitness).count();
  }

  long metadata() {
    long sum = 0;
    for (RegisteredVolume volume : view.volumes()) {
      if (volume.state() == VolumeRecord.State.ACTIVE) {
        for (int i = 0; i < volume.partitions().size(); i++) {
          sum += missing(volume.partitions().get(i), report(new PartitionId(volume.id(), i)));
        }
      }
    }
    return sum;
  }

  long dir() {
    return view.keepers().map(group -> missing(group, Optional.empty())).orElse(0L);
  }

  private Optional<PartitionStatus> report(PartitionId id) {
    return Optional.ofNullable(reports.get(id));
  }

  private long missing(PartitionRecord group, Optional<PartitionStatus> report) {
    return Math.max(0, group.wanted().size() - view.completeReplicas(group, report));
  }
}

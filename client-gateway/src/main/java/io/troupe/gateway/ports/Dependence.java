package io.troupe.gateway.ports;

import io.troupe.actors.id.PartitionId;
import io.troupe.gateway.delegation.Holder;
import java.util.List;

/** Selects the client's queued metadata changes that must reach the MRC before a request. */
sealed interface Dependence {
  /** Returns the partitions whose backlogs must be flushed. */
  List<Integer> partitions(Holder holder, PartitionId asked);

  record OnSubject(long subject) implements Dependence {
    @Override
    public List<Integer> partitions(Holder holder, PartitionId asked) {
      return holder.isDeferred(subject) ? List.of(asked.number()) : List.of();
    }
  }

  record OnPartition() implements Dependence {
    @Override
    public List<Integer> partitions(Holder holder, PartitionId asked) {
      return holder.behind().contains(asked.number()) ? List.of(asked.number()) : List.of();
    }
  }

  record OnVolume() implements Dependence {
    @Override
    public List<Integer> partitions(Holder holder, PartitionId asked) {
      return holder.behind();
    }
  }
}

package io.troupe.gateway.ports;

import io.troupe.actors.id.PartitionId;
import io.troupe.gateway.delegation.Holder;
import java.util.List;

/**
 * Which of the changes that its client has deferred an MRC has to have before it gets a request.
 */
sealed interface Dependence {
  /** Those that have to be handed over. */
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

package io.troupe.gateway.metadata;

import io.troupe.actors.id.PartitionId;
import io.troupe.gateway.delegation.DelegationClient;
import java.util.List;

/** Selects the client's queued metadata changes that must reach the MRC before a request. */
sealed interface MetadataFlushPrerequisite {
  /** Returns the partitions whose write-back queues must be flushed. */
  List<Integer> partitions(DelegationClient holder, PartitionId target);

  record OnCacheKey(long subject) implements MetadataFlushPrerequisite {
    @Override
    public List<Integer> partitions(DelegationClient holder, PartitionId target) {
      return holder.isDeferred(subject) ? List.of(target.number()) : List.of();
    }
  }

  record OnPartition() implements MetadataFlushPrerequisite {
    @Override
    public List<Integer> partitions(DelegationClient holder, PartitionId target) {
      return holder.behind().contains(target.number()) ? List.of(target.number()) : List.of();
    }
  }

  record OnVolume() implements MetadataFlushPrerequisite {
    @Override
    public List<Integer> partitions(DelegationClient holder, PartitionId target) {
      return holder.behind();
    }
  }
}

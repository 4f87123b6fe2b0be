package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * One volume of the catalog.
 *
 * @param partitions of its tree, by number; the first holds the root directory
 */
public record VolumeRecord(
    VolumeId id, String name, VolumePolicy policy, List<PartitionRecord> partitions, State state) {
  /** Where a volume is in its life. */
  public enum State {
    CREATING,
    ACTIVE,
    REMOVING
  }

  public VolumeRecord {
    partitions = List.copyOf(partitions);
    if (partitions.isEmpty()) {
      throw new IllegalArgumentException("volume " + name + " without a partition");
    }
  }

  /** Empty where the volume has no partition of that number. */
  public Optional<PartitionRecord> partition(int number) {
    return number < partitions.size() ? Optional.of(partitions.get(number)) : Optional.empty();
  }

  /** All partitions, the one with the root directory first. */
  public List<PartitionId> partitionIds() {
    return IntStream.range(0, partitions.size()).mapToObj(n -> new PartitionId(id, n)).toList();
  }

  /** The MRC nodes that keep any part of its metadata, or are about to, each once. */
  public List<NodeId> members() {
    return partitions.stream().flatMap(p -> p.keepers().stream()).distinct().toList();
  }

  /** With one partition kept otherwise. */
  public VolumeRecord with(int number, PartitionRecord partition) {
    List<PartitionRecord> next = new ArrayList<>(partitions);
    next.set(number, partition);
    return new VolumeRecord(id, name, policy, next, state);
  }

  public VolumeRecord with(VolumePolicy other) {
    return new VolumeRecord(id, name, other, partitions, state);
  }

  public VolumeRecord in(State next) {
    return new VolumeRecord(id, name, policy, partitions, next);
  }
}

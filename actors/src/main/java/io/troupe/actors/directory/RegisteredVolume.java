package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A volume's entry in the DIR's catalog.
 *
 * @param partitions indexed by partition number; the first holds the root directory
 */
public record RegisteredVolume(
    VolumeId id,
    String name,
    VolumePolicy policy,
    List<PartitionRecord> partitions,
    VolumeRecord.State state) {

  public RegisteredVolume {
    partitions = List.copyOf(partitions);
    if (partitions.isEmpty()) {
      throw new IllegalArgumentException(
          "volume " + name + " needs at least one metadata partition");
    }
  }

  /** Returns the partition with the given number, if it exists. */
  public Optional<PartitionRecord> partition(int number) {
    return number < partitions.size() ? Optional.of(partitions.get(number)) : Optional.empty();
  }

  /** All partitions, the one with the root directory first. */
  public List<PartitionId> partitionIds() {
    return IntStream.range(0, partitions.size()).mapToObj(n -> new PartitionId(id, n)).toList();
  }

  /** Returns the distinct MRCs that are current or target members of any partition. */
  public List<NodeId> members() {
    return partitions.stream().flatMap(p -> p.keepers().stream()).distinct().toList();
  }

  /** Returns a copy with one partition's membership replaced. */
  public RegisteredVolume with(int number, PartitionRecord partition) {
    List<PartitionRecord> next = new ArrayList<>(partitions);
    next.set(number, partition);
    return new RegisteredVolume(id, name, policy, next, state);
  }

  public RegisteredVolume with(VolumePolicy other) {
    return new RegisteredVolume(id, name, other, partitions, state);
  }

  public RegisteredVolume plus(List<PartitionRecord> added) {
    return new RegisteredVolume(
        id, name, policy, Stream.concat(partitions.stream(), added.stream()).toList(), state);
  }

  public RegisteredVolume in(VolumeRecord.State next) {
    return new RegisteredVolume(id, name, policy, partitions, next);
  }

  public VolumeRecord toPublic() {
    return new VolumeRecord(id, name, policy, partitions, state);
  }
}

package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.pekko.annotation.InternalApi;

/**
 * A volume's entry in the DIR's catalog.
 *
 * <p>This is the frozen public view of {@link RegisteredVolume}.
 *
 * @param partitions indexed by partition number; the first holds the root directory
 */
public record VolumeRecord(
    VolumeId id, String name, VolumePolicy policy, List<PartitionRecord> partitions, State state) {
  /** The lifecycle state of a volume. */
  public enum State {
    CREATING,
    ACTIVE,
    REMOVING
  }

  public VolumeRecord {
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
  public VolumeRecord with(int number, PartitionRecord partition) {
    return internal().with(number, partition).toPublic();
  }

  public VolumeRecord with(VolumePolicy other) {
    return new VolumeRecord(id, name, other, partitions, state);
  }

  public VolumeRecord in(State next) {
    return new VolumeRecord(id, name, policy, partitions, next);
  }

  /** Returns the registry's record, with defaults for what this view does not show. */
  @InternalApi
  public RegisteredVolume internal() {
    return new RegisteredVolume(id, name, policy, partitions, state);
  }
}

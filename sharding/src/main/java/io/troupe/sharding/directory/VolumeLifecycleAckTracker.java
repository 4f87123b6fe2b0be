package io.troupe.sharding.directory;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks which partitions have acknowledged their volume's creation or removal. After a restart all
 * are asked again, which is harmless.
 */
final class VolumeLifecycleAckTracker {
  private record Done(VolumeRecord.State state, Set<PartitionId> partitions) {}

  private final Map<VolumeId, Done> volumes = new HashMap<>();

  /** The partitions that have not acknowledged the volume's current state. */
  List<PartitionId> missing(RegisteredVolume volume) {
    Done done = volumes.get(volume.id());
    return done == null || done.state() != volume.state()
        ? volume.partitionIds()
        : volume.partitionIds().stream().filter(p -> !done.partitions().contains(p)).toList();
  }

  /** Records an acknowledgement, and returns true if it was the last. */
  boolean add(RegisteredVolume volume, PartitionId partition) {
    Done done =
        volumes.compute(
            volume.id(),
            (id, before) ->
                before == null || before.state() != volume.state()
                    ? new Done(volume.state(), new HashSet<>())
                    : before);
    done.partitions().add(partition);
    boolean last = missing(volume).isEmpty();
    if (last) {
      volumes.remove(volume.id());
    }
    return last;
  }
}

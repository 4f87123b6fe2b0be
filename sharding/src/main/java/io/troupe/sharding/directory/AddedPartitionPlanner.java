package io.troupe.sharding.directory;

import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;

/** Appends partitions to a volume, in its sites and with as many members as its first. Pure. */
final class AddedPartitionPlanner {

  private AddedPartitionPlanner() {}

  /** Returns empty if the volume already has that many. */
  static Result<Optional<ClusterCatalogState>> plan(
      ClusterCatalogState state,
      DirServiceCommand.AddPartitions command,
      List<NodeId> onlineMrcs,
      boolean hasOlderClients) {
    Optional<RegisteredVolume> found =
        state.volume(command.volume()).filter(v -> v.state() == VolumeRecord.State.ACTIVE);
    if (found.isEmpty()) {
      return Result.failed(Errno.ENOENT, "the volume was removed");
    }
    RegisteredVolume volume = found.get();
    int present = volume.partitions().size();
    if (command.total() < present || command.total() > PartitionPlacement.MAX_PARTITIONS) {
      return Result.failed(
          Errno.EINVAL,
          "partitions can only be added: volume %s can have %d to %d, not %d"
              .formatted(
                  volume.name(), present, PartitionPlacement.MAX_PARTITIONS, command.total()));
    }
    if (command.total() == present) {
      return Result.ok(Optional.empty());
    }
    if (hasOlderClients) {
      return Result.failed(
          Errno.EBUSY,
          "a client of release 0.3 or older is connected, and could miss the new partitions; upgrade or stop it, and try again after 15 s");
    }
    return PartitionPlacement.partitions(
            new SiteRule(state.policies().volume(volume.id()).sites(), state.policies()::siteOf),
            state,
            volume.partitions().getFirst().wanted().size(),
            command.total() - present,
            onlineMrcs)
        .map(added -> Optional.of(state.with(volume.plus(added))));
  }
}

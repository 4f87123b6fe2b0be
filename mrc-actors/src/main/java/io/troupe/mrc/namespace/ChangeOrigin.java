package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.util.Optional;
import java.util.OptionalLong;

/** What distinguishes a direct change from a buffered one when it is applied. */
sealed interface ChangeOrigin {
  /**
   * A request whose client waits. The MRC chooses the number and the placement of a new inode.
   *
   * @param usesMrcClock whether the client stamps its writes with the MRC's clock
   */
  record Direct(boolean usesMrcClock) implements ChangeOrigin {}

  /** A change of a write-back batch. The mount has chosen a new inode's number and OSDs. */
  record Buffered(BufferedMetadataChange.Mutation change, QuotaCharger quota)
      implements ChangeOrigin {
    InodeCreateOperations creates(PartitionMetadataWriter tables) {
      Optional<BufferedMetadataChange.Make> make =
          change instanceof BufferedMetadataChange.Make c ? Optional.of(c) : Optional.empty();
      return new InodeCreateOperations(
          tables,
          change.at(),
          (inode, replicas) ->
              make.flatMap(BufferedMetadataChange.Make::xlocs)
                  .<Result<ReplicaLocationList>>map(Result::ok)
                  .orElseGet(() -> Result.failed(Errno.EINVAL)),
          DirectoryPlacement.WITH_PARENT,
          make.map(c -> OptionalLong.of(c.inode())).orElseGet(OptionalLong::empty),
          quota);
    }
  }
}

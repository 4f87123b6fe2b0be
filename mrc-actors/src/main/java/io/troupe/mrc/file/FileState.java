package io.troupe.mrc.file;

import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.PendingTruncate;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The persistent state of a {@link FileEntity}.
 *
 * @param layout the striping and the replica locations; empty if there is no such regular file
 * @param pendingTruncate a committed truncate that some OSD may not have applied
 * @param migration the redundancy to which the data is migrating, as in {@link
 *     FileCommand.SetReplicas}
 */
public record FileState(
    Optional<ReplicaLocationList> layout,
    int truncateEpoch,
    Optional<PendingTruncate> pendingTruncate,
    OptionalInt migration) {
  static final FileState ABSENT =
      new FileState(Optional.empty(), 0, Optional.empty(), OptionalInt.empty());

  /** Takes over what the file's inode record holds. */
  FileState withInode(AttributesAndLayout inode) {
    return new FileState(
        inode.xlocs(), inode.attributes().truncateEpoch(), inode.pendingCut(), migration);
  }

  FileState withMigration(OptionalInt goal) {
    return new FileState(layout, truncateEpoch, pendingTruncate, goal);
  }

  FileState after(FileStateChange<?> change) {
    return switch (change) {
      case FileStateChange.TruncateApplied(int epoch) ->
          epoch < truncateEpoch ? this : new FileState(layout, epoch, Optional.empty(), migration);
      case FileStateChange.Relocated(int _, OsdId from, OsdId to, var splits) ->
          new FileState(
              layout.map(l -> l.has(from) ? l.moved(from, to, splits) : l),
              truncateEpoch,
              pendingTruncate,
              migration);
      case FileStateChange.Grown grown ->
          new FileState(Optional.of(grown.layout()), truncateEpoch, pendingTruncate, migration);
      case FileStateChange.MigrationSet(OptionalInt goal) -> withMigration(goal);
    };
  }
}

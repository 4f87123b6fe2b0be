package io.troupe.gateway.delegation;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import java.util.List;
import java.util.Optional;

/**
 * The cache updates that follow from a successful change at the MRC.
 *
 * @param targets the inodes that the change's names now refer to, or {@link
 *     DelegatedMetadataCache#UNKNOWN}
 * @param attributes the new attributes of inodes that were cached before, or held exclusively;
 *     those of other inodes may lack another client's writes
 * @param created a new inode
 * @param written a file of which this client may have asked to be the sole writer
 */
record MetadataCacheUpdate(
    List<Long> targets,
    List<Attributes> attributes,
    Optional<Attributes> created,
    Optional<Long> written) {
  private static final long UNKNOWN = DelegatedMetadataCache.UNKNOWN;

  static MetadataCacheUpdate of(InFlightMetadataChange change, Object reply) {
    if (change.command.isEmpty()) {
      return names(List.of());
    }
    return switch (change.command.get()) {
      case VolumeCommand.CreateFile c when reply instanceof CreateFileReply f && f.created() ->
          created(change, f.file().attributes());
      case VolumeCommand.CreateFile c -> names(List.of(UNKNOWN));
      case VolumeCommand.MakeNode c -> created(change, (Attributes) reply);
      case VolumeCommand.MakeDirectory c -> created(change, (Attributes) reply);
      case VolumeCommand.MakeSymlink c -> created(change, (Attributes) reply);
      case VolumeCommand.Link c -> names(List.of(c.inode()));
      case VolumeCommand.Unlink c -> names(List.of(0L));
      case VolumeCommand.RemoveDirectory c -> names(List.of(0L));
      case VolumeCommand.Rename c -> names(renamed(change, c.mode()));
      case VolumeCommand.SetAttributes c -> set(change, (Attributes) reply, Optional.empty());
      case VolumeCommand.ReportSize c ->
          set(
              change,
              (Attributes) reply,
              Optional.of(c.inode())
                  .filter(file -> ((Attributes) reply).truncateEpoch() == c.truncateEpoch()));
      case VolumeCommand.SetXattr c -> names(List.of());
      case VolumeCommand.RemoveXattr c -> names(List.of());
      case VolumeCommand.Retire _, VolumeCommand.TrashChange _ -> names(List.of());
    };
  }

  private static MetadataCacheUpdate names(List<Long> targets) {
    return new MetadataCacheUpdate(targets, List.of(), Optional.empty(), Optional.empty());
  }

  /** The directory's new time is the inode's birth time, if both are in the same partition. */
  private static MetadataCacheUpdate created(InFlightMetadataChange change, Attributes created) {
    InFlightMetadataChange.EntryName entryName = change.names.getFirst();
    boolean isNamed = entryName.name().isValidEntry();
    Optional<Attributes> directory =
        before(change, entryName.directory())
            .filter(d -> isNamed && PartitionId.numberOf(created.inode()) == change.partition)
            .flatMap(
                d ->
                    created
                        .btime()
                        .map(
                            at ->
                                d.withLinks(d.nlink() + (created.isDirectory() ? 1 : 0))
                                    .withTimes(d.atime(), at, at)));
    return new MetadataCacheUpdate(
        List.of(isNamed ? created.inode() : UNKNOWN),
        directory.stream().toList(),
        Optional.of(created),
        Optional.of(created.inode()));
  }

  private static MetadataCacheUpdate set(
      InFlightMetadataChange change, Attributes now, Optional<Long> written) {
    return new MetadataCacheUpdate(
        List.of(),
        before(change, now.inode()).isPresent() || (change.isByExclusiveWriter && now.nlink() > 0)
            ? List.of(now)
            : List.of(),
        Optional.empty(),
        written);
  }

  private static Optional<Attributes> before(InFlightMetadataChange change, long inode) {
    return change.inodes.getOrDefault(inode, Optional.empty());
  }

  /** A rename between two links to the same inode changes nothing. */
  private static List<Long> renamed(InFlightMetadataChange change, RenameMode mode) {
    long moved = change.targets.getFirst();
    long replaced = change.targets.getLast();
    if (change.isBlind || moved == replaced || moved == 0) {
      return List.of(UNKNOWN, UNKNOWN);
    }
    return List.of(
        mode == RenameMode.EXCHANGE ? replaced : mode.leavesWhiteout() ? UNKNOWN : 0, moved);
  }
}

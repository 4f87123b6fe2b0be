package io.troupe.gateway.delegation;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.CreatedFile;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import java.util.List;
import java.util.Optional;

/**
 * The cache updates that follow from a successful change at the MRC.
 *
 * @param targets the inodes that the change's names now refer to, or {@link HeldCache#UNKNOWN}
 * @param attributes the new attributes of inodes that were cached before; those of other inodes may
 *     lack another client's writes
 * @param made a new inode
 * @param written a file of which this client may have asked to be the sole writer
 */
record Aftermath(
    List<Long> targets,
    List<Attributes> attributes,
    Optional<Attributes> made,
    Optional<Long> written) {
  private static final long UNKNOWN = HeldCache.UNKNOWN;

  static Aftermath of(OwnChange change, Object answer) {
    if (change.command.isEmpty()) {
      return names(List.of());
    }
    return switch (change.command.get()) {
      case VolumeCommand.CreateFile c when answer instanceof CreatedFile f && f.created() ->
          made(change, f.file().attributes());
      case VolumeCommand.CreateFile c -> names(List.of(UNKNOWN));
      case VolumeCommand.MakeNode c -> made(change, (Attributes) answer);
      case VolumeCommand.MakeDirectory c -> made(change, (Attributes) answer);
      case VolumeCommand.MakeSymlink c -> made(change, (Attributes) answer);
      case VolumeCommand.Link c -> names(List.of(c.inode()));
      case VolumeCommand.Unlink c -> names(List.of(0L));
      case VolumeCommand.RemoveDirectory c -> names(List.of(0L));
      case VolumeCommand.Rename c -> names(renamed(change, c.mode()));
      case VolumeCommand.SetAttributes c -> set(change, (Attributes) answer, Optional.empty());
      case VolumeCommand.ReportSize c ->
          set(
              change,
              (Attributes) answer,
              Optional.of(c.inode())
                  .filter(file -> ((Attributes) answer).truncateEpoch() == c.truncateEpoch()));
      case VolumeCommand.SetXattr c -> names(List.of());
      case VolumeCommand.RemoveXattr c -> names(List.of());
      case VolumeCommand.Retire c -> names(List.of());
    };
  }

  private static Aftermath names(List<Long> targets) {
    return new Aftermath(targets, List.of(), Optional.empty(), Optional.empty());
  }

  /** The directory's new time is the inode's birth time, if both are in the same partition. */
  private static Aftermath made(OwnChange change, Attributes made) {
    OwnChange.Place place = change.places.getFirst();
    boolean isNamed = place.name().isValidEntry();
    Optional<Attributes> directory =
        before(change, place.directory())
            .filter(d -> isNamed && PartitionId.numberOf(made.inode()) == change.partition)
            .flatMap(
                d ->
                    made.btime()
                        .map(
                            at ->
                                d.withLinks(d.nlink() + (made.isDirectory() ? 1 : 0))
                                    .withTimes(d.atime(), at, at)));
    return new Aftermath(
        List.of(isNamed ? made.inode() : UNKNOWN),
        directory.stream().toList(),
        Optional.of(made),
        Optional.of(made.inode()));
  }

  private static Aftermath set(OwnChange change, Attributes now, Optional<Long> written) {
    return new Aftermath(
        List.of(),
        before(change, now.inode()).isPresent() ? List.of(now) : List.of(),
        Optional.empty(),
        written);
  }

  private static Optional<Attributes> before(OwnChange change, long inode) {
    return change.inodes.getOrDefault(inode, Optional.empty());
  }

  /** A rename between two links to the same inode changes nothing. */
  private static List<Long> renamed(OwnChange change, RenameMode mode) {
    long moved = change.targets.getFirst();
    long there = change.targets.getLast();
    if (change.isBlind || moved == there || moved == 0) {
      return List.of(UNKNOWN, UNKNOWN);
    }
    return List.of(
        mode == RenameMode.EXCHANGE ? there : mode.leavesWhiteout() ? UNKNOWN : 0, moved);
  }
}

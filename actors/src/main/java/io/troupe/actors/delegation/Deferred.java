package io.troupe.actors.delegation;

import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.volume.AttributeChange;
import java.time.Duration;
import java.util.Optional;

/**
 * A change that a mount has answered by itself, since it held all that it concerns alone, and hands
 * over later. Each says what it has found: one that comes after its mount was given up takes
 * nothing away that others have done since.
 */
public sealed interface Deferred {
  /** For so long it may be handed over, and is carried out once. */
  Duration KEPT = Duration.ofDays(30);

  /** When it was answered, by the clock of the MRC. */
  FileTime at();

  /**
   * A new inode with its name.
   *
   * @param inode a {@link Reserved} one
   * @param mode with its type
   * @param xlocs of a regular file
   * @param target of a symlink
   */
  record Make(
      FileTime at,
      long parent,
      Name name,
      long inode,
      int mode,
      int rdev,
      Caller caller,
      Optional<XLocSet> xlocs,
      Optional<byte[]> target)
      implements Deferred {}

  record Link(FileTime at, long parent, Name name, long inode) implements Deferred {}

  record Unlink(FileTime at, long parent, Name name, long inode) implements Deferred {}

  /**
   * Of a directory only within its parent.
   *
   * @param replaced what had the new name; 0 for nothing
   */
  record Rename(
      FileTime at, long parent, Name name, long inode, long newParent, Name newName, long replaced)
      implements Deferred {}

  record SetAttributes(FileTime at, long inode, AttributeChange change) implements Deferred {}

  /** See {@link io.troupe.actors.volume.VolumeCommand.ReportSize}. */
  record ReportSize(
      FileTime at,
      long inode,
      int truncateEpoch,
      long sizeBytes,
      FileTime mtime,
      boolean clearPrivileges)
      implements Deferred {}
}

package io.troupe.actors.notice;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;

/** A notification of one change in a partition. */
public sealed interface Notice {
  /** Returns the time of the change by the MRC's clock. */
  FileTime time();

  /**
   * A directory entry was created, removed or replaced.
   *
   * @param from the previous inode; 0 if the name did not exist
   * @param to the new inode; 0 if the name was removed
   * @param mayHaveNames whether the target is an existing directory, or is in another partition
   * @param isDirectory whether the target is a directory of this partition
   */
  record Entry(
      FileTime time,
      long directory,
      Name name,
      long from,
      long to,
      boolean mayHaveNames,
      boolean isDirectory)
      implements Notice {}

  /** A file was written to, or truncated. */
  record Content(FileTime time, long inode) implements Notice {}

  /** Mode, owner, times or extended attributes were set. */
  record Status(FileTime time, long inode) implements Notice {}
}

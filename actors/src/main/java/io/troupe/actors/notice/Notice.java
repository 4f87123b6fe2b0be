package io.troupe.actors.notice;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;

/** One change in a partition. */
public sealed interface Notice {
  /** By the clock of the MRC. */
  FileTime time();

  /**
   * A name leads elsewhere than before.
   *
   * @param from an inode; 0 where there was no such name
   * @param to an inode; 0 where the name is gone
   * @param mayHaveNames it leads to a directory that was there before, or into another partition
   * @param isDirectory it leads to one of this partition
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

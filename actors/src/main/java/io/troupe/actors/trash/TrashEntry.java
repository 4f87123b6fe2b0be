package io.troupe.actors.trash;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import java.util.Optional;

/**
 * A name that was removed from a directory.
 *
 * @param removedMicros when the MRC removed it, since the epoch; unique in the directory
 * @param directoryOwner the directory's owner at that time
 * @param directoryMtime the directory's mtime just before
 * @param attributes empty if the inode has been purged
 * @param isNameInUse whether the directory had this name again when the entry was listed
 */
public record TrashEntry(
    Name name,
    long inode,
    long removedMicros,
    int directoryOwner,
    FileTime directoryMtime,
    Optional<Attributes> attributes,
    boolean isNameInUse) {
  /** Creates an entry as it is stored. */
  public TrashEntry(
      Name name, long inode, long removedMicros, int directoryOwner, FileTime directoryMtime) {
    this(name, inode, removedMicros, directoryOwner, directoryMtime, Optional.empty(), false);
  }

  public TrashEntry with(Optional<Attributes> found, boolean isInUse) {
    return new TrashEntry(
        name, inode, removedMicros, directoryOwner, directoryMtime, found, isInUse);
  }

  public boolean isDirectory() {
    return attributes.filter(Attributes::isDirectory).isPresent();
  }
}

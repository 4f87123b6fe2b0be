package io.troupe.actors.trash;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.permission.UserIdentity;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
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

  /**
   * Whether a user may see, restore and purge this entry, given access to its directory. That
   * access alone is not enough, because the directory may have been closed to the user at the
   * removal. The directory's owner has no claim to data that was written later, by another link.
   */
  public boolean belongsTo(UserIdentity user) {
    return user.isRoot()
        || (user.users().test(directoryOwner) && attributes.filter(this::isWrittenLater).isEmpty())
        || attributes.filter(user::owns).isPresent();
  }

  private boolean isWrittenLater(Attributes a) {
    return !a.isDirectory()
        && a.mtime().compareTo(FileTime.of(Instant.EPOCH.plus(removedMicros, ChronoUnit.MICROS)))
            > 0;
  }

  /**
   * Whether a key with this root may see it. Its directory may have become a subtree only later.
   */
  public boolean isBelow(long root) {
    return root == FileId.ROOT_INODE
        || attributes.filter(a -> a.trees().contains(root)).isPresent();
  }
}

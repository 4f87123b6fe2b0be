package io.troupe.actors.permission;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashPage;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/**
 * Decides which entries of a directory's trash a user may see, restore and purge. Access to the
 * directory is not enough, because it may have been closed to the user at the removal.
 *
 * @param root the directory that the user's key shows as the root
 */
public record TrashAccess(UserIdentity user, long root) {
  public boolean permits(TrashEntry entry) {
    return isOwner(entry) && wasBelowRoot(entry);
  }

  public TrashPage filter(TrashPage page) {
    List<TrashEntry> own = page.entries().stream().filter(this::permits).toList();
    long hiddenMicros =
        page.entries().stream()
            .filter(e -> e.attributes().isPresent() && !permits(e))
            .mapToLong(TrashEntry::removedMicros)
            .reduce(page.hiddenMicros(), Math::max);
    return new TrashPage(own, hiddenMicros, page.next());
  }

  private boolean isOwner(TrashEntry entry) {
    return user.isRoot()
        || entry.attributes().filter(user::owns).isPresent()
        || (user.users().test(entry.directoryOwner()) && !isWrittenLater(entry));
  }

  /** The directory's owner has no claim to data that was written later, through another link. */
  private static boolean isWrittenLater(TrashEntry entry) {
    FileTime removed = FileTime.of(Instant.EPOCH.plus(entry.removedMicros(), ChronoUnit.MICROS));
    return entry
        .attributes()
        .filter(a -> !a.isDirectory() && a.mtime().compareTo(removed) > 0)
        .isPresent();
  }

  /** The directory may have become a subtree only after the removal. */
  private boolean wasBelowRoot(TrashEntry entry) {
    return root == FileId.ROOT_INODE
        || entry.attributes().filter(a -> a.trees().contains(root)).isPresent();
  }
}

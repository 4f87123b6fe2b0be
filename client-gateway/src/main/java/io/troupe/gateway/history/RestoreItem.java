package io.troupe.gateway.history;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.SnapshotInode;
import java.util.Optional;

/**
 * A path of the snapshot, and its counterpart in the live volume.
 *
 * @param live empty if the name does not exist, or if a dry run has not created it
 */
record RestoreItem(
    String path, SnapshotInode wanted, EntryLocation name, Optional<Attributes> live) {
  long inode() {
    return wanted.attributes().inode();
  }

  boolean isDirectory() {
    return wanted.attributes().isDirectory();
  }

  Optional<Attributes> liveDirectory() {
    return live.filter(Attributes::isDirectory);
  }

  RestoreItem with(Optional<Attributes> other) {
    return new RestoreItem(path, wanted, name, other);
  }

  /** Whether restoring it affects no other item. */
  boolean isIndependent() {
    return !isDirectory()
        && wanted.attributes().nlink() == 1
        && live.map(a -> !a.isDirectory() && a.nlink() == 1).orElse(true);
  }

  RestoreAction action(RestoreAction.Kind kind) {
    return new RestoreAction(kind, wanted.attributes().type(), path, Optional.empty());
  }
}

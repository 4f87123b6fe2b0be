package io.troupe.actors.access;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ReplicaLocationList;
import java.util.Optional;

/**
 * The data that a permission check needs about an inode.
 *
 * @param acl empty if the inode has only mode bits
 * @param parent the parent directory; 0 if it is unknown or there are several
 * @param target the inode that the looked-up name refers to; 0 if the name does not exist
 */
public record InodePermissions(
    Attributes attributes,
    byte[] acl,
    long parent,
    long target,
    Optional<ReplicaLocationList> xlocs) {

  /** Whether the file has one name, in a directory that its MRC has not recorded yet. */
  public boolean lacksParent() {
    return parent == 0 && attributes.nlink() == 1;
  }
}

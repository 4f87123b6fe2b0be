package io.troupe.actors.policy;

/** What a client asks to do with the inode of an {@link AccessRequest}. */
public enum AccessOperation {
  /** Look up a name in a directory, which reveals the attributes of that entry. */
  LOOKUP,
  /** Open or list a directory, which reveals the attributes of its entries. */
  LIST,
  /**
   * Read attributes, extended attributes, a symlink's target or a file's layout; open or lock a
   * file.
   */
  READ_ATTRIBUTES,
  /** Read a file's data. */
  READ,
  /** Write or truncate a file. */
  WRITE,
  /** Add a name to a directory: a new inode, a hard link, or the new name in a rename. */
  CREATE,
  /**
   * Remove a name from a directory. A rename removes its old name, and its new name if it may
   * replace an entry.
   */
  DELETE,
  /** Change the mode, owner, times, ACL or extended attributes, or add a hard link to the inode. */
  CHANGE_ATTRIBUTES;

  /** Whether the operation changes the volume. */
  public boolean modifies() {
    return this == WRITE || this == CREATE || this == DELETE || this == CHANGE_ATTRIBUTES;
  }
}

package io.troupe.actors.volume;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import java.util.List;
import java.util.Optional;

/**
 * An inode as a snapshot has it.
 *
 * @param layout the attributes at the snapshot, with the current location of the data
 * @param parent the directory that contains it; 0 if that is unknown or the file has several names
 * @param target the target of a symbolic link
 * @param xattrs all extended attributes, including ACLs, ordered by name
 */
public record SnapshotInode(
    AttributesAndLayout layout, long parent, Optional<byte[]> target, List<Xattr> xattrs) {
  /** One extended attribute. */
  public record Xattr(Name name, byte[] value) {}

  public SnapshotInode {
    xattrs = List.copyOf(xattrs);
  }

  public Attributes attributes() {
    return layout.attributes();
  }
}

package io.troupe.mrc.namespace;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributeRules;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.PendingCut;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * An inode as it is stored.
 *
 * @param parent the directory that has it. Of a file with several names the sum of theirs, so that
 *     the one which is left is known; 0 where that is not
 * @param pendingCut the size of a truncate that some OSDs may not have carried out
 * @param xlocs of a regular file
 * @param target of a symlink
 * @param newFileReplicas of a directory: on how many OSDs files are kept that are made in it, and
 *     in directories that are; 0: as the volume has it
 */
record InodeRecord(
    Attributes attributes,
    long parent,
    OptionalLong pendingCut,
    Optional<XLocSet> xlocs,
    Optional<byte[]> target,
    int newFileReplicas) {
  /** One that says nothing of new files. */
  InodeRecord(
      Attributes attributes,
      long parent,
      OptionalLong pendingCut,
      Optional<XLocSet> xlocs,
      Optional<byte[]> target) {
    this(attributes, parent, pendingCut, xlocs, target, 0);
  }

  InodeRecord with(Attributes a) {
    return new InodeRecord(a, parent, pendingCut, xlocs, target, newFileReplicas);
  }

  InodeRecord inDirectory(long newParent) {
    return new InodeRecord(attributes, newParent, pendingCut, xlocs, target, newFileReplicas);
  }

  /** One of its names has come, gone or moved; 0 stands for no directory. */
  InodeRecord renamed(long from, long to) {
    return parent == 0 ? this : inDirectory(parent - from + to);
  }

  /** The same where only the directory is known that has the name now. */
  InodeRecord movedTo(long to) {
    return parent == 0 ? this : inDirectory(isDirectory() || attributes.nlink() == 1 ? to : 0);
  }

  /** 0 where it is not known, or there are several. */
  long onlyDirectory() {
    return isDirectory() || attributes.nlink() <= 1 ? parent : 0;
  }

  InodeRecord toCut(OptionalLong sizeBytes) {
    return new InodeRecord(attributes, parent, sizeBytes, xlocs, target, newFileReplicas);
  }

  InodeRecord withNewFileReplicas(int replicas) {
    return new InodeRecord(attributes, parent, pendingCut, xlocs, target, replicas);
  }

  InodeRecord locatedAt(XLocSet now) {
    return new InodeRecord(attributes, parent, pendingCut, Optional.of(now), target);
  }

  /** Something about the inode itself has changed, perhaps its number of names. */
  InodeRecord linked(int change, FileTime now) {
    return with(AttributeRules.linked(attributes, change, now));
  }

  /** A directory whose entries have changed. */
  InodeRecord touched(int linkChange, FileTime now) {
    return with(AttributeRules.touched(attributes, linkChange, now));
  }

  /** How deep a directory lies: 0 for the root, 1 for those in it, 2 for all others. */
  int depth() {
    return attributes.inode() == FileId.ROOT_INODE ? 0 : parent == FileId.ROOT_INODE ? 1 : 2;
  }

  boolean isDirectory() {
    return attributes.isDirectory();
  }

  FileDescription describe() {
    return new FileDescription(
        attributes,
        xlocs,
        pendingCut.isPresent()
            ? Optional.of(new PendingCut(attributes.truncateEpoch(), pendingCut.getAsLong()))
            : Optional.empty(),
        newFileReplicas);
  }
}

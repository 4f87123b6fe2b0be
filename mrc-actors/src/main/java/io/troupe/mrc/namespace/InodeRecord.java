package io.troupe.mrc.namespace;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributeUpdateRules;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.PendingTruncate;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * An inode as it is stored.
 *
 * @param parent the parent directory, or 0 if unknown. With several hard links it is the sum of
 *     their directories, which yields the last remaining one
 * @param pendingTruncate the size of a truncate that some OSDs may not have applied
 * @param xlocs a regular file's data locations
 * @param target a symlink's target
 * @param newFileReplicas a directory's replica count for new files, which new subdirectories
 *     inherit; 0 for the volume's default
 * @param gaplessBytes see {@link AttributesAndLayout#gaplessBytes}
 */
record InodeRecord(
    Attributes attributes,
    long parent,
    OptionalLong pendingTruncate,
    Optional<ReplicaLocationList> xlocs,
    Optional<byte[]> target,
    int newFileReplicas,
    long gaplessBytes) {

  InodeRecord with(Attributes a) {
    return new InodeRecord(
        a, parent, pendingTruncate, xlocs, target, newFileReplicas, gaplessBytes);
  }

  InodeRecord inDirectory(long newParent) {
    return new InodeRecord(
        attributes, newParent, pendingTruncate, xlocs, target, newFileReplicas, gaplessBytes);
  }

  /** Updates the parent after a link was added, removed or moved; 0 stands for no directory. */
  InodeRecord renamed(long from, long to) {
    return parent == 0 ? this : inDirectory(parent - from + to);
  }

  /** Returns the parent, or 0 if it is unknown or there are several links. */
  long onlyDirectory() {
    return isDirectory() || attributes.nlink() <= 1 ? parent : 0;
  }

  InodeRecord withPendingTruncate(OptionalLong sizeBytes) {
    return new InodeRecord(
        attributes, parent, sizeBytes, xlocs, target, newFileReplicas, gaplessBytes);
  }

  InodeRecord withNewFileReplicas(int replicas) {
    return new InodeRecord(
        attributes, parent, pendingTruncate, xlocs, target, replicas, gaplessBytes);
  }

  InodeRecord withGaplessBytes(long bytes) {
    return new InodeRecord(
        attributes, parent, pendingTruncate, xlocs, target, newFileReplicas, bytes);
  }

  InodeRecord locatedAt(ReplicaLocationList now) {
    return new InodeRecord(
        attributes,
        parent,
        pendingTruncate,
        Optional.of(now),
        target,
        newFileReplicas,
        gaplessBytes);
  }

  /** Returns the inode with a new ctime and an adjusted link count. */
  InodeRecord linked(int change, FileTime now) {
    return with(AttributeUpdateRules.afterLinkChange(attributes, change, now));
  }

  /** Returns this directory after a change to its entries. */
  InodeRecord touched(int linkChange, FileTime now) {
    return with(AttributeUpdateRules.afterEntryChange(attributes, linkChange, now));
  }

  /** Returns a directory's depth: 0 for the root, 1 for its children, 2 for all others. */
  int depth() {
    return attributes.inode() == FileId.ROOT_INODE ? 0 : parent == FileId.ROOT_INODE ? 1 : 2;
  }

  boolean isDirectory() {
    return attributes.isDirectory();
  }

  /** Returns the size of a regular file, and otherwise 0. */
  long fileBytes() {
    return attributes.isRegular() ? attributes.sizeBytes() : 0;
  }

  AttributesAndLayout describe() {
    return new AttributesAndLayout(
            attributes,
            xlocs,
            pendingTruncate.isPresent()
                ? Optional.of(
                    new PendingTruncate(attributes.truncateEpoch(), pendingTruncate.getAsLong()))
                : Optional.empty(),
            newFileReplicas)
        .withGaplessBytes(gaplessBytes);
  }
}

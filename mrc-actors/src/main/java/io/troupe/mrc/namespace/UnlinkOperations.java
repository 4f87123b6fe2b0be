package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.replica.StoreSnapshotRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Implements unlink and rmdir. An inode is deleted with its last link, but a regular file that may
 * be open remains as an orphan until its last close. The trash, if it is on, keeps names and
 * inodes.
 */
public final class UnlinkOperations {
  private final PartitionMetadataWriter tables;
  private final TrashWriter trash;
  private final FileTime now;
  private final LongPredicate mayBeOpen;
  private final List<Long> unlinked;
  private final Set<Long> removed;
  private final List<PartitionMetadataReader.DeletedFile> discarded;

  /**
   * Creates the operations for one batch.
   *
   * @param mayBeOpen whether a file may be open
   */
  UnlinkOperations(
      PartitionMetadataWriter tables, TrashWriter trash, FileTime now, LongPredicate mayBeOpen) {
    this(tables, trash, now, mayBeOpen, new ArrayList<>(), new HashSet<>(), new ArrayList<>());
  }

  private UnlinkOperations(
      PartitionMetadataWriter tables,
      TrashWriter trash,
      FileTime now,
      LongPredicate mayBeOpen,
      List<Long> unlinked,
      Set<Long> removed,
      List<PartitionMetadataReader.DeletedFile> discarded) {
    this.tables = tables;
    this.trash = trash;
    this.now = now;
    this.mayBeOpen = mayBeOpen;
    this.unlinked = unlinked;
    this.removed = removed;
    this.discarded = discarded;
  }

  /** Returns an instance with another timestamp that shares this one's results. */
  UnlinkOperations at(FileTime moment) {
    return new UnlinkOperations(tables, trash, moment, mayBeOpen, unlinked, removed, discarded);
  }

  TrashOperations trash() {
    return new TrashOperations(tables, now, this, trash);
  }

  /** Regular files that lost their last name so far and may be open. */
  public List<Long> unlinked() {
    return List.copyOf(unlinked);
  }

  /** Returns the inodes that were discarded, or moved to the trash, so far. */
  public Set<Long> removed() {
    return Set.copyOf(removed);
  }

  /** Returns the files whose objects have been queued for deletion so far. */
  public List<PartitionMetadataReader.DeletedFile> discarded() {
    return List.copyOf(discarded);
  }

  public Result<Done> unlink(long parent, Name name) {
    Result<ResolvedEntry> found = find(parent, name, Errno.EISDIR);
    if (!(found instanceof Result.Ok<ResolvedEntry>(ResolvedEntry f))) {
      return NamespaceReader.failure(found);
    }
    if (f.inode().isDirectory()) {
      return Result.failed(Errno.EISDIR);
    }
    tables.remove(parent, f.entry());
    tables.put(f.directory().touched(0, now));
    removed(f.directory(), name, f.inode());
    return NamespaceReader.done();
  }

  public Result<Done> removeDirectory(long parent, Name name) {
    return removeDirectory(parent, name, ExpectedInode.ANY);
  }

  Result<Done> removeDirectory(long parent, Name name, ExpectedInode expected) {
    Errno dotsError = name.length() == 1 ? Errno.EINVAL : Errno.ENOTEMPTY;
    Result<ResolvedEntry> found = find(parent, name, dotsError);
    if (!(found instanceof Result.Ok<ResolvedEntry>(ResolvedEntry f))) {
      return NamespaceReader.failure(found);
    }
    long inode = f.inode().attributes().inode();
    if (!f.inode().isDirectory()) {
      return Result.failed(Errno.ENOTDIR);
    }
    boolean settled = tables.hasUnlockedEntry(inode);
    if (!settled && tables.hasTransactionLockWithin(inode)) {
      return NamespaceReader.lockedByTransaction("directory " + inode);
    }
    if (settled || !tables.isEmpty(inode)) {
      return Result.failed(Errno.ENOTEMPTY);
    }
    if (!expected.matches(f.inode().attributes())) {
      return Result.failed(Errno.EEXIST);
    }
    tables.remove(parent, f.entry());
    tables.put(f.directory().touched(-1, now));
    removed(f.directory(), name, f.inode());
    return NamespaceReader.done();
  }

  /**
   * Completes the removal or replacement of a name.
   *
   * @param directory as it was before
   */
  void removed(InodeRecord directory, Name name, InodeRecord r) {
    Attributes parent = directory.attributes();
    trash.addEntry(parent, name, r.attributes().inode());
    if (r.isDirectory()) {
      dropDirectory(r);
    } else {
      dropLink(r, parent.inode(), parent.trees());
    }
  }

  /** Removes an empty directory that has lost its name. */
  void dropDirectory(InodeRecord r) {
    trash.hold(r.attributes().inode(), 0);
    removeInode(r);
  }

  /** A directory entry with its parent and its inode. */
  record ResolvedEntry(InodeRecord directory, Dentry entry, InodeRecord inode) {}

  /**
   * Resolves the entry to remove or move.
   *
   * @param dotsError the error for "." and "..", which have no records
   */
  Result<ResolvedEntry> find(long parent, Name name, Errno dotsError) {
    Result<InodeRecord> directory = NamespaceReader.directory(tables, parent);
    if (!(directory instanceof Result.Ok<InodeRecord>(InodeRecord d))) {
      return NamespaceReader.failure(directory);
    }
    if (name.length() > Name.MAX_BYTES) {
      return Result.failed(Errno.ENAMETOOLONG);
    }
    if (name.isDots()) {
      return Result.failed(dotsError);
    }
    if (tables.hasTransactionLock(parent, name)) {
      return NamespaceReader.lockedByTransaction(name + " in directory " + parent);
    }
    Optional<Dentry> entry = tables.dentry(parent, name);
    if (entry.isEmpty()) {
      return Result.failed(Errno.ENOENT);
    }
    if (tables.hasTransactionLock(entry.get().inode())) {
      return NamespaceReader.lockedByTransaction("inode " + entry.get().inode());
    }
    return NamespaceReader.existing(tables, entry.get().inode())
        .map(r -> new ResolvedEntry(d, entry.get(), r));
  }

  /**
   * Removes a link of a non-directory, and the inode with its last link.
   *
   * @param directory the directory of the removed entry; 0 if unknown
   * @param trees the subtrees of that directory
   */
  void dropLink(InodeRecord r, long directory, List<Long> trees) {
    tables.linksChanged(r);
    InodeRecord decremented = r.linked(-1, now);
    long inode = r.attributes().inode();
    if (decremented.attributes().nlink() > 0) {
      InodeRecord left =
          directory == 0 ? decremented.inDirectory(0) : decremented.renamed(directory, 0);
      tables.put(tables.boundaryLinks().changed(left, trees, -1));
      return;
    }
    trash.hold(inode, directory);
    if (r.attributes().isRegular()) {
      int flags = tables.flags(inode);
      if (r.pendingTruncate().isPresent() || mayBeOpen.test(inode)) {
        // It is deleted at its last close. Until then the gate needs its last directory.
        tables.put(
            r.parent() == 0 && tables.recordsParents()
                ? decremented.inDirectory(directory)
                : decremented);
        tables.markOrphan(inode);
        unlinked.add(inode);
      } else {
        clearFlags(inode, flags);
        removeInode(decremented);
      }
    } else {
      removeInode(decremented);
    }
  }

  /** Deletes an inode, unless the trash holds it. It no longer counts as used. */
  void removeInode(InodeRecord r) {
    tables.removeInode(r);
    tables.put(tables.head().orElseThrow().plusUsage(-1, -r.fileBytes()));
    if (trash.holds(r.attributes().inode())) {
      tables.putRetained(r);
      removed.add(r.attributes().inode());
      trash.count(r, 1);
    } else {
      dispose(r);
    }
  }

  /** Queues the objects of a removed file for deletion, except those that snapshots need. */
  void dispose(InodeRecord r) {
    long inode = r.attributes().inode();
    Optional<StoreSnapshotRequest.RetainedFile> retention =
        tables.retainForSnapshots(r)
            ? Optional.of(
                new StoreSnapshotRequest.RetainedFile(
                    inode, r.attributes().truncateEpoch() + 1, tables.snapshots().set().newest()))
            : Optional.empty();
    r.xlocs().ifPresent(x -> discard(new PartitionMetadataReader.DeletedFile(inode, x, retention)));
  }

  public Result<Done> releaseOrphan(long inode) {
    Optional<InodeRecord> r = tables.inode(inode);
    if (tables.hasTransactionLock(inode)) {
      return NamespaceReader.lockedByTransaction("inode " + inode); // it may be about to get a name
    }
    if (r.isPresent() && tables.isOrphan(inode)) {
      tables.unmarkOrphan(inode);
      clearFlags(inode, tables.flags(inode));
      removeInode(r.get());
    }
    return NamespaceReader.done();
  }

  private void clearFlags(long inode, int flags) {
    if (flags != 0) {
      tables.setFlags(inode, 0);
    }
  }

  /** Deletes what is left of an inode that no snapshot has any more, unless it is in the trash. */
  void releaseRetained(long inode) {
    if (!trash.holds(inode)) {
      tables.retained(inode).flatMap(InodeRecord::xlocs).ifPresent(x -> discardData(inode, x));
      tables.removeRetained(inode);
    }
  }

  void discardData(long inode, ReplicaLocationList xlocs) {
    discard(new PartitionMetadataReader.DeletedFile(inode, xlocs, Optional.empty()));
  }

  private void discard(PartitionMetadataReader.DeletedFile file) {
    tables.addGarbage(file);
    discarded.add(file);
    removed.add(file.inode());
  }

  void markLocked(long inode, boolean locked) {
    if (tables.inode(inode).isPresent() && tables.isLocked(inode) != locked) {
      tables.setFlags(inode, tables.flags(inode) ^ FileInUseFlags.LOCKED);
    }
  }
}

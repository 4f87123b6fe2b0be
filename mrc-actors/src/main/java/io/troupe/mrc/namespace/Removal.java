package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.XLocSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;

/**
 * Implements unlink and rmdir. An inode is deleted with its last link, but a regular file that may
 * be open remains as an orphan until its last close.
 */
final class Removal {
  private final TreeChange tree;
  private final FileTime now;
  private final LongPredicate mayBeOpen;
  private final List<Long> unlinked;
  private final List<Tree.Garbage> discarded;

  /**
   * Creates the operations for one batch.
   *
   * @param mayBeOpen whether a file may be open, apart from the opens that its entity counts
   */
  Removal(TreeChange tree, FileTime now, LongPredicate mayBeOpen) {
    this(tree, now, mayBeOpen, new ArrayList<>(), new ArrayList<>());
  }

  private Removal(
      TreeChange tree,
      FileTime now,
      LongPredicate mayBeOpen,
      List<Long> unlinked,
      List<Tree.Garbage> discarded) {
    this.tree = tree;
    this.now = now;
    this.mayBeOpen = mayBeOpen;
    this.unlinked = unlinked;
    this.discarded = discarded;
  }

  /** Returns an instance with another timestamp that shares this one's results. */
  Removal at(FileTime moment) {
    return new Removal(tree, moment, mayBeOpen, unlinked, discarded);
  }

  /** Regular files that lost their last name so far and may be open. */
  List<Long> unlinked() {
    return List.copyOf(unlinked);
  }

  /** Returns the files whose objects have been queued for deletion so far. */
  List<Tree.Garbage> discarded() {
    return List.copyOf(discarded);
  }

  Result<Done> unlink(long parent, Name name) {
    Result<Found> found = find(parent, name, Errno.EISDIR);
    if (!(found instanceof Result.Ok<Found>(Found f))) {
      return Namespace.failure(found);
    }
    if (f.inode().isDirectory()) {
      return Result.failed(Errno.EISDIR);
    }
    tree.remove(parent, f.entry());
    tree.put(f.directory().touched(0, now));
    dropLink(f.inode(), parent, f.directory().attributes().trees());
    return Namespace.done();
  }

  Result<Done> removeDirectory(long parent, Name name) {
    Errno ofDots = name.length() == 1 ? Errno.EINVAL : Errno.ENOTEMPTY;
    Result<Found> found = find(parent, name, ofDots);
    if (!(found instanceof Result.Ok<Found>(Found f))) {
      return Namespace.failure(found);
    }
    long inode = f.inode().attributes().inode();
    if (!f.inode().isDirectory()) {
      return Result.failed(Errno.ENOTDIR);
    }
    boolean settled = tree.hasSettledName(inode);
    if (!settled && tree.isHeldOrWithin(inode)) {
      return Namespace.held("directory " + inode);
    }
    if (settled || !tree.isEmpty(inode)) {
      return Result.failed(Errno.ENOTEMPTY);
    }
    tree.remove(parent, f.entry());
    tree.put(f.directory().touched(-1, now));
    removeInode(f.inode());
    return Namespace.done();
  }

  /** A directory entry with its parent and its inode. */
  record Found(InodeRecord directory, Dentry entry, InodeRecord inode) {}

  /**
   * Resolves the entry to remove or move.
   *
   * @param ofDots the error for "." and "..", which have no records
   */
  Result<Found> find(long parent, Name name, Errno ofDots) {
    Result<InodeRecord> directory = Namespace.directory(tree, parent);
    if (!(directory instanceof Result.Ok<InodeRecord>(InodeRecord d))) {
      return Namespace.failure(directory);
    }
    if (name.length() > Name.MAX_BYTES) {
      return Result.failed(Errno.ENAMETOOLONG);
    }
    if (name.isDots()) {
      return Result.failed(ofDots);
    }
    if (tree.isHeld(parent, name)) {
      return Namespace.held(name + " in directory " + parent);
    }
    Optional<Dentry> entry = tree.dentry(parent, name);
    if (entry.isEmpty()) {
      return Result.failed(Errno.ENOENT);
    }
    if (tree.isHeld(entry.get().inode())) {
      return Namespace.held("inode " + entry.get().inode());
    }
    return Namespace.existing(tree, entry.get().inode()).map(r -> new Found(d, entry.get(), r));
  }

  /**
   * Removes a link of a non-directory, and the inode with its last link.
   *
   * @param directory the directory of the removed entry; 0 if unknown
   * @param trees the subtrees of that directory
   */
  void dropLink(InodeRecord r, long directory, List<Long> trees) {
    tree.namesChange(r);
    InodeRecord less = r.linked(-1, now);
    long inode = r.attributes().inode();
    if (less.attributes().nlink() > 0) {
      InodeRecord left = directory == 0 ? less.inDirectory(0) : less.renamed(directory, 0);
      tree.put(tree.boundaryLinks().changed(left, trees, -1));
    } else if (r.attributes().isRegular()) {
      int marks = tree.marks(inode);
      if (r.pendingCut().isPresent() || mayBeOpen.test(inode) || (marks & Marks.HANDED) != 0) {
        // The File entity decides when to delete it. Until then the gate needs its last directory.
        tree.put(r.parent() == 0 && tree.notesParents() ? less.inDirectory(directory) : less);
        tree.markOrphan(inode);
        unlinked.add(inode);
      } else {
        forgetMarks(inode, marks);
        discard(less);
      }
    } else {
      removeInode(less);
    }
  }

  void removeInode(InodeRecord r) {
    tree.removeInode(r.attributes().inode());
    long bytes = r.attributes().isRegular() ? r.attributes().sizeBytes() : 0;
    tree.put(tree.head().orElseThrow().counted(-1, -bytes));
  }

  Result<Done> releaseOrphan(long inode) {
    Optional<InodeRecord> r = tree.inode(inode);
    if (tree.isHeld(inode)) {
      return Namespace.held("inode " + inode); // it may be about to get a name
    }
    if (r.isPresent() && tree.isOrphan(inode)) {
      tree.unmarkOrphan(inode);
      forgetMarks(inode, tree.marks(inode));
      discard(r.get());
    }
    return Namespace.done();
  }

  private void forgetMarks(long inode, int marks) {
    if (marks != 0) {
      tree.mark(inode, 0);
    }
  }

  /** Deletes an unreachable regular file, and queues its objects for deletion. */
  private void discard(InodeRecord r) {
    long inode = r.attributes().inode();
    r.xlocs().ifPresent(x -> discardContent(inode, x));
    removeInode(r);
  }

  void discardContent(long inode, XLocSet xlocs) {
    tree.addGarbage(inode, xlocs);
    discarded.add(new Tree.Garbage(inode, xlocs));
  }

  /** Records that the File entity may count opens from now on. */
  void markHanded(long inode) {
    if (tree.inode(inode).isPresent() && !tree.isHanded(inode)) {
      tree.mark(inode, tree.marks(inode) | Marks.HANDED);
    }
  }

  void markLocked(long inode, boolean locked) {
    if (tree.inode(inode).isPresent() && tree.isLocked(inode) != locked) {
      tree.mark(inode, tree.marks(inode) ^ Marks.LOCKED);
    }
  }
}

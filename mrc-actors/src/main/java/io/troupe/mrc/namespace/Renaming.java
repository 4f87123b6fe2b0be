package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Implements rename(2) with the flags of renameat2(2). Fails with EXDEV if another partition is
 * involved.
 */
record Renaming(TreeChange tree, FileTime now, Removal removal) {
  Result<Done> rename(long parent, Name name, long newParent, Name newName, RenameMode mode) {
    Result<Removal.Found> source = removal.find(parent, name, Errno.EINVAL);
    if (!(source instanceof Result.Ok<Removal.Found>(Removal.Found from))) {
      return Namespace.failure(source);
    }
    if (!tree.isHere(newParent)) {
      return Result.failed(Errno.EXDEV, "directory " + newParent + " is in another partition");
    }
    Result<InodeRecord> target = Namespace.directory(tree, newParent);
    if (!(target instanceof Result.Ok<InodeRecord>(InodeRecord to))) {
      return Namespace.failure(target);
    }
    if (!from.directory().attributes().trees().equals(to.attributes().trees())) {
      return RenameRules.betweenTrees();
    }
    Optional<Errno> flaw = RenameRules.flawOfName(newName);
    if (flaw.isPresent()) {
      return Result.failed(flaw.get());
    }
    if (tree.isHeld(newParent, newName) || tree.isHeld(newParent)) {
      return Namespace.held(newName + " in directory " + newParent);
    }
    Optional<Dentry> there = tree.dentry(newParent, newName);
    // As in Linux's renameat2(2), the flags are checked before cycles.
    if (mode.wantsFreeName() && there.isPresent()) {
      return Result.failed(Errno.EEXIST);
    }
    if (mode == RenameMode.EXCHANGE && there.isEmpty()) {
      return Result.failed(Errno.ENOENT);
    }
    Optional<Errno> loop = flawOfMove(from.inode(), parent, newParent);
    if (loop.isPresent()) {
      return Result.failed(loop.get(), "directory " + newParent);
    }
    if (mode == RenameMode.EXCHANGE) {
      return exchange(parent, from, newParent, there.orElseThrow());
    }
    return there.isPresent()
        ? replace(parent, from, newParent, there.get(), mode)
        : move(parent, from, newParent, newName, mode);
  }

  private Optional<Errno> flawOfMove(InodeRecord moved, long parent, long newParent) {
    return moved.isDirectory() && parent != newParent
        ? new Ancestry(tree).flawOfMove(moved.attributes().inode(), parent, newParent)
        : Optional.empty();
  }

  private Result<Done> move(
      long parent, Removal.Found from, long newParent, Name newName, RenameMode mode) {
    if (!tree.enter(newParent, newName, from.inode().attributes().inode())) {
      return Result.failed(Errno.ENOSPC, "too many name hash collisions");
    }
    leave(parent, from, mode);
    arrive(parent, newParent, from.inode(), 0);
    return Namespace.done();
  }

  /** Removes the old entry. It is looked up again, since adding the new one may have moved it. */
  private void leave(long parent, Removal.Found from, RenameMode mode) {
    Dentry entry = tree.dentry(parent, from.entry().name()).orElseThrow();
    if (mode.leavesWhiteout()) {
      tree.redirect(parent, entry, makeWhiteout(from.directory()));
    } else {
      tree.remove(parent, entry);
    }
  }

  /** Creates a whiteout owned by root, the only user who may request one. */
  private long makeWhiteout(InodeRecord directory) {
    Head head = tree.head().orElseThrow();
    long inode = tree.inodeOf(head.nextSerial());
    tree.put(
        new InodeRecord(
            new Attributes(
                inode,
                FileType.CHARACTER_DEVICE.bits(),
                1,
                0,
                0,
                0,
                0,
                0,
                now,
                now,
                now,
                Optional.of(now),
                directory.attributes().trees()),
            tree.notesParents() ? directory.attributes().inode() : 0,
            OptionalLong.empty(),
            Optional.empty(),
            Optional.empty()));
    tree.put(head.serialTaken().counted(1, 0));
    return inode;
  }

  /**
   * Updates the moved inode and both directories.
   *
   * @param replacedDirectories 1 if an empty directory was replaced
   */
  private void arrive(long parent, long newParent, InodeRecord moved, int replacedDirectories) {
    boolean crosses = moved.isDirectory() && parent != newParent;
    InodeRecord m = moved.linked(0, now);
    tree.put(tree.moved(m, parent, newParent));
    if (parent == newParent) {
      tree.put(tree.inode(parent).orElseThrow().touched(-replacedDirectories, now));
    } else {
      tree.put(tree.inode(parent).orElseThrow().touched(crosses ? -1 : 0, now));
      tree.put(
          tree.inode(newParent)
              .orElseThrow()
              .touched((crosses ? 1 : 0) - replacedDirectories, now));
    }
  }

  private Result<Done> replace(
      long parent, Removal.Found from, long newParent, Dentry there, RenameMode mode) {
    InodeRecord moved = from.inode();
    Result<InodeRecord> found = other(there);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord old))) {
      return Namespace.failure(found);
    }
    if (there.inode() == moved.attributes().inode()) {
      // Two names of one inode: rename(2) does nothing and succeeds.
      return Namespace.done();
    }
    Optional<Errno> flaw = RenameRules.flawOfReplaced(moved.attributes(), old.attributes());
    if (flaw.isPresent()) {
      return Result.failed(flaw.get());
    }
    if (old.isDirectory() && tree.hasSettledName(there.inode())) {
      return Result.failed(Errno.ENOTEMPTY);
    }
    if (old.isDirectory() && tree.isHeldOrWithin(there.inode())) {
      return Namespace.held("directory " + there.inode());
    }
    if (old.isDirectory() && !tree.isEmpty(there.inode())) {
      return Result.failed(Errno.ENOTEMPTY);
    }
    tree.redirect(newParent, there, moved.attributes().inode());
    leave(parent, from, mode);
    if (old.isDirectory()) {
      removal.removeInode(old);
    } else {
      removal.dropLink(old, newParent, from.directory().attributes().trees());
    }
    arrive(parent, newParent, moved, old.isDirectory() ? 1 : 0);
    return Namespace.done();
  }

  private Result<InodeRecord> other(Dentry there) {
    return tree.isHeld(there.inode())
        ? Namespace.held("inode " + there.inode())
        : Namespace.existing(tree, there.inode());
  }

  private Result<Done> exchange(long parent, Removal.Found from, long newParent, Dentry there) {
    InodeRecord a = from.inode();
    Result<InodeRecord> found = other(there);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord b))) {
      return Namespace.failure(found);
    }
    Optional<Errno> loop = flawOfMove(b, newParent, parent);
    if (loop.isPresent()) {
      return Result.failed(loop.get(), "directory " + parent);
    }
    if (there.inode() == a.attributes().inode()) {
      return Namespace.done();
    }
    tree.redirect(parent, from.entry(), there.inode());
    tree.redirect(newParent, there, a.attributes().inode());
    boolean crosses = parent != newParent;
    InodeRecord a2 = a.linked(0, now);
    InodeRecord b2 = b.linked(0, now);
    tree.put(tree.moved(a2, parent, newParent));
    tree.put(tree.moved(b2, newParent, parent));
    int change = crosses ? (b.isDirectory() ? 1 : 0) - (a.isDirectory() ? 1 : 0) : 0;
    tree.put(tree.inode(parent).orElseThrow().touched(change, now));
    if (crosses) {
      tree.put(tree.inode(newParent).orElseThrow().touched(-change, now));
    }
    return Namespace.done();
  }
}

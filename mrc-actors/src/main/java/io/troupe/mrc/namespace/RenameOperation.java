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
public record RenameOperation(
    PartitionMetadataWriter tables, FileTime now, UnlinkOperations unlinkOperations) {
  public Result<Done> rename(
      long parent, Name name, long newParent, Name newName, RenameMode mode) {
    Result<UnlinkOperations.ResolvedEntry> source =
        unlinkOperations.find(parent, name, Errno.EINVAL);
    if (!(source
        instanceof
        Result.Ok<UnlinkOperations.ResolvedEntry>(UnlinkOperations.ResolvedEntry from))) {
      return NamespaceReader.failure(source);
    }
    if (!tables.isLocal(newParent)) {
      return Result.failed(
          Errno.EXDEV, "target directory " + newParent + " is in another metadata partition");
    }
    Result<InodeRecord> target = NamespaceReader.directory(tables, newParent);
    if (!(target instanceof Result.Ok<InodeRecord>(InodeRecord to))) {
      return NamespaceReader.failure(target);
    }
    if (!from.directory().attributes().trees().equals(to.attributes().trees())) {
      return RenameChecks.crossSubtreeError();
    }
    Optional<Errno> error = RenameChecks.checkName(newName);
    if (error.isPresent()) {
      return Result.failed(error.get());
    }
    if (tables.hasTransactionLock(newParent, newName) || tables.hasTransactionLock(newParent)) {
      return NamespaceReader.lockedByTransaction(newName + " in directory " + newParent);
    }
    Optional<Dentry> targetEntry = tables.dentry(newParent, newName);
    // As in Linux's renameat2(2), the flags are checked before cycles.
    if (mode.wantsFreeName() && targetEntry.isPresent()) {
      return Result.failed(Errno.EEXIST);
    }
    if (mode == RenameMode.EXCHANGE && targetEntry.isEmpty()) {
      return Result.failed(Errno.ENOENT);
    }
    Optional<Errno> loop = checkCycle(from.inode(), parent, newParent);
    if (loop.isPresent()) {
      return Result.failed(
          loop.get(), "the directory cycle check refused a move into inode " + newParent);
    }
    if (mode == RenameMode.EXCHANGE) {
      return exchange(parent, from, newParent, targetEntry.orElseThrow());
    }
    return targetEntry.isPresent()
        ? replace(parent, from, newParent, targetEntry.get(), mode)
        : move(parent, from, newParent, newName, mode);
  }

  private Optional<Errno> checkCycle(InodeRecord moved, long parent, long newParent) {
    return moved.isDirectory() && parent != newParent
        ? new DirectoryCycleCheck(tables).checkMove(moved.attributes().inode(), parent, newParent)
        : Optional.empty();
  }

  private Result<Done> move(
      long parent,
      UnlinkOperations.ResolvedEntry from,
      long newParent,
      Name newName,
      RenameMode mode) {
    if (!tables.addEntry(newParent, newName, from.inode().attributes().inode())) {
      return Result.failed(Errno.ENOSPC, "too many name hash collisions");
    }
    removeSourceEntry(parent, from, mode);
    updateInodes(parent, newParent, from.inode(), 0);
    return NamespaceReader.done();
  }

  /** Removes the old entry. It is looked up again, since adding the new one may have moved it. */
  private void removeSourceEntry(
      long parent, UnlinkOperations.ResolvedEntry from, RenameMode mode) {
    Dentry entry = tables.dentry(parent, from.entry().name()).orElseThrow();
    if (mode.leavesWhiteout()) {
      tables.retargetEntry(parent, entry, makeWhiteout(from.directory()));
    } else {
      tables.remove(parent, entry);
    }
  }

  /** Creates a whiteout owned by root, the only user who may request one. */
  private long makeWhiteout(InodeRecord directory) {
    MetadataPartitionHeader head = tables.head().orElseThrow();
    long inode = tables.inodeOf(head.nextSerial());
    tables.put(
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
            tables.recordsParents() ? directory.attributes().inode() : 0,
            OptionalLong.empty(),
            Optional.empty(),
            Optional.empty(),
            0,
            0));
    tables.put(head.serialTaken().plusUsage(1, 0));
    return inode;
  }

  /**
   * Updates the moved inode and both directories.
   *
   * @param replacedDirectories 1 if an empty directory was replaced
   */
  private void updateInodes(
      long parent, long newParent, InodeRecord moved, int replacedDirectories) {
    boolean crosses = moved.isDirectory() && parent != newParent;
    InodeRecord m = moved.linked(0, now);
    tables.put(tables.moved(m, parent, newParent));
    if (parent == newParent) {
      tables.put(tables.inode(parent).orElseThrow().touched(-replacedDirectories, now));
    } else {
      tables.put(tables.inode(parent).orElseThrow().touched(crosses ? -1 : 0, now));
      tables.put(
          tables
              .inode(newParent)
              .orElseThrow()
              .touched((crosses ? 1 : 0) - replacedDirectories, now));
    }
  }

  private Result<Done> replace(
      long parent,
      UnlinkOperations.ResolvedEntry from,
      long newParent,
      Dentry targetEntry,
      RenameMode mode) {
    InodeRecord moved = from.inode();
    Result<InodeRecord> found = targetInode(targetEntry);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord old))) {
      return NamespaceReader.failure(found);
    }
    if (targetEntry.inode() == moved.attributes().inode()) {
      // Two names of one inode: rename(2) does nothing and succeeds.
      return NamespaceReader.done();
    }
    Optional<Errno> error = RenameChecks.checkReplacement(moved.attributes(), old.attributes());
    if (error.isPresent()) {
      return Result.failed(error.get());
    }
    if (old.isDirectory() && tables.hasUnlockedEntry(targetEntry.inode())) {
      return Result.failed(Errno.ENOTEMPTY);
    }
    if (old.isDirectory() && tables.hasTransactionLockWithin(targetEntry.inode())) {
      return NamespaceReader.lockedByTransaction("directory " + targetEntry.inode());
    }
    if (old.isDirectory() && !tables.isEmpty(targetEntry.inode())) {
      return Result.failed(Errno.ENOTEMPTY);
    }
    tables.retargetEntry(newParent, targetEntry, moved.attributes().inode());
    removeSourceEntry(parent, from, mode);
    unlinkOperations.removed(tables.inode(newParent).orElseThrow(), targetEntry.name(), old);
    updateInodes(parent, newParent, moved, old.isDirectory() ? 1 : 0);
    return NamespaceReader.done();
  }

  private Result<InodeRecord> targetInode(Dentry targetEntry) {
    return tables.hasTransactionLock(targetEntry.inode())
        ? NamespaceReader.lockedByTransaction("inode " + targetEntry.inode())
        : NamespaceReader.existing(tables, targetEntry.inode());
  }

  private Result<Done> exchange(
      long parent, UnlinkOperations.ResolvedEntry from, long newParent, Dentry targetEntry) {
    InodeRecord a = from.inode();
    Result<InodeRecord> found = targetInode(targetEntry);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord b))) {
      return NamespaceReader.failure(found);
    }
    Optional<Errno> loop = checkCycle(b, newParent, parent);
    if (loop.isPresent()) {
      return Result.failed(
          loop.get(), "the directory cycle check refused a move into inode " + parent);
    }
    if (targetEntry.inode() == a.attributes().inode()) {
      return NamespaceReader.done();
    }
    tables.retargetEntry(parent, from.entry(), targetEntry.inode());
    tables.retargetEntry(newParent, targetEntry, a.attributes().inode());
    boolean crosses = parent != newParent;
    InodeRecord a2 = a.linked(0, now);
    InodeRecord b2 = b.linked(0, now);
    tables.put(tables.moved(a2, parent, newParent));
    tables.put(tables.moved(b2, newParent, parent));
    int change = crosses ? (b.isDirectory() ? 1 : 0) - (a.isDirectory() ? 1 : 0) : 0;
    tables.put(tables.inode(parent).orElseThrow().touched(change, now));
    if (crosses) {
      tables.put(tables.inode(newParent).orElseThrow().touched(-change, now));
    }
    return NamespaceReader.done();
  }
}

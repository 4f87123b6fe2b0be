package io.troupe.mrc.namespace;

import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.volume.AttributeUpdateRules;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import io.troupe.mrc.placement.LostAndFoundNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Implements create, mknod, mkdir, symlink and link.
 *
 * @param reserved the number of the new inode, if a mount has chosen it
 */
public record InodeCreateOperations(
    PartitionMetadataWriter tree,
    FileTime now,
    FilePlacement placement,
    DirectoryPlacement directories,
    OptionalLong reserved,
    QuotaCharger charge) {
  InodeCreateOperations(
      PartitionMetadataWriter tree,
      FileTime now,
      FilePlacement placement,
      DirectoryPlacement directories) {
    this(
        tree,
        now,
        placement,
        directories,
        OptionalLong.empty(),
        (scope, wanted) -> tree.accounts().checkQuota(scope.accounts(), wanted));
  }

  InodeCreateOperations with(DirectoryPlacement others) {
    return new InodeCreateOperations(tree, now, placement, others);
  }

  public Result<CreateFileReply> createFile(
      long parent, Name name, int mode, Caller caller, boolean exclusive) {
    Result<InodeRecord> directory = NamespaceReader.directory(tree, parent);
    if (!(directory instanceof Result.Ok<InodeRecord>)) {
      return NamespaceReader.failure(directory);
    }
    Optional<Dentry> existingEntry =
        name.length() <= Name.MAX_BYTES ? tree.dentry(parent, name) : Optional.empty();
    if (name.isDots() && !exclusive) {
      return Result.failed(Errno.EISDIR);
    }
    if (tree.hasTransactionLock(parent, name)) {
      return NamespaceReader.lockedByTransaction(name + " in directory " + parent);
    }
    if (existingEntry.isPresent() && !exclusive) {
      Result<InodeRecord> found = NamespaceReader.existing(tree, existingEntry.get().inode());
      if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
        return NamespaceReader.failure(found);
      }
      if (r.isDirectory()) {
        return Result.failed(Errno.EISDIR);
      }
      return Result.ok(new CreateFileReply(r.describe(), false));
    }
    return make(
            parent,
            name,
            FileType.REGULAR.bits() | (mode & FileType.PERMISSION_MASK),
            0,
            caller,
            Optional.empty())
        .map(r -> new CreateFileReply(r.describe(), true));
  }

  Result<Attributes> makeNode(long parent, Name name, int mode, int rdev, Caller caller) {
    FileType type;
    try {
      type = FileType.ofMode(mode);
    } catch (IllegalArgumentException e) {
      return Result.failed(Errno.EINVAL, "no file type in mode " + mode);
    }
    if (type == FileType.DIRECTORY || type == FileType.SYMLINK) {
      return Result.failed(Errno.EINVAL, "mknod cannot create a " + type);
    }
    if (name.equals(Name.NONE)) {
      // an unnamed file must be open, and mknod does not open it
      return Result.failed(Errno.EINVAL);
    }
    int known = mode & (FileType.MASK | FileType.PERMISSION_MASK);
    return make(parent, name, known, rdev, caller, Optional.empty()).map(InodeRecord::attributes);
  }

  /** Fails with EXDEV if the directory is placed in another partition. */
  public Result<Attributes> makeDirectory(long parent, Name name, int mode, Caller caller) {
    return make(
            parent,
            name,
            FileType.DIRECTORY.bits() | (mode & FileType.PERMISSION_MASK),
            0,
            caller,
            Optional.empty())
        .map(InodeRecord::attributes);
  }

  Result<Attributes> makeSymlink(long parent, Name name, byte[] target, Caller caller) {
    if (target.length == 0) {
      return Result.failed(Errno.ENOENT);
    }
    if (target.length > AttributeUpdateRules.MAX_TARGET_BYTES) {
      return Result.failed(Errno.ENAMETOOLONG);
    }
    return make(parent, name, FileType.SYMLINK.bits() | 0777, 0, caller, Optional.of(target))
        .map(InodeRecord::attributes);
  }

  private Result<InodeRecord> make(
      long parent, Name name, int mode, int rdev, Caller caller, Optional<byte[]> target) {

    FileType type = FileType.ofMode(mode);
    boolean isNamed = type != FileType.REGULAR || !name.equals(Name.NONE);
    Result<InodeRecord> free = isNamed ? checkNewName(parent, name) : writableDirectory(parent);
    if (!(free instanceof Result.Ok<InodeRecord>(InodeRecord directory))) {
      return free;
    }
    boolean isDirectory = type == FileType.DIRECTORY;
    Optional<byte[]> inherited =
        type == FileType.SYMLINK ? Optional.empty() : tree.xattr(parent, Acl.DEFAULT);
    // A directory created in another partition could not inherit the default ACL.
    if (isDirectory
        && (inherited.isEmpty() || LostAndFoundNames.partitionOf(name).isPresent())
        && directories.place(directory.depth(), parent, name) != tree.partition.number()) {
      return Result.failed(
          Errno.EXDEV,
          "new directory " + name + " belongs in another metadata partition than inode " + parent);
    }
    int gid = AttributeUpdateRules.groupOfNew(directory.attributes(), caller);
    Optional<Result.Failed<Done>> quotaError =
        charge.tryCharge(
            new InodeQuotaOwnership(caller.uid(), gid, directory.attributes().trees()),
            Amount.ONE_FILE);
    if (quotaError.isPresent()) {
      return quotaError.get().as();
    }
    MetadataPartitionHeader head = tree.head().orElseThrow();
    long inode = reserved.orElse(tree.inodeOf(head.nextSerial()));
    Optional<ReplicaLocationList> xlocs = Optional.empty();
    if (type == FileType.REGULAR) {
      switch (placement.place(inode, directory.newFileReplicas())) {
        case Result.Failed<ReplicaLocationList> f -> {
          return f.as();
        }
        case Result.Ok<ReplicaLocationList>(ReplicaLocationList x) -> xlocs = Optional.of(x);
      }
    }
    Optional<Acl.AclAndMode> acl =
        inherited.flatMap(Acl::decode).map(a -> a.inherit(mode | caller.masked()));
    int ownMode = acl.map(Acl.AclAndMode::mode).orElse(mode);
    Attributes attributes =
        AttributeUpdateRules.ofNewInode(
            directory.attributes(),
            inode,
            ownMode,
            rdev,
            caller,
            target.map(t -> t.length).orElse(0),
            now);
    InodeRecord newInode =
        new InodeRecord(
            isNamed ? attributes : attributes.withLinks(0),
            isDirectory || tree.recordsParents() ? parent : 0,
            OptionalLong.empty(),
            xlocs,
            target,
            isDirectory ? directory.newFileReplicas() : 0,
            0);
    if (!isNamed) {
      tree.markUnnamed(inode);
    } else if (tree.addEntry(parent, name, inode)) {
      tree.put(directory.touched(isDirectory ? 1 : 0, now));
    } else {
      return Result.failed(Errno.ENOSPC, "too many name hash collisions in directory " + parent);
    }
    tree.put(newInode);
    acl.flatMap(Acl.AclAndMode::acl).ifPresent(a -> tree.putXattr(inode, Acl.ACCESS, a.encode()));
    if (isDirectory) {
      inherited.ifPresent(a -> tree.putXattr(inode, Acl.DEFAULT, a));
    }
    tree.put((reserved.isPresent() ? head : head.serialTaken()).plusUsage(1, 0));
    return Result.ok(newInode);
  }

  /** Reserves numbers and OSDs for inodes that a holder creates locally. */
  Result<ReservedInodeRange> reserve(int count) {
    Optional<MetadataPartitionHeader> head = tree.head().filter(h -> !h.removing());
    if (head.isEmpty()) {
      return Result.failed(Errno.ENOENT, "the volume is being removed");
    }
    long first = tree.inodeOf(head.get().nextSerial());
    List<ReplicaLocationList> places = new ArrayList<>(count);
    while (places.size() < count) {
      Result<ReplicaLocationList> place = placement.place(first + places.size(), 0);
      if (place instanceof Result.Failed<ReplicaLocationList> f) {
        return f.as();
      }
      places.add(place.orThrow());
    }
    tree.put(head.get().skipSerials(count, head.get().mayLoseCommits()));
    return Result.ok(new ReservedInodeRange(first, places, now));
  }

  /** Returns the directory if inodes can be created in it. */
  private Result<InodeRecord> writableDirectory(long parent) {
    Result<InodeRecord> directory = NamespaceReader.directory(tree, parent);
    return directory instanceof Result.Ok<InodeRecord> && !tree.isLive()
        ? Result.failed(Errno.ENOENT, "the volume is being removed")
        : directory;
  }

  /** Returns the directory if the name is valid and unused in it. */
  Result<InodeRecord> checkNewName(long parent, Name name) {
    Result<InodeRecord> directory = NamespaceReader.directory(tree, parent);
    if (directory instanceof Result.Ok<InodeRecord>) {
      if (name.length() > Name.MAX_BYTES) {
        return Result.failed(Errno.ENAMETOOLONG);
      }
      if (name.length() == 0) {
        return Result.failed(Errno.ENOENT);
      }
      if (name.isDots()) {
        return Result.failed(Errno.EEXIST);
      }
      if (!name.isValidEntry()) {
        return Result.failed(Errno.EINVAL);
      }
      if (tree.hasTransactionLock(parent, name) || tree.hasTransactionLock(parent)) {
        return NamespaceReader.lockedByTransaction(name + " in directory " + parent);
      }
      if (tree.dentry(parent, name).isPresent()) {
        return Result.failed(Errno.EEXIST);
      }
      if (!tree.isLive()) {
        return Result.failed(Errno.ENOENT, "the volume is being removed");
      }
    }
    return directory;
  }

  /** Returns the error if the inode cannot get another hard link. */
  static Optional<Errno> checkLinkable(
      PartitionMetadataReader partitionTableReader, InodeRecord r) {
    if (r.isDirectory()) {
      return Optional.of(Errno.EPERM);
    }
    if (r.attributes().nlink() == 0 && !partitionTableReader.isUnnamed(r.attributes().inode())) {
      return Optional.of(Errno.ENOENT);
    }
    return r.attributes().nlink() >= AttributeUpdateRules.MAX_LINKS
        ? Optional.of(Errno.EMLINK)
        : Optional.empty();
  }

  /**
   * Adds a link, which may be the inode's first.
   *
   * @param directory the directory of the new entry; 0 if unknown
   * @param trees the subtrees of that directory
   */
  static InodeRecord addLink(
      PartitionMetadataWriter tree, InodeRecord r, long directory, List<Long> trees, FileTime now) {
    tree.linksChanged(r);
    if (r.attributes().nlink() == 0) {
      tree.unmarkOrphan(r.attributes().inode());
    }
    boolean isFirst = r.attributes().nlink() == 0 && (r.parent() != 0 || tree.recordsParents());
    InodeRecord named =
        directory == 0 || isFirst ? r.inDirectory(directory) : r.renamed(0, directory);
    InodeRecord linked = tree.boundaryLinks().changed(named.linked(1, now), trees, 1);
    tree.put(linked);
    return linked;
  }

  /** Fails with EXDEV if the local checks pass and the inode is in another partition. */
  public Result<Attributes> link(long inode, long newParent, Name newName) {
    if (!tree.isLocal(inode)
        && checkNewName(newParent, newName) instanceof Result.Failed<InodeRecord> f) {
      return f.as();
    }
    Result<InodeRecord> source = linkable(inode);
    if (!(source instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return NamespaceReader.failure(source);
    }
    Result<InodeRecord> free = checkNewName(newParent, newName);
    if (!(free instanceof Result.Ok<InodeRecord>(InodeRecord directory))) {
      return NamespaceReader.failure(free);
    }
    if (!tree.boundaryLinks().mayLink(r.attributes(), directory.attributes().trees())) {
      return RenameChecks.crossSubtreeError();
    }
    if (!tree.addEntry(newParent, newName, inode)) {
      return Result.failed(Errno.ENOSPC, "too many name hash collisions");
    }
    InodeRecord linked = addLink(tree, r, newParent, directory.attributes().trees(), now);
    tree.put(directory.touched(0, now));
    return Result.ok(linked.attributes());
  }

  private Result<InodeRecord> linkable(long inode) {
    Result<InodeRecord> source = NamespaceReader.existing(tree, inode);
    if (!(source instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return source;
    }
    if (tree.hasTransactionLock(inode)) {
      return NamespaceReader.lockedByTransaction("inode " + inode);
    }
    return checkLinkable(tree, r).<Result<InodeRecord>>map(Result::failed).orElse(source);
  }

  /** Like {@link #link}, but takes the name from its file. EXDEV if either file is remote. */
  Result<Attributes> linkReplacing(
      long inode, long parent, Name name, ExpectedInode expected, UnlinkOperations unlinks) {
    Result<UnlinkOperations.ResolvedEntry> found = unlinks.find(parent, name, Errno.EEXIST);
    if (found instanceof Result.Failed<UnlinkOperations.ResolvedEntry> f) {
      return f.errno() == Errno.ENOENT && !expected.mustExist()
          ? link(inode, parent, name)
          : f.as();
    }
    UnlinkOperations.ResolvedEntry old = found.orThrow();
    Optional<Errno> error = expected.checkReplacement(old.inode().attributes());
    if (error.isPresent()) {
      return Result.failed(error.get());
    }
    if (old.entry().inode() == inode) {
      return Result.ok(old.inode().attributes());
    }
    Result<InodeRecord> source = linkable(inode);
    if (!(source instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return NamespaceReader.failure(source);
    }
    List<Long> trees = old.directory().attributes().trees();
    if (!tree.boundaryLinks().mayLink(r.attributes(), trees)) {
      return RenameChecks.crossSubtreeError();
    }
    tree.retargetEntry(parent, old.entry(), inode);
    InodeRecord linked = addLink(tree, r, parent, trees, now);
    unlinks.removed(old.directory(), name, old.inode());
    tree.put(old.directory().touched(0, now));
    return Result.ok(linked.attributes());
  }
}

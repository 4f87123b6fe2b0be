package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.DentryPrecondition;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.LostAndFoundNames;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.IntPredicate;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Provides the directories {@code lost+found/UID}, which receive the files of buffered changes that
 * conflict. Such a directory belongs to that user, who alone can enter it. Quotas count these
 * directories and their files, but never make the MRC discard them.
 *
 * <p>A client can provoke a conflict, which must not give it a directory where it may create none.
 * There its files go to {@code lost+found/quarantine/UID}, which only root can reach.
 *
 * @param isRestricted whether the client has a restricted key
 */
record LostAndFound(
    PartitionMetadataWriter tables,
    UncommittedRecordOverlay overlay,
    FileTime now,
    WriteBackClientContext client,
    boolean isRestricted) {
  private static final int SHARED_MODE = 0755;
  private static final int PRIVATE_MODE = 0700;

  /**
   * The number of files by which a restricted key can exceed a quota by provoking conflicts: about
   * ten full write-back queues.
   */
  static final long MAX_RESTRICTED_OVERDRAFT = 10_000;

  private LostAndFoundRecords index() {
    return new LostAndFoundRecords(tables.partition, overlay);
  }

  /**
   * Returns the directory's highest ancestor within the same partition and subtrees, since a file
   * can leave neither in one commit. It prefers those in which the client may create entries. Empty
   * if the directory does not exist.
   */
  Optional<Long> topAbove(long directory, LongPredicate mayCreateIn) {
    Optional<Long> top = Optional.empty();
    Optional<Long> writable = Optional.empty();
    Optional<InodeRecord> start = tables.inode(directory).filter(InodeRecord::isDirectory);
    for (Optional<InodeRecord> up = start; up.isPresent(); up = peerAbove(up.get())) {
      top = Optional.of(up.get().attributes().inode());
      if (mayCreateIn.test(top.get())) {
        writable = top;
      }
    }
    return writable.isPresent() ? writable : top;
  }

  private Optional<InodeRecord> peerAbove(InodeRecord directory) {
    return directory.attributes().inode() == FileId.ROOT_INODE
        ? Optional.empty()
        : tables
            .inode(directory.parent())
            .filter(p -> p.attributes().trees().equals(directory.attributes().trees()));
  }

  /**
   * Returns a user's directory, and creates what is missing. EBUSY if the caller has to try again
   * later.
   *
   * @param top the directory that contains {@code lost+found}, in any partition
   */
  Result<Long> directoryOf(Caller user, long top, LongPredicate mayCreateIn) {
    Result<Attributes> shared = tables.isLocal(top) ? sharedIn(top) : sharedInOtherPartition(top);
    if (shared instanceof Result.Ok<Attributes>(Attributes a)
        && !mayCreateIn.test(tables.isLocal(top) ? top : a.inode())) {
      shared = privateIn(a, LostAndFoundNames.QUARANTINE, Caller.ROOT);
    }
    if (!(shared instanceof Result.Ok<Attributes>(Attributes parent))) {
      return NamespaceReader.failure(shared);
    }
    Result<Attributes> own = privateIn(parent, Name.of(Integer.toUnsignedString(user.uid())), user);
    if (!(own instanceof Result.Ok<Attributes>(Attributes directory))) {
      return NamespaceReader.failure(own);
    }
    long inode = directory.inode();
    if (!index().contains(inode)) {
      forgetRemovedDirectories();
      overlay.put(MetadataTableId.QUOTA, index().key(inode), LostAndFoundRecords.value());
    }
    return Result.ok(inode);
  }

  private Result<Attributes> privateIn(Attributes parent, Name name, Caller owner) {
    return findOrMake(
        parent,
        name,
        PRIVATE_MODE,
        owner,
        a -> a.uid() == owner.uid() && (a.mode() & 0777) == PRIVATE_MODE);
  }

  private void forgetRemovedDirectories() {
    PartitionMetadataReader reader = withoutFootprint();
    index().directories().stream()
        .filter(directory -> reader.inode(directory).isEmpty())
        .forEach(directory -> overlay.delete(MetadataTableId.QUOTA, index().key(directory)));
  }

  /** It belongs to the owner of its parent, who can thus remove it once it is empty. */
  private Result<Attributes> sharedIn(long top) {
    Result<InodeRecord> found = NamespaceReader.directory(tables, top);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return NamespaceReader.failure(found);
    }
    Attributes parent = r.attributes();
    return findOrMake(
        parent,
        LostAndFoundNames.LOCAL,
        SHARED_MODE,
        new Caller(parent.uid(), parent.gid()),
        a -> LostAndFoundNames.isUsable(a, parent));
  }

  private Result<Attributes> sharedInOtherPartition(long top) {
    Result<Long> known = client.lostAndFoundBelow(top);
    if (!(known instanceof Result.Ok<Long>(Long directory))) {
      return NamespaceReader.failure(known);
    }
    return tables
        .inode(directory)
        .map(r -> Result.ok(r.attributes()))
        .orElseGet(() -> Result.failed(Errno.EBUSY, "lost+found is being created"));
  }

  /** Skips the names of entries that somebody else has made, and may be able to read. */
  private Result<Attributes> findOrMake(
      Attributes parent, Name wanted, int mode, Caller owner, Predicate<Attributes> isSuitable) {
    for (int taken = 0; ; taken++) {
      Name name = LostAndFoundNames.alternative(wanted, taken);
      Optional<Dentry> entry = tables.dentry(parent.inode(), name);
      if (entry.isEmpty()) {
        return make(parent.inode(), name, mode, owner);
      }
      Optional<Attributes> existing =
          tables
              .inode(entry.get().inode())
              .map(InodeRecord::attributes)
              .filter(Attributes::isDirectory)
              .filter(a -> a.trees().equals(parent.trees()) && isSuitable.test(a));
      if (existing.isPresent()) {
        return Result.ok(existing.get());
      }
    }
  }

  /** Creates a directory with exactly that mode, whatever the default ACL of its parent. */
  private Result<Attributes> make(long parent, Name name, int mode, Caller owner) {
    return new InodeCreateOperations(
            tables,
            now,
            (inode, replicas) -> Result.failed(Errno.EINVAL),
            DirectoryPlacement.WITH_PARENT,
            OptionalLong.empty(),
            charger())
        .makeDirectory(parent, name, mode, owner)
        .map(
            made -> {
              tables.xattrs(made.inode()).forEach(acl -> tables.removeXattr(made.inode(), acl));
              Attributes plain = made.withMode(FileType.DIRECTORY.bits() | mode);
              tables.put(tables.inode(made.inode()).orElseThrow().with(plain));
              return plain;
            });
  }

  /** Charges a new inode even beyond the limits. EBUSY if a restricted key is far beyond one. */
  QuotaCharger charger() {
    return (scope, wanted) -> {
      if (!tables.accounts().isEnabled()) {
        return Optional.empty();
      }
      if (isRestricted
          && tables.accounts().overdrawnFiles(scope.accounts()) >= MAX_RESTRICTED_OVERDRAFT) {
        return Optional.of(new Result.Failed<>(Errno.EBUSY, "a quota of files is far exceeded"));
      }
      tables.accounts().overdraw(scope.accounts(), wanted);
      return Optional.empty();
    };
  }

  /** Returns a free name in a user's directory. */
  Name entryName(long directory, long inode, Name intended) {
    Name wanted = LostAndFoundNames.ofEntry(inode, intended);
    return IntStream.iterate(0, taken -> taken + 1)
        .mapToObj(taken -> LostAndFoundNames.alternative(wanted, taken))
        .filter(name -> tables.dentry(directory, name).isEmpty())
        .findFirst()
        .orElseThrow();
  }

  /**
   * Redirects a removal or rename of a name that was set aside to the entry in lost+found. A
   * temporary file thus does not stay there.
   */
  BufferedMetadataChange.Mutation follow(BufferedMetadataChange.Mutation change) {
    return switch (change) {
      case BufferedMetadataChange.Unlink c ->
          entryOf(c.inode(), c.name())
              .map(
                  e ->
                      new BufferedMetadataChange.Unlink(
                          c.at(), e.directory(), e.name(), c.inode(), c.uid()))
              .orElse(c);
      case BufferedMetadataChange.RemoveDirectory c ->
          entryOf(c.inode(), c.name())
              .map(
                  e ->
                      new BufferedMetadataChange.RemoveDirectory(
                          c.at(), e.directory(), e.name(), c.inode(), c.uid()))
              .orElse(c);
      case BufferedMetadataChange.Rename c ->
          entryOf(c.inode(), c.name())
              .map(
                  e ->
                      new BufferedMetadataChange.Rename(
                          c.at(),
                          e.directory(),
                          e.name(),
                          c.inode(),
                          c.newParent(),
                          c.newName(),
                          c.replaced(),
                          c.uid()))
              .orElse(c);
      default -> change;
    };
  }

  private Optional<DentryPrecondition> entryOf(long inode, Name intended) {
    Name name = LostAndFoundNames.ofEntry(inode, intended);
    return withoutFootprint()
        .inode(inode)
        .map(InodeRecord::onlyDirectory)
        .filter(index()::contains)
        .filter(
            directory -> tables.dentry(directory, name).filter(d -> d.inode() == inode).isPresent())
        .map(directory -> new DentryPrecondition(directory, name, inode));
  }

  /** Reading through this recalls no delegations. */
  PartitionMetadataReader withoutFootprint() {
    return new PartitionMetadataReader(tables.partition, overlay);
  }

  /**
   * Returns the user's directory that contains the inode at any depth, if these users own it and
   * all directories between the two.
   */
  Optional<Attributes> directoryAbove(long inode, IntPredicate users) {
    PartitionMetadataReader reader = withoutFootprint();
    long at = inode;
    while (at != 0 && at != FileId.ROOT_INODE) {
      Optional<InodeRecord> found = reader.inode(at);
      Optional<Attributes> own =
          found.map(InodeRecord::attributes).filter(a -> users.test(a.uid()));
      if (index().contains(at) || (at != inode && own.isEmpty())) {
        return own;
      }
      at = found.map(InodeRecord::onlyDirectory).orElse(0L);
    }
    return Optional.empty();
  }
}

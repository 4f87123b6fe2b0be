package io.troupe.fuse.ops;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets a caller enter {@code DIR/.snapshots/NAME} only if the caller could reach {@code DIR} when
 * the snapshot was taken. The kernel checks the directories above {@code DIR} as they are now, but
 * {@code DIR} may since have moved out of a private directory.
 *
 * <p>Lets a caller pass through {@code DIR/.snapshots} only if the caller can reach {@code DIR}
 * now. A directory of a snapshot has several paths, and the kernel moves it, with the processes in
 * it, to the one that anybody has used last. So ".." can lead to the {@code .snapshots} of a
 * directory whose path the kernel has never checked for that process.
 *
 * <p>Thread-safe.
 */
final class SnapshotParentCheck {
  private static final Name PARENT = Name.of("..");

  /** The cache is emptied at this size. An ACL takes at most 4 KiB in encoded form. */
  private static final int MAX_CACHED = 4_096;

  /** Snapshots reuse inode numbers, but not within a generation. */
  private record Child(long inode, long generation) {}

  private record Parent(Attributes attributes, Acl permissions) {
    /** A group can also take a right away, so unknown groups do not count as no groups. */
    boolean isSearchableBy(CallerCredentials caller) {
      int search = PermissionBits.SEARCH;
      return permissions.permitsWithAnyGroups(search, caller.uid(), caller.gid(), attributes)
          || caller
              .groups()
              .filter(all -> permissions.permits(search, caller.uid(), all::contains, attributes))
              .isPresent();
    }
  }

  private final InodeFileSystem fs;

  /** Every path through {@code .snapshots} needs the check, and a snapshot never changes. */
  private final Map<Child, Parent> parents = new ConcurrentHashMap<>();

  SnapshotParentCheck(InodeFileSystem fs) {
    this.fs = fs;
  }

  /** Passes on the result of a lookup in {@code .snapshots}, or fails with EACCES. */
  CompletionStage<Result<Attributes>> checkRecorded(CallerCredentials caller, Attributes found) {
    return caller.isRoot() || !SnapshotInodeNumbers.isInSnapshot(found.inode())
        ? AsyncResultCombinators.ok(found)
        : checkAbove(caller, found.inode(), found);
  }

  /**
   * Passes on the attributes of a {@code .snapshots}, or fails with EACCES. The kernel asks for
   * them in the caller's name before it resolves any name there, including "..".
   */
  CompletionStage<Result<Attributes>> checkLive(CallerCredentials caller, Attributes found) {
    return caller.isRoot()
        ? AsyncResultCombinators.ok(found)
        : checkAbove(caller, SnapshotInodeNumbers.inVolume(found.inode()), found);
  }

  private CompletionStage<Result<Attributes>> checkAbove(
      CallerCredentials caller, long directory, Attributes found) {
    long at = directory;
    while (!isRoot(at)) {
      Parent cached = parents.get(new Child(at, fs.generation(at)));
      if (cached == null) {
        return AsyncResultCombinators.then(
            fetchParent(at),
            parent ->
                parent.isSearchableBy(caller)
                    ? checkAbove(caller, parent.attributes().inode(), found)
                    : denied());
      }
      if (!cached.isSearchableBy(caller)) {
        return denied();
      }
      at = cached.attributes().inode();
    }
    return AsyncResultCombinators.ok(found);
  }

  private boolean isRoot(long directory) {
    long inode = SnapshotInodeNumbers.inVolume(directory);
    return inode == fs.root() || inode == FileId.ROOT_INODE;
  }

  private static CompletionStage<Result<Attributes>> denied() {
    return AsyncResultCombinators.denied(
        "no search (x) permission on a parent directory, now or in the snapshot");
  }

  private CompletionStage<Result<Parent>> fetchParent(long directory) {
    Child child = new Child(directory, fs.generation(directory));
    return AsyncResultCombinators.then(
        fs.lookup(directory, PARENT),
        attributes ->
            AsyncResultCombinators.map(
                accessAcl(attributes.inode()),
                acl -> {
                  Parent parent =
                      new Parent(attributes, acl.orElseGet(() -> Acl.ofMode(attributes.mode())));
                  if (SnapshotInodeNumbers.isInSnapshot(directory)) {
                    if (parents.size() >= MAX_CACHED) {
                      parents.clear();
                    }
                    parents.put(child, parent);
                  }
                  return parent;
                }));
  }

  private CompletionStage<Result<Optional<Acl>>> accessAcl(long inode) {
    return AsyncResultCombinators.recover(
        AsyncResultCombinators.map(fs.getXattr(inode, Acl.ACCESS), Acl::decode),
        Errno.ENODATA,
        none -> AsyncResultCombinators.ok(Optional.empty()));
  }
}

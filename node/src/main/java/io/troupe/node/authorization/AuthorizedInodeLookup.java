package io.troupe.node.authorization;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.permission.NamespaceChangeAuthorizer;
import io.troupe.actors.permission.PosixPermissions;
import io.troupe.actors.permission.UserIdentity;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashPage;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.VolumeCommand;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Looks up inodes for an untrusted client. Inode numbers are easy to guess, so it returns only
 * those that the client could reach by a path.
 *
 * @param requiresParents whether all MRCs backfill the parents of old files
 * @param snapshot the snapshot whose inodes it finds; 0 for live inodes
 */
record AuthorizedInodeLookup(
    CertificateSubject client,
    VolumeId volume,
    ProtectionSource source,
    SearchPermissionCache searchPermissions,
    boolean requiresParents,
    int snapshot)
    implements NamespaceChangeAuthorizer.InodeLookup {
  /**
   * The depth that PATH_MAX allows. A longer chain is an apparent cycle caused by concurrent
   * renames.
   */
  private static final int MAX_DEPTH = 2_048;

  /** See {@link VolumeCommand.GetProtection}. */
  interface ProtectionSource {
    CompletionStage<Result<InodePermissions>> of(FileId file, Name name);

    /** Returns the source of the permissions that a snapshot has recorded. */
    default ProtectionSource at(int snapshot) {
      return (file, name) -> AsyncResultCombinators.denied("snapshots are not accessible");
    }

    /** Sends a request about the trash to the partition of an inode. */
    default <T> CompletionStage<Result<T>> askTrash(
        FileId file, Function<ActorRef<Result<T>>, TrashRequest> request) {
      return AsyncResultCombinators.denied("the trash is not accessible");
    }
  }

  /** Returns a lookup that applies the permissions and subtrees of a snapshot. */
  AuthorizedInodeLookup at(int number) {
    return new AuthorizedInodeLookup(
        client, volume, source.at(number), searchPermissions, requiresParents, number);
  }

  /** The lookup resolves no names, because a directory in the trash has none. */
  @Override
  public AuthorizedInodeLookup withTrash() {
    return new AuthorizedInodeLookup(
        client,
        volume,
        (file, _) -> source.askTrash(file, r -> new TrashRequest.GetProtection(file.inode(), r)),
        searchPermissions,
        requiresParents,
        snapshot);
  }

  @Override
  public CompletionStage<Result<TrashEntry>> findTrashEntry(long directory, long removedMicros) {
    return AsyncResultCombinators.then(
        source.<TrashPage>askTrash(
            new FileId(volume, directory),
            r -> new TrashRequest.ListEntries(directory, removedMicros + 1, 1, r)),
        page ->
            page.entries().stream()
                .filter(e -> e.removedMicros() == removedMicros)
                .findAny()
                .map(AsyncResultCombinators::ok)
                .orElseGet(() -> AsyncResultCombinators.failed(Errno.ENOENT)));
  }

  ClientKeyPermissions grant() {
    return client.grant().orElseThrow();
  }

  @Override
  public CompletionStage<Result<InodePermissions>> findUnchecked(long inode) {
    return source.of(new FileId(volume, inode), Name.NONE);
  }

  /** Fails with EACCES outside the client's subtree. */
  CompletionStage<Result<InodePermissions>> findInSubtree(long inode, Name name) {
    return AsyncResultCombinators.then(
        source.of(new FileId(volume, inode), name),
        found ->
            grant().root() == FileId.ROOT_INODE
                    || found.attributes().trees().contains(grant().root())
                ? AsyncResultCombinators.ok(found)
                : AsyncResultCombinators.denied(
                    "inode "
                        + inode
                        + " is outside the directory that this client's key may access: "
                        + grant().place().orElseThrow().label()));
  }

  /**
   * Fails with EACCES outside the client's subtree, and below a directory that it may not search.
   */
  @Override
  public CompletionStage<Result<InodePermissions>> find(
      UserIdentity identity, long inode, Name name) {
    return AsyncResultCombinators.then(
        findInSubtree(inode, name), found -> checkPath(identity, found));
  }

  /** The owner needs no path: data written before the path was closed would be lost otherwise. */
  @Override
  public CompletionStage<Result<InodePermissions>> findForSizeReport(
      UserIdentity identity, long inode) {
    return AsyncResultCombinators.then(
        findInSubtree(inode, Name.NONE),
        found ->
            found.attributes().isRegular() && identity.owns(found.attributes())
                ? AsyncResultCombinators.ok(found)
                : checkPath(identity, found));
  }

  private CompletionStage<Result<InodePermissions>> checkPath(
      UserIdentity identity, InodePermissions found) {
    // The caller may have inherited its working directory from another user of the same key.
    UserIdentity walker =
        identity.isNobody() ? identity : UserIdentity.of(grant(), OptionalInt.empty());
    return walker.isRoot()
        ? AsyncResultCombinators.ok(found)
        : checkAncestors(walker, found, 0).thenApply(checked -> checked.map(since -> found));
  }

  /** Checks search permission on all ancestors, and returns the time of the oldest check used. */
  private CompletionStage<Result<Long>> checkAncestors(
      UserIdentity identity, InodePermissions child, int depth) {
    if (snapshot != 0 && child.lacksParent()) {
      return AsyncResultCombinators.denied(
          "cannot check access: the snapshot does not record the parent directory of inode "
              + child.attributes().inode());
    }
    if (requiresParents && child.lacksParent()) {
      return AsyncResultCombinators.failed(
          Errno.EAGAIN,
          "cannot check access yet: the parent directory of inode "
              + child.attributes().inode()
              + " is still being recorded after the upgrade; try again later");
    }
    if (requiresParents
        && child.parent() == 0
        && child.attributes().nlink() == 0
        && !identity.users().test(child.attributes().uid())) {
      return AsyncResultCombinators.denied(
          "cannot check access: the parent directory of the deleted inode "
              + child.attributes().inode()
              + " is unknown");
    }
    long now = searchPermissions.now();
    if (child.attributes().inode() == grant().root()
        || child.attributes().inode() == FileId.ROOT_INODE
        || child.parent() == 0) {
      return AsyncResultCombinators.ok(now);
    }
    SearchPermissionCache.Key key =
        new SearchPermissionCache.Key(
            client.id(), identity.name(), new FileId(volume, child.parent()), snapshot);
    OptionalLong verifiedAt = searchPermissions.verifiedAt(key);
    if (verifiedAt.isPresent()) {
      return AsyncResultCombinators.ok(verifiedAt.getAsLong());
    }
    return findUnchecked(child.parent())
        .thenCompose(
            found -> {
              if (depth == MAX_DEPTH || found instanceof Result.Failed<InodePermissions>) {
                return onMissingParent(child, found, now);
              }
              if (!PosixPermissions.may(identity, found.orThrow(), PermissionBits.SEARCH)) {
                return AsyncResultCombinators.denied(
                    "no search (x) permission on directory inode " + child.parent());
              }
              return checkAncestors(identity, found.orThrow(), depth + 1)
                  .thenApply(
                      since ->
                          since.map(
                              at -> {
                                searchPermissions.add(key, at);
                                return at;
                              }));
            });
  }

  /**
   * Handles a failed parent lookup. Access to a file is allowed if its parent is gone, as can
   * happen to an open unlinked file. All other cases, such as a directory that has just been moved,
   * give EAGAIN.
   */
  private static CompletionStage<Result<Long>> onMissingParent(
      InodePermissions child, Result<InodePermissions> parent, long now) {
    boolean isGone =
        parent instanceof Result.Failed<InodePermissions> f && f.errno() == Errno.ENOENT;
    return isGone && !child.attributes().isDirectory()
        ? AsyncResultCombinators.ok(now)
        : AsyncResultCombinators.failed(
            Errno.EAGAIN,
            "cannot check access to inode "
                + child.attributes().inode()
                + ": the lookup of its parent directory failed; try again");
  }
}

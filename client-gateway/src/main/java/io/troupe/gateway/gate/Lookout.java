package io.troupe.gateway.gate;

import io.troupe.actors.access.ChangeAuthorizer;
import io.troupe.actors.access.Grant;
import io.troupe.actors.access.Identity;
import io.troupe.actors.access.Permissions;
import io.troupe.actors.access.Protection;
import io.troupe.actors.access.Rights;
import io.troupe.actors.access.Steps;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.volume.VolumeCommand;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * Looks up inodes for an untrusted client. Inode numbers are easy to guess, so it returns only
 * those that the client could reach by a path.
 *
 * @param requiresParents whether all MRCs backfill the parents of old files
 */
record Lookout(Bearer guest, VolumeId volume, Facts facts, OpenWays ways, boolean requiresParents)
    implements ChangeAuthorizer.Inodes {
  /**
   * The depth that PATH_MAX allows. A longer chain is an apparent cycle caused by concurrent
   * renames.
   */
  private static final int DEEPEST = 2_048;

  /** See {@link VolumeCommand.GetProtection}. */
  interface Facts {
    CompletionStage<Result<Protection>> of(FileId file, Name name);
  }

  Grant grant() {
    return guest.grant().orElseThrow();
  }

  @Override
  public CompletionStage<Result<Protection>> any(long inode) {
    return facts.of(new FileId(volume, inode), Name.NONE);
  }

  /** Fails with EACCES outside the client's subtree. */
  CompletionStage<Result<Protection>> within(long inode, Name name) {
    return Steps.then(
        facts.of(new FileId(volume, inode), name),
        found ->
            grant().root() == FileId.ROOT_INODE
                    || found.attributes().trees().contains(grant().root())
                ? Steps.ok(found)
                : Steps.denied(
                    "inode "
                        + inode
                        + " lies outside of "
                        + grant().place().orElseThrow().label()));
  }

  /**
   * Fails with EACCES outside the client's subtree, and below a directory that it may not search.
   */
  @Override
  public CompletionStage<Result<Protection>> find(Identity who, long inode, Name name) {
    return Steps.then(
        within(inode, name),
        found -> {
          // The caller may have inherited its working directory from another user of the same key.
          Identity walker = who.isNobody() ? who : Identity.of(grant(), OptionalInt.empty());
          return walker.isRoot()
              ? Steps.ok(found)
              : above(walker, found, 0).thenApply(way -> way.map(since -> found));
        });
  }

  /** Checks search permission on all ancestors, and returns the time of the oldest check used. */
  private CompletionStage<Result<Long>> above(Identity who, Protection below, int depth) {
    if (requiresParents && below.lacksParent()) {
      return Steps.failed(
          Errno.EAGAIN,
          "the directory of inode "
              + below.attributes().inode()
              + " is still being recorded after the upgrade; try again later");
    }
    if (requiresParents
        && below.parent() == 0
        && below.attributes().nlink() == 0
        && !who.users().test(below.attributes().uid())) {
      return Steps.denied(
          "the directory of the deleted inode " + below.attributes().inode() + " is unknown");
    }
    long now = ways.now();
    if (below.attributes().inode() == grant().root()
        || below.attributes().inode() == FileId.ROOT_INODE
        || below.parent() == 0) {
      return Steps.ok(now);
    }
    OpenWays.Way way = new OpenWays.Way(guest.id(), who.name(), new FileId(volume, below.parent()));
    OptionalLong known = ways.since(way);
    if (known.isPresent()) {
      return Steps.ok(known.getAsLong());
    }
    return any(below.parent())
        .thenCompose(
            found -> {
              if (depth == DEEPEST || found instanceof Result.Failed<Protection>) {
                return lost(below, found, now);
              }
              if (!Permissions.may(who, found.orThrow(), Rights.SEARCH)) {
                return Steps.denied("directory " + below.parent() + " may not be searched");
              }
              return above(who, found.orThrow(), depth + 1)
                  .thenApply(
                      since ->
                          since.map(
                              at -> {
                                ways.add(way, at);
                                return at;
                              }));
            });
  }

  /**
   * Handles a failed parent lookup. Access to a file is allowed if its parent is gone, as can
   * happen to an open unlinked file. All other cases, such as a directory that has just been moved,
   * give EAGAIN.
   */
  private static CompletionStage<Result<Long>> lost(
      Protection below, Result<Protection> parent, long now) {
    boolean isGone = parent instanceof Result.Failed<Protection> f && f.errno() == Errno.ENOENT;
    return isGone && !below.attributes().isDirectory()
        ? Steps.ok(now)
        : Steps.failed(
            Errno.EAGAIN, "the path to inode " + below.attributes().inode() + " is not known now");
  }
}

package io.troupe.mrc.namespace;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.access.WriteBackAuthorizationContext;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.permission.NamespaceChangeAuthorizer;
import io.troupe.actors.permission.PosixPermissions;
import io.troupe.actors.permission.UserIdentity;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.VolumeCommand;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Authorizes the deferred changes of a restricted key against the records as the preceding changes
 * of the batch have left them. It relies on the gate for the paths to existing inodes, and on the
 * client for nothing.
 */
final class WriteBackBatchAuthorizer implements NamespaceChangeAuthorizer.InodeLookup {
  private static final byte[] NO_ACL = {};

  private final PartitionMetadataReader partitionTableReader;
  private final ClientKeyPermissions grant;
  private final boolean seesAll;
  private final UserIdentity anyUser;
  private final Set<Long> reachable;
  private final LostAndFound lostAndFound;

  /** The directory in lost+found that receives the batch's conflict, whoever owns it. */
  private OptionalLong setAsideIn = OptionalLong.empty();

  private boolean needsPathCheck;

  WriteBackBatchAuthorizer(
      PartitionMetadataReader partitionTableReader,
      LostAndFound lostAndFound,
      WriteBackAuthorizationContext restriction) {
    this.lostAndFound = lostAndFound;
    this.partitionTableReader = partitionTableReader;
    this.grant = ClientKeyPermissions.parse(restriction.grant());
    this.seesAll = grant.seesAll();
    this.anyUser = UserIdentity.of(grant, OptionalInt.empty());
    this.reachable = new HashSet<>(restriction.reachable());
  }

  ClientKeyPermissions grant() {
    return grant;
  }

  /** Tracks the paths that an applied change has added. */
  void applied(BufferedMetadataChange.Mutation change) {
    switch (change) {
      case BufferedMetadataChange.Make c when hasPathTo(c.parent()) -> reachable.add(c.inode());
      case BufferedMetadataChange.Link c -> needsPathCheck |= !hasPathTo(c.inode());
      case BufferedMetadataChange.Rename c ->
          needsPathCheck |= !hasPathTo(c.parent()) && hasPathTo(c.newParent());
      default -> {}
    }
  }

  /** Whether inodes have left lost+found, so that the gate's list of paths is out of date. */
  boolean needsPathCheck() {
    return needsPathCheck;
  }

  private boolean hasPathTo(long inode) {
    return seesAll || reachable.contains(inode);
  }

  /** Whether the directory's own permissions let a user of the key add entries. */
  boolean mayCreateIn(long directory) {
    return permits(directory, PermissionBits.WRITE | PermissionBits.SEARCH);
  }

  private boolean permits(long inode, int rights) {
    PartitionMetadataReader reader = lostAndFound.withoutFootprint();
    return grant.writes()
        && reader
            .inode(inode)
            .filter(r -> isInSubtree(r.attributes()))
            .map(r -> NamespaceReader.protection(reader, r, Name.NONE))
            .filter(found -> PosixPermissions.may(anyUser, found, rights))
            .isPresent();
  }

  /** Permits adding an entry to a directory in lost+found. The batch ends after that. */
  void openForSetAside(long directory) {
    setAsideIn = OptionalLong.of(directory);
  }

  /** What was set aside for the key's users stays reachable, so that it gets its size. */
  boolean mayReach(long inode) {
    return hasPathTo(inode)
        || lostAndFound
            .directoryAbove(inode, anyUser.users())
            .filter(this::isInSubtree)
            .isPresent();
  }

  private boolean isInSubtree(Attributes a) {
    return grant.root() == FileId.ROOT_INODE || a.trees().contains(grant.root());
  }

  /** Returns the change with the cluster's user numbers, and without forbidden mode bits. */
  Result<VolumeCommand.Change> authorize(OptionalInt uid, VolumeCommand.Change change) {
    if (change instanceof VolumeCommand.ReportSize c
        && !mayReach(c.inode())
        && mayReportSizeWithoutPath(c.inode())) {
      return Result.ok(change);
    }
    // The gate checks no path to a file with several links, so one of them must be reachable.
    if (change instanceof VolumeCommand.Link c
        && !hasPathTo(c.inode())
        && !hasPathTo(c.newParent())) {
      return Result.failed(Errno.EACCES, noAccessTo(c.inode()));
    }
    return new NamespaceChangeAuthorizer(grant, uid, this)
        .authorize(change)
        .toCompletableFuture()
        .join()
        .map(NamespaceChangeAuthorizer.AuthorizedChange::change);
  }

  /**
   * A file gets its size even if the path to it has been closed since the write, because its data
   * would be lost otherwise. For another user's file, the claim proves that the path was open.
   */
  private boolean mayReportSizeWithoutPath(long inode) {
    return permits(inode, PermissionBits.WRITE)
        && (lostAndFound.client().hasClaim(inode)
            || anyUser.owns(
                lostAndFound.withoutFootprint().inode(inode).orElseThrow().attributes()));
  }

  boolean mayWrite(long inode) {
    return new NamespaceChangeAuthorizer(grant, OptionalInt.empty(), this)
            .authorizeWrite(inode)
            .toCompletableFuture()
            .join()
        instanceof Result.Ok<InodePermissions>;
  }

  @Override
  public CompletionStage<Result<InodePermissions>> find(
      UserIdentity identity, long inode, Name name) {
    if (setAsideIn.equals(OptionalLong.of(inode))) {
      return AsyncResultCombinators.map(
          findUnchecked(inode),
          p ->
              new InodePermissions(
                  p.attributes().withMode(p.attributes().mode() | 0777),
                  NO_ACL,
                  p.parent(),
                  0,
                  Optional.empty()));
    }
    return mayReach(inode)
        ? protection(Optional.of(identity), inode, name)
        : AsyncResultCombinators.denied(noAccessTo(inode));
  }

  private static String noAccessTo(long inode) {
    return "the client's key does not grant access to inode " + inode;
  }

  @Override
  public CompletionStage<Result<InodePermissions>> findUnchecked(long inode) {
    return protection(Optional.empty(), inode, Name.NONE);
  }

  /** No rule looks at the ACL for an owner, which saves a read for most changes. */
  private CompletionStage<Result<InodePermissions>> protection(
      Optional<UserIdentity> identity, long inode, Name name) {
    return CompletableFuture.completedFuture(
        NamespaceReader.existing(partitionTableReader, inode)
            .map(
                r ->
                    identity.filter(w -> w.owns(r.attributes())).isPresent()
                            && name.equals(Name.NONE)
                        ? new InodePermissions(
                            r.attributes(), NO_ACL, r.onlyDirectory(), 0, r.xlocs())
                        : NamespaceReader.protection(partitionTableReader, r, name)));
  }
}

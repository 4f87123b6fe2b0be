package io.troupe.gateway.delegation;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.permission.NamespaceChangeAuthorizer;
import io.troupe.actors.permission.UserIdTranslator;
import io.troupe.actors.permission.UserIdentity;
import io.troupe.actors.volume.AttributeUpdateRules;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.VolumeCommand;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Predicts whether the MRC will authorize a buffered change under a key that maps users, with the
 * MRC's own rules. The mount knows neither ACLs nor unmapped owners, so it assumes the worst. It
 * sends changes that might be denied synchronously, so that the gate can fail the call itself.
 */
record WriteBackPermissionPredictor(
    DelegatedMetadataCache cache, ClientKeyPermissions grant, UserIdTranslator numbers)
    implements NamespaceChangeAuthorizer.InodeLookup {
  /** Stands for a user or group whose number in the cluster is not known. No key maps it. */
  static final int UNKNOWN = -1;

  /** With an ACL these bits are its mask, not the rights of the group. */
  private static final int GROUP_BITS = 070;

  /** Empty for a key that may act as any user. */
  static Optional<WriteBackPermissionPredictor> of(
      DelegatedMetadataCache cache, Optional<ClientKeyPermissions> grant) {
    return grant.flatMap(
        g ->
            UserIdTranslator.of(g)
                .map(numbers -> new WriteBackPermissionPredictor(cache, g, numbers)));
  }

  /** The owner that this mount will see for what a caller creates. */
  Caller visibleOwner(Caller caller) {
    return numbers.ownerToClient(numbers.toCluster(caller));
  }

  /** The owner in the cluster of what a caller creates in a directory. */
  Caller ownerOfNew(Attributes directory, Caller caller) {
    Caller in = numbers.toCluster(caller);
    return new Caller(in.uid(), AttributeUpdateRules.groupOfNew(inCluster(directory), in));
  }

  /** Returns the attributes with the cluster's numbers of owner and group, or {@link #UNKNOWN}. */
  Attributes inCluster(Attributes clientView) {
    Optional<DelegatedMetadataTable.Inode> held = cache.cachedInode(clientView.inode());
    Caller owner =
        held.flatMap(inode -> inode.creator)
            .filter(
                creator ->
                    numbers
                        .ownerToClient(creator)
                        .equals(new Caller(clientView.uid(), clientView.gid())))
            .orElseGet(
                () ->
                    new Caller(
                        toClusterId(
                            numbers.uids(),
                            clientView.uid(),
                            held.filter(inode -> inode.hasOnlyInheritedXattrs).isPresent()),
                        toClusterId(numbers.gids(), clientView.gid(), false)));
    return clientView.withOwner(owner.uid(), owner.gid());
  }

  /**
   * Maps a visible id to the cluster's.
   *
   * @param isOwn whether this mount created the inode, so that the id "nobody" hides no unmapped
   *     user
   */
  private static int toClusterId(UidGidMap map, int clientView, boolean isOwn) {
    if (clientView == UidGidMap.NOBODY) {
      return isOwn && map.toCluster(clientView) == UidGidMap.NOBODY ? UidGidMap.NOBODY : UNKNOWN;
    }
    if (clientView == 0 && map.find(0).isEmpty()) {
      return 0;
    }
    return map.isOfOne(clientView) ? map.toCluster(clientView) : UNKNOWN;
  }

  /** Whether the MRC will apply the change as the mount shows it. */
  boolean allow(BufferedMetadataChange change, ActorRef<?> unanswered) {
    return switch (change) {
      case BufferedMetadataChange.Mutation c -> {
        VolumeCommand.Change requested = c.asChange(unanswered);
        yield new NamespaceChangeAuthorizer(grant, c.uid(), this)
                    .authorize(requested)
                    .toCompletableFuture()
                    .join()
                instanceof
                Result.Ok<NamespaceChangeAuthorizer.AuthorizedChange>(
                    NamespaceChangeAuthorizer.AuthorizedChange authorizedChange)
            && hasSameVisibleEffect(requested, authorizedChange.change());
      }
      case BufferedMetadataChange.Vouch c ->
          new NamespaceChangeAuthorizer(grant, OptionalInt.empty(), this)
                  .authorizeWrite(c.writer().inode())
                  .toCompletableFuture()
                  .join()
              instanceof Result.Ok<InodePermissions>;
      case BufferedMetadataChange.ReturnVoucher c -> true;
    };
  }

  /** Authorization may clear set-group-id, and a new owner may be shown by another number. */
  private boolean hasSameVisibleEffect(
      VolumeCommand.Change requested, VolumeCommand.Change passed) {
    if (requested instanceof VolumeCommand.MakeNode a
        && passed instanceof VolumeCommand.MakeNode p) {
      return a.mode() == p.mode();
    }
    if (requested instanceof VolumeCommand.SetAttributes a
        && passed instanceof VolumeCommand.SetAttributes p) {
      int uid = p.change().uid().orElse(0);
      int gid = p.change().gid().orElse(0);
      Caller clientView = numbers.ownerToClient(new Caller(uid, gid));
      return a.change().mode().equals(p.change().mode())
          && uid != UNKNOWN
          && gid != UNKNOWN
          && a.change().uid().orElse(clientView.uid()) == clientView.uid()
          && a.change().gid().orElse(clientView.gid()) == clientView.gid();
    }
    return true;
  }

  /** The gate checks the path of an unmapped user separately, which the mount cannot predict. */
  @Override
  public CompletionStage<Result<InodePermissions>> find(
      UserIdentity userIdentity, long inode, Name name) {
    return AsyncResultCombinators.then(
        protection(inode, Math.max(0, cache.target(inode, name))),
        found ->
            AsyncResultCombinators.okIf(
                !userIdentity.isNobody() || userIdentity.owns(found.attributes()),
                found,
                Errno.EACCES));
  }

  @Override
  public CompletionStage<Result<InodePermissions>> findUnchecked(long inode) {
    return protection(inode, 0);
  }

  private CompletionStage<Result<InodePermissions>> protection(long inode, long target) {
    return cache
        .attributes(inode)
        .map(a -> inCluster(a).withMode(a.mode() & ~GROUP_BITS))
        .map(
            a ->
                AsyncResultCombinators.ok(
                    new InodePermissions(a, new byte[0], 0, target, Optional.empty())))
        .orElseGet(() -> AsyncResultCombinators.denied(""));
  }
}

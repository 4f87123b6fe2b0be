package io.troupe.node.authorization;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.WriteBackAuthorizationContext;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.permission.NamespaceChangeAuthorizer;
import io.troupe.actors.permission.UserIdentity;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.VolumeCommand;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Authorizes the metadata write-back requests of a restricted key. The gate checks paths, which may
 * cross several partitions. The MRC authorizes each change as it applies it, by the {@link
 * WriteBackAuthorizationContext} that is attached here.
 */
record MetadataWriteBackAuthorizer(AuthorizedInodeLookup inodeLookup) {
  private ClientKeyPermissions grant() {
    return inodeLookup.grant();
  }

  private UserIdentity anyUserOfKey() {
    return UserIdentity.of(grant(), OptionalInt.empty());
  }

  /**
   * Removes the inodes that the key cannot reach, because an exclusive delegation reveals
   * attributes.
   */
  CompletionStage<Result<VolumeCommand>> authorize(VolumeCommand.Claim c) {
    List<Long> requested =
        c.inodes().stream().limit(grant().writes() ? VolumeCommand.MAX_CLAIMED : 0).toList();
    return AsyncResultCombinators.then(
        findInaccessible(requested),
        failures ->
            AsyncResultCombinators.ok(
                new VolumeCommand.Claim(
                    c.holder(), reachable(requested, failures), c.replyTo(), c.number())));
  }

  CompletionStage<Result<VolumeCommand>> authorize(VolumeCommand.Reserve c) {
    return grant().writes()
        ? AsyncResultCombinators.ok(
            new VolumeCommand.Reserve(
                c.replyTo(), c.usesAllowances(), c.previous(), grant().words()))
        : NamespaceChangeAuthorizer.readOnly();
  }

  /** Lets a key reserve quota only in accounts that it could also fill. */
  CompletionStage<Result<VolumeCommand>> authorize(VolumeCommand.Allow c) {
    return AsyncResultCombinators.then(
        new NamespaceChangeAuthorizer(grant(), OptionalInt.empty(), inodeLookup)
            .authorizeWrite(c.inode()),
        found -> {
          UserIdentity identity = anyUserOfKey();
          boolean isOwn =
              (identity.isRoot() || identity.users().test(c.scope().uid()))
                  && identity.isInGroup(c.scope().gid())
                  && found.attributes().trees().equals(c.scope().trees());
          return AsyncResultCombinators.okIf(isOwn, c, Errno.EACCES);
        });
  }

  CompletionStage<Result<VolumeCommand.Repeatable>> authorize(VolumeCommand.HandOver c) {
    if (Math.max(c.changes().size(), c.opens().size()) > VolumeCommand.MAX_HANDED_OVER) {
      return AsyncResultCombinators.failed(
          Errno.EINVAL,
          "a metadata write-back batch cannot have more than "
              + VolumeCommand.MAX_HANDED_OVER
              + " changes");
    }
    // The MRC counts an inode of the batch as reachable only if it really creates the inode.
    Set<Long> announced = new HashSet<>();
    Set<Long> existing = new LinkedHashSet<>();
    for (BufferedMetadataChange change : c.changes()) {
      change.guardedBy().stream()
          .filter(inode -> !announced.contains(inode))
          .forEach(existing::add);
      if (change instanceof BufferedMetadataChange.Make creation) {
        announced.add(creation.inode());
      }
    }
    List<Long> requested = Stream.concat(existing.stream(), c.opens().stream()).distinct().toList();
    return AsyncResultCombinators.then(
        findInaccessible(requested),
        failures -> {
          List<Long> opens =
              c.opens().stream().filter(inode -> failures.get(inode) != Errno.EACCES).toList();
          WriteBackAuthorizationContext restriction =
              new WriteBackAuthorizationContext(
                  grant().words(), reachable(requested, failures), "");
          return AsyncResultCombinators.ok(
              new VolumeCommand.HandOver(
                  c.holder(),
                  c.first(),
                  c.changes(),
                  opens,
                  c.session(),
                  c.replyTo(),
                  Optional.of(restriction)));
        });
  }

  private static List<Long> reachable(List<Long> requested, Map<Long, Errno> failures) {
    return requested.stream().filter(inode -> !failures.containsKey(inode)).toList();
  }

  /**
   * Returns the inodes that are missing or inaccessible. Fails with EAGAIN if any lookup is
   * inconclusive.
   */
  private CompletionStage<Result<Map<Long, Errno>>> findInaccessible(List<Long> inodes) {
    if (grant().seesAll()) {
      return AsyncResultCombinators.ok(Map.of());
    }
    Map<Long, Errno> failures = new ConcurrentHashMap<>();
    CompletableFuture<?>[] lookups =
        inodes.stream()
            .map(
                inode ->
                    inodeLookup
                        .find(anyUserOfKey(), inode, Name.NONE)
                        .thenAccept(
                            found -> {
                              if (found instanceof Result.Failed<InodePermissions> f) {
                                failures.put(inode, f.errno());
                              }
                            })
                        .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(lookups)
        .thenApply(
            done ->
                failures.values().stream().allMatch(e -> e == Errno.ENOENT || e == Errno.EACCES)
                    ? Result.ok(failures)
                    : Result.failed(
                        Errno.EAGAIN,
                        "cannot authorize metadata write-back: an inode lookup failed"));
  }
}

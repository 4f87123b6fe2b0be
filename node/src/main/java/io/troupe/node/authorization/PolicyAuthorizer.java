package io.troupe.node.authorization;

import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.access.WriteBackAuthorizationContext;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.permission.UserIdTranslator;
import io.troupe.actors.policy.AccessOperation;
import io.troupe.actors.policy.AccessRequest;
import io.troupe.actors.policy.AuthorizationPolicy;
import io.troupe.actors.volume.AttributeUpdateRules;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Asks a volume's {@link AuthorizationPolicy} about a request that the {@link RequestAuthorizer}
 * has accepted. It never waits: the policy runs on its own threads.
 *
 * <p>The requests that prepare metadata write-back fail with EOPNOTSUPP, so that the client sends
 * each change at once and its system call returns the refusal. Batches still arrive from clients
 * that began to buffer before the volume had a policy, and from modified ones.
 */
record PolicyAuthorizer(VolumeAuthorization policy, AuthorizedInodeLookup inodeLookup) {
  /**
   * Returns the command to forward.
   *
   * @param requested the command with the client's user ids
   * @param passed the command as the {@link RequestAuthorizer} has rewritten it
   */
  CompletionStage<Result<VolumeCommand>> authorize(VolumeCommand requested, VolumeCommand passed) {
    return switch (passed) {
      case VolumeCommand.Claim _, VolumeCommand.Reserve _, VolumeCommand.Allow _ ->
          AsyncResultCombinators.failed(Errno.EOPNOTSUPP, policy + " disables metadata write-back");
      // Notifications would reveal names that the policy hides.
      case VolumeCommand.Watch _ ->
          AsyncResultCombinators.denied(
              "watching changes needs an unrestricted key because of " + policy);
      case VolumeCommand.Once(RequestAttemptContext attempt, VolumeCommand.HandOver batch) ->
          AsyncResultCombinators.map(
              authorize(batch), checked -> new VolumeCommand.Once(attempt, checked));
      case VolumeCommand.Trash _, VolumeCommand.Once(_, VolumeCommand.PurgeTrash _) ->
          new PolicyAuthorizer(policy, inodeLookup.withTrash())
              .check(RequestedAccess.of(requested), 0, passed);
      default -> {
        CompletionStage<Result<VolumeCommand>> result =
            check(
                RequestedAccess.of(requested),
                requested instanceof VolumeCommand.At c ? c.snapshot() : 0,
                passed);
        yield RequestAllowList.innermost(requested) instanceof VolumeCommand.Lookup c
            ? AsyncResultCombinators.recover(
                result,
                Errno.ENOENT,
                f ->
                    AsyncResultCombinators.failed(
                        Errno.ESTALE, "parent directory inode " + c.parent() + " no longer exists"))
            : result;
      }
    };
  }

  /**
   * Returns {@code passed} if the policy permits all accesses. A policy that is too slow has not
   * refused them, so the client gets EAGAIN and asks again.
   *
   * @param snapshot 0 for the live volume
   */
  <T> CompletionStage<Result<T>> check(List<RequestedAccess> accesses, int snapshot, T passed) {
    if (accesses.isEmpty()) {
      return AsyncResultCombinators.ok(passed);
    }
    return AsyncResultCombinators.then(
        findExisting(accesses.stream(), snapshot),
        inodes ->
            !hasAll(inodes, accesses)
                ? AsyncResultCombinators.failed(Errno.ENOENT)
                : policy
                    .countPermitted(List.of(requests(accesses, inodes, snapshot)))
                    .thenApply(
                        count ->
                            switch (count) {
                              case Result.Ok<Integer>(Integer permitted) ->
                                  permitted == 1
                                      ? Result.ok(passed)
                                      : Result.<T>failed(Errno.EACCES, policy.refusal());
                              case Result.Failed<Integer> f ->
                                  Result.<T>failed(
                                      f.errno() == Errno.EAGAIN ? Errno.EAGAIN : Errno.EACCES,
                                      policy.fault());
                            }));
  }

  /**
   * Cuts a batch before its first refused change. The client then resends the rest, of which the
   * MRC refuses the first change. After a fault the client keeps its changes and retries, because
   * it has already acknowledged them.
   */
  private CompletionStage<Result<VolumeCommand.HandOver>> authorize(VolumeCommand.HandOver batch) {
    if (batch.changes().isEmpty()) {
      return AsyncResultCombinators.ok(batch);
    }
    List<List<RequestedAccess>> accesses =
        batch.changes().stream()
            .map(change -> RequestedAccess.of(change, batch.session()))
            .toList();
    return AsyncResultCombinators.then(
        findExisting(accesses.stream().flatMap(List::stream), 0),
        inodes -> {
          List<List<AccessRequest>> groups = new ArrayList<>();
          for (int i = 0; i < accesses.size(); i++) {
            if (batch.changes().get(i) instanceof BufferedMetadataChange.Make c
                && inodes.containsKey(c.parent())) {
              // A batch cannot replace the attributes of an existing inode by announcing its
              // number.
              inodes.putIfAbsent(
                  c.inode(), predict(c, Objects.requireNonNull(inodes.get(c.parent()))));
            }
            if (!hasAll(inodes, accesses.get(i))) {
              break;
            }
            groups.add(requests(accesses.get(i), inodes, 0));
          }
          return policy
              .countPermitted(groups)
              .thenApply(
                  count ->
                      count instanceof Result.Ok<Integer>(Integer permitted)
                          ? Result.ok(
                              cut(
                                  batch,
                                  permitted,
                                  groups.isEmpty()
                                      ? "a buffered change refers to a deleted inode"
                                      : policy.refusal()))
                          : Result.failed(Errno.EAGAIN, policy.fault()));
        });
  }

  private static VolumeCommand.HandOver cut(
      VolumeCommand.HandOver batch, int permitted, String refusal) {
    WriteBackAuthorizationContext context = batch.restriction().orElseThrow();
    return new VolumeCommand.HandOver(
        batch.holder(),
        batch.first(),
        permitted == 0 ? batch.changes() : batch.changes().subList(0, permitted),
        batch.opens(),
        batch.session(),
        batch.replyTo(),
        Optional.of(
            new WriteBackAuthorizationContext(
                context.grant(), context.reachable(), permitted == 0 ? refusal : "")));
  }

  /**
   * Returns the attributes that a buffered creation will have, before its directory's default ACL
   * applies.
   */
  private Attributes predict(BufferedMetadataChange.Make c, Attributes directory) {
    Caller caller =
        UserIdTranslator.of(inodeLookup.grant())
            .map(ids -> ids.toCluster(c.caller()))
            .orElse(c.caller());
    return new Attributes(
        c.inode(),
        c.mode() & ~caller.masked(),
        1,
        caller.uid(),
        AttributeUpdateRules.groupOfNew(directory, caller),
        c.rdev(),
        0,
        0,
        c.at(),
        c.at(),
        c.at(),
        Optional.of(c.at()),
        directory.trees());
  }

  /** Returns the attributes of the inodes that exist, in a mutable map. */
  private CompletionStage<Result<Map<Long, Attributes>>> findExisting(
      Stream<RequestedAccess> accesses, int snapshot) {
    AuthorizedInodeLookup source = snapshot == 0 ? inodeLookup : inodeLookup.at(snapshot);
    Map<Long, Attributes> inodes = new ConcurrentHashMap<>();
    List<CompletionStage<Result<Done>>> lookups =
        accesses
            .map(RequestedAccess::inode)
            .distinct()
            .map(
                inode ->
                    AsyncResultCombinators.recover(
                        AsyncResultCombinators.map(
                            source.findUnchecked(inode),
                            found -> {
                              inodes.put(inode, found.attributes());
                              return Done.DONE;
                            }),
                        Errno.ENOENT,
                        missing -> AsyncResultCombinators.done()))
            .toList();
    return AsyncResultCombinators.map(AsyncResultCombinators.allOf(lookups), done -> inodes);
  }

  private static boolean hasAll(Map<Long, Attributes> inodes, List<RequestedAccess> accesses) {
    return accesses.stream().allMatch(access -> inodes.containsKey(access.inode()));
  }

  private List<AccessRequest> requests(
      List<RequestedAccess> accesses, Map<Long, Attributes> inodes, int snapshot) {
    return accesses.stream()
        .map(
            access -> {
              Attributes inode = Objects.requireNonNull(inodes.get(access.inode()));
              AccessOperation operation =
                  access.operation() == AccessOperation.READ && inode.isDirectory()
                      ? AccessOperation.LIST
                      : access.operation();
              return new AccessRequest(
                  policy.volumeName(),
                  inodeLookup.client().name(),
                  userInCluster(access.uid()),
                  operation,
                  inode,
                  access.name(),
                  snapshot);
            })
        .toList();
  }

  /**
   * A key with a single user always acts as that user, so that it cannot evade a rule by naming
   * none or another.
   */
  private OptionalInt userInCluster(OptionalInt uid) {
    List<UidGidMap.Range> ranges =
        inodeLookup.grant().users().map(users -> users.uids().ranges()).orElse(List.of());
    boolean hasOneUser =
        !ranges.isEmpty()
            && ranges.stream()
                .allMatch(r -> r.count() == 1 && r.cluster() == ranges.getFirst().cluster());
    return hasOneUser
        ? OptionalInt.of((int) ranges.getFirst().cluster())
        : inodeLookup.grant().userInCluster(uid);
  }
}

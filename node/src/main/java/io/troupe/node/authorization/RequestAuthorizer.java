package io.troupe.node.authorization;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.permission.NamespaceChangeAuthorizer;
import io.troupe.actors.permission.PosixPermissions;
import io.troupe.actors.permission.TrashAccess;
import io.troupe.actors.permission.UserIdTranslator;
import io.troupe.actors.permission.UserIdentity;
import io.troupe.actors.quota.Account;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.security.TlsErrorMessages;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.trash.TrashPage;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.DentryPrecondition;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.SessionOpenCount;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.gateway.session.SessionLeaseRenewer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Authorizes an untrusted client's request to one volume, after it has passed the {@link
 * RequestAllowList}. The request is accepted, possibly rewritten, or refused. Pure, apart from the
 * reads of its {@link AuthorizedInodeLookup}.
 */
record RequestAuthorizer(AuthorizedInodeLookup inodeLookup) {
  private static final Name DOT = Name.of(".");

  private static final int MAX_LABEL_LENGTH = 100;

  private ClientKeyPermissions grant() {
    return inodeLookup.grant();
  }

  private UserIdentity anyUserOfKey() {
    return UserIdentity.of(grant(), OptionalInt.empty());
  }

  /** Whether each inode of the volume may be read. */
  private boolean seesAll() {
    return grant().seesAll();
  }

  private MetadataWriteBackAuthorizer batches() {
    return new MetadataWriteBackAuthorizer(inodeLookup);
  }

  /** Returns the requester for the audit log. */
  Requester requester(OptionalInt uid) {
    return new Requester(inodeLookup.client().name(), grant().userInCluster(uid));
  }

  static OptionalInt uidOf(RequestAttemptContext attempt) {
    return attempt.requester().map(Requester::uid).orElse(OptionalInt.empty());
  }

  CompletionStage<Result<VolumeCommand>> authorize(VolumeCommand command) {
    return switch (command) {
      case VolumeCommand.Once c -> authorizeOnce(c.attempt(), c.command());
      case VolumeCommand.Change _, VolumeCommand.Durable _, VolumeCommand.HandOver _ ->
          AsyncResultCombinators.failed(
              Errno.EINVAL, "a metadata change from an untrusted client must have a request id");
      case VolumeCommand.Held c ->
          AsyncResultCombinators.then(
              read(c.read()),
              read -> AsyncResultCombinators.ok(new VolumeCommand.Held(c.holder(), read)));
      case VolumeCommand.Relaxed c ->
          AsyncResultCombinators.then(
              read(c.read()),
              read -> AsyncResultCombinators.ok(new VolumeCommand.Relaxed(c.maxAge(), read)));
      case VolumeCommand.Read c -> AsyncResultCombinators.then(read(c), AsyncResultCombinators::ok);
      case VolumeCommand.At c ->
          inSnapshot(
              c.snapshot(),
              past ->
                  AsyncResultCombinators.map(
                      past.read(c.read()), read -> new VolumeCommand.At(c.snapshot(), read)));
      // A participant can delay or fail a snapshot, and a read-only client has nothing to flush.
      case VolumeCommand.Snapshots(SnapshotRequest.Poll _),
          VolumeCommand.Snapshots(SnapshotRequest.Leave _)
          when !grant().writes() ->
          NamespaceChangeAuthorizer.readOnly();
      case VolumeCommand.Snapshots(SnapshotRequest.Poll c) ->
          AsyncResultCombinators.ok(new VolumeCommand.Snapshots(boundToKey(c)));
      case VolumeCommand.Snapshots(SnapshotRequest.Leave c) ->
          AsyncResultCombinators.ok(
              new VolumeCommand.Snapshots(
                  new SnapshotRequest.Leave(c.client(), c.replyTo(), inodeLookup.client().name())));
      case VolumeCommand.Claim c when grant().isLimited() -> batches().authorize(c);
      case VolumeCommand.Reserve c when grant().isLimited() -> batches().authorize(c);
      case VolumeCommand.Allow c when grant().isLimited() -> batches().authorize(c);
      case VolumeCommand.Watch c ->
          seesAll()
              ? AsyncResultCombinators.ok(c)
              : AsyncResultCombinators.denied(
                  "watching changes needs a key for the whole volume and all users");
      case VolumeCommand.Trash(TrashRequest.ListEntries c) ->
          new RequestAuthorizer(inodeLookup.withTrash())
              .checkAccess(c.directory(), command, this::mayExamine);
      case VolumeCommand.ReportActivity c ->
          AsyncResultCombinators.ok(
              new VolumeCommand.ReportActivity(
                  c.holder(), withKey(c.label()), c.load(), c.replyTo()));
      case VolumeCommand.SumDirectory c -> checkAccess(c.inode(), c, this::mayExamine);
      case VolumeCommand.OpenFile c -> checkAccess(c.inode(), c, found -> true);
      case VolumeCommand.Reopen c when !seesAll() -> reopen(c);
      case VolumeCommand.RenewSession c when grant().isLimited() ->
          AsyncResultCombinators.ok(
              new VolumeCommand.RenewSession(
                  scopedSessionId(c.id().toString()),
                  c.session(),
                  Optional.empty(),
                  c.verify(),
                  c.reportedEpoch(),
                  c.replyTo(),
                  c.holder(),
                  c.label()));
      case VolumeCommand.EndSession c
          when grant().isLimited() && SessionLeaseRenewer.isUuid(c.session()) ->
          AsyncResultCombinators.ok(
              new VolumeCommand.EndSession(scopedSessionId(c.session()).toString(), c.replyTo()));
      case VolumeCommand.ClaimLocks c -> checkAccess(c.inode(), c, this::mayLock);
      case VolumeCommand.TellLocks c -> checkAccess(c.inode(), c, this::mayLock);
      case VolumeCommand.FindLock c -> checkAccess(c.inode(), c, this::mayLock);
      case VolumeCommand.Vouch c ->
          grant().writes()
              ? checkAccess(
                  c.writer().inode(),
                  c,
                  found -> PosixPermissions.may(anyUserOfKey(), found, PermissionBits.WRITE))
              : NamespaceChangeAuthorizer.readOnly();
      default -> AsyncResultCombinators.ok(command);
    };
  }

  /** Runs a check against the permissions and subtrees that a snapshot has recorded. */
  private <T> CompletionStage<Result<T>> inSnapshot(
      int snapshot, Function<RequestAuthorizer, CompletionStage<Result<T>>> check) {
    return snapshot > 0
        ? check.apply(new RequestAuthorizer(inodeLookup.at(snapshot)))
        : AsyncResultCombinators.failed(Errno.EINVAL, "invalid snapshot number " + snapshot);
  }

  /**
   * Adds the key's name. The client's id passes unchanged, because partitions compare it with their
   * delegation holders.
   */
  private SnapshotRequest.Poll boundToKey(SnapshotRequest.Poll c) {
    return new SnapshotRequest.Poll(
        c.client(),
        withKey(c.label()),
        c.number(),
        c.step(),
        c.outcome(),
        c.hasChanged(),
        c.replyTo(),
        inodeLookup.client().name());
  }

  private String withKey(String label) {
    return TlsErrorMessages.printable(
            label.substring(0, Math.min(label.length(), MAX_LABEL_LENGTH)))
        + " (key "
        + inodeLookup.client().name()
        + ")";
  }

  /**
   * The id under which the MRC stores a session of this key, so that the key cannot name another
   * client's session. It depends on the key's name, which survives a replacement of the key.
   */
  private UUID scopedSessionId(String session) {
    return UUID.nameUUIDFromBytes(
        (inodeLookup.client().name() + "/" + session).getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Removes the files that the client may not access. Ancestors are not checked, because they may
   * be in unavailable partitions.
   */
  private CompletionStage<Result<VolumeCommand>> reopen(VolumeCommand.Reopen c) {
    if (c.files().size() > VolumeCommand.MAX_REOPENED) {
      return AsyncResultCombinators.failed(
          Errno.EINVAL,
          "one request can reopen at most "
              + VolumeCommand.MAX_REOPENED
              + " files, not "
              + c.files().size());
    }
    List<CompletableFuture<Result<SessionOpenCount>>> lookups =
        c.files().stream()
            .map(
                open ->
                    AsyncResultCombinators.then(
                            inodeLookup.findInSubtree(open.inode(), Name.NONE),
                            found ->
                                AsyncResultCombinators.okIf(
                                    !open.locks() || mayLock(found), open, Errno.EACCES))
                        .toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(lookups.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            ignored -> {
              List<Result<SessionOpenCount>> all =
                  lookups.stream().map(CompletableFuture::join).toList();
              return all.stream()
                      .anyMatch(
                          r ->
                              r instanceof Result.Failed<SessionOpenCount> f
                                  && (f.errno() == Errno.EAGAIN || f.errno() == Errno.ETIMEDOUT))
                  ? Result.failed(
                      Errno.EAGAIN,
                      "cannot check access to the files to reopen: an MRC is unavailable")
                  : Result.ok(
                      new VolumeCommand.Reopen(
                          c.incarnation(),
                          c.round(),
                          c.session(),
                          all.stream()
                              .filter(r -> r instanceof Result.Ok<SessionOpenCount>)
                              .map(Result::orThrow)
                              .toList(),
                          c.replyTo(),
                          c.epoch()));
            });
  }

  CompletionStage<Result<ReplicaCommand>> authorize(long inode, ReplicaCommand command) {
    if (command instanceof ReplicaCommand.FindSnapshotExtents c) {
      return inSnapshot(c.snapshot(), past -> past.checkAccess(inode, command, found -> true));
    }
    return RequestedAccess.isAlwaysAllowed(command)
        ? AsyncResultCombinators.ok(command)
        : checkAccess(inode, command, found -> true);
  }

  private boolean mayExamine(InodePermissions directory) {
    return PosixPermissions.may(
        anyUserOfKey(), directory, PermissionBits.READ | PermissionBits.SEARCH);
  }

  private boolean mayLock(InodePermissions file) {
    return PosixPermissions.may(anyUserOfKey(), file, PermissionBits.READ)
        || PosixPermissions.may(anyUserOfKey(), file, PermissionBits.WRITE);
  }

  private <C> CompletionStage<Result<C>> checkAccess(
      long inode, C command, Predicate<InodePermissions> rule) {
    return seesAll()
        ? AsyncResultCombinators.ok(command)
        : AsyncResultCombinators.then(
            inodeLookup.find(anyUserOfKey(), inode, Name.NONE),
            found -> AsyncResultCombinators.okIf(rule.test(found), command, Errno.EACCES));
  }

  private CompletionStage<Result<VolumeCommand.Read>> read(VolumeCommand.Read read) {
    return switch (read) {
      case VolumeCommand.Lookup c -> lookup(c);
      case VolumeCommand.ReadDirectory c ->
          checkAccess(
              c.inode(),
              c,
              found -> PosixPermissions.may(anyUserOfKey(), found, PermissionBits.READ));
      case VolumeCommand.GetXattr c ->
          checkAccess(
              c.inode(),
              c,
              found -> PosixPermissions.mayReadXattr(anyUserOfKey(), found, c.name()));
      case VolumeCommand.GetAttributes c -> checkAccess(c.inode(), c, found -> true);
      case VolumeCommand.Describe c -> checkAccess(c.inode(), c, found -> true);
      case VolumeCommand.ReadLink c -> checkAccess(c.inode(), c, found -> true);
      case VolumeCommand.ListXattrs c -> checkAccess(c.inode(), c, found -> true);
      case VolumeCommand.GetQuotas c ->
          AsyncResultCombinators.okIf(
              seesAll()
                  || c.accounts().stream()
                      .allMatch(
                          a -> a.equals(Account.VOLUME) || a.kind() == Account.Kind.DIRECTORY),
              c,
              Errno.EACCES);
      case VolumeCommand.GetUsage _, VolumeCommand.ListQuotas _, VolumeCommand.ReadAudit _ ->
          AsyncResultCombinators.ok(read);
      case VolumeCommand.Follow _,
          VolumeCommand.FollowAll _,
          VolumeCommand.GetProtection _,
          VolumeCommand.GetReservation _ ->
          AsyncResultCombinators.denied("");
    };
  }

  /**
   * Treats the client's root as its own parent. A missing directory gives ESTALE, as it does at the
   * MRC.
   */
  private CompletionStage<Result<VolumeCommand.Read>> lookup(VolumeCommand.Lookup c) {
    VolumeCommand.Read within =
        c.parent() == grant().root() && c.name().isDots()
            ? new VolumeCommand.Lookup(c.parent(), DOT, c.replyTo())
            : c;
    return checkAccess(
            c.parent(),
            within,
            found ->
                !found.attributes().isDirectory()
                    || PosixPermissions.may(anyUserOfKey(), found, PermissionBits.SEARCH))
        .thenApply(
            result ->
                result instanceof Result.Failed<VolumeCommand.Read> f && f.errno() == Errno.ENOENT
                    ? Result.failed(
                        Errno.ESTALE, "parent directory inode " + c.parent() + " no longer exists")
                    : result);
  }

  private CompletionStage<Result<VolumeCommand>> authorizeOnce(
      RequestAttemptContext attempt, VolumeCommand.Repeatable command) {
    OptionalInt uid = uidOf(attempt);
    BiFunction<
            VolumeCommand.Repeatable,
            List<DentryPrecondition>,
            CompletionStage<Result<VolumeCommand>>>
        pass =
            (passed, preconditions) ->
                AsyncResultCombinators.ok(
                    new VolumeCommand.Once(attempt.by(requester(uid), preconditions), passed));
    boolean mayChangeAll = seesAll() && grant().writes() && grant().users().isEmpty();
    if (!grant().isLimited() || (mayChangeAll && !(command instanceof VolumeCommand.HandOver))) {
      return pass.apply(command, List.of());
    }
    NamespaceChangeAuthorizer changes = new NamespaceChangeAuthorizer(grant(), uid, inodeLookup);
    return switch (command) {
      case VolumeCommand.Change c ->
          AsyncResultCombinators.then(
              changes.authorize(c), p -> pass.apply(p.change(), p.preconditions()));
      case VolumeCommand.Durable c ->
          AsyncResultCombinators.then(
              changes.authorize(c.change()),
              p -> pass.apply(new VolumeCommand.Durable(p.change()), p.preconditions()));
      case VolumeCommand.OpenFile c ->
          AsyncResultCombinators.then(
              checkAccess(c.inode(), c, found -> true), open -> pass.apply(open, List.of()));
      case VolumeCommand.HandOver c ->
          AsyncResultCombinators.then(
              batches().authorize(c), passed -> pass.apply(passed, List.of()));
      case VolumeCommand.OpenFiles _, VolumeCommand.BeginTruncate _ ->
          AsyncResultCombinators.denied("");
    };
  }

  CompletionStage<Result<FileCommand>> authorize(long inode, FileCommand command) {
    if (command instanceof FileCommand.Grow) {
      return grant().writes()
          ? checkAccess(
              inode,
              command,
              found -> PosixPermissions.mayOpen(anyUserOfKey(), found, PermissionBits.WRITE))
          : NamespaceChangeAuthorizer.readOnly();
    }
    if (!(command instanceof FileCommand.Truncate c)) {
      return checkAccess(inode, command, found -> true);
    }
    FileCommand named =
        new FileCommand.Truncate(
            c.attempt().by(requester(uidOf(c.attempt())), List.of()),
            c.sizeBytes(),
            c.session(),
            c.writtenBytes(),
            c.replyTo(),
            c.gaplessFrom(),
            c.gaplessEpoch(),
            c.knowsSpans());
    // An open file may have been opened by another user.
    UserIdentity identity =
        c.session().isPresent() ? anyUserOfKey() : UserIdentity.of(grant(), uidOf(c.attempt()));
    return grant().writes()
        ? AsyncResultCombinators.then(
            inodeLookup.find(identity, inode, Name.NONE),
            found ->
                AsyncResultCombinators.okIf(
                    PosixPermissions.may(identity, found, PermissionBits.WRITE),
                    named,
                    Errno.EACCES))
        : NamespaceChangeAuthorizer.readOnly();
  }

  /** Authorizes an open, and returns the file's data locations if a capability is to be issued. */
  CompletionStage<Result<Optional<ReplicaLocationList>>> authorize(ClientRequestEnvelope.Use use) {
    return use.snapshot() == 0
        ? authorizeOpen(use)
        : inSnapshot(use.snapshot(), past -> past.authorizeOpen(use));
  }

  private CompletionStage<Result<Optional<ReplicaLocationList>>> authorizeOpen(
      ClientRequestEnvelope.Use use) {
    boolean writes = (use.rights() & PermissionBits.WRITE) != 0;
    if (use.rights() == 0 || (use.rights() & ~(PermissionBits.READ | PermissionBits.WRITE)) != 0) {
      return AsyncResultCombinators.failed(
          Errno.EINVAL,
          "an open must request read access, write access or both, not access mask "
              + use.rights());
    }
    if (writes && use.snapshot() != 0) {
      return AsyncResultCombinators.failed(Errno.EROFS, "snapshots are read-only");
    }
    if (writes && !grant().writes()) {
      return NamespaceChangeAuthorizer.readOnly();
    }
    UserIdentity identity = UserIdentity.of(grant(), use.uid());
    return AsyncResultCombinators.then(
        inodeLookup.find(identity, use.file().inode(), Name.NONE),
        found ->
            AsyncResultCombinators.okIf(
                PosixPermissions.mayOpen(identity, found, use.rights()),
                found
                    .xlocs()
                    .filter(
                        x ->
                            !writes
                                || !PosixPermissions.isPrivilegedFor(identity, found.attributes())),
                Errno.EACCES));
  }

  /** Returns the reply as the client may see it. */
  static Object filterReply(
      ClientKeyPermissions grant, ClientRequestEnvelope command, Object reply) {
    if (reply instanceof ClusterViewDelta n && grant.place().isPresent()) {
      return new ClusterViewDelta(
          n.since(),
          n.version(),
          n.services(),
          n.goneServices(),
          n.volumes().stream().filter(v -> grant.has(v.id())).toList(),
          n.goneVolumes(),
          n.keepers(),
          n.protocol(),
          n.sets());
    }
    if (grant.isLimited() && reply instanceof Result.Ok<?>(SnapshotList list)) {
      return Result.ok(withoutOtherClients(list));
    }
    Optional<UserIdTranslator> numbers = UserIdTranslator.of(grant);
    if (reply instanceof Result.Ok<?>(TrashPage page)) {
      TrashPage visible =
          new TrashAccess(UserIdentity.of(grant, OptionalInt.empty()), grant.root()).filter(page);
      return Result.ok(numbers.isEmpty() ? visible : numbers.get().toClient(visible));
    }
    if (numbers.isEmpty() || !(reply instanceof Result.Ok<?>(Object value))) {
      return reply;
    }
    return Result.ok(
        value instanceof byte[] acl
                && RequestAllowList.innermost(command) instanceof VolumeCommand.GetXattr c
                && Acl.isAclXattr(c.name())
            ? numbers.get().aclToClient(acl)
            : numbers.get().toClient(value));
  }

  /** Removes the texts that may name other clients, or files that the key cannot reach. */
  private static SnapshotList withoutOtherClients(SnapshotList list) {
    return new SnapshotList(
        list.snapshots().stream()
            .map(s -> new SnapshotInfo(s.number(), s.name(), s.created(), s.origin(), List.of()))
            .toList(),
        list.removing(),
        list.schedule(),
        Optional.empty(),
        Optional.empty());
  }
}

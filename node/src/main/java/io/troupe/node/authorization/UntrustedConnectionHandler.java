package io.troupe.node.authorization;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.UnlistedPartition;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.metrics.RecentNodeActivity;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsErrorMessages;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.gateway.relay.SessionEventEnvelope;
import io.troupe.node.relay.ClientRequestDispatcher;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.security.CapabilitySigner;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Handles one connection of an untrusted client, enforcing {@link RequestAllowList}, {@link
 * RequestAuthorizer} and {@link PolicyAuthorizer}.
 */
record UntrustedConnectionHandler(
    CertificateSubject client,
    Consumer<SessionEventEnvelope> eventSink,
    Entities entities,
    ClusterViewCache dirViewCache,
    TlsContext tlsContext,
    CapabilitySigner signer,
    SessionProxyRegistry sessions,
    SearchPermissionCache searchPermissions,
    PolicyRegistry policies,
    RecentNodeActivity activity)
    implements ClientRequestDispatcher.ConnectionHandler {
  /** The client has retried by then. */
  private static final Duration MRC_TIMEOUT = Duration.ofSeconds(5);

  private ClientKeyPermissions grant() {
    return client.grant().orElseThrow();
  }

  @Override
  public ActorRef<?> resolve(String address) {
    return sessions.resolve(address, client, eventSink);
  }

  @Override
  public Object filterReply(ClientRequestEnvelope command, Object answer) {
    return RequestAuthorizer.filterReply(grant(), command, answer);
  }

  @Override
  public void onMalformedRequest() {
    tlsContext.logRefusedRequest(client + " has sent an invalid client request");
  }

  @Override
  public void handle(ClientRequestEnvelope command, ActorRef<Object> replyTo) {
    Optional<PartitionId> partition = partitionOf(command);
    Optional<String> violation = violation(command, partition);
    if (violation.isPresent()) {
      tlsContext.logRefusedRequest(client + " " + violation.get());
      replyTo.tell(Result.failed(Errno.EACCES, client + " " + violation.get()));
    } else if (!(command instanceof ClientRequestEnvelope.ToReplica)
        && partition.filter(p -> !isMemberOf(dirViewCache, p)).isPresent()) {
      entities.askForNewer();
      replyTo.tell(
          Result.failed(
              Errno.EAGAIN, "this node has no replica of metadata partition " + partition.get()));
    } else if (command instanceof ClientRequestEnvelope.ToReplica c && hasUnknownPolicy(c)) {
      entities.askForNewer();
      // Clients retry OSD requests only after ETIMEDOUT.
      replyTo.tell(
          Result.failed(Errno.ETIMEDOUT, "this node does not know volume " + c.file().volume()));
    } else if (grant().isLimited()
        && RequestAllowList.isWriteBack(command)
        && !ClusterFeature.BATCHES.isEnabled(dirViewCache.view())) {
      // An MRC of an earlier release would ignore the restriction.
      replyTo.tell(
          Result.failed(
              Errno.EAGAIN,
              "metadata write-back with a restricted key requires all nodes to be upgraded"));
    } else if (lockingSession(command).filter(sessions::hasEnded).isPresent()) {
      replyTo.tell(Result.failed(Errno.EAGAIN, "the client's session has expired"));
    } else {
      dispatch(command, replyTo);
    }
  }

  /**
   * Whether the request is subject to the policy of a volume that is not in this node's view.
   * Requests to an MRC need no such check, because a node accepts them only for its own partitions.
   */
  private boolean hasUnknownPolicy(ClientRequestEnvelope.ToReplica c) {
    return grant().isLimited()
        && !RequestedAccess.of(c.file().inode(), c.command()).isEmpty()
        && dirViewCache.view().volume(c.file().volume()).isEmpty();
  }

  private static Optional<PartitionId> partitionOf(ClientRequestEnvelope command) {
    return switch (command) {
      case ClientRequestEnvelope.ToVolume c -> Optional.of(c.partition());
      case ClientRequestEnvelope.ToMember c -> Optional.of(c.partition());
      case ClientRequestEnvelope.ToFile c -> Optional.of(c.file().partition());
      case ClientRequestEnvelope.ToReplica c -> Optional.of(c.file().whole().partition());
      case ClientRequestEnvelope.Use c -> Optional.of(c.file().partition());
      case ClientRequestEnvelope.ToDirectory _,
          ClientRequestEnvelope.Stay _,
          ClientRequestEnvelope.GetActivity _ ->
          Optional.empty();
    };
  }

  /**
   * Returns the session of a lock request. A lock granted to an ended session would be lost at
   * once, without its owner knowing.
   */
  static Optional<ActorRef<SessionEvent>> lockingSession(ClientRequestEnvelope command) {
    return switch (RequestAllowList.innermost(command)) {
      case VolumeCommand.ClaimLocks c -> Optional.of(c.session());
      case VolumeCommand.TellLocks c -> Optional.of(c.session());
      default -> Optional.empty();
    };
  }

  private Optional<String> violation(
      ClientRequestEnvelope command, Optional<PartitionId> partition) {
    return switch (RequestAllowList.requiredFor(command)) {
      case NODE -> Optional.of("has sent a message that only nodes may send");
      case UNLIMITED_GUEST ->
          grant().isLimited()
              ? Optional.of(
                  "has a key for "
                      + TlsErrorMessages.printable(grant().toString())
                      + "; this request needs an unrestricted key")
              : Optional.empty();
      case ANY_GUEST ->
          partition
              .filter(p -> !grant().has(p.volume()))
              .map(p -> "has requested a volume that its key does not cover");
    };
  }

  static boolean isMemberOf(ClusterViewCache dirViewCache, PartitionId partition) {
    return dirViewCache
        .view()
        .partition(partition)
        .filter(p -> (p.isReplicated() ? p.keepers() : p.members()).contains(dirViewCache.self()))
        .isPresent();
  }

  private void dispatch(ClientRequestEnvelope command, ActorRef<Object> replyTo) {
    NodeId self = dirViewCache.self();
    switch (command) {
      case ClientRequestEnvelope.ToDirectory c -> entities.tell(c.command());
      case ClientRequestEnvelope.ToReplica c when RequestAllowList.isToWholeStore(c) ->
          entities.tell(c.osd(), c.file(), c.command());
      case ClientRequestEnvelope.ToReplica c -> toReplica(c, replyTo);
      case ClientRequestEnvelope.Stay c ->
          replyTo.tell(Result.ok(sessions.onHeartbeat(c, client, eventSink)));
      case ClientRequestEnvelope.ToVolume c -> toVolume(c.partition(), c.command(), replyTo);
      case ClientRequestEnvelope.ToMember c -> toVolume(c.partition(), c.command(), replyTo);
      case ClientRequestEnvelope.ToFile c -> {
        RequestAuthorizer authorizer = authorizer(c.file().partition(), Optional.empty());
        forwardIfAuthorized(
            withPolicy(
                authorizer,
                authorizer.authorize(c.file().inode(), c.command()),
                (policy, passed) ->
                    policy.check(RequestedAccess.of(c.file().inode(), c.command()), 0, passed)),
            passed -> entities.tell(self, c.file(), passed),
            c.file().partition(),
            () -> auditEntry(authorizer, c),
            replyTo);
      }
      case ClientRequestEnvelope.GetActivity _ -> replyTo.tell(Result.ok(activity.report()));
      case ClientRequestEnvelope.Use c -> issueCapability(c, replyTo);
    }
  }

  /** Reports EAGAIN as ETIMEDOUT, because clients retry OSD requests only after the latter. */
  private void toReplica(ClientRequestEnvelope.ToReplica c, ActorRef<Object> replyTo) {
    FileId file = c.file().whole();
    RequestAuthorizer authorizer =
        new RequestAuthorizer(
            new AuthorizedInodeLookup(
                client,
                file.volume(),
                withSnapshots(this::readFromMaster),
                searchPermissions,
                requiresParents(),
                0));
    forwardIfAuthorized(
        orReserved(
                file,
                !(c.command() instanceof ReplicaCommand.FindSnapshotExtents),
                () ->
                    withPolicy(
                        authorizer,
                        authorizer.authorize(file.inode(), c.command()),
                        (policy, passed) ->
                            policy.check(
                                RequestedAccess.of(file.inode(), passed),
                                passed instanceof ReplicaCommand.FindSnapshotExtents find
                                    ? find.snapshot()
                                    : 0,
                                passed)),
                run -> c.command())
            .thenApply(
                r ->
                    r instanceof Result.Failed<ReplicaCommand> f && f.errno() == Errno.EAGAIN
                        ? Result.<ReplicaCommand>failed(Errno.ETIMEDOUT, f.detail())
                        : r),
        passed -> entities.tell(c.osd(), c.file(), passed),
        file.partition(),
        Optional::empty,
        replyTo);
  }

  private void toVolume(PartitionId partition, VolumeCommand command, ActorRef<Object> replyTo) {
    RequestAuthorizer authorizer =
        authorizer(
            partition,
            command instanceof VolumeCommand.Relaxed r
                ? Optional.of(r.maxAge())
                : Optional.empty());
    Supplier<Optional<AuditEntry>> entry =
        () ->
            command instanceof VolumeCommand.Once c
                ? AuditEntry.of(
                    authorizer.requester(RequestAuthorizer.uidOf(c.attempt())), c.command())
                : Optional.empty();
    forwardIfAuthorized(
        withPolicy(
            authorizer,
            authorizer.authorize(command),
            (policy, passed) -> policy.authorize(command, passed)),
        passed -> entities.tell(dirViewCache.self(), partition, passed),
        partition,
        entry,
        replyTo);
  }

  /** Continues a successful authorization with the volume's policy, if one binds this client. */
  private <T> CompletionStage<Result<T>> withPolicy(
      RequestAuthorizer authorizer,
      CompletionStage<Result<T>> authorized,
      BiFunction<PolicyAuthorizer, T, CompletionStage<Result<T>>> check) {
    ClientKeyPermissions grant = grant();
    if (!grant.isLimited()) {
      return authorized;
    }

    return AsyncResultCombinators.then(
        authorized,
        passed ->
            VolumeAuthorization.of(grant, authorizer.inodeLookup().volume(), dirViewCache, policies)
                .map(
                    policy ->
                        check.apply(new PolicyAuthorizer(policy, authorizer.inodeLookup()), passed))
                .orElseGet(() -> CompletableFuture.completedFuture(Result.ok(passed))));
  }

  private static Optional<AuditEntry> auditEntry(
      RequestAuthorizer authorizer, ClientRequestEnvelope.ToFile c) {
    return c.command() instanceof FileCommand.Truncate t
        ? Optional.of(
            AuditEntry.of(
                authorizer.requester(RequestAuthorizer.uidOf(t.attempt())),
                AuditEntry.Action.TRUNCATE,
                AuditEntry.Target.of(c.file().inode()),
                "size=" + t.sizeBytes()))
        : Optional.empty();
  }

  /** Issues a capability, but only after the audit log has recorded it. */
  private void issueCapability(ClientRequestEnvelope.Use use, ActorRef<Object> replyTo) {
    PartitionId partition = use.file().partition();
    RequestAuthorizer authorizer = authorizer(partition, Optional.empty());
    Function<CapabilityScope, Optional<AuditEntry>> entry =
        capabilityScope -> Optional.of(capabilityScope.entry(authorizer.requester(use.uid()), use));
    CompletionStage<Result<CapabilityScope>> authorized =
        orReserved(
            use.file(),
            use.snapshot() == 0,
            () ->
                withPolicy(
                        authorizer,
                        authorizer.authorize(use),
                        (policy, xlocs) ->
                            policy.check(RequestedAccess.of(use), use.snapshot(), xlocs))
                    .thenApply(
                        r ->
                            r.map(
                                xlocs ->
                                    new CapabilityScope(use.rights(), xlocs.stream().toList()))),
            run -> new CapabilityScope(PermissionBits.READ | PermissionBits.WRITE, run.places()));
    forwardIfAuthorized(
        AsyncResultCombinators.then(
            authorized,
            capabilityScope ->
                audit(partition, () -> entry.apply(capabilityScope))
                    .thenApply(audited -> audited.map(done -> capabilityScope))),
        capabilityScope ->
            replyTo.tell(
                Result.ok(
                    grant().isLimited() && !capabilityScope.placements().isEmpty()
                        ? signer.sign(
                            client,
                            use.file(),
                            capabilityScope.rights(),
                            capabilityScope.placements(),
                            use.snapshot())
                        : new byte[0])),
        partition,
        () -> entry.apply(new CapabilityScope(use.rights(), List.of())),
        replyTo);
  }

  /**
   * The access that a capability will grant.
   *
   * @param placements one placement for a file, several for a range of reserved inode numbers, none
   *     if no capability is issued
   */
  private record CapabilityScope(int rights, List<ReplicaLocationList> placements) {
    AuditEntry entry(Requester requester, ClientRequestEnvelope.Use use) {
      AuditEntry entry = AuditEntry.ofUse(requester, use.file().inode(), rights);
      if (use.snapshot() != 0) {
        return entry.noting("snapshot=" + use.snapshot());
      }
      return placements.size() > 1 ? entry.noting("reserved=" + placements.size()) : entry;
    }
  }

  /**
   * Checks access to a file whose creation may still be deferred. A restricted key has access to
   * the unused inode numbers that were reserved for it.
   *
   * @param isLive false for a file in a snapshot, which a reservation does not cover
   */
  private <T> CompletionStage<Result<T>> orReserved(
      FileId file,
      boolean isLive,
      Supplier<CompletionStage<Result<T>>> check,
      Function<ReservedInodeRange, T> ofReserved) {
    if (!isLive
        || !grant().isLimited()
        || !ClusterFeature.BATCHES.isEnabled(dirViewCache.view())
        || dirViewCache.view().partition(file.partition()).isEmpty()) {
      return check.get();
    }
    return check
        .get()
        .thenCompose(
            result ->
                isMissing(result)
                    ? reservation(file)
                        .thenCompose(
                            // The file may have been created between the two reads.
                            run ->
                                isMissing(run)
                                    ? check.get()
                                    : CompletableFuture.completedFuture(run.map(ofReserved)))
                    : CompletableFuture.completedFuture(result));
  }

  private static boolean isMissing(Result<?> result) {
    return result instanceof Result.Failed<?> f && f.errno() == Errno.ENOENT;
  }

  private CompletionStage<Result<ReservedInodeRange>> reservation(FileId file) {
    return eagainOnFailure(
        entities.ask(
            file.partition(),
            r -> new VolumeCommand.GetReservation(file.inode(), grant().words(), r),
            MRC_TIMEOUT));
  }

  /**
   * Forwards an authorized request, or replies with the failure.
   *
   * @param entry the audit log entry to record if access is denied
   */
  private <C> void forwardIfAuthorized(
      CompletionStage<Result<C>> authorized,
      Consumer<C> passed,
      PartitionId partition,
      Supplier<Optional<AuditEntry>> entry,
      ActorRef<Object> replyTo) {
    var unused =
        authorized.whenComplete(
            (result, failure) -> {
              if (failure != null) {
                replyTo.tell(
                    Result.failed(
                        Errno.EIO,
                        "the request's permission check could not be completed: " + failure));
              } else if (result instanceof Result.Failed<C> f && isDenial(f.errno())) {
                var unusedNote =
                    audit(partition, () -> entry.get().map(e -> e.endedWith(f)))
                        .thenRun(() -> replyTo.tell(f));
              } else if (result instanceof Result.Ok<C>(C command)) {
                passed.accept(command);
              } else {
                replyTo.tell(result);
              }
            });
  }

  private static boolean isDenial(Errno errno) {
    return errno == Errno.EACCES || errno == Errno.EPERM || errno == Errno.EROFS;
  }

  private CompletionStage<Result<Done>> audit(
      PartitionId partition, Supplier<Optional<AuditEntry>> entry) {
    return dirViewCache
        .view()
        .volume(partition.volume())
        .filter(v -> v.policy().features().contains(VolumeFeature.AUDIT))
        .flatMap(v -> entry.get())
        .map(
            e ->
                eagainOnFailure(
                    entities.<Result<Done>>askHere(
                        partition, r -> new VolumeCommand.Audit(e, r), MRC_TIMEOUT)))
        .orElse(AsyncResultCombinators.ok(Done.DONE));
  }

  /**
   * Creates the authorizer for a request to a partition.
   *
   * @param maxAge the staleness that a relaxed read accepts of this node's replica
   */
  private RequestAuthorizer authorizer(PartitionId requestedPartition, Optional<Duration> maxAge) {
    return new RequestAuthorizer(
        new AuthorizedInodeLookup(
            client,
            requestedPartition.volume(),
            withSnapshots(
                (file, name) ->
                    file.partition().equals(requestedPartition)
                        ? readLocally(file, name, maxAge)
                        : readFromMaster(file, name)),
            searchPermissions,
            requiresParents(),
            0));
  }

  private AuthorizedInodeLookup.ProtectionSource withSnapshots(
      AuthorizedInodeLookup.ProtectionSource live) {
    return new AuthorizedInodeLookup.ProtectionSource() {
      @Override
      public CompletionStage<Result<InodePermissions>> of(FileId file, Name name) {
        return live.of(file, name);
      }

      @Override
      public AuthorizedInodeLookup.ProtectionSource at(int snapshot) {
        return (file, name) -> readFromSnapshot(snapshot, file, name);
      }

      @Override
      public <T> CompletionStage<Result<T>> askTrash(
          FileId file, Function<ActorRef<Result<T>>, TrashRequest> request) {
        return askMaster(
            ClusterFeature.TRASH, file.partition(), r -> new VolumeCommand.Trash(request.apply(r)));
      }
    };
  }

  private CompletionStage<Result<InodePermissions>> readFromSnapshot(
      int snapshot, FileId file, Name name) {
    return askMaster(
        ClusterFeature.SNAPSHOTS,
        file.partition(),
        r ->
            new VolumeCommand.At(snapshot, new VolumeCommand.GetProtection(file.inode(), name, r)));
  }

  private <T> CompletionStage<Result<T>> askMaster(
      ClusterFeature feature,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand> command) {
    if (!feature.isEnabled(dirViewCache.view())) {
      return AsyncResultCombinators.failed(
          Errno.EAGAIN, "this request requires all nodes to be upgraded");
    }
    return dirViewCache.view().partition(partition).isEmpty()
        ? refuseUnlisted(partition)
        : eagainOnFailure(entities.ask(partition, command, MRC_TIMEOUT));
  }

  private <T> CompletionStage<Result<T>> refuseUnlisted(PartitionId partition) {
    return dirViewCache.view().volume(partition.volume()).isEmpty()
        ? AsyncResultCombinators.failed(Errno.ENOENT, "")
        : UnlistedPartition.refusal(partition, dirViewCache.refresh(), Errno.ENOENT);
  }

  private boolean requiresParents() {
    return ClusterFeature.RESILIENCE.isEnabled(dirViewCache.view());
  }

  private CompletionStage<Result<InodePermissions>> readLocally(
      FileId file, Name name, Optional<Duration> maxAge) {
    return eagainOnFailure(
        entities.askHere(
            file.partition(),
            r -> {
              VolumeCommand.Read read = new VolumeCommand.GetProtection(file.inode(), name, r);
              return maxAge.isPresent() ? new VolumeCommand.Relaxed(maxAge.get(), read) : read;
            },
            MRC_TIMEOUT));
  }

  private CompletionStage<Result<InodePermissions>> readFromMaster(FileId file, Name name) {
    return dirViewCache.view().partition(file.partition()).isEmpty()
        ? refuseUnlisted(file.partition())
        : eagainOnFailure(
            entities.ask(
                file.partition(),
                r -> new VolumeCommand.GetProtection(file.inode(), name, r),
                MRC_TIMEOUT));
  }

  private static <T> CompletionStage<Result<T>> eagainOnFailure(CompletionStage<Result<T>> answer) {
    return answer.exceptionally(e -> Result.failed(Errno.EAGAIN, "an MRC does not answer"));
  }
}

package io.troupe.gateway.gate;

import io.troupe.actors.access.Grant;
import io.troupe.actors.access.Protection;
import io.troupe.actors.access.Rights;
import io.troupe.actors.access.Steps;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.delegation.Reserved;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Causes;
import io.troupe.actors.security.Security;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.relay.DirectRequests;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.gateway.relay.SessionNews;
import io.troupe.sharding.Entities;
import io.troupe.sharding.Registry;
import io.troupe.sharding.security.Signer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Handles one connection of an untrusted client, enforcing {@link Vocabulary} and {@link
 * Screening}.
 */
record GuestVisit(
    Bearer guest,
    Consumer<SessionNews> tell,
    Entities entities,
    Registry registry,
    Security security,
    Signer signer,
    GuestSessions sessions,
    OpenWays ways)
    implements DirectRequests.Visit {
  /** The client has retried by then. */
  private static final Duration LIMIT = Duration.ofSeconds(5);

  private Grant grant() {
    return guest.grant().orElseThrow();
  }

  @Override
  public ActorRef<?> at(String address) {
    return sessions.at(address, guest, tell);
  }

  @Override
  public Object shown(RelayCommand command, Object answer) {
    return Screening.shown(grant(), command, answer);
  }

  @Override
  public void unreadable() {
    security.refusedRequest(guest + " has sent an invalid client request");
  }

  @Override
  public void take(RelayCommand command, ActorRef<Object> asker) {
    Optional<PartitionId> partition = partitionOf(command);
    Optional<String> flaw = flaw(command, partition);
    if (flaw.isPresent()) {
      security.refusedRequest(guest + " " + flaw.get());
      asker.tell(Result.failed(Errno.EACCES, guest + " " + flaw.get()));
    } else if (!(command instanceof RelayCommand.ToReplica)
        && partition.filter(p -> !keeps(registry, p)).isPresent()) {
      entities.askForNewer();
      asker.tell(
          Result.failed(Errno.EAGAIN, "this node is not a member of partition " + partition.get()));
    } else if (grant().isLimited()
        && Vocabulary.defers(command)
        && registry.view().protocol() < Protocol.BULK_TRANSFERS) {
      // An MRC of an earlier release would ignore the restriction.
      asker.tell(Result.failed(Errno.EAGAIN, "not all nodes can check deferred changes yet"));
    } else if (locksOf(command).filter(sessions::hasEnded).isPresent()) {
      asker.tell(Result.failed(Errno.EAGAIN, "the session has expired"));
    } else {
      carryOut(command, asker);
    }
  }

  private static Optional<PartitionId> partitionOf(RelayCommand command) {
    return switch (command) {
      case RelayCommand.ToVolume c -> Optional.of(c.partition());
      case RelayCommand.ToMember c -> Optional.of(c.partition());
      case RelayCommand.ToFile c -> Optional.of(c.file().partition());
      case RelayCommand.ToReplica c -> Optional.of(c.file().partition());
      case RelayCommand.Use c -> Optional.of(c.file().partition());
      case RelayCommand.ToDirectory _, RelayCommand.Stay _ -> Optional.empty();
    };
  }

  /**
   * Returns the session of a lock request. A lock granted to an ended session would be lost at
   * once, without its owner knowing.
   */
  static Optional<ActorRef<SessionEvent>> locksOf(RelayCommand command) {
    return switch (Vocabulary.innermost(command)) {
      case VolumeCommand.ClaimLocks c -> Optional.of(c.session());
      case VolumeCommand.TellLocks c -> Optional.of(c.session());
      default -> Optional.empty();
    };
  }

  private Optional<String> flaw(RelayCommand command, Optional<PartitionId> partition) {
    return switch (Vocabulary.of(command)) {
      case NODE -> Optional.of("has sent a message that only nodes may send");
      case UNLIMITED_GUEST ->
          grant().isLimited()
              ? Optional.of(
                  "has a key for "
                      + Causes.printable(grant().toString())
                      + "; this request needs an unrestricted key")
              : Optional.empty();
      case ANY_GUEST ->
          partition
              .filter(p -> !grant().has(p.volume()))
              .map(p -> "has requested a volume that its key does not cover");
    };
  }

  static boolean keeps(Registry registry, PartitionId partition) {
    return registry
        .view()
        .partition(partition)
        .filter(p -> (p.isReplicated() ? p.keepers() : p.members()).contains(registry.self()))
        .isPresent();
  }

  private void carryOut(RelayCommand command, ActorRef<Object> asker) {
    NodeId self = registry.self();
    switch (command) {
      case RelayCommand.ToDirectory c -> entities.tell(c.command());
      case RelayCommand.ToReplica c -> toReplica(c, asker);
      case RelayCommand.Stay c -> asker.tell(Result.ok(sessions.stay(c, guest, tell)));
      case RelayCommand.ToVolume c -> toVolume(c.partition(), c.command(), asker);
      case RelayCommand.ToMember c -> toVolume(c.partition(), c.command(), asker);
      case RelayCommand.ToFile c -> {
        Screening screening = screening(c.file().partition(), Optional.empty());
        pass(
            screening.screen(c.file().inode(), c.command()),
            passed -> entities.tell(self, c.file(), passed),
            c.file().partition(),
            () -> entryOf(screening, c),
            asker);
      }
      case RelayCommand.Use c -> use(c, asker);
    }
  }

  /** Reports EAGAIN as ETIMEDOUT, because clients retry OSD requests only after the latter. */
  private void toReplica(RelayCommand.ToReplica c, ActorRef<Object> asker) {
    Screening screening =
        new Screening(
            new Lookout(guest, c.file().volume(), this::ofMaster, ways, requiresParents()));
    pass(
        orReserved(
                c.file(), () -> screening.screen(c.file().inode(), c.command()), run -> c.command())
            .thenApply(
                r ->
                    r instanceof Result.Failed<ReplicaCommand> f && f.errno() == Errno.EAGAIN
                        ? Result.<ReplicaCommand>failed(Errno.ETIMEDOUT, f.detail())
                        : r),
        passed -> entities.tell(c.osd(), c.file(), passed),
        c.file().partition(),
        Optional::empty,
        asker);
  }

  private void toVolume(PartitionId partition, VolumeCommand command, ActorRef<Object> asker) {
    Screening screening =
        screening(
            partition,
            command instanceof VolumeCommand.Relaxed r
                ? Optional.of(r.maxAge())
                : Optional.empty());
    Supplier<Optional<AuditEntry>> entry =
        () ->
            command instanceof VolumeCommand.Once c
                ? AuditEntry.of(screening.requester(Screening.uidOf(c.attempt())), c.command())
                : Optional.empty();
    pass(
        screening.screen(command),
        passed -> entities.tell(registry.self(), partition, passed),
        partition,
        entry,
        asker);
  }

  private static Optional<AuditEntry> entryOf(Screening screening, RelayCommand.ToFile c) {
    return c.command() instanceof FileCommand.Truncate t
        ? Optional.of(
            AuditEntry.of(
                screening.requester(Screening.uidOf(t.attempt())),
                AuditEntry.Action.TRUNCATE,
                AuditEntry.Target.of(c.file().inode()),
                "size=" + t.sizeBytes()))
        : Optional.empty();
  }

  /** Issues a capability, but only after the audit log has recorded it. */
  private void use(RelayCommand.Use use, ActorRef<Object> asker) {
    PartitionId partition = use.file().partition();
    Screening screening = screening(partition, Optional.empty());
    Function<Permit, Optional<AuditEntry>> entry =
        permit -> Optional.of(permit.entry(screening.requester(use.uid()), use.file()));
    CompletionStage<Result<Permit>> screened =
        orReserved(
            use.file(),
            () ->
                screening
                    .screen(use)
                    .thenApply(
                        r -> r.map(xlocs -> new Permit(use.rights(), xlocs.stream().toList()))),
            run -> new Permit(Rights.READ | Rights.WRITE, run.places()));
    pass(
        Steps.then(
            screened,
            permit ->
                audit(partition, () -> entry.apply(permit))
                    .thenApply(noted -> noted.map(done -> permit))),
        permit ->
            asker.tell(
                Result.ok(
                    grant().isLimited() && !permit.places().isEmpty()
                        ? signer.sign(guest, use.file(), permit.rights(), permit.places())
                        : new byte[0])),
        partition,
        () -> entry.apply(new Permit(use.rights(), List.of())),
        asker);
  }

  /**
   * The access that a capability will grant.
   *
   * @param places one placement for a file, several for a range of reserved inode numbers, none if
   *     no capability is issued
   */
  private record Permit(int rights, List<XLocSet> places) {
    AuditEntry entry(Requester by, FileId file) {
      AuditEntry entry = AuditEntry.ofUse(by, file.inode(), rights);
      return places.size() > 1 ? entry.noting("reserved=" + places.size()) : entry;
    }
  }

  /**
   * Checks access to a file whose creation may still be deferred. A restricted key has access to
   * the unused inode numbers that were reserved for it.
   */
  private <T> CompletionStage<Result<T>> orReserved(
      FileId file, Supplier<CompletionStage<Result<T>>> check, Function<Reserved, T> ofReserved) {
    if (!grant().isLimited()
        || registry.view().protocol() < Protocol.BULK_TRANSFERS
        || registry.view().partition(file.partition()).isEmpty()) {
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

  private CompletionStage<Result<Reserved>> reservation(FileId file) {
    return answered(
        entities.ask(
            file.partition(),
            r -> new VolumeCommand.GetReservation(file.inode(), grant().words(), r),
            LIMIT));
  }

  /**
   * Forwards an authorized request, or replies with the failure.
   *
   * @param entry the audit log entry to record if access is denied
   */
  private <C> void pass(
      CompletionStage<Result<C>> screened,
      Consumer<C> passed,
      PartitionId partition,
      Supplier<Optional<AuditEntry>> entry,
      ActorRef<Object> asker) {
    var unused =
        screened.whenComplete(
            (result, failure) -> {
              if (failure != null) {
                asker.tell(
                    Result.failed(Errno.EIO, "the request could not be checked: " + failure));
              } else if (result instanceof Result.Failed<C> f && isDenial(f.errno())) {
                var unusedNote =
                    audit(partition, () -> entry.get().map(e -> e.endedWith(f)))
                        .thenRun(() -> asker.tell(f));
              } else if (result instanceof Result.Ok<C>(C command)) {
                passed.accept(command);
              } else {
                asker.tell(result);
              }
            });
  }

  private static boolean isDenial(Errno errno) {
    return errno == Errno.EACCES || errno == Errno.EPERM || errno == Errno.EROFS;
  }

  private CompletionStage<Result<Done>> audit(
      PartitionId partition, Supplier<Optional<AuditEntry>> entry) {
    return registry
        .view()
        .volume(partition.volume())
        .filter(v -> v.policy().features().contains(VolumeFeature.AUDIT))
        .flatMap(v -> entry.get())
        .map(
            e ->
                answered(
                    entities.<Result<Done>>askHere(
                        partition, r -> new VolumeCommand.Audit(e, r), LIMIT)))
        .orElse(Steps.ok(Done.DONE));
  }

  /**
   * Creates the authorizer for a request to a partition.
   *
   * @param maxAge the staleness that a relaxed read accepts of this node's replica
   */
  private Screening screening(PartitionId asked, Optional<Duration> maxAge) {
    return new Screening(
        new Lookout(
            guest,
            asked.volume(),
            (file, name) ->
                file.partition().equals(asked)
                    ? ofThisNode(file, name, maxAge)
                    : ofMaster(file, name),
            ways,
            requiresParents()));
  }

  private boolean requiresParents() {
    return registry.view().protocol() >= Protocol.RESILIENCE;
  }

  private CompletionStage<Result<Protection>> ofThisNode(
      FileId file, Name name, Optional<Duration> maxAge) {
    return answered(
        entities.askHere(
            file.partition(),
            r -> {
              VolumeCommand.Read read = new VolumeCommand.GetProtection(file.inode(), name, r);
              return maxAge.isPresent() ? new VolumeCommand.Relaxed(maxAge.get(), read) : read;
            },
            LIMIT));
  }

  private CompletionStage<Result<Protection>> ofMaster(FileId file, Name name) {
    return registry.view().partition(file.partition()).isEmpty()
        ? Steps.failed(Errno.ENOENT, "")
        : answered(
            entities.ask(
                file.partition(),
                r -> new VolumeCommand.GetProtection(file.inode(), name, r),
                LIMIT));
  }

  private static <T> CompletionStage<Result<T>> answered(CompletionStage<Result<T>> answer) {
    return answer.exceptionally(e -> Result.failed(Errno.EAGAIN, "an MRC does not answer"));
  }
}

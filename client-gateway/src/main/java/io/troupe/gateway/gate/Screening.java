package io.troupe.gateway.gate;

import io.troupe.actors.access.ChangeAuthorizer;
import io.troupe.actors.access.Grant;
import io.troupe.actors.access.Identity;
import io.troupe.actors.access.Permissions;
import io.troupe.actors.access.Protection;
import io.troupe.actors.access.Renumbering;
import io.troupe.actors.access.Rights;
import io.troupe.actors.access.Steps;
import io.troupe.actors.directory.DirectoryNews;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.quota.Account;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.OpenCount;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.Sighting;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.gateway.session.SessionLeases;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * Authorizes an untrusted client's request to one volume, after it has passed the {@link
 * Vocabulary}. The request is accepted, possibly rewritten, or refused. Pure, apart from the reads
 * of its {@link Lookout}.
 */
record Screening(Lookout lookout) {
  private static final Name HERE = Name.of(".");

  private Grant grant() {
    return lookout.grant();
  }

  private Identity anybody() {
    return Identity.of(grant(), OptionalInt.empty());
  }

  /** Whether each inode of the volume may be read. */
  private boolean seesAll() {
    return grant().seesAll();
  }

  private BatchScreening batches() {
    return new BatchScreening(lookout);
  }

  /** Returns the requester for the audit log. */
  Requester requester(OptionalInt uid) {
    return new Requester(lookout.guest().name(), grant().userInCluster(uid));
  }

  static OptionalInt uidOf(Attempt attempt) {
    return attempt.requester().map(Requester::uid).orElse(OptionalInt.empty());
  }

  CompletionStage<Result<VolumeCommand>> screen(VolumeCommand command) {
    return switch (command) {
      case VolumeCommand.Once c -> once(c.attempt(), c.command());
      case VolumeCommand.Change _, VolumeCommand.Durable _, VolumeCommand.HandOver _ ->
          Steps.failed(Errno.EINVAL, "a change from an untrusted client needs an operation id");
      case VolumeCommand.Held c ->
          Steps.then(read(c.read()), read -> Steps.ok(new VolumeCommand.Held(c.holder(), read)));
      case VolumeCommand.Relaxed c ->
          Steps.then(read(c.read()), read -> Steps.ok(new VolumeCommand.Relaxed(c.maxAge(), read)));
      case VolumeCommand.Read c -> Steps.then(read(c), Steps::ok);
      case VolumeCommand.Claim c when grant().isLimited() -> batches().screen(c);
      case VolumeCommand.Reserve c when grant().isLimited() -> batches().screen(c);
      case VolumeCommand.Allow c when grant().isLimited() -> batches().screen(c);
      case VolumeCommand.Watch c ->
          seesAll()
              ? Steps.ok(c)
              : Steps.denied("watching changes needs a key for the whole volume and all users");
      case VolumeCommand.OpenFile c -> seen(c.inode(), c, found -> true);
      case VolumeCommand.Reopen c when !seesAll() -> reopen(c);
      case VolumeCommand.RenewSession c when grant().isLimited() ->
          Steps.ok(
              new VolumeCommand.RenewSession(
                  scoped(c.id().toString()),
                  c.session(),
                  Optional.empty(),
                  c.verify(),
                  c.reportedEpoch(),
                  c.replyTo()));
      case VolumeCommand.EndSession c
          when grant().isLimited() && SessionLeases.isUuid(c.session()) ->
          Steps.ok(new VolumeCommand.EndSession(scoped(c.session()).toString(), c.replyTo()));
      case VolumeCommand.ClaimLocks c -> seen(c.inode(), c, this::mayLock);
      case VolumeCommand.TellLocks c -> seen(c.inode(), c, this::mayLock);
      case VolumeCommand.FindLock c -> seen(c.inode(), c, this::mayLock);
      case VolumeCommand.Vouch c ->
          grant().writes()
              ? seen(
                  c.writer().inode(), c, found -> Permissions.may(anybody(), found, Rights.WRITE))
              : ChangeAuthorizer.readOnly();
      default -> Steps.ok(command);
    };
  }

  /**
   * The id under which the MRC stores a session of this key, so that the key cannot name another
   * client's session. It depends on the key's name, which survives a replacement of the key.
   */
  private UUID scoped(String session) {
    return UUID.nameUUIDFromBytes(
        (lookout.guest().name() + "/" + session).getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Removes the files that the client may not access. Ancestors are not checked, because they may
   * be in unavailable partitions.
   */
  private CompletionStage<Result<VolumeCommand>> reopen(VolumeCommand.Reopen c) {
    if (c.files().size() > VolumeCommand.MAX_REOPENED) {
      return Steps.failed(Errno.EINVAL, c.files().size() + " files are too many for one request");
    }
    List<CompletableFuture<Result<OpenCount>>> looks =
        c.files().stream()
            .map(
                open ->
                    Steps.then(
                            lookout.within(open.inode(), Name.NONE),
                            found ->
                                Steps.okIf(!open.locks() || mayLock(found), open, Errno.EACCES))
                        .toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(looks.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            over -> {
              List<Result<OpenCount>> all = looks.stream().map(CompletableFuture::join).toList();
              return all.stream()
                      .anyMatch(
                          r ->
                              r instanceof Result.Failed<OpenCount> f
                                  && (f.errno() == Errno.EAGAIN || f.errno() == Errno.ETIMEDOUT))
                  ? Result.failed(Errno.EAGAIN, "not all files could be checked")
                  : Result.ok(
                      new VolumeCommand.Reopen(
                          c.incarnation(),
                          c.round(),
                          c.session(),
                          all.stream()
                              .filter(r -> r instanceof Result.Ok<OpenCount>)
                              .map(Result::orThrow)
                              .toList(),
                          c.replyTo(),
                          c.epoch()));
            });
  }

  /** Always allows a sync, which reveals nothing and must work without an MRC. */
  CompletionStage<Result<ReplicaCommand>> screen(long inode, ReplicaCommand command) {
    return command instanceof ReplicaCommand.Sync || command instanceof ReplicaCommand.SyncOf
        ? Steps.ok(command)
        : seen(inode, command, found -> true);
  }

  private boolean mayLock(Protection file) {
    return Permissions.may(anybody(), file, Rights.READ)
        || Permissions.may(anybody(), file, Rights.WRITE);
  }

  private <C> CompletionStage<Result<C>> seen(long inode, C command, Predicate<Protection> rule) {
    return seesAll()
        ? Steps.ok(command)
        : Steps.then(
            lookout.find(anybody(), inode, Name.NONE),
            found -> Steps.okIf(rule.test(found), command, Errno.EACCES));
  }

  private CompletionStage<Result<VolumeCommand.Read>> read(VolumeCommand.Read read) {
    return switch (read) {
      case VolumeCommand.Lookup c -> lookup(c);
      case VolumeCommand.ReadDirectory c ->
          seen(c.inode(), c, found -> Permissions.may(anybody(), found, Rights.READ));
      case VolumeCommand.GetXattr c ->
          seen(c.inode(), c, found -> Permissions.mayReadXattr(anybody(), found, c.name()));
      case VolumeCommand.GetAttributes c -> seen(c.inode(), c, found -> true);
      case VolumeCommand.Describe c -> seen(c.inode(), c, found -> true);
      case VolumeCommand.ReadLink c -> seen(c.inode(), c, found -> true);
      case VolumeCommand.ListXattrs c -> seen(c.inode(), c, found -> true);
      case VolumeCommand.GetQuotas c ->
          Steps.okIf(
              seesAll()
                  || c.accounts().stream()
                      .allMatch(
                          a -> a.equals(Account.VOLUME) || a.kind() == Account.Kind.DIRECTORY),
              c,
              Errno.EACCES);
      case VolumeCommand.GetUsage _, VolumeCommand.ListQuotas _, VolumeCommand.ReadAudit _ ->
          Steps.ok(read);
      case VolumeCommand.Follow _,
          VolumeCommand.FollowAll _,
          VolumeCommand.GetProtection _,
          VolumeCommand.GetReservation _ ->
          Steps.denied("");
    };
  }

  /**
   * Treats the client's root as its own parent. A missing directory gives ESTALE, as it does at the
   * MRC.
   */
  private CompletionStage<Result<VolumeCommand.Read>> lookup(VolumeCommand.Lookup c) {
    VolumeCommand.Read within =
        c.parent() == grant().root() && c.name().isDots()
            ? new VolumeCommand.Lookup(c.parent(), HERE, c.replyTo())
            : c;
    return seen(
            c.parent(),
            within,
            found ->
                !found.attributes().isDirectory()
                    || Permissions.may(anybody(), found, Rights.SEARCH))
        .thenApply(
            result ->
                result instanceof Result.Failed<VolumeCommand.Read> f && f.errno() == Errno.ENOENT
                    ? Result.failed(Errno.ESTALE, "no directory " + c.parent())
                    : result);
  }

  private CompletionStage<Result<VolumeCommand>> once(
      Attempt attempt, VolumeCommand.Repeatable command) {
    OptionalInt uid = uidOf(attempt);
    BiFunction<VolumeCommand.Repeatable, List<Sighting>, CompletionStage<Result<VolumeCommand>>>
        pass =
            (passed, seen) ->
                Steps.ok(new VolumeCommand.Once(attempt.by(requester(uid), seen), passed));
    boolean mayChangeAll = seesAll() && grant().writes() && grant().users().isEmpty();
    if (!grant().isLimited() || (mayChangeAll && !(command instanceof VolumeCommand.HandOver))) {
      return pass.apply(command, List.of());
    }
    ChangeAuthorizer changes = new ChangeAuthorizer(grant(), uid, lookout);
    return switch (command) {
      case VolumeCommand.Change c ->
          Steps.then(changes.authorize(c), p -> pass.apply(p.change(), p.sightings()));
      case VolumeCommand.Durable c ->
          Steps.then(
              changes.authorize(c.change()),
              p -> pass.apply(new VolumeCommand.Durable(p.change()), p.sightings()));
      case VolumeCommand.OpenFile c ->
          Steps.then(seen(c.inode(), c, found -> true), open -> pass.apply(open, List.of()));
      case VolumeCommand.HandOver c ->
          Steps.then(batches().screen(c), passed -> pass.apply(passed, List.of()));
      case VolumeCommand.OpenFiles _, VolumeCommand.BeginTruncate _ -> Steps.denied("");
    };
  }

  CompletionStage<Result<FileCommand>> screen(long inode, FileCommand command) {
    if (!(command instanceof FileCommand.Truncate c)) {
      return seen(inode, command, found -> true);
    }
    FileCommand named =
        new FileCommand.Truncate(
            c.attempt().by(requester(uidOf(c.attempt())), List.of()),
            c.sizeBytes(),
            c.session(),
            c.writtenBytes(),
            c.replyTo());
    // An open file may have been opened by another user.
    Identity who = c.session().isPresent() ? anybody() : Identity.of(grant(), uidOf(c.attempt()));
    return grant().writes()
        ? Steps.then(
            lookout.find(who, inode, Name.NONE),
            found -> Steps.okIf(Permissions.may(who, found, Rights.WRITE), named, Errno.EACCES))
        : ChangeAuthorizer.readOnly();
  }

  /** Authorizes an open, and returns the file's data locations if a capability is to be issued. */
  CompletionStage<Result<Optional<XLocSet>>> screen(RelayCommand.Use use) {
    boolean writes = (use.rights() & Rights.WRITE) != 0;
    if (use.rights() == 0 || (use.rights() & ~(Rights.READ | Rights.WRITE)) != 0) {
      return Steps.failed(Errno.EINVAL, "rights " + use.rights());
    }
    if (writes && !grant().writes()) {
      return ChangeAuthorizer.readOnly();
    }
    Identity who = Identity.of(grant(), use.uid());
    return Steps.then(
        lookout.find(who, use.file().inode(), Name.NONE),
        found ->
            Steps.okIf(
                Permissions.mayOpen(who, found, use.rights()),
                found
                    .xlocs()
                    .filter(x -> !writes || !Permissions.isPrivilegedFor(who, found.attributes())),
                Errno.EACCES));
  }

  /** Returns the reply as the client may see it. */
  static Object shown(Grant grant, RelayCommand command, Object answer) {
    if (answer instanceof DirectoryNews n && grant.place().isPresent()) {
      return new DirectoryNews(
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
    Optional<Renumbering> numbers = Renumbering.of(grant);
    if (numbers.isEmpty() || !(answer instanceof Result.Ok<?>(Object value))) {
      return answer;
    }
    return Result.ok(
        value instanceof byte[] acl
                && Vocabulary.innermost(command) instanceof VolumeCommand.GetXattr c
                && Acl.isName(c.name())
            ? numbers.get().outAcl(acl)
            : numbers.get().out(value));
  }
}

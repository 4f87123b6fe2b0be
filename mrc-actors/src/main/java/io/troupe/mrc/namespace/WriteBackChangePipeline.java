package io.troupe.mrc.namespace;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.permission.UserIdTranslator;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.DirtyFileSizeRecords.Mark;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BiFunction;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The stages that each deferred change of one batch passes: authorize, charge, apply, audit. All
 * work on the {@linkplain BufferedMetadataChange.Mutation#asChange direct form} of the change, with
 * the rules that apply to direct requests, and all write to the batch's overlay, so the change, its
 * charge and its audit entry are committed together.
 */
final class WriteBackChangePipeline {
  /** A change in its direct form, and its outcome. */
  record Step(VolumeCommand.Change change, Result<?> result) {}

  private final PartitionMetadataWriter tree;
  private final NamespaceWriter writer;
  private final LostAndFound lostAndFound;
  private final FileTime now;
  private final long holder;
  private final ActorRef<?> unanswered;
  private final Optional<String> auditedClient;
  private final Optional<WriteBackBatchAuthorizer> authorizer;
  private final Optional<InodeNumberReservations> reservations;
  private final WriteBackQuotaReserver.AllowanceCharger charger;

  /**
   * Creates the pipeline for one batch, which ends with {@link #flush}.
   *
   * @param auditedClient the client's name, if the volume has an audit log
   */
  WriteBackChangePipeline(
      PartitionMetadataWriter tree,
      UncommittedRecordOverlay overlay,
      NamespaceWriter writer,
      LostAndFound lostAndFound,
      FileTime now,
      VolumeCommand.HandOver batch,
      Optional<String> auditedClient) {
    this.tree = tree;
    this.writer = writer;
    this.lostAndFound = lostAndFound;
    this.now = now;
    this.holder = batch.holder();
    this.unanswered = batch.session();
    this.auditedClient = auditedClient;
    this.authorizer =
        batch.restriction().map(r -> new WriteBackBatchAuthorizer(tree, lostAndFound, r));
    this.reservations =
        batch
            .restriction()
            .map(r -> new InodeNumberReservations(tree.partition, overlay, r.grant()));
    this.charger =
        new WriteBackQuotaReserver(tree.accounts(), overlay, now)
            .charger(batch.holder(), authorizer.isPresent());
  }

  /** Whether the client's key reaches the inode. */
  boolean mayReach(long inode) {
    return authorizer.isEmpty() || authorizer.get().mayReach(inode);
  }

  /** Whether the rest of the batch has to pass the gate again. */
  boolean needsPathCheck() {
    return authorizer.isPresent() && authorizer.get().needsPathCheck();
  }

  private boolean mayCreateIn(long directory) {
    return authorizer.isEmpty() || authorizer.get().mayCreateIn(directory);
  }

  /** Whether the client may use that inode number with those OSDs. */
  boolean mayUseNumber(BufferedMetadataChange.Make c) {
    boolean isUnused =
        tree.isLocal(c.inode())
            && c.inode() < tree.inodeOf(tree.head().orElseThrow().nextSerial())
            && tree.inode(c.inode()).isEmpty();
    return isUnused
        && reservations
            .map(
                r ->
                    r.locationOf(c.inode())
                        .filter(place -> c.xlocs().map(place::equals).orElse(true))
                        .isPresent())
            .orElse(true);
  }

  /** The change is applied or dropped: its inode number cannot be used again. */
  void useNumber(BufferedMetadataChange.Make c) {
    reservations.ifPresent(r -> r.use(c.inode()));
  }

  /** Authorizes, charges and applies a change; {@link #audit} follows for its final outcome. */
  Step run(BufferedMetadataChange.Mutation deferred) {
    return run(deferred, charger);
  }

  private Step run(BufferedMetadataChange.Mutation deferred, QuotaCharger quota) {
    VolumeCommand.Change requested = deferred.asChange(unanswered);
    Result<VolumeCommand.Change> allowed = authorize(deferred, requested);
    if (!(allowed instanceof Result.Ok<VolumeCommand.Change>(VolumeCommand.Change change))) {
      return new Step(requested, allowed);
    }
    if (deferred instanceof BufferedMetadataChange.SetSizeMark c) {
      return new Step(change, setSizeMark(c));
    }
    Result<?> result = writer.apply(change, new ChangeOrigin.Buffered(deferred, quota));
    if (result instanceof Result.Ok<?>) {
      authorizer.ifPresent(a -> a.applied(deferred));
      if (deferred instanceof BufferedMetadataChange.ReportSize c) {
        c.removesMark().ifPresent(id -> writer.removeSizeMark(new Mark(c.inode(), holder, id)));
      }
    }
    return new Step(change, result);
  }

  private Result<Done> setSizeMark(BufferedMetadataChange.SetSizeMark c) {
    if (!tree.isLocal(c.inode())
        || tree.inode(c.inode()).filter(r -> r.attributes().isRegular()).isEmpty()) {
      return Result.failed(Errno.ENOENT);
    }
    if (writer.sizeMark(c.inode()).isPresent()) {
      return Result.failed(Errno.ESTALE, "the file already has a size mark");
    }
    writer.setSizeMark(new Mark(c.inode(), holder, c.id()));
    return NamespaceReader.done();
  }

  /** Refuses a change without attempting it. Only an authorized client learns the reason. */
  Step refuse(BufferedMetadataChange.Mutation deferred, Errno errno, String detail) {
    return withoutApplying(deferred, Result.failed(errno, detail));
  }

  /** Accepts a change whose result already holds. */
  Step skip(BufferedMetadataChange.Mutation deferred) {
    return withoutApplying(deferred, NamespaceReader.done());
  }

  private Step withoutApplying(BufferedMetadataChange.Mutation deferred, Result<Done> result) {
    VolumeCommand.Change requested = deferred.asChange(unanswered);
    return new Step(
        requested,
        authorize(deferred, requested) instanceof Result.Failed<?> denied ? denied : result);
  }

  /**
   * Applies a create, link or rename with its new name in lost+found. The key needs the usual
   * rights on an existing file. A directory that exists keeps its name.
   */
  Result<?> setAside(BufferedMetadataChange.Mutation deferred) {
    FileTime at = deferred.at();
    return switch (deferred) {
      case BufferedMetadataChange.Make c ->
          setAside(
              c.inode(),
              authorizer
                  .flatMap(a -> UserIdTranslator.of(a.grant()))
                  .map(ids -> ids.toCluster(c.caller()))
                  .orElse(c.caller()),
              c.parent(),
              c.name(),
              (directory, name) ->
                  new BufferedMetadataChange.Make(
                      at,
                      directory,
                      name,
                      c.inode(),
                      c.mode(),
                      c.rdev(),
                      c.caller(),
                      c.xlocs(),
                      c.target()));
      case BufferedMetadataChange.Link c
          when authorizer.map(a -> a.mayWrite(c.inode())).orElse(true) ->
          setFileAside(
              c.inode(),
              c.parent(),
              c.name(),
              (directory, name) ->
                  new BufferedMetadataChange.Link(at, directory, name, c.inode(), c.uid()));
      case BufferedMetadataChange.Rename c when mayRemoveSource(c) ->
          setFileAside(
              c.inode(),
              c.parent(),
              c.newName(),
              (directory, name) ->
                  new BufferedMetadataChange.Rename(
                      at, c.parent(), c.name(), c.inode(), directory, name, 0, c.uid()));
      default -> Result.failed(Errno.EACCES);
    };
  }

  private boolean mayRemoveSource(BufferedMetadataChange.Rename c) {
    return authorize(c, new VolumeCommand.Unlink(c.parent(), c.name(), unanswered.unsafeUpcast()))
        instanceof Result.Ok<?>;
  }

  private Result<?> setFileAside(
      long inode,
      long origin,
      Name intended,
      BiFunction<Long, Name, BufferedMetadataChange.Mutation> redirected) {
    Optional<Attributes> file =
        tree.inode(inode).map(InodeRecord::attributes).filter(a -> !a.isDirectory());
    return file.isEmpty()
        ? Result.failed(Errno.ENOENT)
        : setAside(
            inode, new Caller(file.get().uid(), file.get().gid()), origin, intended, redirected);
  }

  /**
   * Runs a change that was redirected to the owner's directory in lost+found.
   *
   * @param origin a directory below the lost+found to use, if the client still reaches it
   */
  private Result<?> setAside(
      long inode,
      Caller owner,
      long origin,
      Name intended,
      BiFunction<Long, Name, BufferedMetadataChange.Mutation> redirected) {
    if (!intended.isValidEntry()) {
      return Result.failed(Errno.EINVAL);
    }
    long top =
        (mayReach(origin)
                ? lostAndFound.topAbove(origin, this::mayCreateIn)
                : Optional.<Long>empty())
            .orElse(authorizer.map(a -> a.grant().root()).orElse(FileId.ROOT_INODE));
    Result<Long> found = lostAndFound.directoryOf(owner, top, this::mayCreateIn);
    if (!(found instanceof Result.Ok<Long>(Long directory))) {
      return found;
    }
    authorizer.ifPresent(a -> a.openForSetAside(directory));
    Name name = lostAndFound.entryName(directory, inode, intended);
    return run(redirected.apply(directory, name), lostAndFound.charger()).result();
  }

  private Result<VolumeCommand.Change> authorize(
      BufferedMetadataChange.Mutation deferred, VolumeCommand.Change requested) {
    return authorizer
        .map(a -> a.authorize(deferred.uid(), requested))
        .orElseGet(() -> Result.ok(requested));
  }

  /** Moves bytes from the allowance to a voucher of the file. */
  Result<Done> recordVoucher(BufferedMetadataChange.Vouch c) {
    return authorizer.map(a -> a.mayWrite(c.writer().inode())).orElse(true)
        ? new QuotaVoucherIssuer(tree, now).record(c, charger)
        : Result.failed(Errno.EACCES);
  }

  Result<Done> returnVoucher(BufferedMetadataChange.ReturnVoucher c) {
    return new QuotaVoucherIssuer(tree, now).release(c.writer(), Math.max(0, c.reachBytes()));
  }

  void audit(BufferedMetadataChange.Mutation deferred, Step step, boolean isSetAside) {
    if (auditedClient.isEmpty()) {
      return;
    }
    OptionalInt uid =
        authorizer.map(a -> a.grant().userInCluster(deferred.uid())).orElseGet(deferred::uid);
    AuditEntry.of(new Requester(auditedClient.get(), uid), step.change())
        .ifPresent(e -> writer.audit(e.endedWith(step.result()), deferred.at(), isSetAside));
  }

  void flush() {
    charger.flush();
    reservations.ifPresent(InodeNumberReservations::flush);
  }
}

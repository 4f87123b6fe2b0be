package io.troupe.mrc.namespace;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The stages that each deferred change of one batch passes: authorize, charge, apply, audit. All
 * work on the {@linkplain BufferedMetadataChange.Mutation#asChange direct form} of the change, with
 * the rules that apply to direct requests, and all write to the batch's overlay, so the change, its
 * charge and its audit entry are committed together.
 */
final class WriteBackChangePipeline {
  /**
   * An older call time is logged only in the entry's detail, so that no client can backdate
   * entries.
   */
  private static final Duration AUDIT_DELAY = Duration.ofSeconds(10);

  /** A change in its direct form, and its outcome. */
  record Step(VolumeCommand.Change change, Result<?> result) {}

  private final PartitionMetadataWriter tree;
  private final UncommittedRecordOverlay overlay;
  private final UnlinkOperations unlinkOperations;
  private final FileTime now;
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
      UnlinkOperations unlinkOperations,
      FileTime now,
      VolumeCommand.HandOver batch,
      Optional<String> auditedClient) {
    this.tree = tree;
    this.overlay = overlay;
    this.unlinkOperations = unlinkOperations;
    this.now = now;
    this.unanswered = batch.session();
    this.auditedClient = auditedClient;
    this.authorizer = batch.restriction().map(r -> new WriteBackBatchAuthorizer(tree, r));
    this.reservations =
        batch
            .restriction()
            .map(r -> new InodeNumberReservations(tree.partition, overlay, r.grant()));
    this.charger =
        new WriteBackQuotaReserver(tree.accounts(), overlay, now)
            .charger(batch.holder(), authorizer.isPresent());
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
    VolumeCommand.Change requested = deferred.asChange(unanswered);
    Result<VolumeCommand.Change> allowed = authorize(deferred, requested);
    if (!(allowed instanceof Result.Ok<VolumeCommand.Change>(VolumeCommand.Change change))) {
      return new Step(requested, allowed);
    }
    Result<?> result = apply(change, deferred);
    if (result instanceof Result.Ok<?> && deferred instanceof BufferedMetadataChange.Make made) {
      authorizer.ifPresent(a -> a.created(made.inode()));
    }
    return new Step(change, result);
  }

  /** Refuses a change without attempting it. Only an authorized client learns the reason. */
  Step refuse(BufferedMetadataChange.Mutation deferred, Errno errno, String detail) {
    VolumeCommand.Change requested = deferred.asChange(unanswered);
    return new Step(
        requested,
        authorize(deferred, requested) instanceof Result.Failed<?> denied
            ? denied
            : Result.failed(errno, detail));
  }

  private Result<VolumeCommand.Change> authorize(
      BufferedMetadataChange.Mutation deferred, VolumeCommand.Change requested) {
    return authorizer
        .map(a -> a.authorize(deferred.uid(), requested))
        .orElseGet(() -> Result.ok(requested));
  }

  private Result<?> apply(VolumeCommand.Change change, BufferedMetadataChange.Mutation deferred) {
    FileTime at = deferred.at();
    return switch (change) {
      case VolumeCommand.MakeNode c ->
          creation(deferred).makeNode(c.parent(), c.name(), c.mode(), c.rdev(), c.caller());
      case VolumeCommand.MakeDirectory c ->
          creation(deferred).makeDirectory(c.parent(), c.name(), c.mode(), c.caller());
      case VolumeCommand.MakeSymlink c ->
          creation(deferred).makeSymlink(c.parent(), c.name(), c.target(), c.caller());
      case VolumeCommand.Link c -> creation(deferred).link(c.inode(), c.newParent(), c.newName());
      case VolumeCommand.Unlink c -> unlinkOperations.at(at).unlink(c.parent(), c.name());
      case VolumeCommand.RemoveDirectory c ->
          unlinkOperations.at(at).removeDirectory(c.parent(), c.name());
      case VolumeCommand.Rename c ->
          new RenameOperation(tree, at, unlinkOperations.at(at))
              .rename(c.parent(), c.name(), c.newParent(), c.newName(), c.mode());
      case VolumeCommand.SetAttributes c ->
          new SetAttributesOperation(tree, at).setAttributes(c.inode(), c.change());
      case VolumeCommand.ReportSize c ->
          new FileSizeLocationUpdater(tree, at)
              .reportSize(
                  c.inode(),
                  c.truncateEpoch(),
                  c.sizeBytes(),
                  Optional.of(c.mtime()),
                  c.clearPrivileges());
      case VolumeCommand.CreateFile _,
          VolumeCommand.SetXattr _,
          VolumeCommand.RemoveXattr _,
          VolumeCommand.Retire _ ->
          throw new IllegalArgumentException(
              "metadata write-back does not support the operation " + change);
    };
  }

  private InodeCreateOperations creation(BufferedMetadataChange.Mutation deferred) {
    Optional<BufferedMetadataChange.Make> make =
        deferred instanceof BufferedMetadataChange.Make c ? Optional.of(c) : Optional.empty();
    Result<ReplicaLocationList> place =
        make.flatMap(BufferedMetadataChange.Make::xlocs)
            .<Result<ReplicaLocationList>>map(Result::ok)
            .orElseGet(() -> Result.failed(Errno.EINVAL));
    return new InodeCreateOperations(
        tree,
        deferred.at(),
        (inode, replicas) -> place,
        DirectoryPlacement.WITH_PARENT,
        make.map(c -> OptionalLong.of(c.inode())).orElseGet(OptionalLong::empty),
        charger);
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

  void audit(BufferedMetadataChange.Mutation deferred, Step step) {
    if (auditedClient.isEmpty() || !tree.isLive()) {
      return;
    }
    OptionalInt uid =
        authorizer.map(a -> a.grant().userInCluster(deferred.uid())).orElseGet(deferred::uid);
    AuditEntry.of(new Requester(auditedClient.get(), uid), step.change())
        .map(entry -> withTimestamp(entry.endedWith(step.result()), deferred.at()))
        .ifPresent(entry -> AuditLog.add(tree.partition, overlay, entry));
  }

  private AuditEntry withTimestamp(AuditEntry entry, FileTime called) {
    if (called.seconds() >= now.seconds() - AUDIT_DELAY.toSeconds()) {
      return entry.at(called.compareTo(now) < 0 ? called : now);
    }
    return entry.at(now).noting("called=" + called.seconds());
  }

  void flush() {
    charger.flush();
    reservations.ifPresent(InodeNumberReservations::flush);
  }
}

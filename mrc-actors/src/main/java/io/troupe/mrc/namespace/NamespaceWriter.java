package io.troupe.mrc.namespace;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.DentryPrecondition;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.SubtreeHardLinkCount;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.actors.volume.XattrMode;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;

/**
 * The operations that change a partition's namespace, with the semantics of the POSIX system calls.
 * A failed operation changes nothing. Several operations may share an overlay and be committed
 * together.
 */
public final class NamespaceWriter {
  private final PartitionLifecycle lifecycle;
  private final InodeCreateOperations createOperations;
  private final UnlinkOperations unlinkOperations;
  private final RenameOperation renameOperation;
  private final SetAttributesOperation attributes;
  private final FileSizeLocationUpdater fileSizeOperations;
  private final XattrRecordOperations xattrOperations;
  private final TwoPhaseCommitRecords twoPhaseCommitRecords;
  private final PartitionMetadataWriter tables;
  private final ChangeFeedLog feed;
  private final UncommittedRecordOverlay overlay;
  private final FileTime now;

  /** Creates a writer that treats every file as possibly open, and keeps directories local. */
  public NamespaceWriter(
      PartitionId partition,
      UncommittedRecordOverlay overlay,
      FileTime now,
      LongFunction<Result<ReplicaLocationList>> placement) {
    this(
        partition,
        overlay,
        now,
        (inode, replicas) -> placement.apply(inode),
        DirectoryPlacement.WITH_PARENT,
        inode -> true);
  }

  /**
   * Creates a writer whose operations share one timestamp.
   *
   * @param placement chooses the OSDs of a new regular file
   * @param directories chooses the partition of a new directory
   * @param mayBeOpen whether a file may be open, apart from the opens that {@linkplain
   *     #markEntityCountsOpens its entity counts}
   */
  public NamespaceWriter(
      PartitionId partition,
      UncommittedRecordOverlay overlay,
      FileTime now,
      FilePlacement placement,
      DirectoryPlacement directories,
      LongPredicate mayBeOpen) {
    this.tables = new PartitionMetadataWriter(partition, overlay);
    this.now = now;
    this.overlay = overlay;
    this.feed = new ChangeFeedLog(partition, overlay, now);
    this.lifecycle = new PartitionLifecycle(tables, now);
    this.createOperations = new InodeCreateOperations(tables, now, placement, directories);
    this.unlinkOperations = new UnlinkOperations(tables, now, mayBeOpen);
    this.renameOperation = new RenameOperation(tables, now, unlinkOperations);
    this.attributes = new SetAttributesOperation(tables, now);
    this.fileSizeOperations = new FileSizeLocationUpdater(tables, now);
    this.xattrOperations = new XattrRecordOperations(tables, now);
    this.twoPhaseCommitRecords = new TwoPhaseCommitRecords(tables, now, unlinkOperations);
  }

  /** Returns the striping policy of new files. Throws if the volume is not initialized. */
  public static StripingPolicy striping(PartitionId partition, MetadataKeyValueReader records) {
    return new PartitionMetadataReader(partition, records).head().orElseThrow().policy().striping();
  }

  /** Regular files that lost their last name in these operations and wait for their last close. */
  public List<Long> unlinked() {
    return unlinkOperations.unlinked();
  }

  /** Returns the files whose objects these operations have queued for deletion. */
  public List<PartitionMetadataReader.DeletedFile> discarded() {
    return unlinkOperations.discarded();
  }

  // ---- delegations and the change feed

  /**
   * Returns the changed cache keys (see {@link io.troupe.actors.delegation.DelegationCacheKeys}).
   * Call after each operation.
   */
  public List<Long> endOperation() {
    return tables.footprint().end(tables, now, feed);
  }

  /** Returns the inodes read since the previous call, on which the results depend. */
  public List<Long> takeReadInodes() {
    return tables.footprint().takeReadInodes();
  }

  /** See {@link VolumeCommand.Reserve}. */
  public Result<ReservedInodeRange> reserve(int count) {
    return createOperations.reserve(count);
  }

  /** Reserves numbers for a restricted key, and remembers them. */
  public Result<ReservedInodeRange> reserve(int count, String grant, long previous) {
    Result<ReservedInodeRange> result = createOperations.reserve(count);
    if (result instanceof Result.Ok<ReservedInodeRange>(ReservedInodeRange granted)) {
      new InodeNumberReservations(tables.partition, overlay, grant).add(granted, previous);
    }
    return result;
  }

  /**
   * See {@link VolumeCommand.HandOver}.
   *
   * @param auditedClient the client's name, if the volume has an audit log
   */
  public Result<WriteBackBatchAck> replayBacklog(
      VolumeCommand.HandOver changes,
      WriteBackClientContext owner,
      Optional<String> auditedClient) {
    LostAndFound lostAndFound =
        new LostAndFound(tables, overlay, now, owner, changes.restriction().isPresent());
    WriteBackChangePipeline pipeline =
        new WriteBackChangePipeline(
            tables, overlay, unlinkOperations, lostAndFound, now, changes, auditedClient);
    return new WriteBackBatchReplay(
            tables, pipeline, lostAndFound, unlinkOperations, feed, now, owner, changes)
        .replay();
  }

  /** Writes {@link ExclusiveDelegationRecords}, unless the volume is being removed. */
  public void recordClaims(Map<ExclusiveDelegationRecords.Key, Long> records) {
    if (isLive()) {
      records.forEach(
          (key, bits) -> ExclusiveDelegationRecords.put(tables.partition, overlay, key, bits));
    }
  }

  /**
   * Records that a client may hold delegations. Fails with ENOENT if the volume is being removed.
   */
  public Result<Done> addHolder(long holder, long leaseOrigin) {
    if (!tables.isLive()) {
      return volumeRemoved();
    }
    tables.addHolder(holder, leaseOrigin);
    return NamespaceReader.done();
  }

  /** Replaces the record of an ended lease with that of the holder's next lease, or deletes it. */
  public void updateHolderRecord(long holder, OptionalLong leaseOrigin) {
    if (leaseOrigin.isPresent() && tables.isLive()) {
      tables.addHolder(holder, leaseOrigin.getAsLong());
    } else {
      tables.removeHolder(holder);
    }
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.Watch}. */
  public Result<Notices> watch(long from) {
    return tables.isLive() ? Result.ok(feed.watch(from)) : volumeRemoved();
  }

  private static <T> Result<T> volumeRemoved() {
    return Result.failed(Errno.ENOENT, "the volume is being removed");
  }

  // ---- subtrees, quotas and the audit log

  /**
   * Makes new files record their parent directory. Requires {@link
   * io.troupe.actors.directory.ProtocolVersions#GRANTS}.
   *
   * @param relinked receives each file without a parent whose names change
   */
  public void recordParents(LongConsumer relinked) {
    tables.recordParents(relinked);
  }

  public MissingParentPointerScanner parents() {
    return new MissingParentPointerScanner(tables, overlay);
  }

  /** Sets the parent of a file that has none, if the tally covers all its names. */
  public void setParent(MissingParentPointerScanner.LinkTally found) {
    tables
        .inode(found.inode())
        .filter(r -> r.parent() == 0 && r.attributes().nlink() == found.names())
        .filter(r -> !tables.hasTransactionLock(found.inode()))
        .ifPresent(r -> tables.putUnversioned(r.inDirectory(found.directorySum())));
  }

  /** See {@link MissingParentPointerScanner#areComplete}. */
  public void markParentsComplete() {
    overlay.put(MetadataTableId.QUOTA, parents().completeKey(), QuotaRecordReader.encode());
  }

  /** Whether the preconditions on this partition's entries still hold. */
  public boolean preconditionsHold(List<DentryPrecondition> preconditions) {
    return preconditions.stream()
        .filter(s -> tables.inode(s.directory()).isPresent() && s.name().isValidEntry())
        .allMatch(
            s -> tables.dentry(s.directory(), s.name()).map(Dentry::inode).orElse(0L) == s.inode());
  }

  /** See {@link VolumeCommand.Enclose}. */
  public Result<Integer> addToSubtree(long top, long parent, List<Long> inodes) {
    return new SubtreeInodeTagger(tables).addToSubtree(top, parent, inodes);
  }

  /** See {@link VolumeCommand.CountLinks}. */
  public Result<Done> countLinks(long top, List<SubtreeHardLinkCount> counts) {
    return tables.boundaryLinks().count(top, counts);
  }

  public QuotaAccounting accounts() {
    return tables.accounts();
  }

  public QuotaVoucherIssuer vouchers() {
    return new QuotaVoucherIssuer(tables, now);
  }

  public WriteBackQuotaReserver allowances() {
    return new WriteBackQuotaReserver(tables.accounts(), overlay, now);
  }

  public CrossPartitionQuotaTransfers loans() {
    return new CrossPartitionQuotaTransfers(tables.accounts());
  }

  /** Whether the volume exists and is not being removed. */
  public boolean isLive() {
    return tables.isLive();
  }

  public void audit(AuditEntry entry) {
    if (isLive()) {
      AuditLog.add(tables.partition, overlay, entry.at(now));
    }
  }

  // ---- exactly-once retries

  /**
   * Applies a change, or returns the stored outcome of another attempt. An outcome that changes
   * nothing is stored only from the second attempt on. A failure thus normally costs no commit, and
   * no attempt can succeed after the client has seen a failure.
   */
  public <T> Result<T> applyOnce(
      RequestAttemptContext attempt,
      ReplyCacheCodec<T> replyCacheCodec,
      Function<NamespaceWriter, Result<T>> change) {
    OperationId id = attempt.operation();
    Optional<ReplyCacheEntry> last = tables.outcome(id);
    if (last.isPresent() && last.get().number() == id.number()) {
      return switch (last.get().reply()) {
        case Result.Ok<ReplyCacheEntry.Value>(ReplyCacheEntry.Value value) ->
            replyCacheCodec.fromStored(tables, value);
        case Result.Failed<ReplyCacheEntry.Value> f -> f.as();
      };
    }
    if (last.isPresent() && last.get().number() > id.number()) {
      return Result.failed(
          Errno.EIO, "this retry is outdated: the client has since sent a newer request");
    }
    long before = tables.changedBytes();
    Result<T> result = change.apply(this);
    boolean isFinal = !(result instanceof Result.Failed<T> f) || !isInterim(f.errno());
    if (isFinal && (attempt.again() || tables.changedBytes() > before)) {
      tables.put(
          id,
          new ReplyCacheEntry(id.number(), now.seconds(), result.map(replyCacheCodec::toStored)));
    }
    return result;
  }

  /**
   * Whether the error is not final: the change must wait, or needs a cross-partition transaction.
   */
  public static boolean isInterim(Errno errno) {
    return errno == Errno.EAGAIN || errno == Errno.EBUSY || errno == Errno.EXDEV;
  }

  /**
   * Scans a page of stored outcomes, and deletes those before the given time.
   *
   * @param after the last key of the previous page; empty to start
   * @return the last key of this page; empty at the end
   */
  public Optional<byte[]> expireOutcomes(Optional<byte[]> after, long beforeSecond, int max) {
    return tables.expireOutcomes(after, beforeSecond, max);
  }

  // ---- cross-partition transactions

  /** Prepares a transaction's operations, so that they can be committed or aborted. */
  public Result<PrepareVote> prepare(
      TransactionId id, List<TransactionParticipantOperation> operations, long ticket) {
    return twoPhaseCommitRecords.prepare(id, operations, ticket);
  }

  /** Commits or aborts a prepared transaction. */
  public Result<Done> conclude(TransactionId id, long ticket, boolean commit) {
    return twoPhaseCommitRecords.conclude(id, ticket, commit);
  }

  /**
   * Applies the coordinator's own operations and records the commit decision. Idempotent.
   *
   * @param operation present if the client may retry
   */
  public Result<CommitDecisionResult> decide(
      TransactionId id,
      Optional<OperationId> operation,
      List<TransactionParticipantOperation> operations,
      TransactionCommitRecord decision,
      ReplyCacheEntry.Value answer) {
    if (tables.decision(id).isPresent()) {
      return Result.ok(new CommitDecisionResult.Committed(answer));
    }
    return operation.isPresent()
        ? applyOnce(
            // Only a commit is stored here; the coordinator handles all other outcomes.
            new RequestAttemptContext(operation.get(), false),
            ReplyCacheCodec.DECIDED,
            n -> twoPhaseCommitRecords.decide(id, operations, decision, answer))
        : twoPhaseCommitRecords.decide(id, operations, decision, answer);
  }

  public boolean isDecided(TransactionId id) {
    return tables.decision(id).isPresent();
  }

  /** Checks the operations' preconditions, to confirm that a read-only result is valid now. */
  public Result<PrepareVote> confirm(
      TransactionId id, List<TransactionParticipantOperation> operations) {
    return twoPhaseCommitRecords.validate(id, operations);
  }

  /** Deletes a decision that all participants have applied. */
  public Result<Done> deleteDecision(TransactionId id) {
    return twoPhaseCommitRecords.deleteDecision(id);
  }

  // ---- volume lifecycle

  public Result<Done> initialize(VolumePolicy policy) {
    return lifecycle.initialize(policy);
  }

  public boolean isInitialized() {
    return tables.head().isPresent();
  }

  /**
   * Skips the inode numbers of files that a power failure may have lost.
   *
   * @param mayLose whether future changes may be lost
   * @return whether a record was changed
   */
  public boolean skipLostSerials(boolean mayLose) {
    return lifecycle.skipLostSerials(mayLose);
  }

  /** Blocks further creates in an empty volume. Fails with ENOTEMPTY otherwise. */
  public Result<Done> retire() {
    return lifecycle.retire();
  }

  /**
   * Deletes some of the partition's records.
   *
   * @return where to continue; empty if no record was left from that position on, apart from
   *     garbage
   */
  public Optional<PurgePosition> destroyStep(PurgePosition from, int maxRecords) {
    return lifecycle.destroyStep(from, maxRecords);
  }

  public void removeHead() {
    tables.removeHead();
  }

  public void removeGarbage(long inode) {
    tables.removeGarbage(inode);
  }

  /** Removes a garbage record, unless it has changed since the OSDs were asked. */
  public void removeGarbage(PartitionMetadataReader.DeletedFile reaped) {
    if (tables.garbage(reaped.inode()).filter(reaped::equals).isPresent()) {
      tables.removeGarbage(reaped.inode());
    }
  }

  // ---- snapshots

  public SnapshotWriter snapshots() {
    return tables.snapshots();
  }

  /** See {@link io.troupe.actors.volume.SnapshotRequest.Trim}. */
  public Result<Optional<byte[]>> trimVersions(int removed, Optional<byte[]> position) {
    return tables.snapshots().trim(removed, position, unlinkOperations::releaseRetained);
  }

  // ---- creation

  public Result<CreateFileReply> createFile(
      long parent, Name name, int mode, Caller caller, boolean exclusive) {
    return createOperations.createFile(parent, name, mode, caller, exclusive);
  }

  public Result<Attributes> makeNode(long parent, Name name, int mode, int rdev, Caller caller) {
    return createOperations.makeNode(parent, name, mode, rdev, caller);
  }

  public Result<Attributes> makeDirectory(long parent, Name name, int mode, Caller caller) {
    return createOperations.makeDirectory(parent, name, mode, caller);
  }

  /** Makes a directory in the partition of its parent, whatever the policy wants. */
  public Result<Attributes> makeLocalDirectory(long parent, Name name, int mode, Caller caller) {
    return createOperations
        .with(DirectoryPlacement.WITH_PARENT)
        .makeDirectory(parent, name, mode, caller);
  }

  public Result<Attributes> makeSymlink(long parent, Name name, byte[] target, Caller caller) {
    return createOperations.makeSymlink(parent, name, target, caller);
  }

  public Result<Attributes> link(long inode, long newParent, Name newName) {
    return createOperations.link(inode, newParent, newName);
  }

  // ---- removing and renaming

  public Result<Done> unlink(long parent, Name name) {
    return unlinkOperations.unlink(parent, name);
  }

  public Result<Done> removeDirectory(long parent, Name name) {
    return unlinkOperations.removeDirectory(parent, name);
  }

  public Result<Done> releaseOrphan(long inode) {
    return unlinkOperations.releaseOrphan(inode);
  }

  /** Records that the File entity may count opens, so that it is consulted before deletion. */
  public void markEntityCountsOpens(long inode) {
    unlinkOperations.markEntityCountsOpens(inode);
  }

  /** Records whether a client may hold locks on a file. */
  public void markLocked(long inode, boolean locked) {
    unlinkOperations.markLocked(inode, locked);
  }

  public Result<Done> rename(
      long parent, Name name, long newParent, Name newName, RenameMode mode) {
    return renameOperation.rename(parent, name, newParent, newName, mode);
  }

  // ---- attributes and sizes

  public Result<Attributes> setAttributes(long inode, AttributeChange change) {
    return attributes.setAttributes(inode, change);
  }

  /**
   * Applies a writer's size report.
   *
   * @param mtime the time of the write; empty if the mtime has been set explicitly since
   * @param gaplessFrom see {@link VolumeCommand.ReportSize}
   */
  public Result<Attributes> reportSize(
      long inode,
      int epoch,
      long sizeBytes,
      Optional<FileTime> mtime,
      boolean clearPrivileges,
      Optional<Long> gaplessFrom) {
    return fileSizeOperations.reportSize(
        inode, epoch, sizeBytes, mtime, clearPrivileges, gaplessFrom);
  }

  public Optional<DirtyFileSizeRecords.Mark> sizeMark(long inode) {
    return DirtyFileSizeRecords.find(tables.partition, overlay, inode);
  }

  /** Records nothing for a file that is gone, so that a removed volume stays empty. */
  public void putSessionFile(SessionOpenFileRecords.Entry entry) {
    if (tables.isLive() && tables.inode(entry.inode()).isPresent()) {
      SessionOpenFileRecords.put(tables.partition, overlay, entry);
    }
  }

  public void removeSessionFile(UUID session, long inode) {
    SessionOpenFileRecords.delete(tables.partition, overlay, session, inode);
  }

  public void setSizeMark(DirtyFileSizeRecords.Mark mark) {
    DirtyFileSizeRecords.put(tables.partition, overlay, mark);
  }

  /** Returns false, and changes nothing, unless the file has exactly this mark. */
  public boolean removeSizeMark(DirtyFileSizeRecords.Mark mark) {
    boolean isSet = sizeMark(mark.inode()).filter(mark::equals).isPresent();
    if (isSet) {
      DirtyFileSizeRecords.delete(tables.partition, overlay, mark.inode());
    }
    return isSet;
  }

  /**
   * Commits the first phase of a truncate.
   *
   * @param writtenBytes how far clients may have written beyond the recorded size
   */
  public Result<AttributesAndLayout> beginTruncate(long inode, long sizeBytes, long writtenBytes) {
    return fileSizeOperations.beginTruncate(inode, sizeBytes, writtenBytes, Optional.empty());
  }

  /** Starts a truncate, and adds the unreported writes that it keeps to the gapless length. */
  public Result<AttributesAndLayout> beginTruncate(
      VolumeCommand.BeginTruncate c, long writtenBytes) {
    long end = Math.min(c.sizeBytes(), c.writtenBytes());
    return fileSizeOperations.beginTruncate(
        c.inode(),
        c.sizeBytes(),
        writtenBytes,
        c.gaplessFrom()
            .map(from -> new FileSizeLocationUpdater.WrittenRun(c.gaplessEpoch(), from, end)));
  }

  public Result<Attributes> endTruncate(long inode, int epoch) {
    return fileSizeOperations.endTruncate(inode, epoch);
  }

  /**
   * Records that a file's data has migrated between OSDs. Fails with EAGAIN if the file is being
   * deleted on the source or its location version differs, and with ENOENT if it no longer exists.
   */
  public Result<Done> relocate(long inode, int view, OsdId from, OsdId to) {
    return fileSizeOperations.relocate(inode, view, from, to);
  }

  // ---- extended attributes

  public Result<Done> setXattr(long inode, Name name, byte[] value, XattrMode mode) {
    return xattrOperations.setXattr(inode, name, value, mode);
  }

  public Result<Done> removeXattr(long inode, Name name) {
    return xattrOperations.removeXattr(inode, name);
  }
}

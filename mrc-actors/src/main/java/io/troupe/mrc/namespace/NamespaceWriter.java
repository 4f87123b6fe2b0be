package io.troupe.mrc.namespace;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.DentryPrecondition;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.SubtreeHardLinkCount;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;

/**
 * Changes a partition's namespace, with the semantics of the POSIX system calls. Clients' changes,
 * direct or buffered, pass {@link #apply(VolumeCommand.Change, ChangeOrigin)}. A failed operation
 * changes nothing. Several operations may share an overlay and be committed together.
 */
public final class NamespaceWriter {
  private final InodeCreateOperations createOperations;
  private final UnlinkOperations unlinkOperations;
  private final PartitionMetadataWriter tables;
  private final ChangeFeedLog feed;
  private final UncommittedRecordOverlay overlay;
  private final ExplicitMtimeTracker explicitMtimes;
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
        inode -> true,
        new ExplicitMtimeTracker());
  }

  /**
   * Creates a writer whose operations share one timestamp.
   *
   * @param placement chooses the OSDs of a new regular file
   * @param directories chooses the partition of a new directory
   * @param mayBeOpen whether a file may be open
   */
  public NamespaceWriter(
      PartitionId partition,
      UncommittedRecordOverlay overlay,
      FileTime now,
      FilePlacement placement,
      DirectoryPlacement directories,
      LongPredicate mayBeOpen,
      ExplicitMtimeTracker explicitMtimes) {
    this.explicitMtimes = explicitMtimes;
    this.tables = new PartitionMetadataWriter(partition, overlay);
    this.now = now;
    this.overlay = overlay;
    this.feed = new ChangeFeedLog(partition, overlay, now);
    this.createOperations = new InodeCreateOperations(tables, now, placement, directories);
    this.unlinkOperations =
        new UnlinkOperations(tables, new TrashWriter(tables, overlay, now), now, mayBeOpen);
  }

  /** Creates the view of a batch for a change that has its own time or placement. */
  private NamespaceWriter(NamespaceWriter batch, FileTime time, InodeCreateOperations creates) {
    this.tables = batch.tables;
    this.overlay = batch.overlay;
    this.feed = batch.feed;
    this.explicitMtimes = batch.explicitMtimes;
    this.now = time;
    this.createOperations = creates;
    this.unlinkOperations = batch.unlinkOperations.at(time);
  }

  /** Returns the striping policy of new files. Throws if the volume is not initialized. */
  public static StripingPolicy striping(PartitionId partition, MetadataKeyValueReader records) {
    return new PartitionMetadataReader(partition, records).head().orElseThrow().policy().striping();
  }

  // ---- clients' changes

  /** Applies a direct change at the time of the batch. The result is of its reply's type. */
  public Result<?> apply(VolumeCommand.Change change, Optional<RequestAttemptContext> attempt) {
    boolean usesMrcClock = attempt.filter(a -> a.untilMicros() != 0).isPresent();
    return apply(change, new ChangeOrigin.Direct(usesMrcClock));
  }

  /** Applies an authorized change: a direct one now, and a buffered one at its own time. */
  Result<?> apply(VolumeCommand.Change change, ChangeOrigin origin) {
    NamespaceWriter n =
        origin instanceof ChangeOrigin.Buffered b
            ? new NamespaceWriter(this, b.change().at(), b.creates(tables))
            : this;
    return switch (change) {
      case VolumeCommand.CreateFile c ->
          n.creates().createFile(c.parent(), c.name(), c.mode(), c.caller(), c.exclusive());
      case VolumeCommand.MakeNode c ->
          n.creates().makeNode(c.parent(), c.name(), c.mode(), c.rdev(), c.caller());
      case VolumeCommand.MakeDirectory c ->
          n.creates().makeDirectory(c.parent(), c.name(), c.mode(), c.caller());
      case VolumeCommand.MakeSymlink c ->
          n.creates().makeSymlink(c.parent(), c.name(), c.target(), c.caller());
      case VolumeCommand.Link c when c.replaces().isPresent() ->
          n.creates()
              .linkReplacing(
                  c.inode(), c.newParent(), c.newName(), c.replaces().get(), n.unlinks());
      case VolumeCommand.Link c -> n.creates().link(c.inode(), c.newParent(), c.newName());
      case VolumeCommand.Unlink c -> n.unlinks().unlink(c.parent(), c.name());
      case VolumeCommand.RemoveDirectory c ->
          n.unlinks().removeDirectory(c.parent(), c.name(), c.expected().orElse(ExpectedInode.ANY));
      case VolumeCommand.Rename c ->
          n.renames().rename(c.parent(), c.name(), c.newParent(), c.newName(), c.mode());
      case VolumeCommand.SetAttributes c -> n.attributes().setAttributes(c.inode(), c.change());
      case VolumeCommand.ReportSize c ->
          n.sizes()
              .reportSize(
                  c.inode(),
                  c.truncateEpoch(),
                  c.sizeBytes(),
                  reportedMtime(c, origin),
                  c.clearPrivileges(),
                  c.gaplessFrom());
      // A prepared removal has checked its condition, which this change would invalidate.
      case VolumeCommand.SetXattr c
          when origin instanceof ChangeOrigin.Direct && isLockedDirectory(c.inode()) ->
          NamespaceReader.lockedByTransaction("inode " + c.inode());
      case VolumeCommand.SetXattr c ->
          n.xattrs().setXattr(c.inode(), c.name(), c.value(), c.mode());
      case VolumeCommand.RemoveXattr c -> n.xattrs().removeXattr(c.inode(), c.name());
      case VolumeCommand.Restore c -> n.trash().restore(c, n.creates());
      case VolumeCommand.PurgeTrash c -> n.trash().purge(c);
      case VolumeCommand.Retire _ -> n.lifecycle().retire();
    };
  }

  /** Whether the change is accepted on a full disk. */
  public static boolean freesSpace(VolumeCommand.Change change) {
    return switch (change) {
      case VolumeCommand.Unlink _,
          VolumeCommand.RemoveDirectory _,
          VolumeCommand.RemoveXattr _,
          VolumeCommand.PurgeTrash _,
          VolumeCommand.Retire _ ->
          true;
      default -> false;
    };
  }

  /** Returns a view of this batch that creates directories in their parent's partition. */
  public NamespaceWriter withLocalDirectories() {
    return new NamespaceWriter(this, now, createOperations.with(DirectoryPlacement.WITH_PARENT));
  }

  /** Only a direct report can be overtaken: a mount buffers its changes in order. */
  private Optional<FileTime> reportedMtime(VolumeCommand.ReportSize c, ChangeOrigin origin) {
    return origin instanceof ChangeOrigin.Direct d && d.usesMrcClock()
        ? mtimeOfWrite(c.inode(), c.mtime())
        : Optional.of(c.mtime());
  }

  /** Returns the time of a write, unless the file's mtime has been set explicitly since. */
  public Optional<FileTime> mtimeOfWrite(long inode, FileTime written) {
    return explicitMtimes.wasSetSince(inode, written) ? Optional.empty() : Optional.of(written);
  }

  // ---- the operations, by subject

  public InodeCreateOperations creates() {
    return createOperations;
  }

  public UnlinkOperations unlinks() {
    return unlinkOperations;
  }

  public TrashOperations trash() {
    return unlinkOperations.trash();
  }

  public RenameOperation renames() {
    return new RenameOperation(tables, now, unlinkOperations);
  }

  SetAttributesOperation attributes() {
    return new SetAttributesOperation(tables, now, explicitMtimes);
  }

  XattrRecordOperations xattrs() {
    return new XattrRecordOperations(tables, now);
  }

  public FileSizeLocationUpdater sizes() {
    return new FileSizeLocationUpdater(tables, now);
  }

  public TwoPhaseCommitRecords transactions() {
    return new TwoPhaseCommitRecords(tables, now, unlinkOperations);
  }

  public PartitionLifecycle lifecycle() {
    return new PartitionLifecycle(tables, now);
  }

  private boolean isLockedDirectory(long inode) {
    return tables.hasTransactionLock(inode)
        && NamespaceReader.directory(tables, inode) instanceof Result.Ok<InodeRecord>;
  }

  /** Takes one step towards the index that lists a large directory by name. */
  public Result<Done> indexNames(long directory) {
    if (!tables.isLive()) {
      return volumeRemoved();
    }
    return NamespaceReader.directory(tables, directory)
        .map(
            _ -> {
              tables.names().buildStep(directory, overlay);
              return Done.DONE;
            });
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

  /** See {@link VolumeCommand.Reserve}. The numbers of a restricted key are recorded. */
  public Result<ReservedInodeRange> reserve(int count, String grant, long previous) {
    Result<ReservedInodeRange> result = createOperations.reserve(count);
    if (!grant.isEmpty()
        && result instanceof Result.Ok<ReservedInodeRange>(ReservedInodeRange granted)) {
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
            tables, overlay, this, lostAndFound, now, changes, auditedClient);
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

  /** Raises the number of the volume's partitions that may get directories, and returns it. */
  public Result<Integer> recordReadyPartitions(int count) {
    if (!tables.isLive()) {
      return volumeRemoved();
    }
    QuotaRecordReader stored = accounts().records();
    int before = stored.readyPartitions();
    if (count > before) {
      overlay.put(
          MetadataTableId.QUOTA,
          stored.readyPartitionsKey(),
          QuotaRecordReader.encode(count, before));
      if (before != 0) {
        feed.interrupt(); // a watch of any release then starts again, with all partitions
      }
    }
    return Result.ok(Math.max(before, count));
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
    audit(entry, now, false);
  }

  /** Logs a change that was called at the given time, and may have ended in lost+found. */
  void audit(AuditEntry entry, FileTime called, boolean isSetAside) {
    if (isLive()) {
      AuditEntry dated = AuditLog.dated(entry, called, now);
      AuditLog.add(tables.partition, overlay, isSetAside ? dated.noting("kept=lost+found") : dated);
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
            new RequestAttemptContext(
                operation.get(),
                false,
                0,
                0,
                Optional.empty(),
                0,
                false,
                Optional.empty(),
                List.of()),
            ReplyCacheCodec.DECIDED,
            n -> transactions().decide(id, operations, decision, answer))
        : transactions().decide(id, operations, decision, answer);
  }

  public boolean isDecided(TransactionId id) {
    return tables.decision(id).isPresent();
  }

  // ---- volume lifecycle

  public boolean isInitialized() {
    return tables.head().isPresent();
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

  // ---- opens and locks

  /** Records whether a client may hold locks on a file. */
  public void markLocked(long inode, boolean locked) {
    unlinkOperations.markLocked(inode, locked);
  }

  // ---- sizes and locations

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

  /** Records the redundancy to which a file migrates; an empty goal removes the record. */
  public Result<Done> setMigration(long inode, OptionalInt goal) {
    if (goal.isPresent() && tables.inode(inode).or(() -> tables.retained(inode)).isEmpty()) {
      return Result.failed(Errno.ENOENT);
    }
    FileMigrationRecords.set(tables.partition, overlay, inode, goal);
    return Result.ok(Done.DONE);
  }

  /** Starts a truncate, and adds the unreported writes that it keeps to the gapless length. */
  public Result<AttributesAndLayout> beginTruncate(
      VolumeCommand.BeginTruncate c, long writtenBytes) {
    long end = Math.min(c.sizeBytes(), c.writtenBytes());
    return sizes()
        .beginTruncate(
            c.inode(),
            c.sizeBytes(),
            writtenBytes,
            c.gaplessFrom()
                .map(from -> new FileSizeLocationUpdater.WrittenRun(c.gaplessEpoch(), from, end)));
  }

  public Result<Attributes> endTruncate(long inode, int epoch) {
    return sizes().endTruncate(inode, epoch);
  }

  /**
   * Records that a file's data has migrated between OSDs. Fails with EAGAIN if the file is being
   * deleted on the source or its location version differs, and with ENOENT if it no longer exists.
   */
  public Result<Done> relocate(long inode, int view, OsdId from, OsdId to, List<PartSplit> splits) {
    return sizes().relocate(inode, view, from, to, splits);
  }
}

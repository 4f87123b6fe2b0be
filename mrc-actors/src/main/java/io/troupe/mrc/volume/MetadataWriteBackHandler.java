package io.troupe.mrc.volume;

import io.troupe.actors.delegation.ExclusiveDelegationGrant;
import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.delegation.ChangeRecallPolicy;
import io.troupe.mrc.delegation.DelegationSafetyRule;
import io.troupe.mrc.delegation.DelegationTable;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.WriteBackClientContext;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import java.time.Clock;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The MRC's side of metadata write-back: grants exclusive delegations, reserves inode numbers, and
 * replays flushed backlogs.
 */
final class MetadataWriteBackHandler {
  /** The OSDs are chosen with the reservation, so the choice ages until the last number is used. */
  private static final int INODES_PER_RESERVATION = 128;

  private final NamespaceReader namespace;
  private final DirectoryPlacement directories;
  private final FilePlacement placement;
  private final PartitionDelegationService delegationHandler;
  private final DelegationTable delegations;
  private final PartitionOpenFileTracker partitionOpenFileTracker;
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final Supplier<DiskSpaceStatus> diskSpace;
  private final Clock clock;
  private final MrcQuotaService quotaRequestHandler;
  private final RemoteLostAndFound remoteLostAndFound;
  private final Set<DelegationSafetyRule> rules;

  MetadataWriteBackHandler(
      NamespaceReader namespace,
      DirectoryPlacement directories,
      FilePlacement placement,
      PartitionDelegationService delegationHandler,
      PartitionOpenFileTracker partitionOpenFileTracker,
      Consumer<QueuedMetadataChange<?>> changes,
      Supplier<DiskSpaceStatus> diskSpace,
      MrcQuotaService quotaRequestHandler,
      RemoteLostAndFound remoteLostAndFound,
      Set<DelegationSafetyRule> rules,
      Clock clock) {
    this.remoteLostAndFound = remoteLostAndFound;
    this.rules = rules;
    this.quotaRequestHandler = quotaRequestHandler;
    this.namespace = namespace;
    this.directories = directories;
    this.placement = placement;
    this.delegationHandler = delegationHandler;
    this.delegations = delegationHandler.delegations();
    this.partitionOpenFileTracker = partitionOpenFileTracker;
    this.changes = changes;
    this.diskSpace = diskSpace;
    this.clock = clock;
  }

  private boolean allowsWriteBack() {
    return diskSpace.get() == DiskSpaceStatus.THERE;
  }

  void claim(NamespaceReader cached, VolumeCommand.Claim c) {
    int defaultCode = placement.defaultCode();
    List<Long> possible =
        c.inodes().stream()
            .limit(allowsWriteBack() ? VolumeCommand.MAX_CLAIMED : 0)
            .filter(inode -> cached.supportsWriteBack(inode, directories, defaultCode))
            .toList();
    List<Attributes> grantedInodes =
        delegations.claim(c.holder(), c.number(), possible).stream()
            .map(inode -> namespace.attributes(inode).orThrow())
            .toList();
    c.replyTo()
        .tell(Result.ok(new ExclusiveDelegationGrant(grantedInodes, FileTime.of(clock.instant()))));
    delegationHandler.saveRecords(); // the holder does not wait for this commit
  }

  void reserve(VolumeCommand.Reserve c) {
    if (quotaRequestHandler.isEnabled() && !c.usesAllowances()) {
      c.refuse(Errno.EOPNOTSUPP, "the volume has quotas, which this client does not support");
      return;
    }
    QueuedMetadataChange<ReservedInodeRange> change =
        QueuedMetadataChange.growing(n -> reserve(c, n), c.replyTo()::tell);
    // If a power failure lost the record, the key's new files would be refused.
    changes.accept(c.grant().isEmpty() ? change : change.synced());
  }

  private Result<ReservedInodeRange> reserve(VolumeCommand.Reserve c, NamespaceWriter n) {
    if (!allowsWriteBack()) {
      return Result.failed(
          Errno.ENOSPC,
          "cannot reserve inode numbers: the MRC has too many open files or a full disk");
    }
    return n.reserve(INODES_PER_RESERVATION, c.grant(), c.previous());
  }

  /**
   * Returns the change that replays a flushed batch. The holder frees what the reply acknowledges,
   * so the change is synced whatever the volume's durability.
   *
   * @param auditedClient the client's name, if the volume has an audit log
   */
  QueuedMetadataChange<WriteBackBatchAck> replayBacklog(
      VolumeCommand.HandOver c,
      Optional<RequestAttemptContext> attempt,
      Optional<String> auditedClient) {
    Set<Long> created = new HashSet<>();
    Set<Long> filesWithVouchers = new HashSet<>();
    Set<Long> changedMarks = new HashSet<>();
    delegations.claims().markAlive(c.holder());
    // The client resends the closes alone, so a retry could apply them to a later session.
    boolean hasClosed =
        attempt.filter(RequestAttemptContext::again).isEmpty()
            && partitionOpenFileTracker.closeBefore(c);
    QueuedMetadataChange<WriteBackBatchAck> replay =
        QueuedMetadataChange.<WriteBackBatchAck>reclaimingAndOpening(
                n -> {
                  created.clear(); // the batch may be rebuilt
                  changedMarks.clear();
                  partitionOpenFileTracker.expectOpens(c.opens());
                  Result<WriteBackBatchAck> taken =
                      n.replayBacklog(
                          c,
                          new BatchOwner(c.holder(), created, filesWithVouchers, changedMarks),
                          auditedClient);
                  filesWithVouchers.removeIf(inode -> !n.vouchers().exist(inode));
                  return taken;
                },
                (result, recalled) -> {
                  if (result instanceof Result.Ok<WriteBackBatchAck>) {
                    // Another attempt's marks may still lack their delegations. This step is
                    // first, because the next may fail to read, and a retry applies nothing.
                    changedMarks.forEach(delegationHandler.sizes()::changed);
                    partitionOpenFileTracker.backlogCommitted(
                        c, attempt.map(RequestAttemptContext::operation), created);
                    filesWithVouchers.forEach(quotaRequestHandler::trackVoucher);
                  }
                  c.replyTo()
                      .tell(
                          result instanceof Result.Failed<WriteBackBatchAck> f
                                  && f.errno() != Errno.ESTALE
                              ? Result.failed(
                                  Errno.EAGAIN,
                                  f.detail()) // the holder can only resend the changes
                              : result.map(
                                  t ->
                                      new WriteBackBatchAck(
                                          t.upTo(),
                                          t.conflicts(),
                                          // A buffered mkdir stays in this partition.
                                          allowsWriteBack()
                                              && !(directories.isOverflowing()
                                                  && !created.isEmpty()),
                                          t.refusedFrom(),
                                          t.isSetAside(),
                                          hasClosed)));
                })
            .by(new ChangeRecallPolicy(c.holder(), ChangeRecallPolicy.RecallWaitPolicy.FOR_NONE))
            .grantingExclusive(taken -> List.copyOf(created));
    return rules.contains(DelegationSafetyRule.SYNC_BATCHES) ? replay.synced() : replay;
  }

  /** The holder of one batch. Collects its new inodes, and those whose vouchers or marks change. */
  private final class BatchOwner implements WriteBackClientContext {
    private final long holder;
    private final Set<Long> created;
    private final Set<Long> filesWithVouchers;
    private final Set<Long> changedMarks;

    BatchOwner(
        long holder, Set<Long> created, Set<Long> filesWithVouchers, Set<Long> changedMarks) {
      this.holder = holder;
      this.created = created;
      this.filesWithVouchers = filesWithVouchers;
      this.changedMarks = changedMarks;
    }

    /** An exclusive delegation that the holder got after its eviction proves nothing. */
    @Override
    public boolean hasClaim(long inode) {
      return delegations.claims().has(holder, inode)
          || (!delegations.claims().isEvicted(holder)
              && delegations.isExclusiveHolder(holder, inode))
          || !rules.contains(DelegationSafetyRule.CHECK_FOR_CONFLICTS);
    }

    @Override
    public boolean mayHaveUnflushedChanges(long inode) {
      return delegations.claims().isRevokedFromOther(holder, inode);
    }

    @Override
    public Result<Long> lostAndFoundBelow(long directory) {
      return remoteLostAndFound.below(directory);
    }

    @Override
    public boolean mayReplay() {
      return rules.contains(DelegationSafetyRule.REPLAY_AFTER_EVICTION)
          || !delegations.claims().isEvicted(holder);
    }

    @Override
    public boolean setsConflictsAside() {
      return rules.contains(DelegationSafetyRule.SET_CONFLICTS_ASIDE);
    }

    @Override
    public void applied(BufferedMetadataChange change) {
      if (change instanceof BufferedMetadataChange.Make c) {
        created.add(c.inode());
        delegations.claims().created(holder, c.inode());
      } else if (change instanceof BufferedMetadataChange.Vouch c) {
        filesWithVouchers.add(c.writer().inode());
      } else if (change instanceof BufferedMetadataChange.SetSizeMark c) {
        changedMarks.add(c.inode());
      } else if (change instanceof BufferedMetadataChange.ReportSize c
          && c.removesMark().isPresent()) {
        changedMarks.add(c.inode());
      }
    }
  }
}

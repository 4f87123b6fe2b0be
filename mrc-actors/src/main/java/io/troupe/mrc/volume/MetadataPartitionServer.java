package io.troupe.mrc.volume;

import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.StoreException;
import io.troupe.mrc.delegation.ChangeRecallPolicy;
import io.troupe.mrc.delegation.DelegationSafetyRule;
import io.troupe.mrc.delegation.DelegationTable;
import io.troupe.mrc.file.MultiClientLockArbiter;
import io.troupe.mrc.journal.BatchSyncPolicy;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.PartitionMetadataReader;
import io.troupe.mrc.namespace.RecordCacheMiss;
import io.troupe.mrc.namespace.ReplyCacheCodec;
import io.troupe.mrc.namespace.SnapshotRecords;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import io.troupe.mrc.read.CorruptRecordReporter;
import io.troupe.mrc.read.MetadataReadDispatcher;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Serves one partition on its master: the logic of {@link VolumeEntity}, without the actor. Reads
 * are answered immediately from the committed records, and changes go to the {@link
 * MetadataChangeBatcher}. {@link PartitionOpenFileTracker} tracks open files, and {@link
 * CrossPartitionHandler} deals with other partitions.
 *
 * <p>Single-threaded, with no I/O and an injected clock.
 */
final class MetadataPartitionServer {
  private final PartitionId partition;
  private final NamespaceReader namespace;
  private final CacheMissLoader loader;

  /** For the reads of a request that can still start again, see {@link CacheMissLoader#records}. */
  private final NamespaceReader cached;

  private final FilePlacement placement;
  private final Clock clock;
  private final PartitionServerIncarnation incarnation;
  private final PartitionLeadership leadership;
  private final PartitionOpenFileTracker partitionOpenFileTracker;
  private final QueuedMetadataChangeFactory changes;
  private final MetadataChangeBatcher changeBatcher;
  private final CrossPartitionHandler crossPartitionHandler;
  private final PartitionDelegationService delegationHandler;
  private final FileSizeRecovery sizes;
  private final LayoutGrowthGuard layouts;
  private final MetadataWriteBackHandler writeBackRequestHandler;
  private final ChangeFeedPollHandler watchers;
  private final CorruptRecordReporter corruptRecordReporter;
  private final ChangeAuditor changeAuditor = new ChangeAuditor(this::change, this::isInProgress);
  private final QuotaRebalancer quotaRebalancer;
  private final MrcQuotaService quotaRequestHandler;
  private final ParentPointerBackfill parents;
  private final PartitionSnapshotService snapshots;
  private final Set<DelegationSafetyRule> rules;
  private final PartitionClientAdministration clients;
  private final PartitionGrowth growth;
  private final SizeAwareDirectoryPlacement directories;
  private final PartitionTrashService trash;
  private final TrashPurger trashPurger;
  private int clusterProtocol;

  /**
   * Creates a server whose requests wait for recovery.
   *
   * @param placement chooses the OSDs of a new file
   * @param directoryRule chooses the partition of a new directory
   * @param disk persists the batches
   */
  MetadataPartitionServer(
      PartitionId partition,
      MrcSettings settings,
      MetadataKeyValueReader records,
      FilePlacement placement,
      DirectoryPlacement directoryRule,
      PartitionLeadership leadership,
      Clock clock,
      PartitionServerIncarnation incarnation,
      PartitionRuntimeServices context,
      MetadataChangeBatcher.CommitSink disk,
      Set<DelegationSafetyRule> rules,
      Set<MultiClientLockArbiter.LockSafetyRule> lockRules) {
    this.partition = partition;
    this.rules = rules;
    this.placement = placement;
    this.clock = clock;
    this.namespace = new NamespaceReader(partition, records);
    this.loader = new CacheMissLoader(records, context::load);
    this.cached = new NamespaceReader(partition, loader.records());
    this.incarnation = incarnation;
    this.leadership = leadership;
    this.corruptRecordReporter = new CorruptRecordReporter(partition);
    this.growth =
        new PartitionGrowth(partition, directoryRule.partitions(), records, context, this::change);
    this.directories =
        new SizeAwareDirectoryPlacement(partition.number(), directoryRule, growth, context);
    RetryDeduplicator retryDeduplicator = new RetryDeduplicator();
    this.partitionOpenFileTracker =
        new PartitionOpenFileTracker(
            partition,
            settings,
            namespace,
            retryDeduplicator,
            incarnation,
            context,
            clock,
            this::change,
            this::answer,
            lockRules);
    this.crossPartitionHandler =
        new CrossPartitionHandler(
            partition,
            settings.maxPending(),
            namespace,
            directories,
            context,
            this::change,
            this::answer,
            () -> disk.diskSpace() != DiskSpaceStatus.NONE,
            changeAuditor,
            clock);
    this.delegationHandler =
        new PartitionDelegationService(
            partition,
            namespace,
            context,
            this::change,
            () -> batches().inFlightBatch(),
            this::runGuarded,
            incarnation,
            settings.claimTimeout(),
            rules);
    this.sizes = delegationHandler.sizes();
    this.layouts =
        new LayoutGrowthGuard(
            namespace,
            partitionOpenFileTracker,
            sizes,
            context::nanos,
            () -> ClusterFeature.GROWING_LAYOUTS.isEnabled(clusterProtocol));
    this.clients =
        new PartitionClientAdministration(
            delegationHandler.delegations(), partitionOpenFileTracker);
    this.changes =
        new QueuedMetadataChangeFactory(partitionOpenFileTracker, crossPartitionHandler, sizes);
    this.quotaRebalancer =
        new QuotaRebalancer(
            partition,
            growth::participants,
            namespace.quotas(),
            new OrphanQuotaTracker(namespace, clock),
            context,
            this::change);
    // The size of a closed file may still be in the backlog of the mount that holds it.
    LongPredicate mayGrow =
        inode ->
            partitionOpenFileTracker.mayBeInUse(inode, Optional.empty())
                || delegations().isHeldExclusively(inode);
    this.quotaRequestHandler =
        new MrcQuotaService(
            partition, namespace.quotas(), quotaRebalancer, mayGrow, context, this::change);
    this.writeBackRequestHandler =
        new MetadataWriteBackHandler(
            namespace,
            directories,
            placement,
            delegationHandler,
            partitionOpenFileTracker,
            this::change,
            disk::diskSpace,
            quotaRequestHandler,
            new RemoteLostAndFound(partition, namespace, context, () -> clusterProtocol),
            rules,
            clock);

    this.parents =
        new ParentPointerBackfill(
            partition, growth::participants, namespace, context, this::change);
    this.trash =
        new PartitionTrashService(partition, namespace, cached, growth, context, this::change);
    this.trashPurger =
        new TrashPurger(
            partition,
            namespace,
            this::change,
            context,
            () -> disk.diskSpace() != DiskSpaceStatus.NONE,
            clock);
    this.watchers = new ChangeFeedPollHandler(context, this::change);
    this.changeBatcher =
        new MetadataChangeBatcher(
            partition,
            settings,
            // A batch may be built in the middle of a read, and must not abort that.
            new CacheMissLoader(records, context::load),
            placement,
            directories,
            leadership,
            clock,
            retryDeduplicator,
            partitionOpenFileTracker,
            delegationHandler.delegations(),
            quotaRebalancer,
            watchers::wake,
            disk);
    this.snapshots =
        new PartitionSnapshotService(
            partition,
            growth::participants,
            () -> clusterProtocol,
            loader.records(),
            new PartitionFreeze.Parts(
                namespace,
                new SnapshotRecords(partition, records),
                changeBatcher,
                delegationHandler.delegations(),
                sizes,
                partitionOpenFileTracker::finishTruncate),
            context,
            clock,
            this::runGuarded);
    changeBatcher.whenRecovered(() -> runGuarded(growth::begin), Optional.empty());
    changeBatcher.whenRecovered(
        () -> runGuarded(partitionOpenFileTracker::recoverSessions), Optional.empty());
    changeBatcher.whenRecovered(() -> runGuarded(delegationHandler::begin), Optional.empty());
    changeBatcher.whenRecovered(() -> runGuarded(quotaRequestHandler::begin), Optional.empty());
    changeBatcher.whenRecovered(() -> runGuarded(snapshots::begin), Optional.empty());
  }

  /** Applies the volume's current policy and the protocol number from the DIR. */
  void applyPolicy(VolumePolicy policy, int protocol) {
    boolean isUpgrade = clusterProtocol < protocol;
    clusterProtocol = protocol;
    crossPartitionHandler.useProtocol(protocol);
    policy.durability().ifPresent(changeBatcher::setDurability);
    quotaRequestHandler.setEnabled(policy.features().contains(VolumeFeature.QUOTAS));
    changeAuditor.setEnabled(policy.features().contains(VolumeFeature.AUDIT));
    if (ClusterFeature.ACCESS_CONTROL.isEnabled(protocol)) {
      changeBatcher.recordParents(parents::relinked);
    }
    if (ClusterFeature.RESILIENCE.isEnabled(protocol)) {
      delegations().claims().startRecording();
    }
    if (ClusterFeature.SNAPSHOTS.isEnabled(protocol)) {
      changeBatcher.enableSnapshots(snapshots.rules());
    }
    if (isUpgrade && ClusterFeature.RESILIENCE.isEnabled(protocol)) {
      changeBatcher.whenRecovered(() -> runGuarded(parents::enable), Optional.empty());
    }
  }

  /**
   * Applies the DIR's partition count. Call about once a second.
   *
   * @param spreadAbove the number of inodes from which this partition counts as large
   */
  void applyPartitions(int count, VolumePolicy policy, long spreadAbove) {
    if (count > 1) {
      changeBatcher.whenRecovered(
          () ->
              runGuarded(
                  () -> {
                    growth.advance(count, policy);
                    long inodes =
                        namespace.usage() instanceof Result.Ok<VolumeUsage>(VolumeUsage u)
                            ? u.inodes()
                            : 0;
                    directories.survey(inodes, spreadAbove, clusterProtocol);
                  }),
          Optional.of(why -> {}));
    }
  }

  /** Call every few seconds. */
  void purgeTrash(ClusterView view) {
    changeBatcher.whenRecovered(
        () -> runGuarded(() -> trashPurger.tick(view)), Optional.of(_ -> {}));
  }

  /** Call every few seconds while the DIR reports a client before release 0.4. */
  void olderClientConnected() {
    layouts.heardFrom(false);
  }

  private boolean isInProgress(RequestAttemptContext attempt) {
    return crossPartitionHandler.isInProgress(attempt);
  }

  MetadataChangeBatcher batches() {
    return changeBatcher;
  }

  DelegationTable delegations() {
    return delegationHandler.delegations();
  }

  PartitionOpenFileTracker opens() {
    return partitionOpenFileTracker;
  }

  PartitionSnapshotService snapshots() {
    return snapshots;
  }

  NamespaceReader namespace() {
    return namespace;
  }

  void change(QueuedMetadataChange<?> operation) {
    changeBatcher.add(operation);
  }

  /** Runs background work. If a record is unreadable, the rest is left to the next run. */
  void runGuarded(Runnable action) {
    try {
      action.run();
    } catch (StoreException e) {
      corruptRecordReporter.report(e);
    }
  }

  /** Call about once a second if the volume has other partitions. */
  void tick() {
    crossPartitionHandler.tick();
  }

  // ---- requests

  /** Handles a request. A reply follows eventually, unless another node takes over first. */
  void handle(VolumeCommand.Asked command) {
    handle(command, 0, () -> dispatch(command));
  }

  private void handle(VolumeCommand.Asked command, int misses, Runnable answer) {
    if (!leadership.mayRead()) {
      refuse(command);
    } else if (changeBatcher.isRecovered()) {
      answer(command, misses, answer);
    } else {
      changeBatcher.whenRecovered(
          () -> answerIfStillMaster(command, misses, answer),
          Optional.of(why -> command.refuse(Errno.EAGAIN, why)));
    }
  }

  /** Rechecks mastership, which may have moved while the request waited. */
  private void answerIfStillMaster(VolumeCommand.Asked command, int misses, Runnable answer) {
    if (leadership.mayRead()) {
      answer(command, misses, answer);
    } else {
      refuse(command);
    }
  }

  private void refuse(VolumeCommand.Asked command) {
    command.refuse(Errno.EAGAIN, "this node is not the master of partition " + partition);
  }

  private void answer(VolumeCommand.Asked command) {
    answer(command, 0, () -> dispatch(command));
  }

  private void answer(VolumeCommand.Asked command, int misses, Runnable answer) {
    boolean outer = loader.begin(misses);
    try {
      answer.run();
    } catch (RecordCacheMiss miss) {
      loader.load(miss, misses, more -> handle(command, more, answer));
    } catch (StoreException e) {
      String why = corruptRecordReporter.report(e);
      command.refuse(leadership.requestHandover() ? Errno.EAGAIN : Errno.EIO, why);
    } finally {
      loader.end(outer);
    }
  }

  private void dispatch(VolumeCommand.Asked command) {
    if (growth.postpones(command)) {
      return;
    }
    switch (command) {
      case VolumeCommand.CountPartitions c -> growth.handle(c);
      case VolumeCommand.Read c -> read(0, c, command);
      case VolumeCommand.Held c
          when delegationHandler.delegations().isUnawareOfRestart(c.holder()) ->
          c.refuse(Errno.EAGAIN, "partition " + partition + " has restarted");
      case VolumeCommand.Held c -> read(c.holder(), c.read(), command);
      case VolumeCommand.At c -> snapshots.read(c);
      case VolumeCommand.Snapshots c -> snapshots.handle(c.request());
      case VolumeCommand.Trash(TrashRequest.ListEntries c) ->
          afterFlush(c.directory(), command, () -> trash.handle(c));
      case VolumeCommand.Trash c -> trash.handle(c.request());
      case VolumeCommand.SumDirectory c -> afterFlush(c.inode(), c, () -> sum(c));
      case VolumeCommand.ReportActivity c ->
          c.replyTo().tell(Result.ok(Done.DONE)); // see the meter
      case VolumeCommand.RenewTerm c -> {
        if (c.number() != Long.MIN_VALUE) { // a takeover asks for a dead holder, without a label
          identify(c.holder(), c.label());
        }
        delegationHandler.renew(c);
      }
      case VolumeCommand.EndTerm c -> delegationHandler.end(c);
      case VolumeCommand.Claim c -> writeBackRequestHandler.claim(cached, c);
      case VolumeCommand.Reserve c -> writeBackRequestHandler.reserve(c);
      case VolumeCommand.HandOver c -> change(replayBacklog(c, Optional.empty()));
      case VolumeCommand.ListLostAndFound c -> c.replyTo().tell(Result.ok(cached.lostAndFound()));
      case VolumeCommand.Watch c -> watchers.watch(c);
      case VolumeCommand.Enclose c ->
          change(
              QueuedMetadataChange.<Integer>growing(
                      n -> n.addToSubtree(c.tree(), c.parent(), c.inodes()), c.replyTo()::tell)
                  .by(ChangeRecallPolicy.ANONYMOUS));
      case VolumeCommand.CountLinks c ->
          change(
              QueuedMetadataChange.<Done>growing(
                      n -> n.countLinks(c.tree(), c.counts()), c.replyTo()::tell)
                  .by(ChangeRecallPolicy.ANONYMOUS));
      case VolumeCommand.SetQuota c -> growth.setQuota(c, () -> quotaRequestHandler.set(c));
      case VolumeCommand.Vouch c
          when c.preallocates() && ClusterFeature.RESILIENCE.isEnabled(clusterProtocol) ->
          quotaRequestHandler.preallocate(c);
      case VolumeCommand.Vouch c -> quotaRequestHandler.issueVoucher(c);
      case VolumeCommand.ReturnVoucher c -> quotaRequestHandler.returnVoucher(c);
      case VolumeCommand.Allow c -> quotaRequestHandler.grantAllowance(c);
      case VolumeCommand.ReturnAllowances c ->
          quotaRequestHandler.release(c.holder(), c.upTo(), c.replyTo()::tell);
      case VolumeCommand.Borrow c -> quotaRebalancer.lend(c);
      case VolumeCommand.Collect c -> quotaRebalancer.returnUnused(c);
      case VolumeCommand.Audit c -> changeAuditor.add(c.entry(), c.replyTo()::tell);
      case VolumeCommand.OfMember c ->
          c.refuse(Errno.EOPNOTSUPP, "partition " + partition + " is not replicated");

      case VolumeCommand.OpenFile c -> open(c, Optional.empty(), command);
      case VolumeCommand.OpenFiles c -> openAll(c, Optional.empty());
      case VolumeCommand.CloseFiles c -> c.replyTo().tell(partitionOpenFileTracker.close(c));
      case VolumeCommand.RenewSession c -> {
        identify(c.holder(), c.label());
        c.replyTo().tell(partitionOpenFileTracker.renew(c));
      }
      case VolumeCommand.ListClients c ->
          c.replyTo().tell(Result.ok(clients.list(c.afterId(), c.asksForLocks())));
      case VolumeCommand.EvictClient c -> evict(c);
      case VolumeCommand.EndSession c ->
          c.replyTo().tell(partitionOpenFileTracker.end(c.session()));
      case VolumeCommand.ClaimLocks c ->
          partitionOpenFileTracker.locks().claim(c, c.replyTo()::tell);
      case VolumeCommand.TellLocks c -> partitionOpenFileTracker.reportLocks(c);
      case VolumeCommand.FindLock c -> partitionOpenFileTracker.locks().find(c);
      case VolumeCommand.GetIncarnation c ->
          c.replyTo().tell(Result.ok(incarnation.toldAt(clock.instant())));
      case VolumeCommand.Reopen c -> c.replyTo().tell(partitionOpenFileTracker.reopen(c));

      case VolumeCommand.Initialize c ->
          change(
              QueuedMetadataChange.growing(
                      n -> n.lifecycle().initialize(c.policy()), c.replyTo()::tell)
                  .synced());
      case VolumeCommand.Change c -> change(operation(c, Optional.empty()));
      case VolumeCommand.Durable(VolumeCommand.Change c) ->
          change(operation(c, Optional.empty()).synced());
      case VolumeCommand.Once(RequestAttemptContext attempt, VolumeCommand.Repeatable c)
          when attempt.isForOther(incarnation) ->
          c.refuse(Errno.EAGAIN, "partition " + partition + " has restarted");
      case VolumeCommand.Once(RequestAttemptContext attempt, VolumeCommand.Repeatable c)
          when attempt.isOver(clock.instant()) ->
          c.refuse(Errno.EAGAIN, PartitionOpenFileTracker.CLIENT_TIMED_OUT);
      case VolumeCommand.Once(RequestAttemptContext attempt, VolumeCommand.Repeatable c) ->
          once(attempt, c);
      case VolumeCommand.Sync c -> change(QueuedMetadataChange.sync(c.replyTo()::tell));

      case VolumeCommand.Across c -> crossPartitionHandler.receive(c);

      case VolumeCommand.BeginTruncate c -> change(truncate(c).by(ChangeRecallPolicy.ANONYMOUS));
      case VolumeCommand.EndTruncate c ->
          change(
              QueuedMetadataChange.reclaiming(
                      n -> n.endTruncate(c.inode(), c.truncateEpoch()), c.replyTo()::tell)
                  .unordered());
      case VolumeCommand.Relocate c when sizes.isMarked(c.inode()) -> settleSize(c);
      case VolumeCommand.Relocate c ->
          // Synced, because the source OSD is about to forget the file.
          change(
              QueuedMetadataChange.<Done>reclaiming(
                      n -> n.relocate(c.inode(), c.view(), c.from(), c.to(), c.splits()),
                      result ->
                          c.replyTo()
                              .tell(
                                  result.map(
                                      done ->
                                          new FileLocationUpdateAck(
                                              !partitionOpenFileTracker.mayDelete(c.inode())))))
                  .synced());
      case VolumeCommand.GetGrowthLimits c -> c.replyTo().tell(layouts.limits(c));
      case VolumeCommand.SetLayout c -> change(layouts.store(c));
      case VolumeCommand.FindFiles c ->
          c.replyTo().tell(Result.ok(cached.filesAt(c.osd(), c.afterInode())));
      case VolumeCommand.FindLinks c ->
          c.replyTo()
              .tell(
                  Result.ok(
                      cached.links(c.firstInode(), c.lastInode(), c.directory(), c.cookie())));
      case VolumeCommand.FindName c ->
          c.replyTo().tell(Result.ok(cached.nameOf(c.inode(), c.directory(), c.cookie())));
      case VolumeCommand.ReleaseOrphan c ->
          c.refuse(Errno.EOPNOTSUPP, "only the Volume counts opens");
      case VolumeCommand.Destroy c ->
          throw new IllegalArgumentException(
              "internal error: only the volume's actor can handle " + c);
    }
  }

  /**
   * Answers a read once no client can still serve older cached state.
   *
   * @param original the command as received, for a retry
   */
  private void read(long reader, VolumeCommand.Read read, VolumeCommand.Asked original) {
    if (read instanceof VolumeCommand.ReadDirectory c) {
      list(reader, c, false);
    } else if (delegationHandler.admits(cached, reader, read, () -> handle(original))) {
      if (read instanceof VolumeCommand.Lookup c) {
        crossPartitionHandler.lookup(cached, c, original);
      } else if (read instanceof VolumeCommand.Describe c && reader != 0) {
        var session = delegationHandler.delegations().session(reader);
        boolean isSoleOpener = partitionOpenFileTracker.hasNoOtherOpener(c.inode(), session);
        boolean hasNoSilent = partitionOpenFileTracker.isOpenOnlyBy(c.inode(), session);
        c.replyTo()
            .tell(
                cached
                    .describe(c.inode())
                    .map(d -> d.withNoOtherOpener(isSoleOpener, hasNoSilent)));
      } else if (read instanceof VolumeCommand.GetProtection c) {
        Result<InodePermissions> found = cached.protection(c.inode(), c.name());
        c.replyTo().tell(found);
        if (found instanceof Result.Ok<InodePermissions>(InodePermissions p) && p.lacksParent()) {
          parents.start();
        }
      } else {
        MetadataReadDispatcher.answer(read, cached, placement::scope);
      }
    }
  }

  /** Answers once no mount has buffered changes of a directory. */
  private void afterFlush(long directory, VolumeCommand.Asked command, Runnable answer) {
    if (!delegations().blocks(0, directory, () -> handle(command))) {
      answer.run();
    }
  }

  private void sum(VolumeCommand.SumDirectory c) {
    c.replyTo()
        .tell(
            CacheMissLoader.readPage(
                cached, namespace, n -> n.sumDirectory(c.inode(), c.afterCookie())));
  }

  private void list(long reader, VolumeCommand.ReadDirectory c, boolean hasWaited) {
    Runnable retry = () -> handle(c, 0, () -> list(reader, c, true));
    if (!delegationHandler
        .delegations()
        .blocks(reader, c.inode(), () -> handle(c, 0, () -> list(reader, c, hasWaited)))) {
      crossPartitionHandler.readDirectory(
          cached,
          c,
          (page, answer) -> {
            if (c.fromName().isPresent() && page.entries().isEmpty() && !page.last()) {
              indexNames(c, page);
            } else {
              delegationHandler.admitListing(reader, c.inode(), page, hasWaited, retry, answer);
            }
          });
    }
  }

  /** The client's repeated requests drive the build, so no job has to survive a restart. */
  private void indexNames(VolumeCommand.ReadDirectory c, DirectoryPage empty) {
    if (!ClusterFeature.OBJECT_ACCESS.isEnabled(clusterProtocol)) {
      c.refuse(Errno.EAGAIN, "the MRC does not know yet that all nodes can index names");
      return;
    }
    change(
        QueuedMetadataChange.<Done>growing(
                n -> n.indexNames(c.inode()),
                result ->
                    c.replyTo()
                        .tell(
                            result instanceof Result.Failed<Done> f
                                ? Result.failed(
                                    f.errno(),
                                    "cannot index a large directory for its first listing by name: "
                                        + f.detail())
                                : Result.ok(empty)))
            .unordered());
  }

  private void open(
      VolumeCommand.OpenFile c,
      Optional<RequestAttemptContext> attempt,
      VolumeCommand.Asked original) {
    long reader = attempt.map(RequestAttemptContext::holder).orElse(0L);
    if (delegationHandler.admits(
        cached,
        reader,
        new VolumeCommand.Describe(c.inode(), c.replyTo()),
        () -> handle(original))) {
      layouts.heardFrom(c.knowsSpans());
      partitionOpenFileTracker.open(cached, c, attempt);
    }
  }

  /** Clients have sent a label since release 0.4. */
  private void identify(long holder, String label) {
    clients.identify(holder, label);
    layouts.heardFrom(!label.isEmpty());
  }

  private void evict(VolumeCommand.EvictClient c) {
    clients.evict(partition, c.id());
    delegationHandler.saveRecords();
    delegationHandler.scheduleTick();
    change(QueuedMetadataChange.sync(c.replyTo()::tell));
  }

  private void openAll(VolumeCommand.OpenFiles c, Optional<OperationId> id) {
    c.replyTo().tell(partitionOpenFileTracker.openAll(cached, c, id, sizes::isRunning));
  }

  /** Delays a migration until the size is known, since only the source OSD has the synced end. */
  private void settleSize(VolumeCommand.Relocate c) {
    if (!delegations().blocks(ChangeRecallPolicy.ANONYMOUS, List.of(c.inode()), () -> handle(c))) {
      c.replyTo().tell(FileSizeRecovery.refusal(c.inode()));
    }
  }

  private void once(RequestAttemptContext attempt, VolumeCommand.Repeatable command) {
    switch (command) {
      case VolumeCommand.Change c -> {
        if (!crossPartitionHandler.joins(c, attempt)) {
          QueuedMetadataChange<?> operation = operation(c, Optional.of(attempt));
          change(requiresSync(attempt, c) ? operation.synced() : operation);
        }
      }
      case VolumeCommand.OpenFile c ->
          open(c, Optional.of(attempt), new VolumeCommand.Once(attempt, c));
      case VolumeCommand.OpenFiles c -> openAll(c, Optional.of(attempt.operation()));
      case VolumeCommand.Durable(VolumeCommand.Change c) ->
          change(operation(c, Optional.of(attempt)).synced());
      case VolumeCommand.BeginTruncate c ->
          change(
              changeAuditor
                  .wrap(truncate(c), c, Optional.of(attempt))
                  .once(attempt, ReplyCacheCodec.DESCRIBED));
      case VolumeCommand.HandOver c -> change(replayBacklog(c, Optional.of(attempt)));
    }
  }

  private boolean requiresSync(RequestAttemptContext attempt, VolumeCommand.Change change) {
    return BatchSyncPolicy.requiresSync(attempt)
        || (BatchSyncPolicy.requiresSync(change)
            && rules.contains(DelegationSafetyRule.SYNC_NAMESPACE_CHANGES));
  }

  private QueuedMetadataChange<WriteBackBatchAck> replayBacklog(
      VolumeCommand.HandOver c, Optional<RequestAttemptContext> attempt) {
    return writeBackRequestHandler.replayBacklog(c, attempt, changeAuditor.auditedClient(attempt));
  }

  private QueuedMetadataChange<?> operation(
      VolumeCommand.Change c, Optional<RequestAttemptContext> attempt) {
    return changeAuditor.wrap(changes.operation(c, attempt), c, attempt);
  }

  /** Synced before the OSDs truncate, which cannot be undone. */
  private QueuedMetadataChange<AttributesAndLayout> truncate(VolumeCommand.BeginTruncate c) {

    return QueuedMetadataChange.reclaiming(
            n -> {
              if (sizes.isRunning(c.inode())) {
                return FileSizeRecovery.refusal(c.inode());
              }
              return c.repeats()
                  ? Result.failed(
                      Errno.EAGAIN, "the MRC has no record of the truncate that is being retried")
                  : layouts.beginTruncate(n, c);
            },
            result -> c.replyTo().tell(result.map(file -> withOpeners(file, c))))
        .synced();
  }

  private AttributesAndLayout withOpeners(AttributesAndLayout file, VolumeCommand.BeginTruncate c) {
    return file.withNoOtherOpener(partitionOpenFileTracker.isOpenOnlyBy(c.inode(), c.session()));
  }

  /** Removes the garbage record of a file whose objects all OSDs have deleted. */
  void reaped(PartitionMetadataReader.DeletedFile file) {
    change(
        QueuedMetadataChange.<Done>reclaiming(
                n -> {
                  n.removeGarbage(file);
                  return Result.ok(Done.DONE);
                },
                result -> {})
            .unordered());
  }
}

package io.troupe.gateway.fs;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.backlog.BacklogShelf;
import io.troupe.gateway.backlog.CachingMetadataReader;
import io.troupe.gateway.backlog.MetadataChangeRouter;
import io.troupe.gateway.backlog.MetadataWriteBack;
import io.troupe.gateway.cache.CachedReads;
import io.troupe.gateway.cache.ReadOnlyReplicas;
import io.troupe.gateway.data.DataWriteBack;
import io.troupe.gateway.data.FileAllocationQueries;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.FlushSafetyRules;
import io.troupe.gateway.data.LayoutGrowthClient;
import io.troupe.gateway.data.OpenFileIo;
import io.troupe.gateway.data.PendingTruncateCheck;
import io.troupe.gateway.data.QuotaVoucherClient;
import io.troupe.gateway.data.ReplayGracePeriod;
import io.troupe.gateway.data.UncommittedWriteReplayer;
import io.troupe.gateway.data.WriteBackDelegationView;
import io.troupe.gateway.data.WriteJournalRecovery;
import io.troupe.gateway.data.WriteMemoryBudget;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.io.HeldCapabilities;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.journal.JournalStore;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.opens.FileOpener;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.opens.SequentialReadAhead;
import io.troupe.gateway.opens.SmallFilePrefetcher;
import io.troupe.gateway.opens.SpeculativeFileOpener;
import io.troupe.gateway.quiesce.SnapshotParticipant;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.GatewayActorRpcClient;
import io.troupe.gateway.rpc.MrcSyncedClock;
import io.troupe.gateway.session.SessionLeaseRenewer;
import io.troupe.gateway.snapshot.ClusterVolumeSnapshots;
import io.troupe.gateway.snapshot.SnapshotCatalog;
import io.troupe.gateway.snapshot.SnapshotDataReader;
import io.troupe.gateway.snapshot.SnapshotFileHandles;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.gateway.snapshot.SnapshotRpcClient;
import java.time.Clock;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Creates and connects the components of one open volume, so that all their replies and timeouts
 * arrive in its gateway actor. Only that actor may call a component, unless the component's class
 * comment says otherwise.
 */
final class ClientVolumeComponents {
  final VolumeId volume;
  final ClusterRpcClient cluster;
  final VolumeGatewayActor gateway;
  final MetadataRpcClient mrc;
  final Timer timer;
  final MrcSyncedClock clock;
  final PartitionBroadcaster partitionBroadcaster;
  final VolumeUsageCollector volumeUsageCollector;
  final FileAllocationQueries space;
  final FileScrubClient fileScrubClient;
  final OpenFileTable files;
  final FileOpener opener;
  final SpeculativeFileOpener speculativeFileOpener;
  final SmallFilePrefetcher prefetch;
  final SequentialReadAhead readAhead;
  final InodeAttributeOperations attributes;
  final FileHandleOperations calls;
  final ListAndRenameOperations names;
  final ClientLocks locks;
  final SessionLeaseRenewer sessionLeaseRenewer;
  final SessionOpensAndLocks sessionOpensAndLocks;
  final LostLockIoGuard fence;
  final FileFlusher flush;
  final DelegationClient holder;
  final ClientActivityReporter activity = new ClientActivityReporter();
  final CrossMountCoherenceGuard coherence;
  final ServerSideCopyClient copies;
  final MetadataWriteBack metadataWriteBack;
  final RejectedMetadataChangeReporter refusals;
  final CachingMetadataReader reads;
  final MetadataChangeRouter changes;
  final QuotaVoucherClient quotaVoucherClient;
  final DataWriteBack writeBack;
  final WriteJournalRecovery recovery;
  final XattrOperations xattrs;
  final FsyncOperations syncs;
  final SnapshotParticipant quiesce;
  final ClusterVolumeSnapshots snapshots;
  final SnapshotCatalog snapshotCatalog;
  final SnapshotFileHandles snapshotHandles;
  final SnapshotInodeReader snapshotInodes;
  final CachedReads cachedReads;
  final ReadOnlyReplicas readOnlyReplicas;

  // The owner of the file system sets these from its own thread.
  volatile Optional<JournalStore> journals = Optional.empty();
  volatile Optional<BacklogShelf> backlogStore = Optional.empty();
  volatile boolean takesDelegations;
  volatile FileOpenAuthorizationClient openAuthorizationClient;

  ClientVolumeComponents(
      VolumeId volume,
      ClusterRpcClient sharedCluster,
      MetadataRpcClient sharedMrc,
      StripedIo sharedIo,
      RetryExecutor sharedRetry,
      ActorRef<SessionEvent> session,
      Clock clock,
      FlushSafetyRules rules,
      WriteMemoryBudget memory,
      DelegationClientOptions setup) {
    this.volume = volume;
    this.gateway =
        sharedMrc.mailbox() instanceof VolumeGatewayActor actor
            ? actor
            : VolumeGatewayActor.withoutActorSystem();
    MetadataRpcClient plain =
        sharedMrc.mailbox().equals(gateway) ? sharedMrc : sharedMrc.in(gateway);
    this.cluster = new GatewayActorRpcClient(sharedCluster, gateway);
    StripedIo unfenced = sharedIo.in(gateway);
    RetryExecutor retry = sharedRetry.in(gateway);
    this.timer = retry.timer();
    this.files = new OpenFileTable((file, d) -> flusher().opened(file, d), gateway);
    this.holder =
        new DelegationClient(
            new DelegationClient.Around(
                setup.id(),
                volume,
                cluster,
                retry.timer(),
                clock,
                this::session,
                new ClientDirtyStateAdapter(files, this::flusher, this::backlogs)),
            setup.rules());
    this.mrc = plain.heldBy(holder);
    this.clock = new MrcSyncedClock(clock);
    this.metadataWriteBack =
        new MetadataWriteBack(
            new MetadataWriteBack.WriteBackContext(
                volume, cluster, plain, holder, retry.timer(), this.clock, this::opener));
    this.refusals = new RejectedMetadataChangeReporter(metadataWriteBack.refused(), files);
    metadataWriteBack.refused().onRefusal(refusals::refused);
    this.reads = new CachingMetadataReader(volume, mrc, holder);
    this.changes = new MetadataChangeRouter(volume, mrc, Optional.of(metadataWriteBack));
    this.partitionBroadcaster = new PartitionBroadcaster(volume, cluster);
    this.volumeUsageCollector =
        new VolumeUsageCollector(volume, cluster, partitionBroadcaster, mrc, retry.timer());
    this.sessionLeaseRenewer =
        new SessionLeaseRenewer(
            volume, setup.id(), cluster, timer, clock, this.clock, this::sessionState);
    this.fence =
        new LostLockIoGuard(
            volume, sessionLeaseRenewer, mrc, files, inode -> locks().isLocked(inode));
    this.quiesce =
        new SnapshotParticipant(
            volume,
            cluster,
            timer,
            new SnapshotParticipant.Client(
                setup.id(),
                MetadataRpcClient.requester(OptionalInt.empty()).client()
                    + " pid "
                    + ProcessHandle.current().pid(),
                this::flushForSnapshot,
                this::isDone));
    CachedReadCoherence coherence =
        new CachedReadCoherence(holder, files, inode -> locks().isLocked(inode));
    this.cachedReads = new CachedReads(cluster, timer, coherence);
    StripedIo io =
        unfenced.withFilter(
            next -> quiesce.guard(fence.wrap(cachedReads.wrap(next), timer::nanos)));
    UncommittedWriteReplayer writeReplayer = new UncommittedWriteReplayer(io, memory, gateway);
    this.flush =
        new FileFlusher(cluster, mrc, retry, io::isAlive, rules, writeReplayer, changes.backlogs());
    this.space = new FileAllocationQueries(cluster, mrc);
    this.fileScrubClient = new FileScrubClient(cluster, mrc, volume, retry, io::isAlive);
    this.quotaVoucherClient =
        new QuotaVoucherClient(
            () -> cluster.has(volume, VolumeFeature.QUOTAS),
            mrc,
            retry.timer(),
            changes.backlogs());
    this.openAuthorizationClient =
        new FileOpenAuthorizationClient(
            volume, cluster, mrc, new HeldCapabilities(sharedCluster, sharedRetry.timer()));
    OpenFileIo content =
        new OpenFileIo(
            mrc,
            io,
            retry,
            this.clock,
            writeReplayer,
            quotaVoucherClient,
            new ReplayGracePeriod(retry.timer()),
            new PendingTruncateCheck(cluster, mrc, retry),
            new LayoutGrowthClient(
                space,
                timer,
                () ->
                    AsyncResultCombinators.map(
                        volumeUsageCollector.statistics(), VolumeStatistics::freeBytes)));
    WriteBackDelegationView leases =
        new WriteBackDelegationAdapter(holder, metadataWriteBack, () -> takesDelegations);
    this.writeBack =
        new DataWriteBack(content, memory, leases, space::hasAmpleSpace, setup.writeBackRules());
    this.recovery = new WriteJournalRecovery(volume, writeBack);
    this.opener =
        new FileOpener(
            volume,
            cluster,
            mrc,
            this.clock,
            retry.timer(),
            content,
            flush,
            files,
            session,
            sessionLeaseRenewer,
            changes.backlogs());
    this.speculativeFileOpener =
        new SpeculativeFileOpener(
            opener,
            files,
            holder,
            retry.timer(),
            () -> ClusterFeature.BATCHES.isEnabled(cluster.view()) && !cluster.isLimited());
    this.prefetch =
        new SmallFilePrefetcher(
            volume, speculativeFileOpener, files, holder, unfenced, retry.timer(), gateway);
    this.attributes =
        new InodeAttributeOperations(reads, changes, files, content, flush, writeBack);
    this.copies =
        new ServerSideCopyClient(cluster, mrc, files, attributes, flush, retry.timer(), this.clock);
    this.coherence = new CrossMountCoherenceGuard(holder, files, attributes, flush, fence);
    this.calls =
        new FileHandleOperations(
            files,
            content,
            writeBack,
            flush,
            opener,
            new ClosedFileSyncer(files, flush, mrc),
            space,
            memory,
            attributes,
            () ->
                mrc.syncsLater()
                    && !cluster.has(volume, VolumeFeature.QUOTAS)
                    && !cluster.has(volume, VolumeFeature.AUDIT));

    this.names = new ListAndRenameOperations(volume, mrc, reads, changes, files, opener, calls);
    this.locks =
        new ClientLocks(
            new MrcLockClient(volume, cluster, mrc, opener, files, flush, fence, attributes::get),
            retry.timer());
    opener.openTracker().onMrcRestart(locks::tellAll);
    this.sessionOpensAndLocks =
        new SessionOpensAndLocks(
            volume, opener.openTracker(), speculativeFileOpener, files, locks, fence);
    this.xattrs = new XattrOperations(volume, mrc, holder, reads);
    SnapshotRpcClient snapshotRpc = new SnapshotRpcClient(volume, cluster, plain, retry);
    SnapshotDataReader snapshotData =
        new SnapshotDataReader(snapshotRpc, unfenced.withFilter(cachedReads::wrap));
    // A backup reads everything once, and would only evict what others need from the caches.
    this.snapshots =
        new ClusterVolumeSnapshots(
            snapshotRpc, new SnapshotDataReader(snapshotRpc, unfenced), setup.id());
    this.snapshotCatalog = new SnapshotCatalog(snapshotRpc);
    this.snapshotHandles = new SnapshotFileHandles(snapshotCatalog, snapshotData);
    this.readAhead =
        new SequentialReadAhead(
            new DelegatedFileReader(files, holder, coherence, calls),
            new StreamedFileReader(files, snapshotHandles, coherence, calls),
            timer);
    this.snapshotInodes =
        new SnapshotInodeReader(
            snapshotRpc,
            snapshotCatalog,
            snapshotData,
            snapshotHandles,
            () -> openAuthorizationClient);
    this.readOnlyReplicas = new ReadOnlyReplicas(cluster, unfenced, retry, this::locate);
    this.syncs =
        new FsyncOperations(
            volume,
            mrc,
            partitionBroadcaster,
            calls,
            flush,
            metadataWriteBack,
            fence,
            refusals,
            new AtomicLong());
  }

  MountProcessTakeover takeover() {
    return new MountProcessTakeover(
        gateway,
        volume,
        cluster,
        mrc,
        timer,
        holder,
        partitionBroadcaster,
        files,
        opener,
        flush,
        locks,
        fence,
        metadataWriteBack,
        refusals,
        backlogStore,
        writeBack,
        recovery,
        journals,
        snapshotHandles);
  }

  private CompletionStage<Result<ReadOnlyReplicas.LocatedFile>> locate(long inode) {
    FileId file = new FileId(volume, SnapshotInodeNumbers.inVolume(inode));
    return SnapshotInodeNumbers.isInSnapshot(inode)
        ? AsyncResultCombinators.then(
            snapshotCatalog.numberOf(inode),
            snapshot ->
                AsyncResultCombinators.map(
                    snapshotInodes.data().describe(snapshot, file.inode()),
                    d -> new ReadOnlyReplicas.LocatedFile(file, snapshot, d)))
        : AsyncResultCombinators.map(
            mrc.about(file.inode())
                .<AttributesAndLayout>ask(
                    file.partition(), r -> new VolumeCommand.Describe(file.inode(), r)),
            d -> new ReadOnlyReplicas.LocatedFile(file, 0, d));
  }

  /** Whether the volume is closed and has nothing left to send to the cluster. */
  boolean isDone() {
    return opener.isDone() && metadataWriteBack.dirtyPartitions().isEmpty();
  }

  boolean hasUnflushedChanges() {
    return !metadataWriteBack.dirtyPartitions().isEmpty()
        || files.all().stream().anyMatch(open -> !open.isStable());
  }

  /**
   * Flushes the metadata twice: first because that sends small files in batches, and then for the
   * sizes that the data flush has queued.
   */
  private CompletionStage<Result<Done>> flushForSnapshot() {
    return AsyncResultCombinators.then(
        AsyncResultCombinators.then(holder.handOver(holder.behind()), sent -> calls.flushToDisks()),
        synced -> holder.handOver(holder.behind()));
  }

  // ---- for components that are created before those that they call

  private SessionOpensAndLocks sessionState() {
    return sessionOpensAndLocks;
  }

  private FileFlusher flusher() {
    return flush;
  }

  private MetadataWriteBack backlogs() {
    return metadataWriteBack;
  }

  private FileOpener opener() {
    return opener;
  }

  private ActorRef<SessionEvent> session() {
    return opener.openTracker().session();
  }

  private ClientLocks locks() {
    return locks;
  }
}
